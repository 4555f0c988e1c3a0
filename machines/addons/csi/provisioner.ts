/** Creates a disk and a PersistentVolume for a claim, and deletes both once released (kubernetes-csi/external-provisioner). */

import { hashString } from '#actor-model/contract'
import { formatUniqueVolumeName, getUniqueVolumeName, VOLUME_ATTACHMENTS } from '#api/storage/attachment'
import {
  getClaimRequestBytes,
  getClaimSelectedNode,
  getStorageClassName,
  PROVISIONED_BY_ANNOTATION,
  SELECTED_NODE_ANNOTATION,
  STORAGE_PROVISIONER_ANNOTATION,
} from '#api/storage/binding'
import { toCsiDriverName } from '#api/storage/drivers'
import type { PlannedApiWrite } from '#client/controller/reconciler'
import { buildEvent } from '#client/controller/sync'
import { buildCreateRequest, buildDeleteRequest, buildPatchRequest, toObjectRequestTarget } from '#client/requests'
import type { UserInfo } from '#protocol/api'
import type { InformerCaches, ObjectReconcilerInput } from '#protocol/cache'
import {
  type PersistentVolumeClaim as Claim,
  objectKey,
  type PersistentVolume,
  type StorageClass,
  toObjectReference,
} from '#protocol/objects'
import type { CloudDisks } from '#protocol/storage'
import { findCloudDisks, getVolumeZone, isCsiDriverName, ZONE_LABEL } from './drivers.ts'
import { createSidecarMachine, type DriverOperation } from './sidecar.ts'

/** Keeps a PersistentVolume until its disk is deleted, even if the volume is deleted before its claim. */
const PROVISIONER_FINALIZER = 'external-provisioner.volume.kubernetes.io/finalizer'
const GIBIBYTE = 2 ** 30
const getVolumeName = ({ metadata }: Claim): string => `pvc-${metadata.uid}`

/** Returns the claim's StorageClass if a volume must be provisioned now (`shouldProvision`). */
export function getClassToProvision(claim: Claim, view: InformerCaches): StorageClass | undefined {
  if (claim.spec.volumeName || !isCsiDriverName(claim.metadata.annotations?.[STORAGE_PROVISIONER_ANNOTATION]))
    return undefined
  if (view.persistentvolumes?.objects.has(getVolumeName(claim))) return undefined
  const storageClass = view['storageclasses.storage.k8s.io']?.objects.get(getStorageClassName(claim))
  return storageClass?.volumeBindingMode === 'WaitForFirstConsumer' && !getClaimSelectedNode(claim)
    ? undefined
    : storageClass
}

/** Cloud disks come in whole gibibytes. */
export const getDiskSize = (claim: Claim, disks: CloudDisks | undefined): string =>
  disks === undefined
    ? (claim.spec.resources?.requests?.['storage'] ?? '0')
    : `${Math.ceil(getClaimRequestBytes(claim) / GIBIBYTE)}Gi`

/** Returns 0 for a disk that is available in every zone. */
function countRequiredZones({ parameters = {} }: StorageClass, { regional }: CloudDisks): number {
  const isRegional = Object.entries(parameters).some((entry) =>
    regional?.parameters.includes(entry.join('=').toLowerCase()),
  )
  return isRegional ? (regional?.zones ?? 0) : 1
}

/** The selected node's zone comes first. Without one, the claims of a StatefulSet are spread by their ordinals. */
function listPreferredZones(
  claim: Claim,
  { allowedTopologies = [] }: StorageClass,
  { nodes }: InformerCaches,
): readonly string[] {
  const allowed = allowedTopologies
    .flatMap(({ matchLabelExpressions }) => matchLabelExpressions ?? [])
    .flatMap(({ key, values }) => (key.endsWith('/zone') ? values : []))
  const zones = [
    ...new Set(
      allowed.length > 0
        ? allowed
        : nodes?.objects.values().flatMap(({ metadata }) => metadata.labels?.[ZONE_LABEL] ?? []),
    ),
  ].sort()
  const [, name = claim.metadata.name, ordinal = 0] = /([^-]*)-(\d{1,9})$/.exec(claim.metadata.name) ?? []
  const selected = getClaimSelectedNode(claim)
  const first = selected
    ? nodes?.objects.get(selected)?.metadata.labels?.[ZONE_LABEL]
    : zones[((hashString(name) >>> 0) + Number(ordinal)) % zones.length]
  return first === undefined
    ? []
    : [first, ...zones.filter((zone) => zone > first), ...zones.filter((zone) => zone < first)]
}

const NO_TOPOLOGY_ERROR = 'error generating accessibility requirements: no available topology found'

