/** Decides where the data of a pod's volume lives, and whether the volume can be mounted (pkg/kubelet/volumemanager). */

import { matchesNodeSelectorTerms } from '#api/selectors/selector'
import { getUniqueVolumeName, parseUniqueVolumeName } from '#api/storage/attachment'
import { hasOwnVolume, PROVISIONED_BY_ANNOTATION, RESTORED_ANNOTATION } from '#api/storage/binding'
import { isCloudDiskDriver } from '#api/storage/drivers'
import { checkEphemeralClaimOwner, PVC_PROTECTION_FINALIZER } from '#api/storage/pod-claims'
import { listUsedVolumes } from '#api/storage/used-volumes'
import { cleanPath } from '#base/clean-path'
import { PLACEHOLDER_CLASS } from '#manifests/placeholders'
import type { VolumeSource } from '#protocol/cri/containers'
import type { core, Node, PersistentVolume, PersistentVolumeClaim, Pod } from '#protocol/objects'
import { remoteFilesystemActor } from './remote-filesystem.ts'

/** Returns the PVC and NFS volumes that the pod's containers use. */
export const listManagedVolumes = ({ spec }: Pod): readonly core.Volume[] =>
  listUsedVolumes(spec).filter(
    (volume) => (volume.persistentVolumeClaim ?? volume.ephemeral ?? volume.nfs) !== undefined,
  )

/** Whether the volume's source, of whatever type, sets `readOnly`. */
export const isReadOnlyVolume = (volume: core.Volume | undefined): boolean =>
  Object.values(volume ?? {}).some((source) => (source as { readOnly?: boolean } | undefined)?.readOnly)

/** The API server accepts any medium of an emptyDir, and leaves this check to the kubelet (pkg/volume/emptydir). */
export function validateMedium({ emptyDir }: core.Volume): string | undefined {
  const medium = emptyDir?.medium
  if (!medium || /^(Memory|HugePages(-.*)?)$/.test(medium)) return undefined
  return `unknown storage medium "${medium}"`
}

export const getClaimName = ({ metadata }: Pod, { name, persistentVolumeClaim }: core.Volume): string =>
  persistentVolumeClaim?.claimName ?? `${metadata.name}-${name}`

const trimPath = (path: string): string => cleanPath(path).replace(/\/$/, '')
export const toHostPathSource = ({ path, type }: core.HostPathVolumeSource, suffix = ''): VolumeSource => ({
  id: `host:${trimPath(path)}${suffix}`,
  ...(type && { hostPathType: type }),
})

/** The kubelet ignores a value that is no integer (`getExtraSupplementalGID`). */
function parseGid(annotations: Readonly<Record<string, string>>): number | undefined {
  const text = annotations['pv.beta.kubernetes.io/gid'] ?? ''
  return /^\+?\d+$/.test(text) ? Number(text) : undefined
}

/** Whether the kubelet gives a CSI volume to the pod's `fsGroup` (`supportsFSGroup` in pkg/volume/csi). */
function supportsFsGroup({ spec }: PersistentVolume, policy: string | undefined, hasFsType: boolean): boolean {
  if (policy === 'None' || policy === 'File') return policy === 'File'
  return hasFsType && (spec.accessModes ?? []).some((mode) => mode.startsWith('ReadWriteOnce'))
}

