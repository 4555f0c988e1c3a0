/** The client end of the data path, shared by programs in containers, probes and `cluster.traffic`. */

import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpersWithMerge,
  getMonotonicTime,
  type MessageLostEvent,
  monitor,
  type PeerLostEvent,
  type ProtocolEvent,
  spawn,
  stop,
} from '#actor-model/contract'
import type { ApiResponse } from '#protocol/api'
import { findApiServerByIp } from '#protocol/api-endpoints'
import { declareWaits } from '#protocol/causes'
import { getChildCommandAddress } from '#protocol/kubectl'
import type { PacketOutcome } from '#protocol/packet'
import {
  backOffAfterDrop,
  backOffAfterOutage,
  closeConnection,
  findKubectlServer,
  finishRequest,
  isConnectionReused,
  isCurrentReply,
  isSoftError,
  listSearchNames,
  type NetworkClientContext,
  readAccessReview,
  reportStall,
  sendDnsQuery,
  sendRequestPacket,
  startRequest,
  startStallTimer,
  storeDnsAnswer,
  storeSoftError,
  tryNextSearchName,
} from './client-context.ts'
import type { NetworkClientProtocol, RequestStarted } from './types.ts'

type Events =
  | ProtocolEvent<NetworkClientProtocol>
  | PeerLostEvent
  | ApiResponse
  | CallLostEvent
  | MessageLostEvent
  | { readonly type: 'stall.due' }
const { update, effect, updateWithEffects, when, delay } = createActionHelpersWithMerge<
  NetworkClientContext,
  Events,
  NetworkClientProtocol
>((context, change) => ({ ...context, ...change }))

/** The defaults of resolv.conf(5) and of `tcp_syn_retries`. */
const DNS_TIMEOUT_MS = 5_000
const DNS_ATTEMPTS = 2
const CONNECT_TIMEOUT_MS = 127_000

const whenReply = (matches: (outcome: PacketOutcome, context: NetworkClientContext) => boolean) =>
  when('packet.reply', (context, reply) => isCurrentReply(context, reply) && matches(reply.outcome, context))
const hasDnsAttempts = ({ retries, current }: NetworkClientContext): boolean =>
  retries + 1 < DNS_ATTEMPTS * current.request.resolver.servers.length

