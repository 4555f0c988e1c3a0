/** Reads a ReplicaSet and its owned, adoptable and related pods from the informer caches. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { matchesLabelSelector } from '#api/selectors/selector'
import { getControllerOf } from '#client/controller/owner-references'
import { isPodActive } from '#client/controller/pod-utils'
import { computeOwnershipChanges, type OwnershipChange } from '#client/controller/ref-manager'
import { type InformerCaches, orphanIndexKey } from '#protocol/cache'
import type { Pod, ReplicaSet } from '#protocol/objects'
import { countReplicaSetPods } from './counts.ts'
import type { ReplicaControllerKind } from './kind.ts'

/** The maximum number of pods that a ReplicaSet creates or deletes per sync (`BurstReplicas`). */
export const BURST_REPLICAS = 500

export const getCachedReplicaSet = (
  kind: ReplicaControllerKind,
  key: string,
  view: InformerCaches,
): ReplicaSet | undefined => view[kind.resource]?.objects.get(key) as ReplicaSet | undefined

/** Returns the pods controlled by the ReplicaSet, including inactive ones. */
export const getOwnedPods = ({ metadata }: ReplicaSet, view: InformerCaches): SortedMap<Pod> =>
  view.pods?.indexes.owner?.get(metadata.uid ?? '') ?? SortedMap.of<Pod>()

/** Lists the active pods that the ReplicaSet must adopt or release. */
export function planReplicaSetPodOwnershipChanges(
  kind: ReplicaControllerKind,
  replicaSet: ReplicaSet,
  pods: SortedMap<Pod>,
  view: InformerCaches,
): readonly OwnershipChange<Pod>[] {
  const selector = kind.getSelector(replicaSet)
  const matches = (pod: Pod): boolean => matchesLabelSelector(selector, pod.metadata.labels ?? {})
  const orphans = view.pods?.indexes.owner?.get(orphanIndexKey(replicaSet.metadata.namespace))
  // The selector matches the template's labels, so if all owned pods have those labels, none needs releasing.
  const { active, fullyLabeled } = countReplicaSetPods(replicaSet, pods, 0)
  return computeOwnershipChanges(replicaSet, active === fullyLabeled ? undefined : pods, orphans, matches).filter(
    ({ object }) => isPodActive(object),
  )
}

/** Returns the owned pods after an adoption or release. */
export const applyReplicaSetPodOwnershipChange = (
  pods: SortedMap<Pod>,
  key: string,
  { action, object }: OwnershipChange<Pod>,
  adopted: boolean,
): SortedMap<Pod> => (action === 'adopt' && adopted ? pods.set(key, object) : pods.delete(key))

/** Returns the number of pods to create (positive) or delete (negative), capped at `BURST_REPLICAS`. */
export function computeReplicaDiff({ spec }: ReplicaSet, active: number): number {
  const difference = (spec.replicas ?? 1) - active
  return Math.max(-BURST_REPLICAS, Math.min(BURST_REPLICAS, difference))
}

/**
 * Returns the pods of all ReplicaSets with the same owner, such as a Deployment's old ReplicaSets
 * (`getIndirectlyRelatedPods`).
 */
export function getIndirectlyRelatedPods(
  kind: ReplicaControllerKind,
  replicaSet: ReplicaSet,
  view: InformerCaches,
): readonly Pod[] {
  const owner = getControllerOf(replicaSet)?.uid
  if (owner === undefined) return []
  const sets = view[kind.resource]?.indexes.owner?.get(owner)?.values() ?? []
  return sets.flatMap((sibling) => getOwnedPods(sibling as ReplicaSet, view).values())
}
