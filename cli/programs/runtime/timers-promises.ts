/** `node:timers/promises`. */
import { createAbortError } from './abort.ts'
import { Immediate, Timeout } from './timer-queue.ts'

interface TimerOptions {
  readonly signal?: AbortSignal
  readonly ref?: boolean
}

function wait<T>(start: (done: () => void) => Timeout | Immediate, value: T, { signal, ref }: TimerOptions = {}) {
  return new Promise<T>((resolve, reject) => {
    if (signal?.aborted) return reject(createAbortError(signal))
    const timer = start(() => {
      signal?.removeEventListener('abort', abort)
      resolve(value)
    })
    function abort() {
      timer.close()
      reject(createAbortError(signal))
    }
    if (ref === false) timer.unref()
    signal?.addEventListener('abort', abort)
  })
}

export const setTimeout = <T>(delayMs?: number, value?: T, options?: TimerOptions) =>
  wait((done) => new Timeout(done, Number(delayMs), false), value, options)

export const setImmediate = <T>(value?: T, options?: TimerOptions) =>
  wait((done) => new Immediate(done), value, options)

export async function* setInterval<T>(delayMs?: number, value?: T, { signal, ref }: TimerOptions = {}) {
  let dueCount = 0
  let wake = () => {}
  const onAbort = () => wake()
  const onTick = () => {
    dueCount++
    wake()
  }
  const timer = new Timeout(onTick, Number(delayMs), true)
  if (ref === false) timer.unref()
  signal?.addEventListener('abort', onAbort)
  try {
    for (;;) {
      if (signal?.aborted) throw createAbortError(signal)
      if (dueCount === 0) await new Promise<void>((resolve) => (wake = resolve))
      for (; dueCount > 0; dueCount--) yield value
    }
  } finally {
    timer.close()
    signal?.removeEventListener('abort', onAbort)
  }
}

export const scheduler = {
  wait: (delayMs: number, options?: TimerOptions) => setTimeout(delayMs, undefined, options),
  yield: () => setImmediate(),
}
