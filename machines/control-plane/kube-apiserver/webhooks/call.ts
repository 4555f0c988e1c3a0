/** Sends one review to an admission or conversion webhook (k8s.io/apiserver/pkg/util/webhook). */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  contextFromInput,
  createActionHelpers,
  defineActor,
  type Recipient,
  send,
} from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { hasValidCaBundle } from '#api/authentication/x509'
import { generateUid } from '#api/meta/names'
import { declareWaits } from '#protocol/causes'
import type { HttpRequestFinished } from '#protocol/http-client'
import { WEBHOOK_GATEWAY_ADDRESS, type WebhookFunctions, type WebhookHttpResponse } from '#protocol/webhook'
import { answerReview, hasWebhookFunction } from './functions.ts'
import { closePodRequest, findPodRequestError, formatPostError, startPodRequest, TIMEOUT_ERROR } from './pod-request.ts'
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

type Events = WebhookHttpResponse | HttpRequestFinished | CallLostEvent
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
  report(context, { error: formatPostError(context.target, reason) })

const assumeReachableEndpoint = ({ webhook }: WebhookCallInput) =>
  recordSimulatorAssumption({ ...webhook.source, feature: 'webhook-endpoint' })

const transportActions = {
  'send review to pod': effect((context, _, { self }) => startPodRequest(context, context.target, self)),
  'close connection': effect((_, __, { self }) => closePodRequest(self)),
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
  'report request error': effect('request.finished', (context, event) =>
    report(context, { error: findPodRequestError(context.target, event) }),
  ),
  'report timeout': effect((context) => reportPostError(context, TIMEOUT_ERROR)),
  'assume reachable endpoint': effect(assumeReachableEndpoint),
  'assume unknown route': effect('request.finished', (context, { result }) => {
    const isExternal = result.hops.at(-1)?.hop === 'external'
    return isExternal || context.target.route?.isAssumed ? assumeReachableEndpoint(context) : []
  }),
  'assume trust without CA bundle': effect(({ webhook: { source, clientConfig } }) => {
    if (hasValidCaBundle(clientConfig)) return []
    const field = `${source.field}.clientConfig.caBundle`
    return recordSimulatorAssumption({ ...source, field, feature: 'webhook-ca-bundle' })
  }),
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
      'endpoint is simulated': when(({ target }) => target.route !== undefined),
      'request has failed': when(
        'request.finished',
        ({ target }, event) => findPodRequestError(target, event) !== undefined,
      ),
      'URL is left to a real server': when(
        (context) => context.webhook.clientConfig.service === undefined && !hasWebhookFunction(functions, context),
      ),
      'webhook has a Service': when(({ webhook }) => webhook.clientConfig.service !== undefined),
      'webhook has no function': when((context) => !hasWebhookFunction(functions, context)),
    },
    actions: {
      ...transportActions,
      'answer review': effect((context) => report(context, answerReview(functions, context))),
    },
  }).createMachine({
    id: 'webhook-call',
    description: 'Sends one review to a webhook: a simulated pod, a function or a real HTTPS server.',
    meta: declareWaits({ 'webhook timeout': 'a call of a webhook that timed out' }),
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
          { guard: 'endpoint is simulated', target: 'waitingForPod' },
          { guard: 'URL is left to a real server', target: 'waitingForServer' },
          {
            guard: 'webhook has a Service',
            target: 'answering',
            actions: ['assume reachable endpoint', 'assume trust without CA bundle'],
          },
          { target: 'answering' },
        ],
      },
      waitingForPod: {
        description: 'The review travels as any other request does. Of the response, only a 5xx status counts.',
        entry: 'send review to pod',
        exit: 'close connection',
        on: {
          'request.finished': [
            { guard: 'request has failed', target: 'done', actions: 'report request error' },
            { target: 'answering', actions: ['assume unknown route', 'assume trust without CA bundle'] },
          ],
        },
      },
      waitingForServer: {
        description: 'Only a cluster from "orrery serve" has a gateway to real servers.',
        entry: 'send review to gateway',
        on: { 'webhook.response': { target: 'done', actions: 'report response' }, 'call.lost': 'answering' },
      },
      answering: {
        description: 'Without a function, the webhook is assumed to accept the object unchanged.',
        entry: 'answer review',
        always: [
          { guard: 'webhook has no function', target: 'done', actions: 'record assumption' },
          { target: 'done' },
        ],
      },
      done: { type: 'final' },
    },
  })

export const webhookCallMachine = createWebhookCallMachine({})
