/** Serves a get, list, watch or deletecollection of a custom resource that has a conversion webhook. */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type CallLostEvent,
  call,
  contextFromInput,
  createActionHelpers,
  endStream,
  openStream,
  pushToStream,
  respond,
  type StreamEndedEvent,
} from '#actor-model/contract'
import { coerceToOwnSchema } from '#api/conversion/custom-resources'
import type { ApiRequest, ApiResponse, WatchEvents, WatchFailed } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import type { ApiObject } from '#protocol/objects'
import { rejectRequest } from '../handlers/dispatch.ts'
import type { CacheRevisionReached } from '../messages.ts'
import { toScale } from '../registry/subresources/scale.ts'
import { getServedResources } from '../served-resources.ts'
import { newInternalError, newServiceUnavailable, toErrorResponse, withUnavailableBackend } from '../statuses.ts'
import { type ConversionWebhook, convertObjects, findConversionWebhook, getConversionTarget } from './conversion.ts'
import { advanceWebhookExchange, NO_WEBHOOK_CALLS, storeWebhookResult, type WebhookProgress } from './exchange.ts'
import type { WebhookExchange, WebhookHandlerInput, WebhookResult } from './types.ts'

type Message = ApiResponse | WatchEvents | WatchFailed | StreamEndedEvent
interface Context extends WebhookHandlerInput {
  /** What storage has returned and the client has yet to receive. */
  readonly queue: readonly Message[]
  readonly webhookProgress: WebhookProgress
}
type Events = Message | WebhookResult | CacheRevisionReached | CallLostEvent
const { update, effect, updateWithEffects, when } = createActionHelpers<Context, Events>()

/** A Scale is built from the converted object, which the client itself may not be allowed to read. */
function toStorageRequest(request: ApiRequest): ApiRequest {
  const { subresource, ...parent } = request
  const user = { name: 'system:apiserver', groups: ['system:masters'] }
  return { ...(subresource === 'scale' ? { ...parent, user } : request), isFromWebhookHandler: true }
}

function listObjects(message: Message): readonly ApiObject[] {
  if (message.type === 'watch.events') return message.changes.map(({ object }) => object)
  if (message.type !== 'api.response') return []
  return message.object === undefined ? (message.list?.objects.values() ?? []) : [message.object]
}

function withObjects(message: WatchEvents | ApiResponse, objects: readonly ApiObject[]): Message {
  const at = (i: number) => objects[i] as ApiObject
  if (message.type === 'watch.events')
    return { ...message, changes: message.changes.map((change, i) => ({ ...change, object: at(i) })) }
  const { list } = message
  if (list === undefined) return { ...message, object: at(0) }
  return { ...message, list: { ...list, objects: SortedMap.of(list.objects.keys().map((key, i) => [key, at(i)])) } }
}

function* convertFirstMessage({ queue, cache, servedApi, request }: Context): WebhookExchange<Partial<Context>> {
  const [message, ...rest] = queue as [WatchEvents | ApiResponse, ...Message[]]
  const objects = listObjects(message)
  if (objects.length === 0) return {}
  const webhook = findConversionWebhook(cache, request.resource) as ConversionWebhook
  const { profile } = getServedResources(servedApi)
  const { apiVersion, scale } = getConversionTarget(webhook, profile, request)
  const decoded = objects.map((object) => coerceToOwnSchema(profile, object))
  const converted = yield* convertObjects(webhook, profile, decoded, apiVersion)
  if (typeof converted === 'string') {
    const status = withUnavailableBackend('webhook', newInternalError(converted))
    return { queue: [request.verb === 'watch' ? { type: 'watch.failed', status } : toErrorResponse(status)] }
  }
  const results = request.subresource === 'scale' ? converted.map((object) => toScale(object, scale)) : converted
  return { queue: [withObjects(message, results), ...rest] }
}

export const apiConvertingReadMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as WebhookHandlerInput },
  guards: {
    'message is queued': when(({ queue }) => queue.length > 0),
    'CRD still has a webhook': when(
      'cache.revisionReached',
      ({ request }, { cache }) => findConversionWebhook(cache, request.resource) !== undefined,
    ),
    'webhook calls are complete': when(({ webhookProgress }) => webhookProgress.pendingCount === 0),
    'message has watch events': when(({ queue }) => queue[0]?.type === 'watch.events'),
  },
  actions: {
    'read stored objects': effect(({ server, request }) =>
      (request.verb === 'watch' ? openStream : call)(server, toStorageRequest(request), 'storage'),
    ),
    'queue message': update(({ queue }, message) => ({ queue: [...queue, message as Message] })),
    'request watch cache': effect(({ server }) =>
      call(server, { type: 'cache.waitForRevision', revision: 0 }, 'cache'),
    ),
    'store watch cache': update('cache.revisionReached', (_, { cache }) => ({ cache })),
    'call conversion webhook': updateWithEffects((context, _, delivery) =>
      advanceWebhookExchange(context, convertFirstMessage(context), delivery),
    ),
    'store webhook result': update('webhook.result', storeWebhookResult),
    'send watch events': updateWithEffects(({ queue, call: stream }) => [
      { queue: queue.slice(1) },
      pushToStream(stream, queue[0] as WatchEvents),
    ]),
    'send last message': effect(({ queue: [message], client, call: id }) => {
      if (message?.type === 'api.response') return respond(client, id, message)
      return message?.type === 'watch.failed' ? [pushToStream(id, message), endStream(id)] : endStream(id)
    }),
    'respond ServiceUnavailable': effect(({ request, client, call: id }) =>
      rejectRequest(request, client, id, newServiceUnavailable()),
    ),
  },
  delays: { 'watch cache timeout': 3_000 },
}).createMachine({
  id: 'api-converting-read',
  description:
    'Serves a read of custom resources whose CustomResourceDefinition (CRD) has a conversion webhook, which converts them to the requested version.',
  meta: declareWaits({ 'watch cache timeout': "a read from the API server's cache that timed out" }),
  context: contextFromInput(
    (input: WebhookHandlerInput): Context => ({ ...input, queue: [], webhookProgress: NO_WEBHOOK_CALLS }),
  ),
  entry: 'read stored objects',
  initial: 'waiting',
  on: {
    'api.response': { actions: 'queue message' },
    'watch.events': { actions: 'queue message' },
    'watch.failed': { actions: 'queue message' },
    'stream.ended': { actions: 'queue message' },
    'call.lost': { target: '.done', actions: 'respond ServiceUnavailable' },
  },
  states: {
    waiting: { always: { guard: 'message is queued', target: 'locatingWebhook' } },
    locatingWebhook: {
      description: 'The endpoints and the CA bundle of the webhook can change during a watch.',
      entry: 'request watch cache',
      on: {
        'cache.revisionReached': [
          { guard: 'CRD still has a webhook', target: 'converting', actions: 'store watch cache' },
          { target: 'done', actions: 'respond ServiceUnavailable' },
        ],
      },
      after: { 'watch cache timeout': { target: 'done', actions: 'respond ServiceUnavailable' } },
    },
    converting: {
      description: 'Objects that are stored in the requested version need no call.',
      entry: 'call conversion webhook',
      always: { guard: 'webhook calls are complete', target: 'sending' },
      on: { 'webhook.result': { target: 'converting', reenter: true, actions: 'store webhook result' } },
    },
    sending: {
      always: [
        { guard: 'message has watch events', target: 'waiting', actions: 'send watch events' },
        { target: 'done', actions: 'send last message' },
      ],
    },
    done: { type: 'final' },
  },
})
