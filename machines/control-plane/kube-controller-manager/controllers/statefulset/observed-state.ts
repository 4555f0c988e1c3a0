/** Reads a StatefulSet, its pods and the objects to adopt or release from the informer caches. */
import { matchesLabelSelector } from '#api/selectors/selector'
import type { ControllerRevision } from '#client/controller/history'
import { getControllerOf } from '#client/controller/owner-references'
import { computeOwnershipChanges, type OwnershipChange } from '#client/controller/ref-manager'
import { type InformerCaches, orphanIndexKey } from '#protocol/cache'
import { objectKey, type Pod, type StatefulSet } from '#protocol/objects'
import { getPodOrdinal, isStatefulSetMember } from './identity.ts'

export const getCachedStatefulSet = (key: string, view: InformerCaches): StatefulSet | undefined =>
  view['statefulsets.apps']?.objects.get(key)

/** Returns the owned pods with a valid member name, sorted by ordinal. */
export const getStatefulSetPods = (set: StatefulSet, view: InformerCaches): readonly Pod[] =>
  sortByOrdinal(
    (view.pods?.indexes.owner?.get(set.metadata.uid ?? '')?.values() ?? []).filter((pod) => hasMemberName(set, pod)),
  )

const hasMemberName = (set: StatefulSet, pod: Pod): boolean => isStatefulSetMember(set, pod) && getPodOrdinal(pod) >= 0
const sortByOrdinal = (pods: readonly Pod[]): readonly Pod[] =>
  pods.toSorted((a, b) => getPodOrdinal(a) - getPodOrdinal(b))

/** Lists the objects to adopt or release: ControllerRevisions first, then pods. */
export function planAdoptionsAndReleases(
  set: StatefulSet,
  history: readonly ControllerRevision[],
  view: InformerCaches,
): readonly OwnershipChange[] {
  const owned = view.pods?.indexes.owner?.get(set.metadata.uid ?? '')
  const orphans = view.pods?.indexes.owner?.get(orphanIndexKey(set.metadata.namespace))
  const matches = (pod: Pod): boolean =>
    matchesLabelSelector(set.spec.selector, pod.metadata.labels ?? {}) && isStatefulSetMember(set, pod)
  return [...planRevisionAdoptions(set, history), ...computeOwnershipChanges(set, owned, orphans, matches)]
}

/** Adopts revisions orphaned by the deletion of an earlier StatefulSet (`adoptOrphanRevisions`). */
const planRevisionAdoptions = (
  { metadata }: StatefulSet,
  history: readonly ControllerRevision[],
): readonly OwnershipChange[] =>
  metadata.deletionTimestamp === undefined
    ? history
        .filter((revision) => getControllerOf(revision) === undefined)
        .map((object) => ({ action: 'adopt', object }))
    : []

/** Returns the owned pods after an adoption or release. */
export function applyStatefulSetPodOwnershipChange(
  pods: readonly Pod[],
  { action, object }: OwnershipChange,
  succeeded: boolean,
): readonly Pod[] {
  if (object.kind !== 'Pod') return pods
  const others = pods.filter((pod) => objectKey(pod) !== objectKey(object))
  return action === 'adopt' && succeeded ? sortByOrdinal([...others, object as Pod]) : others
}
