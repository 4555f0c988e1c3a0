/**
 * Applies the option `realTimeout` of a model-based test, which stops waiting for the user's async code if that hangs,
 * as on a promise that never settles. The limit is applied here because the code in `runtime`, which runs the model,
 * has no real clock.
 */

import { RunEndedError } from '#runtime/testing/engine/errors'
import { isPromiseLike } from '#runtime/testing/engine/task'
import { DEFAULT_STEP_TIMEOUT_MS, type ParsedModelTest } from '#runtime/testing/model/options/test-options'
import { clearRealInterval, setRealInterval } from '../../common/real-timers.ts'

const TICK_MS = 100

function throwError(message: string): never {
  throw new Error(message)
}

/**
 * Awaits a value, and rejects with the exception of `fail` if that takes more than `realTimeout` for each step. As in
 * vitest, 0 is no limit, and the code is not stopped. The time is counted in ticks of the event loop, so a wait that
 * blocks the thread costs one tick, however long it is.
 */
export async function withModelTimeout<T>(
  { realTimeout = DEFAULT_STEP_TIMEOUT_MS }: ParsedModelTest,
  value: T | Promise<T>,
  stepCount: number,
  fail = throwError,
): Promise<T> {
  const limitMs = realTimeout * stepCount
  if (limitMs === 0 || !isPromiseLike(value)) return value
  let timer: NodeJS.Timeout | undefined
  let idleMs = 0
  const expired = new Promise<void>((resolve) => {
    timer = setRealInterval(() => {
      idleMs += TICK_MS
      if (idleMs > limitMs) resolve()
    }, TICK_MS)
  })
  const message = `the model's code did not finish within ${limitMs} ms. Look for a promise that never settles or a loop that waits for Date to change (it shows simulated time), or raise realTimeout.`
  try {
    return await Promise.race([value, expired.then(() => fail(message))])
  } finally {
    clearRealInterval(timer)
  }
}

/** Awaits a result of the model's code. A timeout ends only its own run, which is inconclusive, and so is not shrunk. */
export const awaitWithinTimeout = (test: ParsedModelTest, result: unknown): Promise<unknown> =>
  withModelTimeout(test, result, 1, (message) => {
    throw new RunEndedError('inconclusive', { kind: 'coverage', property: 'realTimeout', message })
  })
