/** The NodeVolumeLimits plugin enforces each CSI driver's limit of attached volumes per node. */
import { getStorageClassName } from '#api/storage/binding'
import { type CsiDiskId, isInlineVolumeMigratable, translateInTreeDisk } from '#api/storage/csi-migration'
import { toCsiDriverName } from '#api/storage/drivers'
import { checkEphemeralClaimOwner, getPodClaims } from '#api/storage/pod-claims'
import type { ExistingNodeInfo } from '../cache/node-info.ts'
import type { PodInfo } from '../cache/pod-info.ts'
import type { CachedPvc, SchedulerStorageCache } from '../cache/storage.ts'
import {
  createPluginErrorStatus,
  createUnresolvableStatus,
  createUnschedulableStatus,
  type SchedulerPlugin,
  SKIP_PLUGIN,
} from '../framework/plugin.ts'

/** Driver names keyed by `driver/handle`, so that a volume shared by several pods counts once. */
type DriverByVolume = Map<string, string>

export const nodeVolumeLimitsPlugin: SchedulerPlugin<SchedulerStorageCache> = {
  name: 'NodeVolumeLimits',
  preFilter: ({ pod }, { storage }) =>
    getPodClaims(pod).length === 0 && !(pod.spec.volumes ?? []).some(isInlineVolumeMigratable)
      ? SKIP_PLUGIN
      : { state: storage },
  filter(pod, node, storage) {
    const newVolumes: DriverByVolume = new Map()
    const problem = collectAttachableVolumes(newVolumes, pod, storage, true)
    if (problem !== undefined)
      return 'missing' in problem ? createUnresolvableStatus(problem.missing) : createPluginErrorStatus(problem.error)
    const limits = newVolumes.size === 0 ? new Map<string, number>() : getVolumeLimits(node, storage)
    if (limits.size === 0) return undefined
    const attached: DriverByVolume = new Map()
    for (const other of node.pods.values()) {
      const error = collectAttachableVolumes(attached, other, storage, false)
      if (error !== undefined) return createPluginErrorStatus(Object.values(error).join())
    }
    for (const volume of attached.keys()) newVolumes.delete(volume)
    // Attached volumes that no pod uses also count. As upstream does, count them twice if the new pod uses them.
    for (const [volume, driver] of getNodeVolumeAttachments(node, storage)) attached.set(volume, driver)
    const [attachedCounts, newCounts] = [countByDriver(attached), countByDriver(newVolumes)]
    const exceedsLimit = [...newCounts].some(
      ([driver, count]) => (attachedCounts.get(driver) ?? 0) + count > (limits.get(driver) ?? UNLIMITED),
    )
    return exceedsLimit ? createUnschedulableStatus('node(s) exceed max volume count') : undefined
  },
}
const UNLIMITED = Number.POSITIVE_INFINITY

function countByDriver(attached: DriverByVolume): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const driver of attached.values()) counts.set(driver, (counts.get(driver) ?? 0) + 1)
  return counts
}

function getVolumeLimits({ name }: ExistingNodeInfo, { csiNodes }: SchedulerStorageCache): ReadonlyMap<string, number> {
  const limits = new Map<string, number>()
  for (const { name: driver, allocatable } of csiNodes.get(name)?.spec.drivers ?? [])
    if (allocatable?.count !== undefined) limits.set(driver, allocatable.count)
  return limits
}

/** Adds the pod's volumes to `attached` (`filterAttachableVolumes`). Missing PVCs are ignored for existing pods. */
function collectAttachableVolumes(
  attached: DriverByVolume,
  { pod, namespace }: PodInfo,
  storage: SchedulerStorageCache,
  isNew: boolean,
) {
  for (const { name, ephemeral } of getPodClaims(pod)) {
    const claim = storage.claims.get(`${namespace}/${name}`)
    if (claim === undefined) {
      if (isNew) return { missing: `looking up PVC ${namespace}/${name}: persistentvolumeclaim "${name}" not found` }
      continue
    }
    const ownerError = ephemeral ? checkEphemeralClaimOwner(pod, claim) : undefined
    if (ownerError !== undefined) return { error: ownerError }
    const [driver, handle] = getCsiDriverInfo(claim, storage)
    if (driver !== '' && handle !== '') attached.set(`${driver}/${handle}`, driver)
  }
  for (const volume of pod.spec.volumes ?? []) {
    const disk = translateInTreeDisk(volume)
    if (disk !== undefined) attached.set(disk.join('/'), disk[0])
  }
  return undefined
}

/** Returns the driver and handle of a claim's PV. An unbound claim counts for the provisioner of its StorageClass. */
function getCsiDriverInfo(claim: CachedPvc, storage: SchedulerStorageCache): CsiDiskId {
  const volume = storage.volumes.get(claim.spec.volumeName ?? '')
  const { csi } = volume?.spec ?? {}
  if (csi !== undefined) return [csi.driver, csi.volumeHandle]
  if (volume !== undefined) return translateInTreeDisk(volume.spec) ?? NO_DISK
  const { namespace, name } = claim.metadata
  const { provisioner = '' } = storage.classes.get(getStorageClassName(claim)) ?? {}
  return [toCsiDriverName(provisioner), `to be made-${namespace}/${name}`]
}
const NO_DISK: CsiDiskId = ['', '']

/** Returns the volumes attached to the node, whether or not a pod uses them (`getNodeVolumeAttachmentInfo`). */
function getNodeVolumeAttachments(
  { name }: ExistingNodeInfo,
  { attachments, volumes }: SchedulerStorageCache,
): DriverByVolume {
  const attached: DriverByVolume = new Map()
  attachments.get(name)?.forEach(({ spec }) => {
    const { attacher = '' } = spec
    const handle = volumes.get(spec.source?.persistentVolumeName ?? '')?.spec.csi?.volumeHandle
    if (attacher !== '' && handle !== undefined) attached.set(`${attacher}/${handle}`, attacher)
  })
  return attached
}
