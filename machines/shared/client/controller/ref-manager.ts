/**
 * Adoption and release: an owner adopts orphans that match its selector and releases dependents that no longer match
 * (k8s.io/kubernetes/pkg/controller/controller_ref_manager.go).
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { ApiObject } from '#protocol/objects'
import { newControllerRef } from './owner-references.ts'

export interface OwnershipChange<T extends ApiObject = ApiObject> {
  readonly action: 'adopt' | 'release'
  readonly object: T
}

/**
 * Returns the objects that `owner` must adopt or release; none if the owner is being deleted.
 *
 * @param owned The objects it controls (the `owner` index under its UID).
 * @param orphans The objects without a controller in its namespace (the `owner` index under `orphanIndexKey`).
 */
export function computeOwnershipChanges<T extends ApiObject>(
  owner: ApiObject,
  owned: SortedMap<T> | undefined,
  orphans: SortedMap<T> | undefined,
  matches: (object: T) => boolean,
): readonly OwnershipChange<T>[] {
  if (owner.metadata.deletionTimestamp !== undefined) return []
  const changes: OwnershipChange<T>[] = []
  owned?.forEach((object) => {
    if (!matches(object)) changes.push({ action: 'release', object })
  })
  orphans?.forEach((object) => {
    if (object.metadata.deletionTimestamp === undefined && matches(object)) changes.push({ action: 'adopt', object })
  })
  return changes
}

/**
 * Builds the strategic merge patch that adopts or releases an object. The UID makes it fail if the object was
 * recreated.
 */
export const buildOwnershipPatch = (owner: ApiObject, { action, object }: OwnershipChange): object => ({
  metadata: {
    uid: object.metadata.uid,
    ownerReferences: action === 'adopt' ? [newControllerRef(owner)] : [{ $patch: 'delete', uid: owner.metadata.uid }],
  },
})

/** Checks an uncached read of the owner before the first adoption (`RecheckDeletionTimestamp`). */
export const canAdopt = (owner: ApiObject, fresh: ApiObject): boolean =>
  fresh.metadata.uid === owner.metadata.uid && fresh.metadata.deletionTimestamp === undefined

/** Whether the response code needs no retry: success, NotFound, or Invalid for a release. */
export const isOwnershipPatchDone = ({ action }: OwnershipChange, code: number): boolean =>
  code < 300 || code === 404 || (action === 'release' && code === 422)
