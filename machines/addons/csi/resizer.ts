/** Grows the disk of a claim whose request has grown (kubernetes-csi/external-resizer). */
import { getUniqueVolumeName, parseUniqueVolumeName } from '#api/storage/attachment'
import { getClaimRequestBytes, getVolumeCapacityBytes } from '#api/storage/binding'
import { isNodeExpansionPending, needsExpansion, RESIZE_CONDITIONS } from '#api/storage/expansion'
import { formatRfc3339 } from '#base/time/time'
import { buildEvent } from '#client/controller/sync'
import { buildPatchRequest, toObjectRequestTarget } from '#client/requests'
import type { InformerCaches, ObjectReconcilerInput } from '#protocol/cache'
import type { PersistentVolumeClaim as Claim } from '#protocol/objects'
import { findCloudDisks, getVolumeZone } from './drivers.ts'
import { getDiskSize } from './provisioner.ts'
import { createSidecarMachine, type DriverOperation } from './sidecar.ts'

const PENDING_MESSAGE = 'Waiting for user to (re-)start a pod to finish file system resize of volume on node.'

export const needsControllerExpansion = (claim: Claim | undefined): claim is Claim =>
  claim !== undefined && needsExpansion(claim) && !isNodeExpansionPending(claim)

function planExpansion(
  view: InformerCaches,
  input: ObjectReconcilerInput,
  at: number,
): DriverOperation<Claim> | undefined {
  const claim = view.persistentvolumeclaims?.objects.get(input.key)
  const volume = view.persistentvolumes?.objects.get(claim?.spec.volumeName ?? '')
  const target = volume && getUniqueVolumeName(volume)
  if (!needsControllerExpansion(claim) || volume === undefined || target === undefined) return undefined
  const [driver] = parseUniqueVolumeName(target)
  const capacity =
    getVolumeCapacityBytes(volume) >= getClaimRequestBytes(claim)
      ? volume.spec.capacity
      : { storage: getDiskSize(claim, findCloudDisks(input, driver)) }
  const setStage = (stage: string, conditions: readonly object[], metadata = {}) =>
    buildPatchRequest(input.user, toObjectRequestTarget('persistentvolumeclaims', claim, 'status'), 'merge', {
      metadata,
      status: {
        allocatedResources: { storage: claim.spec.resources?.requests?.['storage'] },
        allocatedResourceStatuses: { storage: stage },
        conditions: [
          ...(claim.status?.conditions ?? []).filter(({ type }) => !RESIZE_CONDITIONS.includes(type)),
          ...conditions.map((condition) => ({ ...condition, status: 'True', lastTransitionTime: formatRfc3339(at) })),
        ],
      },
    })
  return {
    object: claim,
    driver,
    request: { call: 'ResizeDisk', target, zone: getVolumeZone(volume) },
    before: {
      writes: [
        {
          request: setStage('ControllerResizeInProgress', [{ type: 'Resizing' }], {
            resourceVersion: claim.metadata.resourceVersion,
          }),
          event: buildEvent(claim, 'Normal', 'Resizing', `External resizer is resizing volume ${volume.metadata.name}`),
        },
      ],
    },
    after: {
      writes: [
        {
          request: buildPatchRequest(input.user, toObjectRequestTarget('persistentvolumes', volume), 'merge', {
            spec: { capacity },
          }),
        },
        {
          request: setStage('NodeResizePending', [
            { type: 'Resizing' },
            { type: 'FileSystemResizePending', message: PENDING_MESSAGE },
          ]),
          event: buildEvent(
            claim,
            'Normal',
            'FileSystemResizeRequired',
            'Require file system resize of volume on node',
          ),
        },
      ],
    },
  }
}

export const csiExpansionMachine = createSidecarMachine<Claim>({
  id: 'csi-expansion',
  description: 'Grows the disk of one claim. The kubelet then grows its file system.',
  flow: {
    title: 'How the CSI resizer grows a disk',
    states: {
      idle: 'Idle',
      writing: 'Record the progress: in the claim and its PersistentVolume',
      callingDriver: 'Grow the disk: through the CSI driver',
      done: 'Done: if the disk grew, the kubelet grows the file system',
    },
    optional: ['writing'],
    arrows: {
      'idle > writing': 'a claim changes',
      'writing > callingDriver': 'it requests more, and is marked as Resizing',
      'callingDriver > writing': 'the disk has grown',
      'writing > done': 'nothing left to do',
    },
  },
  plan: planExpansion,
  reportError: (claim, error) => ({
    events: [
      buildEvent(claim, 'Warning', 'VolumeResizeFailed', `resize volume "${claim.spec.volumeName}" failed: ${error}`),
    ],
  }),
})
