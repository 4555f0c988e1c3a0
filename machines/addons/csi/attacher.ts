/** Attaches and detaches disks as VolumeAttachments demand (kubernetes-csi/external-attacher). */
import { getUniqueVolumeName, isMultiAttachAllowed, VOLUME_ATTACHMENTS } from '#api/storage/attachment'
import { PROVISIONED_BY_ANNOTATION } from '#api/storage/binding'
import { formatRfc3339 } from '#base/time/time'
import type { PlannedApiWrite } from '#client/controller/reconciler'
import { buildPatchRequest, toObjectRequestTarget } from '#client/requests'
import type { UserInfo } from '#protocol/api'
import type { InformerCaches, ObjectReconcilerInput } from '#protocol/cache'
import type { PersistentVolume, VolumeAttachment } from '#protocol/objects'
import { DRIVER_CALL_MS, findCloudDisks, getVolumeZone, ZONE_LABEL } from './drivers.ts'
import { createSidecarMachine, type DriverOperation } from './sidecar.ts'

const getFinalizer = ({ spec }: VolumeAttachment): string =>
  `external-attacher/${spec.attacher.replace(/[^a-zA-Z0-9-]/g, '-')}`
const hasFinalizer = (attachment: VolumeAttachment): boolean =>
  attachment.metadata.finalizers?.includes(getFinalizer(attachment)) === true

/** Returns what the attacher still has to do. */
export function getPendingAction(attachment: VolumeAttachment | undefined): 'attach' | 'detach' | undefined {
  if (attachment === undefined) return undefined
  if (attachment.metadata.deletionTimestamp !== undefined) return hasFinalizer(attachment) ? 'detach' : undefined
  return attachment.status?.attached ? undefined : 'attach'
}

const patchStatus = (user: UserInfo, attachment: VolumeAttachment, status: object): PlannedApiWrite => ({
  request: buildPatchRequest(user, toObjectRequestTarget(VOLUME_ATTACHMENTS, attachment, 'status'), 'merge', {
    status,
  }),
})

function setFinalizer(user: UserInfo, attachment: VolumeAttachment, isPresent: boolean): PlannedApiWrite {
  const { finalizers: previous = [], resourceVersion } = attachment.metadata
  const own = getFinalizer(attachment)
  const finalizers = isPresent ? [...previous, own] : previous.filter((name) => name !== own)
  return {
    request: buildPatchRequest(user, toObjectRequestTarget(VOLUME_ATTACHMENTS, attachment), 'merge', {
      metadata: { finalizers, resourceVersion },
    }),
    ignoreReasons: isPresent ? [] : ['NotFound'],
  }
}

function validateAttach(
  { spec }: VolumeAttachment,
  volume: PersistentVolume | undefined,
  zone: string | undefined,
  view: InformerCaches,
) {
  const name = spec.source?.persistentVolumeName
  if (name !== undefined && volume === undefined) return `persistentvolume "${name}" not found`
  if (volume?.metadata.deletionTimestamp !== undefined) return `PersistentVolume "${name}" is marked for deletion`
  const node = view.nodes?.objects.get(spec.nodeName)
  if (node === undefined) return `csinode.storage.k8s.io "${spec.nodeName}" not found`
  return zone === undefined || zone === node.metadata.labels?.[ZONE_LABEL]
    ? undefined
    : `rpc error: code = Internal desc = the disk is in zone ${zone}, but ${spec.nodeName} is not`
}

function planAttachment(
  view: InformerCaches,
  input: ObjectReconcilerInput,
): DriverOperation<VolumeAttachment> | undefined {
  const { key, user } = input
  const object = view[VOLUME_ATTACHMENTS]?.objects.get(key)
  const action = getPendingAction(object)
  if (object === undefined || action === undefined) return undefined
  const { attacher: driver, nodeName: node, source } = object.spec
  const disks = findCloudDisks(input, driver)
  const volume = view.persistentvolumes?.objects.get(source?.persistentVolumeName ?? '')
  const disk = { target: (volume && getUniqueVolumeName(volume)) ?? key, zone: disks && getVolumeZone(volume) }
  const args = { attachment: key, node, durationMs: disks?.attachMs ?? DRIVER_CALL_MS }
  if (action === 'detach')
    return {
      object,
      driver,
      request: { call: 'DetachDisk', ...disk },
      args,
      after: { writes: [setFinalizer(user, object, false)] },
    }
  return {
    object,
    driver,
    // The driver of a provisioned volume was reported with its StorageClass.
    origin: volume?.metadata.annotations?.[PROVISIONED_BY_ANNOTATION] ? undefined : [volume ?? object, 'spec'],
    request: { call: 'AttachDisk', ...disk },
    args: {
      ...args,
      exclusive:
        volume !== undefined &&
        (!isMultiAttachAllowed(volume) || (disks !== undefined && volume.spec.volumeMode !== 'Block')),
      attachLimit: disks?.attachLimit,
    },
    error: validateAttach(object, volume, disk.zone, view),
    before: { writes: hasFinalizer(object) ? [] : [setFinalizer(user, object, true)] },
    after: { writes: [patchStatus(user, object, { attached: true, attachError: null })] },
  }
}

export const csiAttachmentMachine = createSidecarMachine<VolumeAttachment>({
  id: 'csi-attachment',
  description: 'Attaches the disk of one VolumeAttachment, and detaches it before the object can disappear.',
  flow: {
    title: 'How the CSI attacher attaches and detaches a disk',
    states: {
      idle: 'Idle',
      writing: 'Update the VolumeAttachment: its finalizer or its status',
      callingDriver: 'Call the CSI driver: to attach the disk to the node, or to detach it',
      done: 'Done',
    },
    optional: ['writing'],
    arrows: {
      'idle > writing': 'a VolumeAttachment changes',
      'writing > callingDriver': 'finalizer added: attach',
      'idle > callingDriver': 'being deleted: detach; or retry a call',
      'callingDriver > writing': 'mark it attached, or remove the finalizer',
      'writing > done': 'nothing left to do',
    },
  },
  plan: planAttachment,
  reportError: (attachment, message, { user }, at) => ({
    writes: [
      patchStatus(user, attachment, { [`${getPendingAction(attachment)}Error`]: { message, time: formatRfc3339(at) } }),
    ],
  }),
})
