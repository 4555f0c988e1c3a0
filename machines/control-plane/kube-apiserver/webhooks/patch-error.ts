/** A webhook's failed patch is reported in the words of the JSON Patch library, unlike that of a PATCH request. */
import { applyJsonPatch } from '#api/patch/json'
import { stringOrEmpty } from '#base/encoding/go-format'

/** Finds the first operation of a failed patch that does not apply. */
export function findFailedOperation(object: unknown, patch: readonly unknown[]) {
  let [applied, failed] = [0, patch.length]
  while (failed - applied > 1) {
    const middle = (applied + failed) >> 1
    if (fails(object, patch.slice(0, middle))) failed = middle
    else applied = middle
  }
  const operation = (patch[applied] ?? {}) as Record<string, unknown>
  return { index: applied, op: stringOrEmpty(operation.op), path: stringOrEmpty(operation.path) }
}
const fails = (object: unknown, patch: readonly unknown[]) => applyJsonPatch(object, patch).error !== undefined

/** Describes the first operation that does not apply, if there is one. */
export function explainPatchFailure(object: unknown, patch: readonly unknown[]): string | undefined {
  const { index, op, path } = findFailedOperation(object, patch)
  if (op === 'test') return `testing value ${path} failed: test failed`
  if (!['add', 'remove', 'replace'].includes(op)) return undefined
  const key = path.slice(path.lastIndexOf('/') + 1)
  const lacksParent = fails(object, [...patch.slice(0, index), { op: 'add', path: path.replace(/[^/]*$/, '-') }])
  if (lacksParent)
    return `${op} operation does not apply: doc is missing path: ${op === 'replace' ? path : `"${path}"`}: missing value`
  const cause = /^-?\d+$/.test(key)
    ? `Unable to access invalid index: ${key}: invalid index referenced`
    : `Unable to remove nonexistent key: ${key}: missing value`
  return `error in ${op} for path: '${path}': ${cause}`
}
