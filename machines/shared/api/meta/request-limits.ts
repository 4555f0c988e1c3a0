/** The limits that kube-apiserver applies to request bodies. */
import { isObjectLike } from '#base/collections/records'

/** `MaxRequestBodyBytes`, and also `JSONPatchMaxCopyBytes`. */
export const MAX_BODY_BYTES = 3 * 1_024 * 1_024

/** The deepest nesting that Go's JSON and YAML parsers accept. */
export const MAX_NESTING_DEPTH = 10_000

/** Whether objects and arrays nest more than `limit` levels deep. Does not recurse, so any depth is safe. */
export function exceedsNestingDepth(value: unknown, limit = MAX_NESTING_DEPTH): boolean {
  let level = [value].filter(isObjectLike)
  for (let depth = 0; depth < limit && level.length > 0; depth++)
    level = level.flatMap((container) => Object.values(container).filter(isObjectLike))
  return level.length > 0
}
