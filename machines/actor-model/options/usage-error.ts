/**
 * Thrown when the library is called incorrectly, for example with an unknown option. It means a mistake in the test,
 * and not a problem in the simulated cluster.
 */
export class UsageError extends Error {
  override name = 'UsageError'
}

/** Thrown inside a step. It reaches the caller as it is: `onError` cannot handle it, and it is not reported as a crash. */
export class ActorUsageError extends UsageError {
  override name = 'ActorUsageError'
}

/** Thrown for an actor that has no logic or is from another version of XState, and for a stub that does not fit its actor. */
export class UnsupportedActorError extends ActorUsageError {
  override name = 'UnsupportedActorError'
}

/** Thrown by a machine when the run asks for more than the simulator can hold. */
export class LimitExceededError extends ActorUsageError {
  override name = 'LimitExceededError'
}
