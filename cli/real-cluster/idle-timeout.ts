/** A timeout for the promises of a test whose waits block the thread. */

const TICK_MS = 100
/** A test may install fake timers later. */
const { setInterval: setRealInterval, clearInterval: clearRealInterval } = globalThis

/**
 * Awaits a value, and rejects with the exception of `onTimeout` if that takes more than `limitMs`, where 0 is no limit.
 * The time is counted in ticks of the event loop, so a wait that blocks the thread costs one tick, however long it is.
 */
export async function withIdleTimeout(value: unknown, limitMs: number, onTimeout: () => never): Promise<unknown> {
  if (limitMs === 0) return value
  let timer: NodeJS.Timeout | undefined
  let idleMs = 0
  const expired = new Promise<void>((resolve) => {
    timer = setRealInterval(() => {
      idleMs += TICK_MS
      if (idleMs > limitMs) resolve()
    }, TICK_MS)
  })
  try {
    return await Promise.race([value, expired.then(onTimeout)])
  } finally {
    clearRealInterval(timer)
  }
}
