/**
 * Maps informer events to the Deployments to enqueue (`addReplicaSet`, `updateReplicaSet` and `deletePod` in
 * deployment_controller.go).
 */

import type { ControllerDefinition } from '#client/controller/definition'
import { findAdopterKeys, getOwnerKeys } from '#client/controller/owner-keys'
import { resolveControllerRef } from '#client/controller/owner-references'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import { type Deployment, objectKey, type ReplicaSet } from '#protocol/objects'
import { getOwnedReplicaSets } from './observed-state.ts'
import { getReplicaSetPods } from './old-pods.ts'
import { isRecreateStrategy } from './surge.ts'

export const deploymentController: ControllerDefinition = {
  name: 'deployment',
  resource: 'deployments.apps',
  object: 'deployment',
  requeueReason: "the Deployment's progressDeadlineSeconds",
  workers: 5,
  maxRetries: 15,
  cancelsObsoleteRequeues: true,
  caches: [
    { resource: 'deployments.apps' },
    { resource: 'replicasets.apps', indexes: ['owner'] },
    { resource: 'pods', indexes: ['owner'], only: 'deletions' },
  ],
  mapToKeys: (resource, delta, view) => {
    if (resource === 'deployments.apps') return [delta.key]
    if (resource === 'pods') return getKeysForDeletedPod(delta, view)
    const deployments = view['deployments.apps']
    return [...getOwnerKeys(delta, deployments), ...findAdopterKeys(delta, deployments, ({ spec }) => spec.selector)]
  },
}

/** Returns the key of a Deployment with the Recreate strategy once its last pod is deleted. */
function getKeysForDeletedPod({ previous }: CacheDelta, view: InformerCaches): readonly string[] {
  const replicaSet = resolveControllerRef(previous, view['replicasets.apps'])
  const deployment = resolveControllerRef(replicaSet, view['deployments.apps'])
  if (deployment === undefined || !isRecreateStrategy(deployment)) return []
  return hasPods(deployment, getOwnedReplicaSets(deployment, view), view) ? [] : [objectKey(deployment)]
}

const hasPods = (deployment: Deployment, sets: readonly ReplicaSet[], view: InformerCaches): boolean =>
  sets.some((replicaSet) => getReplicaSetPods(deployment, replicaSet, view.pods).length > 0)
