/** Reads from the informer caches what a DaemonSet owns and what it must adopt or release. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { matchesLabelSelector } from '#api/selectors/selector'
import type { ControllerRevision } from '#client/controller/history'
import { computeOwnershipChanges, type OwnershipChange } from '#client/controller/ref-manager'
import { type InformerCache, type InformerCaches, orphanIndexKey } from '#protocol/cache'
import { type ApiObject, type DaemonSet, objectKey, type Pod, type ResourceName } from '#protocol/objects'

export const DAEMON_SETS_RESOURCE = 'daemonsets.apps'
export const CONTROLLER_REVISIONS_RESOURCE = 'controllerrevisions.apps'

/** Returns the state at the start of a sync, or `undefined` if the DaemonSet does not exist. */
export function readDaemonSetState(key: string, view: InformerCaches) {
  const set = view[DAEMON_SETS_RESOURCE]?.objects.get(key)
  if (set === undefined) return undefined
  const revisions = getOwnedObjects(view[CONTROLLER_REVISIONS_RESOURCE], set) as SortedMap<ControllerRevision>
  const pods = getOwnedObjects(view.pods, set) as SortedMap<Pod>
  return { view, set, pods, revisions: revisions.values() }
}

export const getOwnedObjects = (cache: InformerCache | undefined, { metadata }: DaemonSet): SortedMap<ApiObject> =>
  cache?.indexes.owner?.get(metadata.uid ?? '') ?? SortedMap.of()

export const planOwnershipChanges = (cache: InformerCache | undefined, set: DaemonSet): readonly OwnershipChange[] =>
  computeOwnershipChanges(
    set,
    getOwnedObjects(cache, set),
    cache?.indexes.owner?.get(orphanIndexKey(set.metadata.namespace)),
    ({ metadata }) => matchesLabelSelector(set.spec.selector, metadata.labels ?? {}),
  )

export const getOwnershipChangeResource = ({ object }: OwnershipChange): ResourceName =>
  object.kind === 'Pod' ? 'pods' : CONTROLLER_REVISIONS_RESOURCE

type OwnedObjects = { readonly pods: SortedMap<Pod>; readonly revisions: readonly ControllerRevision[] }

/** Returns the owned pods and revisions after an adoption or release has completed. */
export function applyOwnershipChange(
  { pods, revisions }: OwnedObjects,
  { action, object }: OwnershipChange,
  succeeded: boolean,
): OwnedObjects {
  const isAdopted = action === 'adopt' && succeeded
  if (object.kind === 'Pod') {
    const key = objectKey(object)
    return { pods: isAdopted ? pods.set(key, object as Pod) : pods.delete(key), revisions }
  }
  const others = revisions.filter(({ metadata }) => metadata.name !== object.metadata.name)
  return { pods, revisions: isAdopted ? [...others, object as ControllerRevision] : others }
}
