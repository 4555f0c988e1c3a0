/** Maps informer events to the StatefulSets to enqueue (`addPod`, `updatePod` and `deletePod` in stateful_set.go). */

import { matchesLabelSelector } from '#api/selectors/selector'
import { semanticEqual } from '#base/collections/equality'
import type { ControllerDefinition, EnqueueRequest } from '#client/controller/definition'
import { getControllerKey, getControllerOf } from '#client/controller/owner-references'
import { enqueueWhenAvailable, isPodReady } from '#client/controller/pod-utils'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import { objectKey, type Pod } from '#protocol/objects'

export const statefulSetController: ControllerDefinition = {
  name: 'statefulset',
  resource: 'statefulsets.apps',
  object: 'statefulset',
  workers: 5,
  caches: [
    { resource: 'statefulsets.apps' },
    { resource: 'pods', indexes: ['owner'], only: { controlledBy: 'StatefulSet' } },
    { resource: 'persistentvolumeclaims' },
    { resource: 'controllerrevisions.apps' },
  ],
  mapToKeys: (resource, delta, view) => {
    if (resource === 'statefulsets.apps') return [delta.key]
    return resource === 'pods' ? getKeysForPod(delta, view) : []
  },
}

function getKeysForPod({ previous, current }: CacheDelta, view: InformerCaches): readonly EnqueueRequest[] {
  const [before, after] = [previous as Pod | undefined, current as Pod | undefined]
  if (before !== undefined && after !== undefined && isIrrelevantChange(before, after)) return []
  const owner = getControllerKey(after, 'StatefulSet')
  const owners = new Set([getControllerKey(before, 'StatefulSet'), owner].filter((key) => key !== undefined))
  if (after !== undefined && getControllerOf(after) === undefined) return [...owners, ...findAdopterKeys(after, view)]
  return [...owners, ...enqueueWhenAvailable(before, after, owner, view['statefulsets.apps'])]
}

/** A StatefulSet does not depend on pod fields such as the node or IP. */
const isIrrelevantChange = (previous: Pod, current: Pod): boolean =>
  previous.metadata.uid === current.metadata.uid &&
  previous.status?.phase === current.status?.phase &&
  previous.metadata.deletionTimestamp === current.metadata.deletionTimestamp &&
  isPodReady(previous) === isPodReady(current) &&
  semanticEqual(previous.metadata.labels, current.metadata.labels) &&
  getControllerOf(previous)?.uid === getControllerOf(current)?.uid

/** Returns the keys of the StatefulSets whose selector matches an orphaned pod. */
function findAdopterKeys({ metadata }: Pod, view: InformerCaches): readonly string[] {
  if (metadata.deletionTimestamp !== undefined) return []
  const sets = getObjectsInNamespace(view['statefulsets.apps'], metadata.namespace)?.values() ?? []
  return sets.filter(({ spec }) => matchesLabelSelector(spec.selector, metadata.labels ?? {})).map(objectKey)
}
