/** Calls the admission webhooks for exec, attach, port-forward and proxy requests (`ConnectResource` in endpoints/handlers). */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  contextFromInput,
  createActionHelpers,
  type EventDeliveryMetadata,
} from '#actor-model/contract'
import type { ResourceInfo } from '#api/schema/schema'
import type { ApiRequest, ApiResponse, Status } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { AdmissionAttributes } from '../admission/policies/attributes.ts'
import type { PodExecOptions } from '../pod-subresources/exec-location.ts'
import type { PodProxyOptions } from '../pod-subresources/proxy-location.ts'
import { findServedResource, getServedResources } from '../served-resources.ts'
import { newServiceUnavailable, respondToClient, toErrorResponse } from '../statuses.ts'
import { dispatchWebhooksConcurrently } from './dispatch.ts'
import { advanceWebhookExchange, NO_WEBHOOK_CALLS, storeWebhookResult, type WebhookProgress } from './exchange.ts'
import type { WebhookExchange, WebhookHandlerInput, WebhookResult } from './types.ts'

interface Context extends WebhookHandlerInput {
  readonly webhookProgress: WebhookProgress
  readonly rejection?: Status | undefined
}
type Events = ApiResponse | WebhookResult | CallLostEvent
const { update, effect, updateWithEffects, when } = createActionHelpers<Context, Events>()

/** The object of a CONNECT review holds the request's options. */
function buildConnectOptions({ subresource, body }: ApiRequest, { kind }: ResourceInfo) {
  if (subresource === 'proxy') return { kind: `${kind}ProxyOptions`, path: (body as PodProxyOptions).path }
  if (subresource === 'portforward') return { kind: 'PodPortForwardOptions' }
  const { container, command, stdin, tty } = body as PodExecOptions
  const streams = {
    stdout: true,
    ...(stdin && { stdin }),
    ...(tty ? { tty } : { stderr: true }),
    ...(container && { container }),
  }
  return subresource === 'exec'
    ? { kind: 'PodExecOptions', ...streams, command }
    : { kind: 'PodAttachOptions', ...streams }
}

function* admit(
  { request, cache, servedApi, flags }: Context,
  { at, seed }: EventDeliveryMetadata,
): WebhookExchange<Partial<Context>> {
  const resourceInfo = findServedResource(servedApi, request.resource) as ResourceInfo
  const { profile } = getServedResources(servedApi)
  const options = buildConnectOptions(request, resourceInfo)
  const attributes: AdmissionAttributes = {
    attempt: {
      request,
      resourceInfo,
      profile,
      cache,
      flags,
      at,
      seed,
      isNew: false,
      lookupResults: {},
      ordinal: 0,
      attempt: 0,
    },
    operation: 'CONNECT',
    kind: { group: '', version: 'v1', kind: options.kind },
    subresource: request.subresource ?? '',
    name: request.name ?? '',
    namespace: request.namespace ?? '',
    object: { apiVersion: 'v1', ...options } as Partial<ApiObject> as ApiObject,
    oldObject: undefined,
  }
  return {
    rejection:
      (yield* dispatchWebhooksConcurrently('mutating', attributes, [])) ??
      (yield* dispatchWebhooksConcurrently('validating', attributes, [])),
  }
}

export const apiConnectAdmissionMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as WebhookHandlerInput },
  guards: {
    'request is rejected': when(({ rejection }) => rejection !== undefined),
    'webhook calls are complete': when(({ webhookProgress }) => webhookProgress.pendingCount === 0),
  },
  actions: {
    'call webhooks': updateWithEffects((context, _, delivery) =>
      advanceWebhookExchange(context, admit(context, delivery), delivery),
    ),
    'store webhook result': update('webhook.result', storeWebhookResult),
    'forward request': effect(({ server, request }) => call(server, { ...request, isFromWebhookHandler: true })),
    'relay response': effect('api.response', respondToClient),
    'respond with rejection': effect((context) =>
      respondToClient(context, toErrorResponse(context.rejection as Status)),
    ),
    'respond ServiceUnavailable': effect((context) =>
      respondToClient(context, toErrorResponse(newServiceUnavailable())),
    ),
  },
}).createMachine({
  id: 'api-connect-admission',
  description: 'Asks the admission webhooks before an exec, attach, port-forward or proxy request is served.',
  context: contextFromInput((input: WebhookHandlerInput): Context => ({ ...input, webhookProgress: NO_WEBHOOK_CALLS })),
  initial: 'callingWebhooks',
  states: {
    callingWebhooks: {
      entry: 'call webhooks',
      always: [
        { guard: 'request is rejected', target: 'done', actions: 'respond with rejection' },
        { guard: 'webhook calls are complete', target: 'connecting' },
      ],
      on: { 'webhook.result': { target: 'callingWebhooks', reenter: true, actions: 'store webhook result' } },
    },
    connecting: {
      entry: 'forward request',
      on: {
        'api.response': { target: 'done', actions: 'relay response' },
        'call.lost': { target: 'done', actions: 'respond ServiceUnavailable' },
      },
    },
    done: { type: 'final' },
  },
})
