/** Wraps the functions of a model whose `Date` is not that of the path's system. See `withSystemDate`. */
import { withOfferedDate, withScriptDate } from '#runtime/engines/xstate/virtual-globals'

type Callback = (...args: unknown[]) => unknown

const isAsync = (callback: Callback): boolean => Object.prototype.toString.call(callback) === '[object AsyncFunction]'

/** Keeps an async function on the real clock. Otherwise its time would jump at its first `await`. */
export function keepRealDateIfAsync(callback: Callback): Callback {
  if (!isAsync(callback)) return callback
  return (...args) => withScriptDate(undefined, () => callback(...args))
}

/** Gives a synchronous `setup` the time of the last cluster or simulation that it has created or forked. */
export function followCreatedSystem(setup: Callback): Callback {
  if (isAsync(setup)) return setup
  return () => withOfferedDate(setup)
}