export const networkClientMachine = setup({
  types: { context: {} as NetworkClientContext, events: {} as Events, input: {} as RequestStarted },
  delays: {
    'start delay': delay(({ current }) => current.request.delayMs ?? 0),
    'request timeout': delay(({ current }) => current.request.timeoutMs),
    'connect timeout': delay(({ current }) => current.request.connectTimeoutMs ?? CONNECT_TIMEOUT_MS),
    'DNS timeout': DNS_TIMEOUT_MS,
    'retransmission timeout': delay(({ backoffMs = 0 }) => backoffMs),
  },
  guards: {
    'request is an access review': when(({ current }) => current.request.review !== undefined),
    'call of a dependency or webhook has no delay': when(({ current: { request } }) => {
      const isWebhookCall = request.payload?.kind === 'http' && request.payload.isWebhookCall === true
      return (request.isDependencyCall === true || isWebhookCall) && !request.delayMs
    }),
    'host is unresolved': when(({ ip, records }) => ip === '' && records.length === 0),
    'request is a lookup': when(({ current }) => current.request.payload === undefined),
    'DNS attempts remain': when(hasDnsAttempts),
    'name resolved': whenReply(
      (outcome, { current }) =>
        outcome.kind === 'dns' &&
        outcome.response.answers.some(({ record }) => record === (current.request.record ?? 'A')),
    ),
    'search names remain': whenReply(
      ({ kind }, context) => kind === 'dns' && context.nameIndex + 1 < listSearchNames(context).length,
    ),
    'query refused and attempts remain': whenReply(
      ({ kind }, context) => kind === 'refused' && hasDnsAttempts(context),
    ),
    'reused connection was closed': whenReply(
      ({ kind }, context) => (kind === 'refused' || kind === 'unreachable') && isConnectionReused(context),
    ),
    'packet was dropped': whenReply(({ kind }) => kind === 'dropped'),
    'own node rejected the first SYN': when(
      'packet.reply',
      (context, reply, { from }) => isCurrentReply(context, reply) && isSoftError(context, reply.outcome, from),
    ),
    // Without any reply, the sender's own node has failed, and no kernel is left to retransmit.
    'packet was lost on its way': when(
      'message.lost',
      ({ packetId, reply }, { id }) => id === packetId && reply !== undefined,
    ),
    'server accepted the connection': whenReply((outcome) => outcome.kind === 'pending' && outcome.accepted === true),
    'connection for kubectl is open': whenReply(
      ({ kind }, { current, kubectl }) => kind === 'response' && current.request.kubectl !== undefined && !kubectl,
    ),
    'reply is final': whenReply(({ kind }) => kind !== 'pending' && kind !== 'dropped'),
    'reply is for this request': when('packet.reply', isCurrentReply),
    'server process ended': when(
      'peer.lost',
      ({ peer }, { address, reason }) => address === peer && reason !== 'unreachable',
    ),
  },
  actions: {
    'start request': update('request.start', startRequest),
    'send access review': effect(({ current: { source, request } }) => {
      const apiserver = findApiServerByIp(request.host) ?? source.apiserver
      return apiserver && request.review ? call(apiserver, request.review, 'review') : []
    }),
    'cancel access review': effect(() => closeChannel()),
    'store access decision': update('api.response', (_, response) => ({ apiStatus: readAccessReview(response) })),
    'start kubectl': effect((context, _, { self }) => {
      const { source, request } = context.current
      const apiserver = findKubectlServer(context) ?? source.apiserver
      if (apiserver === undefined || request.kubectl === undefined) return []
      const input = { ...request.kubectl, apiserver, notify: self }
      return spawn(getChildCommandAddress(self), 'kubectl', input)
    }),
    'stop kubectl': effect((_, __, { self }) => stop(getChildCommandAddress(self))),
    'store result of kubectl': update('kubectl.finished', (_, kubectl) => ({ kubectl })),
    'send DNS query': updateWithEffects((context, _, { self }) => sendDnsQuery(context, self)),
    'close DNS socket': effect('packet.reply', (_, { packet }) => closeConnection(packet)),
    'try next search name': update('packet.reply', tryNextSearchName),
    'count retry': update(({ retries }) => ({ retries: retries + 1 })),
    'back off after drop': update(backOffAfterDrop),
    'back off after outage': update((context, _, clock) => backOffAfterOutage(context, getMonotonicTime(clock))),
    'store DNS answer': update('packet.reply', (context, reply, clock) =>
      storeDnsAnswer(context, reply, getMonotonicTime(clock)),
    ),
    'send packet': updateWithEffects((context, _, { self }) => sendRequestPacket(context, self)),
    'store reply': update('packet.reply', (_, reply) => ({ reply })),
    'store soft error': update('packet.reply', storeSoftError),
    'monitor server': updateWithEffects((_, __, { from }) => [{ peer: from }, monitor(from)]),
    'record connection reset': update(({ reply }) => {
      const reason = `${reply?.packet.hops.at(-1)?.detail} exited before it responded`
      return { reply: reply && { ...reply, outcome: { kind: 'reset', hop: 'container', reason } } }
    }),
    'start stall timer': effect(startStallTimer),
    'report stall': effect(reportStall),
    'report result': updateWithEffects(finishRequest),
    'close connection': updateWithEffects(({ connection, reply }) => [
      { connection: 0, peer: '' },
      connection === 0 ? [] : closeConnection(reply?.packet),
    ]),
  },
}).createMachine({
  id: 'network-client',
  description: 'Resolves a host name and sends one request at a time.',
  meta: {
    ...declareWaits({
      'start delay': "the delay before a client's request",
      'DNS timeout': 'a DNS lookup that timed out',
      'connect timeout': 'a connection that timed out',
      'retransmission timeout': 'the retransmission of a lost packet',
      'stall.due': 'a call that gets no answer',
    }),
    slide: {
      title: 'How a simulated client sends a request',
      states: {
        checkingHost: 'Check the host: is its IP address known?',
        resolving: 'Ask DNS: with each search domain in turn',
        connecting: 'Connect: resend lost packets, with growing pauses',
        awaitingResponse: 'Wait for the response',
        idle: 'Report the result',
      },
      owns: { checkingHost: ['scheduled'] },
      arrows: {
        'checkingHost > resolving': 'no',
        'resolving > checkingHost': 'found',
        'resolving > idle': 'not found',
        'checkingHost > connecting': 'yes',
        'checkingHost > idle': 'only the address was wanted',
        'connecting > awaitingResponse': 'the server needs time',
        'connecting > idle': 'answered, refused or timed out',
        'awaitingResponse > idle': '',
        'idle > checkingHost': 'next request',
      },
      sidePaths: ['reviewingAccess', 'runningKubectl', 'closed'],
    },
  },
  context: contextFromInput((input: RequestStarted, delivery) =>
    startRequest({ ip: '', records: [], resolvedAt: 0, connection: 0, peer: '' }, input, delivery),
  ),
  initial: 'scheduled',
  on: { 'client.close': { target: '.closed', actions: 'close connection' } },
  states: {
    scheduled: {
      description: 'A retry, as with `curl --retry`, starts after a delay.',
      // The timer counts as activity, so a probe with dependencies, or a webhook that reviews Leases, would keep idle time
      // from being skipped.
      always: { guard: 'call of a dependency or webhook has no delay', target: 'requesting' },
      after: { 'start delay': 'requesting' },
    },
    requesting: {
      description: 'A request is in progress.',
      initial: 'checkingHost',
      after: { 'request timeout': 'idle' },
      on: {
        'request.abort': 'idle',
        'stall.due': { actions: 'report stall' },
        'packet.reply': [
          { guard: 'reply is final', target: 'idle', actions: 'store reply' },
          { guard: 'reply is for this request', actions: ['store reply', 'start stall timer'] },
        ],
      },
      states: {
        checkingHost: {
          always: [
            { guard: 'request is an access review', target: 'reviewingAccess' },
            { guard: 'host is unresolved', target: 'resolving' },
            { guard: 'request is a lookup', target: '#network-client.idle' },
            { target: 'connecting' },
          ],
        },
        reviewingAccess: {
          description: 'The API server decides whether the token of a script allows its API call.',
          entry: 'send access review',
          exit: 'cancel access review',
          on: {
            'api.response': { target: '#network-client.idle', actions: 'store access decision' },
            'call.lost': '#network-client.idle',
          },
        },
        resolving: {
          description: 'Queries the name server for each search domain in turn, over the data path.',
          entry: 'send DNS query',
          on: {
            'packet.reply': [
              { guard: 'name resolved', target: 'checkingHost', actions: ['close DNS socket', 'store DNS answer'] },
              {
                guard: 'search names remain',
                target: 'resolving',
                reenter: true,
                actions: ['close DNS socket', 'try next search name'],
              },
              {
                guard: 'query refused and attempts remain',
                target: 'resolving',
                reenter: true,
                actions: ['close DNS socket', 'count retry'],
              },
            ],
          },
          after: {
            'DNS timeout': [
              { guard: 'DNS attempts remain', target: 'resolving', reenter: true, actions: 'count retry' },
              { target: '#network-client.idle' },
            ],
          },
        },
        connecting: {
          description: 'No server has accepted the request yet. A keep-alive connection found closed is replaced.',
          initial: 'sent',
          after: { 'connect timeout': '#network-client.idle' },
          on: {
            'packet.reply': [
              {
                guard: 'server accepted the connection',
                target: 'awaitingResponse',
                actions: ['store reply', 'monitor server', 'start stall timer'],
              },
              { guard: 'connection for kubectl is open', target: 'runningKubectl', actions: 'store reply' },
              {
                guard: 'packet was dropped',
                target: '.backingOff',
                actions: ['store reply', 'back off after drop', 'start stall timer'],
              },
              { guard: 'reused connection was closed', target: '.sent', actions: ['store reply', 'close connection'] },
              {
                guard: 'own node rejected the first SYN',
                target: '.backingOff',
                actions: ['store soft error', 'back off after drop', 'start stall timer'],
                description: 'Linux reports the refusal of a Service without endpoints only for the second SYN.',
              },
            ],
            'message.lost': {
              guard: 'packet was lost on its way',
              target: '.backingOff',
              actions: 'back off after outage',
            },
            'peer.lost': { guard: 'server process ended', target: '.sent', actions: 'close connection' },
          },
          states: {
            sent: { description: 'The packet is in transit.', entry: 'send packet' },
            backingOff: {
              description: 'TCP retransmits a dropped or lost packet after 1 s, 2 s, 4 s and so on.',
              after: { 'retransmission timeout': { target: 'sent', actions: 'count retry' } },
            },
          },
        },
        runningKubectl: {
          description:
            'The command talks to the API server directly. Another packet must pass before its result counts.',
          entry: 'start kubectl',
          exit: 'stop kubectl',
          on: { 'kubectl.finished': { target: 'connecting', actions: 'store result of kubectl' } },
        },
        awaitingResponse: {
          description: 'The server is handling the request.',
          on: {
            'peer.lost': {
              guard: 'server process ended',
              target: '#network-client.idle',
              actions: 'record connection reset',
            },
          },
        },
      },
    },
    idle: {
      tags: 'at rest',
      description: 'The result has been reported. A keep-alive connection stays open for the next request.',
      entry: 'report result',
      on: {
        'request.start': { target: 'requesting', actions: 'start request' },
        'peer.lost': { guard: 'server process ended', actions: 'close connection' },
      },
    },
    closed: { type: 'final' },
  },
})
