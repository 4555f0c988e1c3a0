/** Pulls the node's images one at a time (`serializeImagePulls`, pkg/kubelet/images/puller.go). */
import { setup } from 'xstate'
import {
  type Address,
  type CallId,
  type CallLostEvent,
  call,
  createActionHelpers,
  getMonotonicTime,
  initialContext,
  type ProtocolEvent,
  respond,
  send,
} from '#actor-model/contract'
import type { RuntimeAddress } from '#protocol/container-runtimes'
import type { CriErrorResponse, CriResponse, Image } from '#protocol/cri'
import type { ImagePulled, ImagePullerInput, ImagePullerProtocol, ImagePullFailed } from '#protocol/kubelet'
import { formatGrpcError, toCriError } from './pod/sync-pod.ts'

interface ImagePullerContext extends ImagePullerInput {
  readonly queue: readonly QueuedPull[]
  readonly pullStartedAt: number
}
interface QueuedPull {
  readonly image: string
  readonly hasCredentials: true | undefined
  readonly from: Address
  readonly call: CallId<ImagePulled | ImagePullFailed>
}
type Events = ProtocolEvent<ImagePullerProtocol> | CriResponse | CriErrorResponse | CallLostEvent

const { update, effect, updateWithEffects, when } = createActionHelpers<
  ImagePullerContext,
  Events,
  ImagePullerProtocol
>()

const completePull = ({ queue }: ImagePullerContext, event: ImagePulled | ImagePullFailed) => {
  const [pull, ...rest] = queue as readonly [QueuedPull, ...QueuedPull[]]
  return [{ queue: rest }, [respond(pull.from, pull.call, event)]] as const
}

export const imagePullerMachine = setup({
  types: { context: {} as ImagePullerContext, events: {} as Events, input: {} as ImagePullerInput },
  guards: { 'pull is queued': when(({ queue }) => queue.length > 0) },
  actions: {
    'enqueue pull': update('image.pullRequest', ({ queue }, { image, hasCredentials }, { from, call }) => ({
      queue: [...queue, { image, hasCredentials, from, call }],
    })),
    'pull next image': updateWithEffects(({ queue, runtime }, _, clock) => [
      { pullStartedAt: getMonotonicTime(clock) },
      call(
        runtime,
        {
          type: 'cri.request',
          call: 'PullImage',
          image: queue[0]?.image ?? '',
          ...(queue[0]?.hasCredentials && { hasCredentials: true }),
        },
        'pull',
      ),
    ]),
    'respond with image': updateWithEffects('cri.response', (context, { reply }, clock) => {
      const { image } = reply as { image: Image }
      return completePull(context, {
        type: 'image.pulled',
        image,
        pullMs: getMonotonicTime(clock) - context.pullStartedAt,
      })
    }),
    'notify node status': effect(({ nodeStatus }) => send(nodeStatus, { type: 'images.changed' })),
    'respond with pull error': updateWithEffects((context, event) => {
      const { faultId } = event as Partial<CriErrorResponse>
      const error = formatPullError(event, context.runtime)
      return completePull(context, { type: 'image.pullFailed', error, ...(faultId && { faultId }) })
    }),
  },
}).createMachine({
  id: 'image-puller',
  description: "The kubelet's queue of image pulls, which it passes to the container runtime (CRI) one at a time.",
  context: initialContext((input) => ({ ...input, queue: [], pullStartedAt: 0 })),
  initial: 'idle',
  on: { 'image.pullRequest': { actions: 'enqueue pull' } },
  states: {
    idle: { always: { guard: 'pull is queued', target: 'pulling' } },
    pulling: {
      entry: 'pull next image',
      on: {
        'cri.response': { target: 'idle', actions: ['respond with image', 'notify node status'] },
        'cri.failed': { target: 'idle', actions: 'respond with pull error' },
        'call.lost': { target: 'idle', actions: 'respond with pull error' },
      },
    },
  },
})

/** Formats a pull error. Like upstream's remote image service, it omits the uninformative gRPC code `Unknown`. */
function formatPullError(event: { readonly type: string }, runtime: RuntimeAddress): string {
  const { code, error } = toCriError(event, runtime)
  return code === 'Unknown' ? error : formatGrpcError({ code, error })
}