function validateDiskClaim({ spec }: Claim, available: number, required: number): string | undefined {
  if (available === 0) return NO_TOPOLOGY_ERROR
  if (available < required)
    return `rpc error: code = InvalidArgument desc = a regional disk needs ${required} zones, but the topology has ${available}`
  return spec.volumeMode !== 'Block' && spec.accessModes?.some((mode) => mode.endsWith('Many'))
    ? 'rpc error: code = InvalidArgument desc = Volume capabilities not supported'
    : undefined
}

function buildVolume(
  claim: Claim,
  storageClass: StorageClass,
  provisioner: string,
  disks: CloudDisks | undefined,
  zones: readonly string[],
) {
  const name = getVolumeName(claim)
  const volumeHandle = (disks?.volumeHandle ?? '{name}')
    .replaceAll('{name}', name)
    .replaceAll('{zone}', zones[0] ?? '')
    .replaceAll('{id}', `0${name.replaceAll('-', '').slice(-16)}`)
  const { accessModes = [], volumeMode = 'Filesystem' } = claim.spec
  const { reclaimPolicy = 'Delete', mountOptions } = storageClass
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name,
      annotations: { [PROVISIONED_BY_ANNOTATION]: provisioner },
      ...(reclaimPolicy === 'Delete' && { finalizers: [PROVISIONER_FINALIZER] }),
    },
    spec: {
      accessModes,
      capacity: { storage: getDiskSize(claim, disks) },
      claimRef: toObjectReference(claim),
      // Provisioners that predate CSI have names like `example.com/nfs`, which are not valid driver names.
      csi: { driver: provisioner.replace(/[/_]/g, '-').slice(0, 63), volumeHandle },
      ...(mountOptions && { mountOptions }),
      ...(disks &&
        zones.length > 0 && {
          nodeAffinity: {
            required: {
              nodeSelectorTerms: zones.map((zone) => ({
                matchExpressions: [{ key: disks.zoneLabel, operator: 'In', values: [zone] }],
              })),
            },
          },
        }),
      persistentVolumeReclaimPolicy: reclaimPolicy,
      storageClassName: storageClass.metadata.name,
      volumeMode,
    },
  }
}

function planProvisioning(view: InformerCaches, input: ObjectReconcilerInput): DriverOperation<Claim> | undefined {
  const claim = view.persistentvolumeclaims?.objects.get(input.key)
  const storageClass = claim && getClassToProvision(claim, view)
  if (claim === undefined || storageClass === undefined) return undefined
  const driver = claim.metadata.annotations?.[STORAGE_PROVISIONER_ANNOTATION] ?? ''
  const disks = findCloudDisks(input, driver)
  const preferred = disks ? listPreferredZones(claim, storageClass, view) : []
  const required = disks ? countRequiredZones(storageClass, disks) : 0
  const zones = preferred.slice(0, required)
  const volume = buildVolume(claim, storageClass, driver, disks, zones)
  return {
    object: claim,
    driver,
    origin: [storageClass, 'provisioner'],
    request: {
      call: 'CreateDisk',
      target: formatUniqueVolumeName([driver, volume.spec.csi.volumeHandle]),
      zone: zones[0],
    },
    error:
      claim.spec.selector === undefined
        ? disks && validateDiskClaim(claim, preferred.length, required)
        : 'claim Selector is not supported',
    before: {
      events: [
        buildEvent(
          claim,
          'Normal',
          'Provisioning',
          `External provisioner is provisioning volume for claim "${objectKey(claim)}"`,
        ),
      ],
    },
    after: {
      writes: [
        {
          request: buildCreateRequest(input.user, toObjectRequestTarget('persistentvolumes', volume), volume),
          ignoreReasons: ['AlreadyExists'],
          event: buildEvent(
            claim,
            'Normal',
            'ProvisioningSucceeded',
            `Successfully provisioned volume ${volume.metadata.name}`,
          ),
        },
      ],
    },
  }
}

export const csiClaimMachine = createSidecarMachine<Claim>({
  id: 'csi-claim',
  description: 'Creates the disk and the PersistentVolume for one claim.',
  flow: {
    title: 'How the CSI provisioner creates a volume',
    states: {
      idle: 'Idle',
      callingDriver: 'Create the disk: through the CSI driver, if the claim needs one',
      writing: 'Create the PersistentVolume: which stands for the disk',
      done: 'Done: the volume binder then binds any new volume',
    },
    optional: ['callingDriver', 'writing'],
    arrows: {
      'idle > callingDriver': 'a claim changes',
      'callingDriver > writing > done': '',
    },
  },
  plan: planProvisioning,
  reportError: (claim, error, { user }) => {
    const message = `failed to provision volume with StorageClass "${getStorageClassName(claim)}": ${error}`
    // Removing the annotation makes the scheduler replace a node that no longer exists.
    const patch = { metadata: { annotations: { [SELECTED_NODE_ANNOTATION]: null } } }
    const request = buildPatchRequest(user, toObjectRequestTarget('persistentvolumeclaims', claim), 'merge', patch)
    return {
      events: [buildEvent(claim, 'Warning', 'ProvisioningFailed', message)],
      writes: error === NO_TOPOLOGY_ERROR && getClaimSelectedNode(claim) ? [{ request }] : [],
    }
  },
})

