/** Deletes one released local-path volume (`deleteVolumeOperation` in sig-storage-lib-external-provisioner). */
import { setup } from 'xstate'
import { type CallLostEvent, call, closeChannel, createActionHelpers, initialContext } from '#actor-model/contract'
import { PROVISIONED_BY_ANNOTATION } from '#api/storage/binding'
import { finishSync } from '#client/controller/sync'
import { buildDeleteRequest, isSuccessOrNotFound, keyToObjectRequestTarget, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import type { PersistentVolume } from '#protocol/objects'
import { LOCAL_PATH_PROVISIONER_NAME } from './local-volume.ts'
import { HELPER_POD_DURATION_MS } from './provisioning.ts'

interface Context extends ObjectReconcilerInput {
  /** The UID of the volume to delete, or `undefined` if it must be kept. */
  readonly uid: string | undefined
}
type Events = SyncRequested | ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()

/** Models the provisioner library's `shouldDelete`. */
export const shouldDeleteLocalVolume = ({ metadata, spec, status }: PersistentVolume): boolean =>
  metadata.annotations?.[PROVISIONED_BY_ANNOTATION] === LOCAL_PATH_PROVISIONER_NAME &&
  metadata.deletionTimestamp === undefined &&
  status?.phase === 'Released' &&
  spec.persistentVolumeReclaimPolicy === 'Delete'

export const localPathVolumeMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS, 'helper pod run time': HELPER_POD_DURATION_MS },
  guards: {
    'volume needs no deletion': when(({ uid }) => uid === undefined),
    'volume deleted': when('api.response', (_, reply) => isSuccessOrNotFound(reply)),
  },
  actions: {
    'read volume from cache': update('sync.requested', ({ key }, { view }) => {
      const volume = view.persistentvolumes?.objects.get(key)
      return { uid: volume !== undefined && shouldDeleteLocalVolume(volume) ? volume.metadata.uid : undefined }
    }),
    'delete volume': effect(({ apiserver, user, key, uid = '' }) =>
      call(
        apiserver,
        buildDeleteRequest(user, keyToObjectRequestTarget('persistentvolumes', key), { preconditions: { uid } }),
      ),
    ),
    'cancel request': effect(() => closeChannel()),
    'requeue with backoff': effect((context) => finishSync(context, 'failed')),
    'finish sync': effect((context) => finishSync(context, 'gone')),
  },
}).createMachine({
  id: 'local-path-volume',
  description: 'Deletes the directory and the PersistentVolume of one local-path volume after its claim was deleted.',
  context: initialContext((input: ObjectReconcilerInput) => ({ ...input, uid: undefined })),
  initial: 'idle',
  states: {
    idle: { on: { 'sync.requested': { target: 'deciding', actions: 'read volume from cache' } } },
    deciding: { always: [{ guard: 'volume needs no deletion', target: 'done' }, { target: 'removingDirectory' }] },
    removingDirectory: {
      description: 'Simulates the helper pod that removes the directory from the node.',
      after: { 'helper pod run time': 'deleting' },
    },
    deleting: {
      entry: 'delete volume',
      on: {
        'api.response': [
          { guard: 'volume deleted', target: 'done' },
          { target: 'idle', actions: 'requeue with backoff' },
        ],
        'call.lost': { target: 'idle', actions: 'requeue with backoff' },
      },
      after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
    },
    done: { entry: 'finish sync', type: 'final' },
  },
  meta: {
    ...declareWaits({ 'helper pod run time': "the removal of the volume's directory" }),
    slide: {
      title: 'How the local-path provisioner deletes a volume',
      states: {
        idle: 'Idle',
        removingDirectory: 'Remove the directory: if the claim is gone, and the reclaim policy is Delete',
        deleting: 'Delete the PersistentVolume: on the same condition',
        done: 'Done',
      },
      optional: ['removingDirectory', 'deleting'],
      arrows: {
        'idle > removingDirectory': 'a volume changes',
        'removingDirectory > deleting > done': '',
      },
    },
  },
})
