/** The load generator behind `cluster.traffic`. Its rate is constant, however slow the responses are. */
import { setup } from 'xstate'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import {
  type ActionResult,
  type Address,
  createActionHelpers,
  defineActor,
  defineChildActor,
  type EventDeliveryMetadata,
  initialContext,
  monitor,
  type PeerLostEvent,
  type ProtocolEvent,
  send,
  spawn,
} from '#runtime/contract'
import { addFailureToOutages, type TrafficOutage } from './outages.ts'
import type {
  NetworkClientAddress,
  NetworkClientProtocol,
  NetworkRequest,
  RequestFinished,
  RequestResult,
  RequestSource,
  RequestStarted,
} from './types.ts'

export interface TrafficInput {
  readonly request: NetworkRequest
  /** The first source is used until its node stops responding, then the next. */
  readonly sources: readonly RequestSource[]
  /** The sandbox of the source pod. The traffic ends with it. */
  readonly sandbox?: Address
  readonly intervalMs: number
  /** The number of requests to send; 0 means unlimited. */
  readonly limit: number
  /** The virtual time at which the traffic starts. */
  readonly startMs: number
  /** Seeds the choice of endpoints. */
  readonly firstId: number
}

export interface TrafficProtocol {
  readonly machine: 'traffic'
  readonly input: TrafficInput
  readonly events: RequestFinished | { readonly type: 'traffic.stop' } | { readonly type: 'traffic.delete' }
}
export const trafficActor = defineActor<TrafficProtocol, [host: string, number: number]>('traffic')

const requestClientActor = defineChildActor<NetworkClientProtocol>()

export interface TrafficContext {
  readonly input: TrafficInput
  readonly sent: number
  readonly succeeded: number
  readonly failed: number
  readonly outages: readonly TrafficOutage[]
  readonly servers: Readonly<Record<string, number>>
  readonly last: RequestResult | undefined
  readonly idleClients: readonly NetworkClientAddress[]
  readonly sourceIndex: number
  /** The number of sources that have failed in a row. */
  readonly failovers: number
}
type Events = ProtocolEvent<TrafficProtocol> | PeerLostEvent
const { effect, updateWithEffects, when, delay } = createActionHelpers<TrafficContext, Events, TrafficProtocol>()

const createRequest = ({ sources, request }: TrafficInput, sourceIndex: number, id: number): RequestStarted => ({
  type: 'request.start',
  id,
  source: sources[sourceIndex] as RequestSource,
  request,
})

function sendRequest(
  { input, sent, idleClients, sourceIndex }: TrafficContext,
  _: unknown,
  { self }: EventDeliveryMetadata,
): ActionResult<TrafficContext> {
  const event = createRequest(input, sourceIndex, input.firstId + sent)
  const client = idleClients.at(-1)
  return [
    { sent: sent + 1, idleClients: idleClients.slice(0, -1) },
    client === undefined ? spawn(requestClientActor.under(self, sent), 'network-client', event) : send(client, event),
  ]
}

/** The loss of the client's own node says nothing about the target, so the request is repeated from another node. */
function failOver(
  context: TrafficContext,
  { id, source }: RequestFinished,
  { from }: EventDeliveryMetadata,
): ActionResult<TrafficContext> {
  const { input } = context
  const step = source.firstHop === input.sources[context.sourceIndex]?.firstHop ? 1 : 0
  const sourceIndex = (context.sourceIndex + step) % input.sources.length
  return [
    { sourceIndex, failovers: context.failovers + step },
    send<RequestStarted>(from, createRequest(input, sourceIndex, id)),
  ]
}

function countResult(
  context: TrafficContext,
  { id, result }: RequestFinished,
  { from }: EventDeliveryMetadata,
): ActionResult<TrafficContext> {
  const { input, servers } = context
  const { failure, server = '' } = result
  const idleClients = [...context.idleClients, from]
  if (failure !== undefined) {
    const outages = addFailureToOutages(
      context.outages,
      failure,
      input.startMs + (id - input.firstId) * input.intervalMs,
      input.intervalMs,
    )
    const source = failure.hop === 'client' ? { sourceIndex: id % input.sources.length } : { failovers: 0 }
    return [{ last: result, idleClients, failed: context.failed + 1, outages, ...source }, []]
  }
  const { host } = input.request
  return [
    {
      last: result,
      idleClients,
      failovers: 0,
      succeeded: context.succeeded + 1,
      servers: { ...servers, [server]: (servers[server] ?? 0) + 1 },
    },
    result.hops.at(-1)?.hop === 'external'
      ? recordSimulatorAssumption({ feature: 'external-host', object: `Traffic/${host}`, field: 'url' })
      : [],
  ]
}

export const trafficMachine = setup({
  types: { context: {} as TrafficContext, events: {} as Events, input: {} as TrafficInput },
  delays: { 'request interval': delay(({ input }) => input.intervalMs) },
  guards: {
    'all requests sent': when(({ input, sent }) => sent === input.limit),
    'all requests finished': when(({ sent, succeeded, failed }) => sent === succeeded + failed),
    'source pod ended': when('peer.lost', (_, { reason }) => reason !== 'unreachable'),
    'source node is down and others remain': when(
      'request.finished',
      ({ input: { sources }, failovers }, { result }) =>
        result.failure?.hop === 'client' && sources.length > 1 && failovers < sources.length,
    ),
  },
  actions: {
    'monitor source pod': effect(({ input }) => (input.sandbox === undefined ? [] : monitor(input.sandbox))),
    'send request': updateWithEffects(sendRequest),
    'repeat request from next node': updateWithEffects('request.finished', failOver),
    'count result': updateWithEffects('request.finished', countResult),
    'close clients': effect(({ idleClients }) => idleClients.map((client) => send(client, { type: 'client.close' }))),
  },
}).createMachine({
  id: 'traffic',
  description: 'Sends requests at a constant rate and records failures and outages.',
  context: initialContext(
    (input: TrafficInput): TrafficContext => ({
      input,
      sent: 0,
      succeeded: 0,
      failed: 0,
      outages: [],
      servers: {},
      last: undefined,
      idleClients: [],
      sourceIndex: 0,
      failovers: 0,
    }),
  ),
  initial: 'sending',
  entry: 'monitor source pod',
  on: {
    'request.finished': [
      { guard: 'source node is down and others remain', actions: 'repeat request from next node' },
      { actions: 'count result' },
    ],
  },
  states: {
    sending: {
      description: 'Each request goes to an idle client, or to a new one if all are busy.',
      entry: 'send request',
      always: { guard: 'all requests sent', target: 'draining' },
      after: { 'request interval': { target: 'sending', reenter: true } },
      on: { 'traffic.stop': 'draining', 'peer.lost': { guard: 'source pod ended', target: 'draining' } },
    },
    draining: {
      description: 'Waits for the requests in flight.',
      always: { guard: 'all requests finished', target: 'stopped' },
    },
    stopped: {
      tags: 'at rest',
      description: 'The actor remains so that its counts can be read.',
      entry: 'close clients',
      on: { 'traffic.delete': 'deleted' },
    },
    deleted: { type: 'final' },
  },
})
