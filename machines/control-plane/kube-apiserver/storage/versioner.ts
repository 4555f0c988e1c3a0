/** Objects are stored as frozen JSON without a resourceVersion, which is set from the etcd revision on read. */

import { deepFreeze } from '#base/collections/deep-freeze'
import type { ApiObject } from '#protocol/objects'

/**
 * Returns a stored value with its resourceVersion set. The result is memoized so that all readers share one object. The
 * revision is rechecked because two forks can store the same value at different revisions.
 */
export function withResourceVersion(value: ApiObject, revision: number): ApiObject {
  const resourceVersion = String(revision)
  const cached = versionedObjects.get(value)
  if (cached?.metadata.resourceVersion === resourceVersion) return cached
  const metadata = Object.freeze({ ...value.metadata, resourceVersion })
  const object = Object.freeze({ ...value, metadata })
  versionedObjects.set(value, object)
  recentMetadata[revision % recentMetadata.length] = { read: metadata, stored: value.metadata }
  return object
}
const versionedObjects = new WeakMap<ApiObject, ApiObject>()

/** Like `withResourceVersion`, but an object that is mirrored from a real cluster keeps the version of its server. */
export const fromStoredValue = (value: ApiObject, revision: number): ApiObject =>
  value.metadata.resourceVersion === undefined ? withResourceVersion(value, revision) : value

type Metadata = ApiObject['metadata']
/** A ring buffer, indexed by revision, that maps versioned metadata back to the stored metadata. */
const recentMetadata = Array.from<{ readonly read: Metadata; readonly stored: Metadata } | undefined>({ length: 1_024 })

/** Returns the object in its stored form: frozen and without a resourceVersion. */
export function withoutResourceVersion(object: ApiObject): ApiObject {
  const { metadata } = object
  if (metadata.resourceVersion === undefined) return deepFreeze(object)
  return deepFreeze({ ...object, metadata: toStoredMetadata(metadata) })
}

/** Reuses the stored metadata object when a write left the metadata unchanged, as most writes do. */
function toStoredMetadata(metadata: Metadata): Metadata {
  const cached = recentMetadata[Number(metadata.resourceVersion) % recentMetadata.length]
  if (cached?.read === metadata && cached.stored.resourceVersion === undefined) return cached.stored
  const { resourceVersion: _, ...stored } = metadata
  return stored
}
