/**
 * Installs a default StorageClass once the API server responds, as `kind create cluster` does. This happens only once,
 * so a deleted class is not recreated after a restart.
 */

import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  defineActor,
  writeDisk,
} from '#actor-model/contract'
import { guessPlural } from '#api/meta/plural'
import {
  buildCreateRequest,
  getErrorReason,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse, ApiServerAddress, UserInfo } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import type { ApiObject, StorageClass } from '#protocol/objects'
import { LOCAL_PATH_PROVISIONER_NAME } from './local-volume.ts'

export interface DefaultStorageClassInput {
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
  /** A cloud's CSIDriver, and the cluster's classes. Default: the local-path class `standard`. */
  readonly objects?: readonly ApiObject[] | undefined
}

export interface DefaultStorageClassProtocol {
  readonly machine: 'default-storage-class'
  readonly input: DefaultStorageClassInput
}
export const defaultStorageClassActor = defineActor<DefaultStorageClassProtocol>('default-storage-class')

interface Context extends DefaultStorageClassInput {
  readonly objects: readonly ApiObject[]
  readonly isInstalled: boolean
}
type Events = ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()

export const STANDARD_STORAGE_CLASS: StorageClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: LOCAL_PATH_PROVISIONER_NAME,
  volumeBindingMode: 'WaitForFirstConsumer',
  reclaimPolicy: 'Delete',
}

export const defaultStorageClassMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as DefaultStorageClassInput },
  delays: { 'retry period': 1_000, 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'objects remain': when(({ objects }) => objects.length > 0),
    'StorageClass already installed': when(({ isInstalled }) => isInstalled),
    'object exists': when(
      'api.response',
      (_, reply) => isSuccessResponse(reply) || getErrorReason(reply) === 'AlreadyExists',
    ),
  },
  actions: {
    'create next object': effect(({ apiserver, user, objects }) => {
      const object = objects[0] as ApiObject
      const resource = `${guessPlural(object.kind)}.${object.apiVersion.split('/')[0]}`
      return call(apiserver, buildCreateRequest(user, toObjectRequestTarget(resource, object), object))
    }),
    'advance to next object': update(({ objects }) => ({ objects: objects.slice(1) })),
    'cancel request': effect(() => closeChannel()),
    'persist installed flag': effect(() => writeDisk('installed', true)),
  },
}).createMachine({
  id: 'default-storage-class',
  description: 'Installs the default StorageClass. Runs once, on the first control plane node.',
  meta: declareWaits({ 'retry period': 'the retry to create the default StorageClass' }),
  context: contextFromInput((input: DefaultStorageClassInput, { disk }) => ({
    ...input,
    objects: input.objects ?? [STANDARD_STORAGE_CLASS],
    isInstalled: disk?.has('installed') === true,
  })),
  initial: 'checking',
  states: {
    checking: {
      always: [
        { guard: 'StorageClass already installed', target: 'done' },
        { guard: 'objects remain', target: 'creating' },
        { target: 'done', actions: 'persist installed flag' },
      ],
    },
    creating: {
      entry: 'create next object',
      on: {
        'api.response': [
          { guard: 'object exists', target: 'checking', actions: 'advance to next object' },
          { target: 'waiting' },
        ],
        'call.lost': 'waiting',
      },
      after: { 'request timeout': { target: 'waiting', actions: 'cancel request' } },
    },
    waiting: { description: 'The API server is not available yet.', after: { 'retry period': 'creating' } },
    done: {
      tags: 'at rest',
      description: 'Finished. The unit stays active, like a systemd unit with RemainAfterExit.',
    },
  },
})
