/**
 * Provisions a local-path volume for one claim (`provisionClaimOperation` in sig-storage-lib-external-provisioner). The
 * PersistentVolume controller then binds the two.
 */
import { setup } from 'xstate'
import { type CallLostEvent, call, closeChannel, createActionHelpers, initialContext } from '#actor-model/contract'
import { getClaimSelectedNode, getStorageClassName, STORAGE_PROVISIONER_ANNOTATION } from '#api/storage/binding'
import { finishSync, recordEvent } from '#client/controller/sync'
import {
  buildCreateRequest,
  getErrorReason,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { InformerCaches, ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import type { PersistentVolumeClaim, StorageClass } from '#protocol/objects'
import {
  buildLocalPathVolume,
  getProvisionedVolumeName,
  LOCAL_PATH_PROVISIONER_NAME,
  type LocalPathConfig,
  validateLocalPathClaim,
} from './local-volume.ts'

/** How long the helper pod takes to create or remove a directory. The real provisioner polls it every second. */
export const HELPER_POD_DURATION_MS = 3_000

interface Context extends ObjectReconcilerInput {
  /** The claim to provision, or `undefined` if no volume is needed. */
  readonly claim: PersistentVolumeClaim | undefined
  readonly storageClass: StorageClass | undefined
}
type Events = SyncRequested | ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()
const getClaim = ({ claim }: Context): PersistentVolumeClaim => claim as PersistentVolumeClaim

/** Models `shouldProvision`. With WaitForFirstConsumer, provisioning waits until a node is selected. */
export function shouldProvisionLocalVolume(claim: PersistentVolumeClaim, view: InformerCaches): boolean {
  if (
    (claim.spec.volumeName ?? '') !== '' ||
    claim.metadata.annotations?.[STORAGE_PROVISIONER_ANNOTATION] !== LOCAL_PATH_PROVISIONER_NAME
  )
    return false
  if (view.persistentvolumes?.objects.has(getProvisionedVolumeName(claim)) === true) return false
  const storageClass = view['storageclasses.storage.k8s.io']?.objects.get(getStorageClassName(claim))
  return (
    storageClass !== undefined &&
    (storageClass.volumeBindingMode !== 'WaitForFirstConsumer' || getClaimSelectedNode(claim) !== undefined)
  )
}

export const localPathClaimMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS, 'helper pod run time': HELPER_POD_DURATION_MS },
  guards: {
    'claim needs no provisioning': when(({ claim }) => claim === undefined),
    'claim is unsupported': when((context) => validateLocalPathClaim(getClaim(context)) !== undefined),
    'volume exists': when(
      'api.response',
      (_, reply) => isSuccessResponse(reply) || getErrorReason(reply) === 'AlreadyExists',
    ),
  },
  actions: {
    'read claim from cache': update('sync.requested', ({ key }, { view }) => {
      const claim = view.persistentvolumeclaims?.objects.get(key)
      if (claim === undefined || !shouldProvisionLocalVolume(claim, view)) return { claim: undefined }
      return { claim, storageClass: view['storageclasses.storage.k8s.io']?.objects.get(getStorageClassName(claim)) }
    }),
    'record Provisioning event': effect((context) => {
      const { namespace, name } = getClaim(context).metadata
      const message = `External provisioner is provisioning volume for claim "${namespace}/${name}"`
      return recordEvent(context, getClaim(context), 'Normal', 'Provisioning', message)
    }),
    'record ProvisioningFailed event': effect((context) =>
      recordEvent(
        context,
        getClaim(context),
        'Warning',
        'ProvisioningFailed',
        validateLocalPathClaim(getClaim(context)) ?? '',
      ),
    ),
    'create volume': effect((context) => {
      const config = context.config as LocalPathConfig | undefined
      const volume = buildLocalPathVolume(getClaim(context), context.storageClass as StorageClass, config)
      return call(
        context.apiserver,
        buildCreateRequest(context.user, toObjectRequestTarget('persistentvolumes', volume), volume),
      )
    }),
    'record ProvisioningSucceeded event': effect((context) => {
      const message = `Successfully provisioned volume ${getProvisionedVolumeName(getClaim(context))}`
      return recordEvent(context, getClaim(context), 'Normal', 'ProvisioningSucceeded', message)
    }),
    'cancel request': effect(() => closeChannel()),
    'requeue with backoff': effect((context) => finishSync(context, 'failed')),
    'finish sync': effect((context) => finishSync(context, 'gone')),
  },
}).createMachine({
  id: 'local-path-claim',
  description: 'Creates a directory on a node, and a PersistentVolume that stands for it, for one claim.',
  context: initialContext((input: ObjectReconcilerInput) => ({ ...input, claim: undefined, storageClass: undefined })),
  initial: 'idle',
  states: {
    idle: { on: { 'sync.requested': { target: 'deciding', actions: 'read claim from cache' } } },
    deciding: {
      always: [
        { guard: 'claim needs no provisioning', target: 'done' },
        {
          guard: 'claim is unsupported',
          target: 'idle',
          actions: ['record ProvisioningFailed event', 'requeue with backoff'],
        },
        { target: 'creatingDirectory', actions: 'record Provisioning event' },
      ],
    },
    creatingDirectory: {
      description: 'Simulates the helper pod that creates the directory on the selected node.',
      after: { 'helper pod run time': 'creatingVolume' },
    },
    creatingVolume: {
      entry: 'create volume',
      on: {
        'api.response': [
          { guard: 'volume exists', target: 'done', actions: 'record ProvisioningSucceeded event' },
          { target: 'idle', actions: 'requeue with backoff' },
        ],
        'call.lost': { target: 'idle', actions: 'requeue with backoff' },
      },
      after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
    },
    done: { entry: 'finish sync', type: 'final' },
  },
  meta: {
    ...declareWaits({ 'helper pod run time': "the creation of the volume's directory" }),
    slide: {
      title: 'How the local-path provisioner creates a volume',
      states: {
        idle: 'Idle',
        creatingDirectory: 'Create a directory: on the selected node, if the claim needs a local-path volume',
        creatingVolume: 'Create the PersistentVolume: which only that node can use',
        done: 'Done: the volume binder then binds any new volume',
      },
      optional: ['creatingDirectory', 'creatingVolume'],
      arrows: {
        'idle > creatingDirectory': 'a claim changes',
        'creatingDirectory > creatingVolume > done': '',
      },
    },
  },
})
