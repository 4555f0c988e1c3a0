/** Thrown when the library is called incorrectly. It is never a verdict about the cluster. */
export class UsageError extends Error {
  override name = 'UsageError'
}

/** Thrown by a machine when the run asks for more than the simulator can hold. It is not reported as a crash. */
export class LimitExceededError extends UsageError {
  override name = 'LimitExceededError'
}
