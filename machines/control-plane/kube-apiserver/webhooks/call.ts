/** Sends one review to an admission or conversion webhook (k8s.io/apiserver/pkg/util/webhook). */
import { setup } from 'xstate'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { generateUid } from '#api/meta/names'
import type { RuntimeAddress } from '#protocol/container-runtimes'
import type { PodLookupResponse } from '#protocol/network'
import { WEBHOOK_GATEWAY_ADDRESS, type WebhookFunctions, type WebhookHttpResponse } from '#protocol/webhook'
import {
  type CallLostEvent,
  call,
  contextFromInput,
  createActionHelpers,
  defineActor,
  type Recipient,
  send,
} from '#runtime/actor/contract'
import { answerReview, hasWebhookFunction } from './functions.ts'
import type { WebhookCall, WebhookResult, WebhookReview, WebhookTarget } from './types.ts'

export interface WebhookCallInput extends WebhookCall {
  readonly target: WebhookTarget
  readonly caller: Recipient<WebhookResult>
  readonly index: number
}

export interface WebhookCallProtocol {
  readonly machine: 'webhook-call'
  readonly input: WebhookCallInput
}
export const webhookCallActor = defineActor<WebhookCallProtocol, [host: string, call: number, index: number]>(
  'webhook-call',
)

type Events = WebhookHttpResponse | PodLookupResponse | CallLostEvent
const { effect, when, delay } = createActionHelpers<WebhookCallInput, Events>()

const report = (
  { caller, index, review }: WebhookCallInput,
  { body, error, isFunctionError }: Pick<WebhookResult, 'body' | 'error' | 'isFunctionError'>,
) =>
  send(caller, {
    type: 'webhook.result',
    index,
    uid: review.request.uid,
    body,
    error,
    ...(isFunctionError && { isFunctionError }),
  })
const reportPostError = (context: WebhookCallInput, reason: string | undefined) =>
  report(context, { error: `Post "${context.target.url}": ${reason}` })

const transportActions = {
  'connect to node': effect(({ target }) =>
    call(target.runtime as RuntimeAddress, { type: 'pod.lookupRequest', ip: target.ip ?? '' }),
  ),
  'send review to gateway': effect(({ target: { url }, webhook: { clientConfig, timeoutSeconds }, review }) =>
    call(WEBHOOK_GATEWAY_ADDRESS, {
      type: 'webhook.request',
      url,
      caBundle: clientConfig.caBundle,
      timeoutMs: timeoutSeconds * 1_000,
      body: review,
    }),
  ),
  'report response': effect('webhook.response', report),
  'report dial error': effect((context) => reportPostError(context, context.target.dialError)),
  'report missing pod': effect((context) =>
    reportPostError(context, `dial tcp ${context.target.serviceAddress}: connect: connection refused`),
  ),
  'report timeout': effect((context) => reportPostError(context, 'context deadline exceeded')),
  'record assumption': effect(({ webhook: { source, clientConfig }, review: { kind } }) => {
    const podFeature = kind === 'AdmissionReview' ? 'admission-webhook' : 'conversion-webhook'
    return recordSimulatorAssumption({ ...source, feature: clientConfig.service ? podFeature : 'webhook-url' })
  }),
}

export const createWebhookCallMachine = (functions: WebhookFunctions) =>
  setup({
    types: { context: {} as WebhookCallInput, events: {} as Events, input: {} as WebhookCallInput },
    delays: { 'webhook timeout': delay(({ webhook }) => webhook.timeoutSeconds * 1_000) },
    guards: {
      'Service is unreachable': when(({ target }) => target.dialError !== undefined),
      'pod has no running container': when(
        'pod.lookupResponse',
        ({ target }, { containers }) => containers.length === 0 && !target.usesHostNetwork,
      ),
      'endpoint is on a node': when(({ target }) => target.runtime !== undefined),
      'webhook has a URL and no function': when(
        (context) => context.webhook.clientConfig.service === undefined && !hasWebhookFunction(functions, context),
      ),
      'webhook has a function': when((context) => hasWebhookFunction(functions, context)),
    },
    actions: {
      ...transportActions,
      'answer review': effect((context) => report(context, answerReview(functions, context))),
    },
  }).createMachine({
    id: 'webhook-call',
    description: 'Sends one review to a webhook: a simulated pod, a function or a real HTTPS server.',
    context: contextFromInput(({ review, ...input }: WebhookCallInput, { seed, self, at }) => ({
      ...input,
      review: {
        ...review,
        request: { ...review.request, uid: generateUid(seed, 'review', self, at) },
      } as WebhookReview,
    })),
    initial: 'routing',
    after: { 'webhook timeout': { target: '.done', actions: 'report timeout' } },
    states: {
      routing: {
        always: [
          { guard: 'Service is unreachable', target: 'done', actions: 'report dial error' },
          { guard: 'endpoint is on a node', target: 'connectingToPod' },
          { guard: 'webhook has a URL and no function', target: 'waitingForServer' },
          { target: 'answering' },
        ],
      },
      connectingToPod: {
        description: 'An endpoint stays ready for a while after its pod or node is lost.',
        entry: 'connect to node',
        on: {
          'pod.lookupResponse': [
            { guard: 'pod has no running container', target: 'done', actions: 'report missing pod' },
            { target: 'answering' },
          ],
          'call.lost': { target: 'answering', description: 'A pod serves without its runtime; a fake node has none.' },
        },
      },
      waitingForServer: {
        description: 'Only a served cluster has a gateway to real servers.',
        entry: 'send review to gateway',
        on: { 'webhook.response': { target: 'done', actions: 'report response' }, 'call.lost': 'answering' },
      },
      answering: {
        description: 'Without a function, the webhook is assumed to accept the object unchanged.',
        entry: 'answer review',
        always: [
          { guard: 'webhook has a function', target: 'done' },
          { target: 'done', actions: 'record assumption' },
        ],
      },
      done: { type: 'final' },
    },
  })

export const webhookCallMachine = createWebhookCallMachine({})
