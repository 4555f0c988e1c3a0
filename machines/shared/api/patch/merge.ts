/** JSON merge patch (RFC 7386), including the three-way patch that `kubectl apply` computes for custom resources. */

import { deepEqual } from '#base/collections/equality'
import { getOwnProperty, setOwnProperty } from '#base/collections/own-property'
import { isRecord, type JsonObject } from '#base/collections/records'
import { getGoTypeName } from '#base/encoding/go-format'
import { createBadRequestPatchFailure, type PatchResult } from './result.ts'

/** Applies a merge patch: null deletes a key, objects are merged recursively, and other values replace the original. */
export function applyJsonMergePatch(document: unknown, patch: unknown): PatchResult {
  if (patch === null) return { error: createBadRequestPatchFailure('Invalid JSON Patch') }
  if (!isRecord(patch))
    return {
      error: createBadRequestPatchFailure(
        `error decoding patch: json: cannot unmarshal ${getJsonTypeName(patch)} into Go value of type map[string]interface {}`,
      ),
    }
  return { value: mergeValue(document, patch) }
}

const getJsonTypeName = (patch: unknown): string =>
  Array.isArray(patch) ? 'array' : getGoTypeName(patch) === 'int64' ? 'number' : getGoTypeName(patch)

function mergeValue(document: unknown, patch: unknown): unknown {
  // Unlike RFC 7386, upstream's library also removes null fields from the objects in a list.
  if (Array.isArray(patch) && !isRecord(document)) return patch.map((item) => mergeValue(undefined, item))
  if (!isRecord(patch)) return patch
  const result: Record<string, unknown> = isRecord(document) ? { ...document } : {}
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key]
    else setOwnProperty(result, key, mergeValue(getOwnProperty(result, key), value))
  }
  return result
}

/** Returns the merge patch that turns `from` into `to` (`jsonpatch.CreateMergePatch`). */
export function createJsonMergePatch(from: JsonObject, to: JsonObject): JsonObject {
  const patch: Record<string, unknown> = {}
  for (const [key, value] of Object.entries(to)) {
    const previous = getOwnProperty(from, key)
    if (!Object.hasOwn(from, key)) setOwnProperty(patch, key, value)
    else if (isRecord(value) && isRecord(previous)) {
      const inner = createJsonMergePatch(previous, value)
      if (Object.keys(inner).length > 0) setOwnProperty(patch, key, inner)
    } else if (!deepEqual(previous, value)) setOwnProperty(patch, key, value)
  }
  for (const key of Object.keys(from)) if (!Object.hasOwn(to, key)) setOwnProperty(patch, key, null)
  return patch
}

/**
 * Combines additions and changes relative to the live object with deletions relative to the last applied one
 * (`jsonmergepatch.CreateThreeWayJSONMergePatch`).
 */
export function createThreeWayJsonMergePatch(
  lastApplied: JsonObject,
  modified: JsonObject,
  live: JsonObject,
): JsonObject {
  const additions = filterNulls(createJsonMergePatch(live, modified), true)
  const deletions = filterNulls(createJsonMergePatch(lastApplied, modified), false)
  return combinePatches(additions as JsonObject, deletions as JsonObject)
}

/** Returns the patch without its nulls, or with only its nulls if `withoutNulls` is false. */
function filterNulls(patch: unknown, withoutNulls: boolean): unknown {
  const result: Record<string, unknown> = {}
  for (const [key, value] of Object.entries(patch as JsonObject)) {
    if (value === null) {
      if (!withoutNulls) setOwnProperty(result, key, null)
    } else if (isRecord(value) && Object.keys(value).length > 0) {
      // An object that only the filter has emptied is no change, whereas one that was empty before is a value.
      const inner = filterNulls(value, withoutNulls) as JsonObject
      if (Object.keys(inner).length > 0) setOwnProperty(result, key, inner)
    } else if (withoutNulls) setOwnProperty(result, key, value)
  }
  return result
}

function combinePatches(a: JsonObject, b: JsonObject): JsonObject {
  const result: Record<string, unknown> = { ...a }
  for (const [key, value] of Object.entries(b)) {
    const previous = getOwnProperty(result, key)
    setOwnProperty(result, key, isRecord(previous) && isRecord(value) ? combinePatches(previous, value) : value)
  }
  return result
}