export function getVolumeSource(
  node: string,
  volume: core.Volume,
  persistentVolume: PersistentVolume | undefined,
  claim: PersistentVolumeClaim | undefined,
  fsGroupPolicy?: string,
): VolumeSource {
  const {
    hostPath,
    local,
    csi,
    nfs = volume.nfs,
    claimRef,
    mountOptions = [],
    persistentVolumeReclaimPolicy,
  } = persistentVolume?.spec ?? {}
  // The NFS plugin takes `readOnly` from the pod alone, and ignores that of a PersistentVolume (pkg/volume/nfs).
  const readOnly =
    isReadOnlyVolume(volume) ||
    csi?.readOnly === true ||
    mountOptions.some((options) => options.split(',').includes('ro'))
  // Recycling empties a volume, so each claim has data of its own.
  const suffix = persistentVolumeReclaimPolicy === 'Recycle' ? `#${claimRef?.uid}` : ''
  const capacity = persistentVolume?.spec?.capacity?.['storage']
  const annotations = persistentVolume?.metadata.annotations ?? {}
  const isNew = (PROVISIONED_BY_ANNOTATION in annotations && !(RESTORED_ANNOTATION in annotations)) || undefined
  // The API server copies `dataSource` to `dataSourceRef`.
  const isCopy = isNew && claim !== undefined && (claim.spec.dataSourceRef !== undefined || !hasOwnVolume(claim))
  const isPlaceholder = isCopy || persistentVolume?.spec?.storageClassName === PLACEHOLDER_CLASS
  const common = { readOnly, capacity, isNew, gid: parseGid(annotations), ...(isPlaceholder && { isPlaceholder }) }
  if (hostPath !== undefined) return { ...toHostPathSource(hostPath, suffix), ...common }
  if (local !== undefined) return { ...toHostPathSource(local, suffix), ...common, supportsFsGroup: true }
  const csiName = persistentVolume && getUniqueVolumeName(persistentVolume)
  const id = nfs
    ? `nfs:${nfs.server}:${trimPath(nfs.path)}${suffix}`
    : (csiName ?? `pv:${persistentVolume?.metadata.name}`)
  const source = { id, ...common, filesystem: remoteFilesystemActor.at(node, id) }
  if (persistentVolume === undefined || csiName === undefined) return source
  const isCloudDisk = isCloudDiskDriver(parseUniqueVolumeName(csiName)[0])
  // The simulated provisioner leaves out the file system type that real ones fill in.
  const hasFsType = Boolean(csi?.fsType) || isCloudDisk || PROVISIONED_BY_ANNOTATION in annotations
  return { ...source, isCloudDisk, supportsFsGroup: supportsFsGroup(persistentVolume, fsGroupPolicy, hasFsType) }
}

/** Formats an error that prevents the kubelet from resolving a claim to a volume. */
export const formatClaimError = (pod: Pod, volume: core.Volume, cause: string): string =>
  `Unable to attach or mount volumes: unmounted volumes=[${volume.name}], unattached volumes=[], ` +
  `failed to process volumes=[${volume.name}]: error processing PVC ${pod.metadata.namespace}/${getClaimName(pod, volume)}: ${cause}`

/** Models `getPVCExtractPV`. */
export function validateClaim(pod: Pod, volume: core.Volume, claim: PersistentVolumeClaim): string | undefined {
  // A protected claim outlives its pods, so a restarted kubelet must keep mounting it (kubernetes#130335).
  const isProtected = claim.metadata.finalizers?.includes(PVC_PROTECTION_FINALIZER)
  if (claim.metadata.deletionTimestamp !== undefined && !isProtected) return 'PVC is being deleted'
  if (claim.status?.phase !== 'Bound' || !claim.spec.volumeName) return 'PVC is not bound'
  const ownerError = volume.ephemeral && checkEphemeralClaimOwner(pod, claim)
  if (ownerError) return ownerError
  const { volumeMode = 'Filesystem' } = claim.spec
  const field = volumeMode === 'Block' ? 'volumeMounts' : 'volumeDevices'
  return [...(pod.spec.initContainers ?? []), ...pod.spec.containers, ...(pod.spec.ephemeralContainers ?? [])].some(
    (container) => container[field]?.some(({ name }) => name === volume.name),
  )
    ? `volume ${volume.name} has volumeMode ${volumeMode}, but is specified in ${field}`
    : undefined
}

/**
 * Before 1.35, the kubelet tracks a claim under only one of its names in a pod, and waits for the others for ever.
 * It gives no reason, so this message is the simulator's own.
 */
export function validateSingleUse(pod: Pod, volume: core.Volume): string | undefined {
  const claim = getClaimName(pod, volume)
  const other = listManagedVolumes(pod).findLast((each) => !each.nfs && getClaimName(pod, each) === claim)
  if (other === undefined || other.name === volume.name) return undefined
  return `Unable to attach or mount volumes: unmounted volumes=[${volume.name}]: the volume ${other.name} also names the claim ${claim}, which needs Kubernetes 1.35; mount one volume twice instead`
}

/** Returns the FailedMount message if the node cannot mount the volume. */
export function validateMount({ metadata, spec }: PersistentVolume, node: Node): string | undefined {
  const terms = spec.nodeAffinity?.required?.nodeSelectorTerms
  if (terms !== undefined && !matchesNodeSelectorTerms(terms, node))
    return `MountVolume.NodeAffinity check failed for volume "${metadata.name}" : no matching NodeSelectorTerms`
  if (spec.hostPath !== undefined && spec.mountOptions?.length)
    return `MountVolume.MountOptionSupport check failed for volume "${metadata.name}" : mount options are not supported for this volume type`
  return undefined
}
