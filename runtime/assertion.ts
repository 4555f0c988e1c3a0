/** Tells a failed assertion of the user's test from an exception that the simulated system should handle. */

/**
 * Whether `error` comes from node:assert, Chai, or a built-in or custom matcher of vitest or Jest, or wraps such an
 * error as its `cause`.
 */
export function isAssertionError(error: unknown): boolean {
  const chain = new Set<Error>()
  for (
    let each = error;
    typeof each === 'object' && each !== null && !chain.has(each as Error);
    each = (each as Error).cause
  )
    chain.add(each as Error)
  return [...chain].some(
    (each) => each.name === 'AssertionError' || 'matcherResult' in each || ('actual' in each && 'expected' in each),
  )
}
