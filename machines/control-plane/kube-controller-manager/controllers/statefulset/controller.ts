/** Maps informer events to the StatefulSets to enqueue (`addPod`, `updatePod` and `deletePod` in stateful_set.go). */

import type { ControllerDefinition, EnqueueRequest } from '#client/controller/definition'
import { findAdopterKeys, getOwnerKeys } from '#client/controller/owner-keys'
import { enqueueWhenAvailable } from '#client/controller/pod-utils'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import type { Pod } from '#protocol/objects'

export const statefulSetController: ControllerDefinition = {
  name: 'statefulset',
  resource: 'statefulsets.apps',
  object: 'statefulset',
  requeueReason: "the StatefulSet's minReadySeconds",
  workers: 5,
  caches: [
    { resource: 'statefulsets.apps' },
    { resource: 'pods', indexes: ['owner'], only: { controlledBy: 'StatefulSet' } },
    { resource: 'persistentvolumeclaims' },
    { resource: 'controllerrevisions.apps' },
  ],
  mapToKeys: (resource, delta, view) => {
    if (resource === 'statefulsets.apps') return [delta.key]
    return resource === 'pods' ? getKeysForPod(delta as CacheDelta<Pod>, view) : []
  },
}

/** Every update counts: claims trigger no sync, so only an update of a Pending pod brings its deleted claim back. */
function getKeysForPod(delta: CacheDelta<Pod>, view: InformerCaches): readonly EnqueueRequest[] {
  const sets = view['statefulsets.apps']
  return [
    ...getOwnerKeys(delta, sets),
    ...findAdopterKeys(delta, sets, ({ spec }) => spec.selector),
    ...enqueueWhenAvailable(delta, sets),
  ]
}
