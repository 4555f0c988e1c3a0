import { LIMITS } from '#actor-model/options/limits'

/** The nesting limit of manifests. Parsing, validating and applying them recurse on the caller's stack. */
export const MAX_MANIFEST_DEPTH = LIMITS.nesting.max

export const TOO_DEEP_MESSAGE = `nested more than ${MAX_MANIFEST_DEPTH} levels deep; flatten it, or send it to orrery serve with kubectl`

/** Replaces the message of a stack overflow in the YAML parser. Other messages are returned unchanged. */
export const explainStackOverflow = (message: string): string =>
  /call stack size|stack overflow|too much recursion/i.test(message) ? TOO_DEEP_MESSAGE : message
