/** Maps informer events to the ReplicaSets to enqueue (`addPod`, `updatePod` and `deletePod` in replica_set.go). */

import { semanticEqual } from '#base/collections/equality'
import type { ControllerDefinition, EnqueueRequest } from '#client/controller/definition'
import { findAdopterKeys, getOwnerKeys } from '#client/controller/owner-keys'
import { getControllerOf } from '#client/controller/owner-references'
import { enqueueWhenAvailable, isPodActive, isPodReady } from '#client/controller/pod-utils'
import type { CacheDelta, InformerCache, InformerCaches } from '#protocol/cache'
import type { Pod, ReplicaSet } from '#protocol/objects'
import { type ReplicaControllerKind, replicaSetKind } from './kind.ts'

export const createReplicaSetController = (kind: ReplicaControllerKind): ControllerDefinition => ({
  name: kind.name,
  component: kind.component,
  serviceAccount: kind.component,
  resource: kind.resource,
  object: kind.name,
  requeueReason: "the pods' minReadySeconds",
  workers: 5,
  caches: [
    { resource: kind.resource, indexes: ['owner'] },
    { resource: 'pods', indexes: ['owner'] },
  ],
  mapToKeys: (resource, delta, view) =>
    resource === 'pods' ? getKeysForPod(kind, delta as CacheDelta<Pod>, view) : [delta.key],
  isRedundantChange: (resource, delta) => resource === 'pods' && isRedundantPodChange(delta as CacheDelta<Pod>),
})
export const replicaSetController = createReplicaSetController(replicaSetKind)

function getKeysForPod(
  kind: ReplicaControllerKind,
  delta: CacheDelta<Pod>,
  view: InformerCaches,
): readonly EnqueueRequest[] {
  const sets = view[kind.resource] as InformerCache<ReplicaSet> | undefined
  return [
    ...getOwnerKeys(delta, sets),
    ...findAdopterKeys(delta, sets, kind.getSelector),
    ...enqueueWhenAvailable(delta, sets),
  ]
}

/** A ReplicaSet depends on its pods' labels, owner, deletion and readiness, but not on their node or IP. */
const isRedundantPodChange = ({ previous, current }: CacheDelta<Pod>): boolean =>
  previous !== undefined &&
  current !== undefined &&
  previous.metadata.uid === current.metadata.uid &&
  isPodActive(previous) === isPodActive(current) &&
  previous.metadata.deletionTimestamp === current.metadata.deletionTimestamp &&
  isPodReady(previous) === isPodReady(current) &&
  semanticEqual(previous.metadata.labels, current.metadata.labels) &&
  getControllerOf(previous)?.uid === getControllerOf(current)?.uid
