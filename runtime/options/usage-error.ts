/** Thrown when the library is called incorrectly. It is never a verdict about the cluster. */
export class UsageError extends Error {
  override name = 'UsageError'
}
