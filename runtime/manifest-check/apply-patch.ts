/** Applies a suggested patch, both to verify it and to fix a file. */
import { applyStrategicMergePatch } from '#api/patch/strategic'
import { type ApiProfile, findResourceByKind } from '#api/schema/schema'
import type { ApiObject } from '#protocol/objects'

/** Returns undefined if the patch does not apply. */
export function applyPatch(object: ApiObject, patch: object, profile: ApiProfile): ApiObject | undefined {
  const schema = findResourceByKind(profile, object.apiVersion, object.kind)?.schema
  const result = schema && applyStrategicMergePatch(schema, object, patch)
  return result !== undefined && 'value' in result ? (result.value as ApiObject) : undefined
}