/** A CSI volume that was created by hand belongs to the provisioner of its driver (`isProvisionerForVolume`). */
function getProvisioner(volume: PersistentVolume): string | undefined {
  const name = volume.metadata.annotations?.[PROVISIONED_BY_ANNOTATION]
  return name === undefined ? volume.spec.csi?.driver : toCsiDriverName(name)
}

/** Returns what the provisioner still has to do for a volume (`handleProtectionFinalizer`, `shouldDelete`). */
export function getReclaimStep(volume: PersistentVolume): 'add-finalizer' | 'remove-finalizer' | 'delete' | undefined {
  if (!isCsiDriverName(getProvisioner(volume))) return undefined
  const { metadata, spec, status } = volume
  const hasFinalizer = metadata.finalizers?.includes(PROVISIONER_FINALIZER)
  if (spec.persistentVolumeReclaimPolicy !== 'Delete') return hasFinalizer ? 'remove-finalizer' : undefined
  if (metadata.deletionTimestamp !== undefined && !hasFinalizer) return undefined
  if (status?.phase === 'Released') return 'delete'
  // Provisioners that predate CSI do not use the finalizer.
  const needsFinalizer = status?.phase === 'Bound' && getUniqueVolumeName(volume) !== undefined
  return needsFinalizer && !hasFinalizer ? 'add-finalizer' : undefined
}

/** A strategic merge patch keeps the other finalizers, which the protection controller changes at the same time. */
function setFinalizer(user: UserInfo, volume: PersistentVolume, isPresent: boolean): PlannedApiWrite {
  const field = isPresent ? 'finalizers' : '$deleteFromPrimitiveList/finalizers'
  const patch = { metadata: { uid: volume.metadata.uid, [field]: [PROVISIONER_FINALIZER] } }
  return {
    request: buildPatchRequest(user, toObjectRequestTarget('persistentvolumes', volume), 'strategic', patch),
    ignoreReasons: ['NotFound'],
  }
}

export const csiVolumeMachine = createSidecarMachine<PersistentVolume>({
  id: 'csi-volume',
  description: 'Deletes the disk and the PersistentVolume after their claim was deleted.',
  flow: {
    title: 'How the CSI provisioner deletes a volume',
    states: {
      idle: 'Idle',
      callingDriver: 'Delete the disk: if it is released and detached, and the reclaim policy is Delete',
      writing: 'Delete the PersistentVolume: or only update its finalizer',
      done: 'Done',
    },
    optional: ['callingDriver', 'writing'],
    arrows: {
      'idle > callingDriver': 'a volume changes',
      'callingDriver > writing > done': '',
    },
  },
  plan: (view, { key, user }) => {
    const volume = view.persistentvolumes?.objects.get(key)
    const step = volume && getReclaimStep(volume)
    if (volume === undefined || step === undefined) return undefined
    if (step !== 'delete') return { writes: [setFinalizer(user, volume, step === 'add-finalizer')] }
    const attachment = view[VOLUME_ATTACHMENTS]?.objects
      .values()
      .find(({ spec }) => spec.source?.persistentVolumeName === key)
    const request = buildDeleteRequest(user, toObjectRequestTarget('persistentvolumes', volume), {
      preconditions: { uid: volume.metadata.uid ?? '' },
    })
    return {
      object: volume,
      driver: getProvisioner(volume) ?? '',
      origin: volume.metadata.annotations?.[PROVISIONED_BY_ANNOTATION] ? undefined : [volume, 'spec'],
      request: { call: 'DeleteDisk', target: getUniqueVolumeName(volume) ?? key, zone: getVolumeZone(volume) },
      error: attachment && `persistentvolume ${key} is still attached to node ${attachment.spec.nodeName}`,
      after: { writes: [{ request, ignoreReasons: ['NotFound'] }, setFinalizer(user, volume, false)] },
    }
  },
  reportError: (volume, error) => ({ events: [buildEvent(volume, 'Warning', 'VolumeFailedDelete', error)] }),
})
