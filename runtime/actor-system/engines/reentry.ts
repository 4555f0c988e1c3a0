/**
 * Refuses commands from inside a machine, such as an action that calls `cluster.kubectl(…)`. The action's closure names
 * one cluster, but forks, which are copies of a run, and replays execute the action too, and would repeat the command
 * on the original.
 *
 * A refusal is a usage error that the user's `catch` cannot hide: `refuse` remembers it, and `rethrowRefusal` throws it
 * again after the step. Other files use that for further calls that a machine may not make.
 */
import { currentEventDeliveryMetadata } from '#actor-model/contract'
import { ActorUsageError } from '#actor-model/options/usage-error'
import { isInsideStep } from '#actor-model/with-delivery'

let lastRefusal: ActorUsageError | undefined
let isReadOnly = false
let reportRefusal: (refusal: ActorUsageError) => void = rejectUnhandled
let isRejectionPending = false

/**
 * @throws {ActorUsageError} While a machine of any actor system is computing a step, and inside `runReadOnly`. Observers
 *   run after a step.
 */
export function assertMayAct(): void {
  if (isReadOnly) refuse('code that only observes a run gave a command, injected a fault or advanced time')
  if (!isInsideStep()) return
  const { self } = currentEventDeliveryMetadata
  refuse(
    `${self} gave a command, injected a fault or advanced time inside an action or guard, which is not allowed, because a copy or a replay of the run would repeat that on the original cluster. ` +
      "To call Kubernetes, use invoke: { src: runKubectl, input: 'get pods' }. To reach another actor, use sendTo. Inject faults from the test or from a subscriber.",
  )
}

/** Throws a usage error that the user's code cannot swallow inside `rethrowRefusal`. */
export function refuse(message: string, options?: ErrorOptions): never {
  lastRefusal = new ActorUsageError(message, options)
  throw lastRefusal
}

/**
 * Like `refuse`, for a call that a machine can also make after its step, as in the callback of a promise. No
 * `rethrowRefusal` surrounds such a callback, so the error is reported as well as thrown.
 */
export function refuseAtAnyTime(message: string): never {
  if (isInsideStep()) refuse(message)
  const refusal = new ActorUsageError(message)
  reportRefusal(refusal)
  throw refusal
}

/** Calls `script`, and passes to `listener` the refusals that occur meanwhile outside a step. */
export function withRefusalListener<T>(listener: (refusal: ActorUsageError) => void, script: () => T): T {
  const outer = reportRefusal
  reportRefusal = listener
  try {
    return script()
  } finally {
    reportRefusal = outer
  }
}

/**
 * The test may never call the simulation again, and a scenario has its verdict before any promise settles. An unhandled
 * rejection still fails the test in every runner. One is enough for all the callbacks that run together.
 */
function rejectUnhandled(refusal: ActorUsageError): void {
  if (isRejectionPending) return
  isRejectionPending = true
  // oxlint-disable-next-line no-restricted-globals -- The promise only reports an error, and no run depends on it.
  void Promise.resolve().then(() => {
    isRejectionPending = false
    throw refusal
  })
}

/** Calls `step` with `argument`, and throws a refusal even if the user's code has caught or wrapped it. */
export function rethrowRefusal<T, A = undefined>(step: (argument: A) => T, argument?: A): T {
  const earlier = lastRefusal
  try {
    const result = step(argument as A)
    if (lastRefusal === earlier) return result
  } catch (error) {
    if (lastRefusal === earlier) throw error
  }
  throw lastRefusal
}

/** Calls `observe`, which may only read. @throws {ActorUsageError} When it has tried to act or to advance time. */
export function runReadOnly<T>(observe: () => T): T {
  const wasReadOnly = isReadOnly
  isReadOnly = true
  try {
    return rethrowRefusal(observe)
  } finally {
    isReadOnly = wasReadOnly
  }
}
