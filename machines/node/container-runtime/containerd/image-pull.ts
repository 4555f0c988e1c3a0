/**
 * One image pull: resolves the manifest, then downloads and unpacks the layers. Concurrent requests for the image share
 * it.
 */
import { setup } from 'xstate'
import { createActionHelpers, defineActor, initialContext, type Recipient, send } from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import type { ImagePullOutcome } from '#protocol/workload'
import { REGISTRY_RESPONSE_MS } from './timings.ts'

/** Input of the `image-pull` machine. */
export interface ImagePullInput {
  readonly runtime: Recipient<ImagePullFinishedEvent>
  readonly image: string
  readonly outcome: ImagePullOutcome
  /** Number of earlier pulls of this image on the node. A flaky registry fails the first two. */
  readonly attempt: number
  readonly loadMs: number
}

export interface ImagePullProtocol {
  readonly machine: 'image-pull'
  readonly input: ImagePullInput
}
export const imagePullActor = defineActor<ImagePullProtocol, [node: string, image: string, attempt: number]>(
  'image-pull',
)

export interface ImagePullFinishedEvent {
  readonly type: 'pull.finished'
  readonly image: string
  readonly outcome: Exclude<ImagePullOutcome, 'flaky'>
}
type NoEvent = { readonly type: 'never' }
const { effect, when, delay } = createActionHelpers<ImagePullInput, NoEvent>()

const FLAKY_FAILURES = 2

const resolveOutcome = ({ outcome, attempt }: ImagePullInput): ImagePullFinishedEvent['outcome'] =>
  outcome !== 'flaky' ? outcome : attempt < FLAKY_FAILURES ? 'missing' : 'available'
const sendPullFinished = (pull: ImagePullInput, outcome: ImagePullFinishedEvent['outcome']) =>
  send(pull.runtime, { type: 'pull.finished', image: pull.image, outcome })

export const imagePullMachine = setup({
  types: { context: {} as ImagePullInput, events: {} as NoEvent, input: {} as ImagePullInput },
  delays: {
    'registry latency': REGISTRY_RESPONSE_MS,
    'download time': delay(({ loadMs }) => Math.max(0, loadMs - REGISTRY_RESPONSE_MS)),
  },
  guards: { 'image is available': when((pull) => resolveOutcome(pull) === 'available') },
  actions: {
    'report pull success': effect((pull) => sendPullFinished(pull, 'available')),
    'report pull failure': effect((pull) => sendPullFinished(pull, resolveOutcome(pull))),
  },
}).createMachine({
  id: 'image-pull',
  description:
    'One image pull in the container runtime: asks the registry for the image, and then downloads and unpacks its layers.',
  meta: declareWaits({
    'registry latency': "the registry's answer",
    'download time': 'the image pull',
  }),
  context: initialContext((input: ImagePullInput) => input),
  initial: 'resolving',
  states: {
    resolving: {
      description: 'Sends a HEAD request for the manifest to check that the image exists and is accessible.',
      after: {
        'registry latency': [{ guard: 'image is available', target: 'downloading' }, { target: 'failed' }],
      },
    },
    downloading: {
      description: 'Downloads and unpacks the layers.',
      after: { 'download time': 'done' },
    },
    failed: { type: 'final', entry: 'report pull failure' },
    done: { type: 'final', entry: 'report pull success' },
  },
})
