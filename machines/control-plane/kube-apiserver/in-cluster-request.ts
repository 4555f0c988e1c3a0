/**
 * One HTTP request from a program in a pod. The actor runs in the program's process, so that faults and traces see the
 * program as the client. An API server authenticates and decodes the request, which is then sent like any other.
 */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  contextFromInput,
  createActionHelpers,
  type Effect,
  getRetransmissionTimeoutMs,
  openStream,
  type ProtocolEvent,
  type Recipient,
  type StreamEndedEvent,
  send,
} from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import type { ApiResponse, Status, WatchEvents, WatchFailed } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import {
  type InClusterRequestInput,
  type InClusterRequestProtocol,
  type InClusterResponse,
  PROGRAM_DENIAL_TOPIC,
} from '#protocol/in-cluster-request'
import { createPacket } from '#protocol/packet'
import type { SocketMessage } from '#protocol/program'
import {
  createPodLogResponse,
  encodeWatchFrames,
  formatPodLog,
  getWatchHeaders,
  type HttpResponse,
  type HttpRouted,
  type PodLogOptions,
  type RoutedApiRequest,
  statusToHttpResponse,
  toHttpResponse,
} from './http.ts'

interface Context extends InClusterRequestInput {
  readonly owner: Recipient<InClusterResponse>
  /** Set once the API server has decoded the request. */
  readonly route: RoutedApiRequest
  readonly hasHeaders: boolean
  readonly hasEvents: boolean
  /** The parts of a watch response that have not reached the pod yet. */
  readonly unsent: readonly SocketMessage[]
  readonly retransmissions: number
}
type Events =
  | ProtocolEvent<InClusterRequestProtocol>
  | HttpRouted
  | ApiResponse
  | WatchEvents
  | WatchFailed
  | CallLostEvent
  | StreamEndedEvent
const { update, effect, updateWithEffects, when, delay } = createActionHelpers<
  Context,
  Events,
  InClusterRequestProtocol
>()

/** A watch that has not been rejected within this time, a little over a round trip, counts as accepted. */
const WATCH_ACCEPT_MS = 10

const deliver = ({ owner }: Context, messages: readonly SocketMessage[]) =>
  send(owner, { type: 'api.received', messages })

const respondWith = (context: Context, { code, headers, body }: HttpResponse) =>
  deliver(context, [{ type: 'http.response', socket: context.request.socket, status: code, headers, body }])

function readForbiddenStatus({ code, body }: HttpResponse): Status | undefined {
  const isJson = typeof body === 'string' && body.startsWith('{')
  return code === 403 && isJson ? (JSON.parse(body) as Status) : undefined
}

function noteDenial({ origin: { object } }: Context, status: Status | undefined): Effect[] {
  if (status?.code !== 403) return []
  const detail = status.message?.replace(/^.*? is forbidden: /, '')
  return [{ do: 'note', topic: PROGRAM_DENIAL_TOPIC, key: `${object} ${detail}`, value: { object, detail } }]
}

/** A connection to a simulated server carries only text, and cannot be upgraded. */
function isSupported({ actionType, request, format }: RoutedApiRequest): boolean {
  if (format.media === 'application/vnd.kubernetes.protobuf') return false
  if (actionType === 'log') return (request.body as PodLogOptions).follow !== true
  return actionType === 'call' || actionType === 'watch'
}

function encodeResponse({ route }: Context, response: ApiResponse, now: number): HttpResponse {
  if (response.log === undefined) return toHttpResponse(route, response, now)
  return createPodLogResponse(response.code, formatPodLog(response.log, route.request.body as PodLogOptions, now))
}

/** Queues parts of a watch response, after its headers. */
function enqueue({ request: { socket }, route, hasHeaders, unsent }: Context, ...messages: SocketMessage[]) {
  const headers = getWatchHeaders(route.resourceInfo, route.format)
  const head: SocketMessage = { type: 'http.response', socket, status: 200, headers, body: '', isPartial: true }
  return { hasHeaders: true, unsent: [...(hasHeaders ? unsent : [head]), ...messages] }
}

function enqueueEvents(context: Context, event: WatchEvents | WatchFailed, now: number): Partial<Context> {
  const { route, request, hasEvents } = context
  const text = encodeWatchFrames(route.resourceInfo, route.format, event, now, hasEvents) as string
  const toLatin1 = (characters: string) => String.fromCharCode(...new TextEncoder().encode(characters))
  const bytes = text.replace(/\P{ASCII}/gu, toLatin1)
  return { ...enqueue(context, { type: 'socket.data', socket: request.socket, bytes }), hasEvents: true }
}

