/** Regular expressions in Go's syntax (RE2), matched in linear time. User-supplied patterns must never reach `RegExp`. */
import { LRUCache } from 'lru-cache'
import { RE2JS, RE2JSException, RE2JSSyntaxException } from 're2js'

const cache = new LRUCache<string, RE2JS>({
  max: 500,
  maxSize: 500_000,
  sizeCalculation: (regexp) => regexp.programSize() + regexp.pattern().length,
})

/**
 * Compiles a pattern as Go's `regexp.Compile` does. Recently used patterns are cached.
 *
 * @throws {SyntaxError} With Go's message, when the pattern is invalid.
 */
export function compileRegexp(pattern: string): RE2JS {
  try {
    const regexp = cache.get(pattern) ?? RE2JS.compile(pattern)
    cache.set(pattern, regexp)
    return regexp
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error
    // Go quotes the offending part of the pattern even when it is empty.
    const suffix = error instanceof RE2JSSyntaxException && !error.input ? ': ``' : ''
    throw new SyntaxError(`${error.message}${suffix}`, { cause: error })
  }
}

/** Returns Go's error message for an invalid pattern, or undefined for a valid one. */
export function findRegexpError(pattern: string): string | undefined {
  try {
    compileRegexp(pattern)
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}
