/** Orders JSON fields like the object's Go struct. The order is visible in raw responses (`kubectl get --raw`). */

import { compareKeys } from '#base/collections/compare'
import type { ApiObject } from '#protocol/objects'

/** The fields of `metav1.ObjectMeta`, in declaration order. */
const OBJECT_META_FIELDS = [
  'name',
  'generateName',
  'namespace',
  'selfLink',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'labels',
  'annotations',
  'ownerReferences',
  'finalizers',
  'managedFields',
] as const
/** The top-level fields that are Go maps, which are serialized in key order. */
const MAP_FIELDS = ['data', 'binaryData', 'stringData']

/** Puts `kind`, `apiVersion` and `metadata` first. Fields inside `spec` keep the order in which they were submitted. */
export function withGoFieldOrder(source: ApiObject): ApiObject {
  const { kind, apiVersion, metadata } = source
  const object: Record<string, unknown> = { kind, apiVersion, metadata: orderMetadataFields(metadata) }
  for (const field of Object.keys(source) as (keyof ApiObject)[])
    if (field !== 'metadata') object[field] = MAP_FIELDS.includes(field) ? sortKeys(source[field]) : source[field]
  return object as unknown as ApiObject
}

function orderMetadataFields(metadata: ApiObject['metadata']): object {
  const fields = (metadata ?? {}) as unknown as Readonly<Record<string, unknown>>
  const ordered: Record<string, unknown> = {}
  for (const field of OBJECT_META_FIELDS) {
    const value = fields[field]
    if (value !== undefined) ordered[field] = field === 'labels' || field === 'annotations' ? sortKeys(value) : value
  }
  return ordered
}

function sortKeys(map: unknown): unknown {
  if (typeof map !== 'object' || map === null) return map
  if (Object.keys(map).every((key, i, keys) => i === 0 || (keys[i - 1] as string) < key)) return map
  return Object.fromEntries(Object.entries(map).sort(compareKeys))
}