export const inClusterRequestMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as InClusterRequestInput },
  delays: {
    'accept delay': WATCH_ACCEPT_MS,
    'retransmission timeout': delay(({ retransmissions }) => getRetransmissionTimeoutMs(retransmissions)),
  },
  guards: {
    'server responded itself': when('api.routed', (_, { route }) => !('request' in route)),
    'request is not simulated': when(({ route }) => !isSupported(route)),
    'request is a watch': when(({ route }) => route.actionType === 'watch'),
    'watch was rejected': when('watch.failed', ({ hasHeaders }, { status }) => !hasHeaders && status.code !== 410),
    'data is unsent': when(({ unsent }) => unsent.length > 0),
    // The host of a server that has exited refuses the packet, which also shows that the path is open.
    'packet was answered': when(
      'packet.reply',
      (_, { outcome }) => outcome.kind === 'response' || (outcome.kind === 'refused' && outcome.hop === 'container'),
    ),
  },
  actions: {
    'send HTTP request': effect(({ apiserver, request: { method, path, headers, body } }) =>
      call(apiserver, { type: 'api.route', method, path, headers, body }),
    ),
    'store route': update('api.routed', (_, { route }) => ({ route: route as RoutedApiRequest })),
    'deliver immediate response': effect('api.routed', (context, { route }) => {
      if ('request' in route) return []
      const response = route.actionType === 'health' ? route.healthyResponse : route.response
      return [respondWith(context, response), ...noteDenial(context, readForbiddenStatus(response))]
    }),
    'report unsupported call': effect((context) => {
      const { method, path } = context.request
      const detail = `${method} ${path.split('?')[0]} of the Kubernetes API as a stream or in protobuf`
      return [
        recordSimulatorAssumption({ feature: 'unsupported-call', ...context.origin, detail }),
        respondWith(context, { code: 501, headers: {}, body: `${detail} is not simulated\n` }),
      ]
    }),
    'send API request': effect(({ apiserver, route }) => call(apiserver, route.request)),
    'deliver response': effect('api.response', (context, response, { at }) => [
      respondWith(context, encodeResponse(context, response, at)),
      ...noteDenial(context, response.status),
    ]),
    'reset connection': effect((context) =>
      deliver(context, [{ type: 'socket.reset', socket: context.request.socket }]),
    ),
    'open watch': effect(({ apiserver, route }) => openStream(apiserver, { ...route.request, isFromProgram: true })),
    'deliver rejection': effect('watch.failed', (context, { status }) => [
      respondWith(context, statusToHttpResponse(status, context.route.format)),
      ...noteDenial(context, status),
    ]),
    'queue headers': update((context) => enqueue(context)),
    'queue events': update((context, event, { at }) => enqueueEvents(context, event as WatchEvents | WatchFailed, at)),
    'queue end of response': update('stream.ended', (context, { reason }) =>
      enqueue(context, { type: reason === 'ended' ? 'socket.end' : 'socket.reset', socket: context.request.socket }),
    ),
    'send packet': effect(({ firstHop, connection }, _, { self }) =>
      send(firstHop, createPacket(self, 1, connection, { kind: 'connect' })),
    ),
    'count retransmission': update(({ retransmissions }) => ({ retransmissions: retransmissions + 1 })),
    'deliver queued data': updateWithEffects((context) => [
      { unsent: [], retransmissions: 0 },
      deliver(context, context.unsent),
    ]),
  },
}).createMachine({
  id: 'in-cluster-request',
  description: "Carries one HTTP request of a pod's program to the API server, and its response or watch events back.",
  meta: declareWaits({
    'accept delay': "the API server's acceptance of a watch",
    'retransmission timeout': 'the retransmission of a lost packet',
  }),
  context: contextFromInput(
    (input: InClusterRequestInput, { from }) =>
      ({
        ...input,
        owner: from,
        hasHeaders: false,
        hasEvents: false,
        unsent: [],
        retransmissions: 0,
      }) as unknown as Context,
  ),
  initial: 'routing',
  on: { 'call.lost': { target: '.finished', actions: 'reset connection' } },
  states: {
    routing: {
      description: 'An API server authenticates, authorizes and decodes the request.',
      entry: 'send HTTP request',
      on: {
        'api.routed': [
          { guard: 'server responded itself', target: 'finished', actions: 'deliver immediate response' },
          { target: 'dispatching', actions: 'store route' },
        ],
      },
    },
    dispatching: {
      always: [
        { guard: 'request is not simulated', target: 'finished', actions: 'report unsupported call' },
        { guard: 'request is a watch', target: 'watching' },
        { target: 'calling' },
      ],
    },
    calling: {
      entry: 'send API request',
      on: { 'api.response': { target: 'finished', actions: 'deliver response' } },
    },
    watching: {
      description: 'The actor is stopped when the program closes its socket.',
      entry: 'open watch',
      initial: 'idle',
      after: { 'accept delay': { actions: 'queue headers' } },
      on: {
        'watch.events': { actions: 'queue events' },
        'watch.failed': [
          { guard: 'watch was rejected', target: 'finished', actions: 'deliver rejection' },
          { actions: 'queue events' },
        ],
        'stream.ended': { actions: 'queue end of response' },
      },
      states: {
        idle: { always: { guard: 'data is unsent', target: 'transmitting' } },
        transmitting: {
          description: 'Data arrives only once a packet has passed the data path, so a partition of the pod holds it.',
          entry: 'send packet',
          on: { 'packet.reply': { guard: 'packet was answered', target: 'idle', actions: 'deliver queued data' } },
          after: {
            'retransmission timeout': { target: 'transmitting', reenter: true, actions: 'count retransmission' },
          },
        },
      },
    },
    finished: { type: 'final' },
  },
})
