/**
 * The Reserve and PreBind logic of the VolumeBinding plugin: computes the PV and PVC updates and checks their progress.
 */
import { bindVolumeToClaim, getClaimSelectedNode } from '#api/storage/binding'
import { getPodClaims } from '#api/storage/pod-claims'
import { objectKey, type Pod } from '#protocol/objects'
import type { ExistingNodeInfo } from '../cache/node-info.ts'
import {
  type CachedPv,
  type CachedPvc,
  getCachedPvc,
  isPvcFullyBound,
  type SchedulerStorageCache,
  withSelectedNode,
} from '../cache/storage.ts'
import { findPodVolumes, getPodVolumeClaims, matchesVolumeNodeAffinity } from './pod-volumes.ts'

/** The objects to update before a pod can be bound: PVs with a new `claimRef` and PVCs with a selected node. */
export interface VolumeBindingUpdates {
  readonly volumes: readonly CachedPv[]
  readonly claims: readonly CachedPvc[]
}
export const NO_VOLUME_BINDING_UPDATES: VolumeBindingUpdates = { volumes: [], claims: [] }

/** Computes the PV and PVC updates for running the pod on the node (the first part of `AssumePodVolumes`). */
export function computeVolumeBindingUpdates(
  pod: Pod,
  node: ExistingNodeInfo,
  storage: SchedulerStorageCache,
): VolumeBindingUpdates {
  if ((pod.spec.volumes ?? []).length === 0 || getPodClaims(pod).every(({ name }) => isClaimBound(pod, name, storage)))
    return NO_VOLUME_BINDING_UPDATES
  const claims = getPodVolumeClaims(pod, storage)
  if (typeof claims === 'string') return NO_VOLUME_BINDING_UPDATES
  const { bindings, provisions } = findPodVolumes(claims, node, storage)
  return {
    volumes: bindings.map(({ claim, volume }) => bindVolumeToClaim(volume, claim)),
    claims: provisions.map((claim) => withSelectedNode(claim, node.name)),
  }
}
function isClaimBound({ metadata }: Pod, name: string, storage: SchedulerStorageCache): boolean {
  const claim = getCachedPvc(storage, `${metadata.namespace}/${name}`)
  return claim !== undefined && isPvcFullyBound(claim)
}

/** Stores the updates in the assume cache (the second part of `AssumePodVolumes`). */
export function assumePodVolumes(
  storage: SchedulerStorageCache,
  { volumes, claims }: VolumeBindingUpdates,
): SchedulerStorageCache {
  if (volumes.length + claims.length === 0) return storage
  let { assumed } = storage
  for (const volume of volumes) assumed = { ...assumed, volumes: assumed.volumes.set(volume.metadata.name, volume) }
  for (const claim of claims) assumed = { ...assumed, claims: assumed.claims.set(objectKey(claim), claim) }
  return { ...storage, assumed }
}

/** Removes the pod's PVs and PVCs from the assume cache (`RevertAssumedPodVolumes`). */
export function revertAssumedPodVolumes(storage: SchedulerStorageCache, pod: Pod): SchedulerStorageCache {
  let { claims, volumes } = storage.assumed
  if (claims.size + volumes.size === 0) return storage
  for (const { name } of getPodClaims(pod)) {
    claims = claims.delete(`${pod.metadata.namespace}/${name}`)
    for (const { metadata, spec } of volumes.values())
      if (spec.claimRef?.name === name && spec.claimRef.namespace === pod.metadata.namespace)
        volumes = volumes.delete(metadata.name)
  }
  return { ...storage, assumed: { claims, volumes } }
}

/** The current state of a pod's PVs and PVCs in the scheduler's informer caches. */
export interface VolumeStatusResponse {
  readonly type: 'volumes.response'
  readonly claims: readonly (CachedPvc | undefined)[]
  /** The PV for each entry of `claims`. */
  readonly volumes: readonly (CachedPv | undefined)[]
  readonly node: ExistingNodeInfo | undefined
  readonly podExists: boolean
}
export interface VolumeStatusRequest {
  readonly type: 'volumes.request'
  readonly key: string
  readonly node: string
  readonly volumes: readonly string[]
  readonly claims: readonly string[]
}
export type VolumeBindingProgress = 'bound' | 'waiting' | { readonly error: string }

/**
 * Checks whether all volumes are bound (`checkBindings`). Reports `waiting` while the caches lag behind the updates.
 */
export function checkVolumeBindings(
  written: VolumeBindingUpdates,
  key: string,
  node: string,
  response: VolumeStatusResponse,
): VolumeBindingProgress {
  if (response.node === undefined) return { error: `failed to get node "${node}": node "${node}" not found` }
  const [namespace, name] = key.split('/')
  if (!response.podExists) return { error: `pod does not exist any more: pod "${name ?? namespace}" not found` }
  const { labels } = response.node
  for (const [i, previous] of written.volumes.entries()) {
    const volume = response.volumes[i]
    const { name: volumeName } = previous.metadata
    if (volume === undefined)
      return { error: `failed to check binding: could not find v1.PersistentVolume "${volumeName}"` }
    if (isOlder(volume, previous)) return 'waiting'
    if (!matchesVolumeNodeAffinity(volume, labels)) return createNodeAffinityError(volumeName, node)
    if ((volume.spec.claimRef?.uid ?? '') === '') return { error: `ClaimRef got reset for pv "${volumeName}"` }
  }
  const offset = written.volumes.length
  for (const [i, previous] of written.claims.entries()) {
    const claim = response.claims[offset + i]
    const { name: claimName } = previous.metadata
    if (claim === undefined)
      return {
        error: `failed to check provisioning pvc: could not find v1.PersistentVolumeClaim "${objectKey(previous)}"`,
      }
    if (isOlder(claim, previous)) return 'waiting'
    if (claim.metadata.annotations === undefined)
      return { error: `selectedNode annotation reset for PVC "${claimName}"` }
    if (getClaimSelectedNode(claim) !== node) return { error: `provisioning failed for PVC "${claimName}"` }
    const volume = response.volumes[offset + i]
    if ((claim.spec.volumeName ?? '') === '' || volume === undefined) return 'waiting'
    if (!matchesVolumeNodeAffinity(volume, labels)) return createNodeAffinityError(volume.metadata.name, node)
  }
  return response.claims.every((claim) => claim !== undefined && isPvcFullyBound(claim)) ? 'bound' : 'waiting'
}
const createNodeAffinityError = (volume: string, node: string): VolumeBindingProgress => ({
  error: `pv "${volume}" node affinity doesn't match node "${node}": no matching NodeSelectorTerms`,
})
const isOlder = (observed: CachedPv | CachedPvc, written: CachedPv | CachedPvc): boolean =>
  Number(observed.metadata.resourceVersion) < Number(written.metadata.resourceVersion)

/** Looks up the requested PVs and PVCs in the informer caches, ignoring assumed versions. */
export function getObservedVolumes(
  { volumes: names, claims: keys }: VolumeStatusRequest,
  { claims, volumes }: SchedulerStorageCache,
): Pick<VolumeStatusResponse, 'claims' | 'volumes'> {
  const observedClaims = keys.map((key) => claims.get(key))
  return {
    claims: observedClaims,
    volumes: observedClaims.map((claim, i) => volumes.get(names[i] ?? claim?.spec.volumeName ?? '')),
  }
}
