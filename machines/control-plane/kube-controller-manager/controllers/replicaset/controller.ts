/** Maps informer events to the ReplicaSets to enqueue (`addPod`, `updatePod` and `deletePod` in replica_set.go). */

import { matchesLabelSelector } from '#api/selectors/selector'
import { semanticEqual } from '#base/collections/equality'
import type { ControllerDefinition, EnqueueRequest } from '#client/controller/definition'
import { getControllerKey, getControllerOf } from '#client/controller/owner-references'
import { enqueueWhenAvailable, isPodActive, isPodReady } from '#client/controller/pod-utils'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { CacheDelta, InformerCache, InformerCaches } from '#protocol/cache'
import { objectKey, type Pod, type ReplicaSet } from '#protocol/objects'
import { type ReplicaControllerKind, replicaSetKind } from './kind.ts'

export const createReplicaSetController = (kind: ReplicaControllerKind): ControllerDefinition => ({
  name: kind.name,
  component: kind.component,
  serviceAccount: kind.component,
  resource: kind.resource,
  object: kind.name,
  workers: 5,
  caches: [
    { resource: kind.resource, indexes: ['owner'] },
    { resource: 'pods', indexes: ['owner'] },
  ],
  mapToKeys: (resource, delta, view) => (resource === 'pods' ? getKeysForPod(kind, delta, view) : [delta.key]),
})
export const replicaSetController = createReplicaSetController(replicaSetKind)

function getKeysForPod(
  kind: ReplicaControllerKind,
  { previous, current }: CacheDelta,
  view: InformerCaches,
): readonly EnqueueRequest[] {
  const before = previous as Pod | undefined
  const after = current as Pod | undefined
  if (before !== undefined && after !== undefined && isIrrelevantChange(before, after)) return []
  const ownerBefore = getControllerKey(before, kind.kind)
  const ownerAfter = getControllerKey(after, kind.kind)
  const owners = new Set([ownerBefore, ownerAfter].filter((key) => key !== undefined))
  if (after !== undefined && getControllerOf(after) === undefined)
    return [...owners, ...findAdopterKeys(kind, after, view)]
  const sets = view[kind.resource] as InformerCache<ReplicaSet> | undefined
  return [...owners, ...enqueueWhenAvailable(before, after, ownerAfter, sets)]
}

/** A ReplicaSet depends on its pods' labels, owner, deletion and readiness, but not on their node or IP. */
const isIrrelevantChange = (previous: Pod, current: Pod): boolean =>
  previous.metadata.uid === current.metadata.uid &&
  isPodActive(previous) === isPodActive(current) &&
  previous.metadata.deletionTimestamp === current.metadata.deletionTimestamp &&
  isPodReady(previous) === isPodReady(current) &&
  semanticEqual(previous.metadata.labels, current.metadata.labels) &&
  getControllerOf(previous)?.uid === getControllerOf(current)?.uid

/** Returns the keys of the ReplicaSets whose selector matches an orphaned pod. */
function findAdopterKeys(kind: ReplicaControllerKind, pod: Pod, view: InformerCaches): readonly string[] {
  if (pod.metadata.deletionTimestamp !== undefined) return []
  const sets = getObjectsInNamespace(view[kind.resource], pod.metadata.namespace)?.values() ?? []
  return sets
    .filter((set) => matchesLabelSelector(kind.getSelector(set as ReplicaSet), pod.metadata.labels ?? {}))
    .map(objectKey)
}
