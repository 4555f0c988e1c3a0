/** One attach or detach: writes a VolumeAttachment and waits for the external attacher (pkg/volume/csi/csi_attacher.go). */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  createActionHelpers,
  defineChildActor,
  deriveRandom,
  initialContext,
  type Recipient,
  send,
} from '#actor-model/contract'
import { parseUniqueVolumeName, VOLUME_ATTACHMENTS } from '#api/storage/attachment'
import { recordEvent, TRANSPORT_ERROR_MESSAGES } from '#client/controller/sync'
import {
  buildCreateRequest,
  buildDeleteRequest,
  getErrorReason,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import { type ControllerInput, getSharedReflectorAddress, type InformerCacheResponse } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import type { VolumeAttachment } from '#protocol/objects'
import type { AttachedVolume, OperationFinished, OperationKind } from './actual-state.ts'
import type { VolumeToAttach } from './desired-state.ts'

export interface OperationInput extends ControllerInput {
  readonly supervisor: Recipient<OperationFinished>
  readonly kind: OperationKind
  readonly attachment: AttachedVolume
  /** The PersistentVolume and its pods. Undefined for a detach. */
  readonly desired: VolumeToAttach | undefined
  /** The name of the VolumeAttachment, and whether the informer cache has it. */
  readonly name: string
  readonly exists: boolean
}

export interface AttachDetachOperationProtocol {
  readonly machine: 'attach-detach-operation'
  readonly input: OperationInput
}
export const attachDetachOperationActor = defineChildActor<AttachDetachOperationProtocol>()

interface Context extends OperationInput {
  readonly pollIntervalMs: number
  readonly error: string | undefined
}
type Events = ApiResponse | CallLostEvent | InformerCacheResponse
const { update, effect, when, delay } = createActionHelpers<Context, Events>()

const POLL = { initialMs: 500, maxMs: 7_000, factor: 1.05, jitter: 0.1 }

/** Returns undefined while the attacher has not answered (`verifyAttachmentStatus`, `verifyDetachmentStatus`). */
function getResult({ kind, name }: Context, { cache }: InformerCacheResponse): { readonly error?: string } | undefined {
  const object = cache.objects.get(name) as VolumeAttachment | undefined
  if (object === undefined) return kind === 'detach' ? {} : undefined
  if (kind === 'attach' && object.metadata.deletionTimestamp) return { error: 'volume attachment is being deleted' }
  if (kind === 'attach' && object.status?.attached) return {}
  const error = object.status?.[`${kind}Error`]
  return error && { error: error.message ?? '' }
}

function buildRequest({ user, name, desired }: Context) {
  const target = { resource: VOLUME_ATTACHMENTS, name }
  if (desired === undefined) return buildDeleteRequest(user, target)
  const [attacher] = parseUniqueVolumeName(desired.volume)
  return buildCreateRequest(user, target, {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttachment',
    metadata: { name },
    spec: {
      attacher,
      nodeName: desired.node,
      source: { persistentVolumeName: desired.persistentVolume.metadata.name },
    },
  })
}

export const attachDetachOperationMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as OperationInput },
  delays: {
    'request timeout': REQUEST_TIMEOUT_MS,
    'attacher timeout': 120_000,
    'poll interval': delay(
      ({ pollIntervalMs }, _, { seed }) =>
        pollIntervalMs * (1 + (POLL.jitter * deriveRandom(seed, 'poll', Math.round(pollIntervalMs))) / 2 ** 32),
    ),
  },
  guards: {
    'attach is already requested': when(({ kind, exists }) => kind === 'attach' && exists),
    'request is stored': when(
      'api.response',
      (_, reply) => isSuccessResponse(reply) || getErrorReason(reply) === 'AlreadyExists',
    ),
    'volume is already detached': when(
      'api.response',
      ({ kind }, reply) => kind === 'detach' && getErrorReason(reply) === 'NotFound',
    ),
    'attacher has answered': when('cache.response', (context, reply) => getResult(context, reply) !== undefined),
  },
  actions: {
    'create or delete VolumeAttachment': effect((context) => call(context.apiserver, buildRequest(context))),
    'read VolumeAttachment from cache': effect(({ reflectors }) =>
      call(getSharedReflectorAddress(reflectors, VOLUME_ATTACHMENTS), { type: 'cache.request' }),
    ),
    'increase poll interval': update(({ pollIntervalMs }) => ({
      pollIntervalMs: Math.min(pollIntervalMs * POLL.factor, POLL.maxMs),
    })),
    'store result': update('cache.response', (context, reply) => ({ error: getResult(context, reply)?.error })),
    'store request error': update((_, event) => {
      const cause =
        event.type === 'api.response'
          ? event.status?.message
          : TRANSPORT_ERROR_MESSAGES[event.type === 'call.lost' ? event.reason : 'late']
      return { error: `kubernetes.io/csi: attacher.Attach failed: ${cause}` }
    }),
    'store timeout error': update(({ kind, attachment }) => {
      const [driver, handle] = parseUniqueVolumeName(attachment.volume)
      return { error: `timed out waiting for external-attacher of ${driver} CSI driver to ${kind} volume ${handle}` }
    }),
    'record attach result on pods': effect((context) => {
      const { desired, error } = context
      const subject = `for volume "${desired?.persistentVolume.metadata.name}" `
      return (desired?.pods ?? []).map((pod) =>
        error === undefined
          ? recordEvent(context, pod, 'Normal', 'SuccessfulAttachVolume', `AttachVolume.Attach succeeded ${subject}`)
          : recordEvent(
              context,
              pod,
              'Warning',
              'FailedAttachVolume',
              `AttachVolume.Attach failed ${subject}: ${error}`,
            ),
      )
    }),
    'notify controller': effect(({ supervisor, kind, attachment, error }) =>
      send(supervisor, {
        type: 'operation.finished',
        kind,
        attachment,
        succeeded: error === undefined,
      }),
    ),
  },
}).createMachine({
  id: 'attach-detach-operation',
  description: 'Attaches one volume to one node, or detaches it.',
  context: initialContext(
    (input: OperationInput): Context => ({ ...input, pollIntervalMs: POLL.initialMs, error: undefined }),
  ),
  initial: 'starting',
  states: {
    starting: {
      always: [{ guard: 'attach is already requested', target: 'waitingForAttacher' }, { target: 'requesting' }],
    },
    requesting: {
      description: 'Creating a VolumeAttachment requests an attach; deleting it requests a detach.',
      entry: 'create or delete VolumeAttachment',
      on: {
        'api.response': [
          { guard: 'request is stored', target: 'waitingForAttacher' },
          { guard: 'volume is already detached', target: 'finished' },
          { target: 'finished', actions: 'store request error' },
        ],
        'call.lost': { target: 'finished', actions: 'store request error' },
      },
      after: { 'request timeout': { target: 'finished', actions: 'store request error' } },
    },
    waitingForAttacher: {
      description: 'Polls the informer cache for up to two minutes.',
      initial: 'sleeping',
      after: { 'attacher timeout': { target: 'finished', actions: 'store timeout error' } },
      states: {
        sleeping: { after: { 'poll interval': 'polling' } },
        polling: {
          entry: 'read VolumeAttachment from cache',
          on: {
            'cache.response': [
              { guard: 'attacher has answered', target: '#attach-detach-operation.finished', actions: 'store result' },
              { target: 'sleeping', actions: 'increase poll interval' },
            ],
          },
        },
      },
    },
    finished: { type: 'final', entry: ['record attach result on pods', 'notify controller'] },
  },
  meta: {
    ...declareWaits({
      'attacher timeout': "a volume's attachment or detachment that timed out",
      'poll interval': "the attach-detach controller's next check of the volume",
    }),
    slide: {
      title: 'One operation of the attach/detach controller',
      states: {
        starting: 'Attach or detach: a pod on a node needs a volume, or no pod there needs it any more',
        requesting: 'Ask the CSI attacher: create a VolumeAttachment to attach, or delete it to detach',
        waitingForAttacher: 'Wait for the attacher: until it answers, for up to 2 minutes',
        finished:
          "Report the result: the controller lists attached volumes in the Node's status, and retries a failure",
      },
      optional: ['requesting', 'waitingForAttacher'],
      arrows: {
        'starting > requesting > waitingForAttacher': '',
        'waitingForAttacher > finished': '',
      },
    },
  },
})
