/** Computes the annotation and patch for client-side `kubectl apply` (kubectl/pkg/cmd/apply, patcher.go). */

import { createThreeWayJsonMergePatch } from '#api/patch/merge'
import { createThreeWayStrategicPatch } from '#api/patch/strategic-diff'
import { omitNestedFields } from '#api/schema/omit-fields'
import { findResourceByName } from '#api/schema/schema'
import { getNewestApiProfile } from '#api/versions/profile'
import { isRecord, type JsonObject } from '#base/collections/records'
import { marshalGoJson } from '#base/encoding/go-format'
import type { PatchType } from '#protocol/api'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject, ResourceName } from '#protocol/objects'

export const getBuiltInResourceInfo = (resource: ResourceName) => findResourceByName(getNewestApiProfile(), resource)

export const LAST_APPLIED_ANNOTATION = 'kubectl.kubernetes.io/last-applied-configuration'

/** Adds the last-applied-configuration annotation, which the next apply diffs against. */
export function withLastAppliedAnnotation({ object, helmMetadata }: ManifestObject): ApiObject {
  const { metadata } = object
  const annotations = { ...metadata.annotations }
  delete annotations[LAST_APPLIED_ANNOTATION]
  const unannotated = { ...object, metadata: { ...metadata, annotations } }
  const text = `${marshalGoJson(unannotated)}\n`
  const annotated = {
    ...object,
    metadata: { ...metadata, annotations: { ...annotations, [LAST_APPLIED_ANNOTATION]: text } },
  }
  return withAddedMetadata(annotated, helmMetadata)
}

export function withAddedMetadata(object: ApiObject, added: ManifestObject['helmMetadata']): ApiObject {
  if (added === undefined) return object
  const { metadata } = object
  const labels = added.labels && { labels: { ...metadata.labels, ...added.labels } }
  const annotations = added.annotations && { annotations: { ...metadata.annotations, ...added.annotations } }
  return { ...object, metadata: { ...metadata, ...labels, ...annotations } }
}

/** Returns the body of a server-side apply. That of Helm has the annotation too, for a later `kubectl apply` to diff against. */
export function toServerSideObject(manifest: ManifestObject): ApiObject {
  const { object, helmMetadata } = manifest
  if (helmMetadata === undefined || exceedsAnnotationLimit(manifest)) return withAddedMetadata(object, helmMetadata)
  return withLastAppliedAnnotation(manifest)
}

const MAX_ANNOTATION_BYTES = 262_144
/** Go writes `<` as a six-byte escape, and an annotation counts once more inside the last-applied one. */
const MAX_BYTES_PER_CHARACTER = 8

/** Whether the last-applied annotation would make the API server reject the object. */
export function exceedsAnnotationLimit(manifest: ManifestObject): boolean {
  if (JSON.stringify(manifest.object).length * MAX_BYTES_PER_CHARACTER < MAX_ANNOTATION_BYTES) return false
  const { annotations = {} } = withLastAppliedAnnotation(manifest).metadata
  return new TextEncoder().encode(Object.entries(annotations).flat().join('')).length > MAX_ANNOTATION_BYTES
}

/** Returns the three-way patch that applies a manifest to the live object, or undefined if nothing changes. */
export function computeApplyPatch(
  applied: ManifestObject,
  live: ApiObject,
): { type: PatchType; body: JsonObject } | undefined {
  const modified = withLastAppliedAnnotation(applied) as unknown as JsonObject
  const last = parseLastApplied(live)
  const resourceInfo = getBuiltInResourceInfo(applied.resource)
  // A custom resource is read with the apiVersion of its preferred version, which is not a difference to patch.
  const current = { ...live, apiVersion: applied.object.apiVersion } as unknown as JsonObject
  const body =
    resourceInfo === undefined
      ? createThreeWayJsonMergePatch(last, modified, current)
      : createThreeWayStrategicPatch(resourceInfo.schema, last, modified, current)
  if (Object.keys(body).length === 0) return undefined
  return { type: resourceInfo === undefined ? 'merge' : 'strategic', body }
}

function parseLastApplied({ metadata }: ApiObject): JsonObject {
  const text = metadata.annotations?.[LAST_APPLIED_ANNOTATION]
  if (text === undefined) return {}
  const value: unknown = JSON.parse(text)
  return isRecord(value) ? value : {}
}

/** kubectl and Helm create an object without its version (`Helper.Create`), so the output of `get` can be applied. */
export const withoutResourceVersion = (object: ApiObject): ApiObject =>
  omitNestedFields(object, 'metadata', 'resourceVersion')

/** Returns what `kubectl apply` sends to create an object. Its annotation keeps the nulls, as that of an update does. */
export const toCreatedObject = (manifest: ManifestObject): ApiObject =>
  pruneNulls(withoutResourceVersion(withLastAppliedAnnotation(manifest))) as ApiObject

/** Removes the fields that are null. The API server would read an empty `cpu:` as 0, and an empty label as "". */
function pruneNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(pruneNulls)
  if (!isRecord(value)) return value
  const fields = Object.entries(value).filter(([, field]) => field !== null)
  return Object.fromEntries(fields.map(([name, field]) => [name, pruneNulls(field)]))
}
