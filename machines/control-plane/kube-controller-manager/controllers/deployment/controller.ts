/**
 * Maps informer events to the Deployments to enqueue (`addReplicaSet`, `updateReplicaSet` and `deletePod` in
 * deployment_controller.go).
 */

import { matchesLabelSelector } from '#api/selectors/selector'
import { semanticEqual } from '#base/collections/equality'
import type { ControllerDefinition } from '#client/controller/definition'
import { getControllerKey, getControllerOf } from '#client/controller/owner-references'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import { type Deployment, objectKey, type ReplicaSet } from '#protocol/objects'
import { getOwnedReplicaSets } from './observed-state.ts'
import { getReplicaSetPods } from './old-pods.ts'
import { isRecreateStrategy } from './surge.ts'

export const deploymentController: ControllerDefinition = {
  name: 'deployment',
  resource: 'deployments.apps',
  object: 'deployment',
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
    return resource === 'pods' ? getKeysForDeletedPod(delta, view) : getKeysForReplicaSet(delta, view)
  },
}

/**
 * Returns the keys of the ReplicaSet's previous and current owner and, for a new or changed orphan, of every Deployment
 * that could adopt it.
 */
function getKeysForReplicaSet({ previous, current }: CacheDelta, view: InformerCaches): readonly string[] {
  const keys = new Set([previous, current].flatMap((replicaSet) => getControllerKey(replicaSet, 'Deployment') ?? []))
  if (current === undefined || getControllerOf(current) !== undefined || isUnchangedOrphan(previous, current))
    return [...keys]
  const deployments = getObjectsInNamespace(view['deployments.apps'], current.metadata.namespace)?.values() ?? []
  const adopters = deployments.filter(({ spec }) => matchesLabelSelector(spec.selector, current.metadata.labels ?? {}))
  return [...keys, ...adopters.map(objectKey)]
}

const isUnchangedOrphan = (previous: CacheDelta['previous'], current: NonNullable<CacheDelta['current']>): boolean =>
  previous !== undefined &&
  getControllerOf(previous) === undefined &&
  semanticEqual(previous.metadata.labels, current.metadata.labels)

/** Returns the key of a Deployment with the Recreate strategy once its last pod is deleted. */
function getKeysForDeletedPod({ previous }: CacheDelta, view: InformerCaches): readonly string[] {
  const replicaSet = view['replicasets.apps']?.objects.get(getControllerKey(previous, 'ReplicaSet') ?? '')
  const deployment = view['deployments.apps']?.objects.get(getControllerKey(replicaSet, 'Deployment') ?? '')
  if (deployment === undefined || !isRecreateStrategy(deployment)) return []
  return hasPods(deployment, getOwnedReplicaSets(deployment, view), view) ? [] : [objectKey(deployment)]
}

const hasPods = (deployment: Deployment, sets: readonly ReplicaSet[], view: InformerCaches): boolean =>
  sets.some((replicaSet) => getReplicaSetPods(deployment, replicaSet, view.pods).length > 0)
