/**
 * Sums the desired replicas of the controllers that own a set of pods (`getExpectedScale` and its finders in
 * pkg/controller/disruption). Owners that are not cached are fetched from the API server.
 */

import { listBuiltInResources } from '#api/versions/profile'
import { NEWEST_KUBERNETES_VERSION } from '#api/versions/releases'
import { getOwnProperty } from '#base/collections/own-property'
import { getControllerOf } from '#client/controller/owner-references'
import type { ObjectRequestTarget } from '#client/requests'
import type { InformerCaches } from '#protocol/cache'
import { type ApiObject, type OwnerReference, type Pod, type ResourceName, toNamespacedKey } from '#protocol/objects'

/** The UID and desired replica count of a workload controller. */
export interface ControllerScale {
  readonly uid: string
  readonly replicas: number
}
/** Scale subresource responses by owner UID. `null` means that the owner was not found. */
export type FetchedControllerScales = Readonly<Record<string, ControllerScale | null>>

/** The total scale (`unmanaged` if any pod has no controller), an owner to fetch first, or an error. */
export type PdbExpectedPodCount =
  | { readonly expected: number; readonly unmanaged: boolean }
  | { readonly scaleToFetch: OwnerReference }
  | { readonly error: string }

export function getExpectedScale(
  pods: readonly Pod[],
  view: InformerCaches,
  fetchedScales: FetchedControllerScales,
): PdbExpectedPodCount {
  const scales = new Map<string, number>()
  let unmanaged = false
  for (const pod of pods) {
    const owner = getControllerOf(pod)
    if (owner === undefined) unmanaged = true
    else if (!scales.has(owner.uid)) {
      const scale = findOwnerScale(owner, pod, view, fetchedScales)
      if (!('uid' in scale)) return scale
      scales.set(scale.uid, scale.replicas)
    }
  }
  return { expected: [...scales.values()].reduce((sum, count) => sum + count, 0), unmanaged }
}

function findOwnerScale(
  owner: OwnerReference,
  pod: Pod,
  view: InformerCaches,
  fetchedScales: FetchedControllerScales,
): ControllerScale | Exclude<PdbExpectedPodCount, { expected: number }> {
  const cachedScale = findCachedScale(owner, pod, view)
  if (cachedScale !== undefined) return cachedScale
  const fetched = getOwnProperty(fetchedScales, owner.uid)
  if (fetched === null) return { error: `found no controllers for pod "${pod.metadata.name}"` }
  if (fetched !== undefined) return fetched
  const kind = lookUpKind(owner)
  if (kind === undefined) return { error: `no matches for kind "${owner.kind}" in version "${owner.apiVersion}"` }
  return kind.scales ? { scaleToFetch: owner } : { error: `${kind.name} does not implement the scale subresource` }
}

/**
 * Models `getPodReplicationController`, `getPodDeployment`, `getPodReplicaSet` and `getPodStatefulSet`. A Deployment's
 * ReplicaSet resolves to the Deployment.
 */
function findCachedScale(owner: OwnerReference, pod: Pod, view: InformerCaches): ControllerScale | undefined {
  const { namespace } = pod.metadata
  const resource = CACHED_OWNER_RESOURCES[`${getApiGroup(owner)} ${owner.kind}`]
  const controller = resource === undefined ? undefined : getCachedOwner(view, resource, namespace, owner)
  if (controller === undefined || resource !== REPLICA_SETS) return controller && toControllerScale(controller)
  const parent = getControllerOf(controller)
  if (parent?.kind !== 'Deployment') return toControllerScale(controller)
  const deployment = DEPLOYMENT_GROUPS.has(getApiGroup(parent))
    ? getCachedOwner(view, 'deployments.apps', namespace, parent)
    : undefined
  return deployment && toControllerScale(deployment)
}

const REPLICA_SETS = 'replicasets.apps'
const CACHED_OWNER_RESOURCES: Readonly<Record<string, ResourceName>> = {
  ' ReplicationController': 'replicationcontrollers',
  'apps ReplicaSet': REPLICA_SETS,
  'extensions ReplicaSet': REPLICA_SETS,
  'apps StatefulSet': 'statefulsets.apps',
}
const DEPLOYMENT_GROUPS: ReadonlySet<string> = new Set(['apps', 'extensions'])

function getCachedOwner(
  view: InformerCaches,
  resource: ResourceName,
  namespace: string | undefined,
  { name, uid }: OwnerReference,
) {
  const owner = view[resource]?.objects.get(toNamespacedKey(namespace, name))
  return owner?.metadata.uid === uid ? owner : undefined
}
const toControllerScale = (object: ApiObject): ControllerScale => ({
  uid: object.metadata.uid ?? '',
  replicas: (object as { readonly spec?: { readonly replicas?: number } }).spec?.replicas ?? 0,
})
const getApiGroup = ({ apiVersion }: OwnerReference): string =>
  apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''

/** Looks up an owner's kind among the built-in resources. All releases have the same scalable ones. */
function lookUpKind({
  apiVersion,
  kind,
}: OwnerReference): { readonly name: ResourceName; readonly scales: boolean } | undefined {
  return KINDS.get(`${apiVersion} ${kind}`)
}
const KINDS: ReadonlyMap<string, { readonly name: ResourceName; readonly scales: boolean }> = new Map(
  listBuiltInResources(NEWEST_KUBERNETES_VERSION).map(({ group, version, kind, plural, subresources = [] }) => [
    `${group === '' ? version : `${group}/${version}`} ${kind}`,
    { name: group === '' ? plural : `${plural}.${group}`, scales: subresources.some(({ name }) => name === 'scale') },
  ]),
)

export const getScaleSubresourceRef = (owner: OwnerReference, namespace: string | undefined): ObjectRequestTarget => ({
  resource: lookUpKind(owner)?.name ?? '',
  namespace,
  name: owner.name,
  subresource: 'scale',
})
/** Returns `null` if the scale is missing or belongs to a different object with the same name. */
export const parseScaleResponse = (owner: OwnerReference, scale: ApiObject | undefined): ControllerScale | null =>
  scale === undefined || scale.metadata.uid !== owner.uid ? null : toControllerScale(scale)
