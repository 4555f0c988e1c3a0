/**
 * One process of the user's own Node.js program. Its container starts it when the simulated shell reaches the command
 * `node`, and offers it the packets that nothing else in the container takes.
 */

import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  contextFromInput,
  createActionHelpers,
  deriveRandom,
  type EventDeliveryMetadata,
  housekeeping,
  type PeerLostEvent,
  type ProtocolEvent,
  type SendRefusedEvent,
  send,
  setTimer,
} from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import { readResolverConfig } from '../network/resolver.ts'
import { applyCallFault } from './call-faults.ts'
import { handlePeerLoss, handleRefusedSegment, handleRetransmissionTimeout } from './dead-peers.ts'
import { closeClientConnection, storeSlowdown } from './incoming.ts'
import { probeIdleSocket } from './keep-alive.ts'
import { receiveFromServer, receiveResult } from './outgoing.ts'
import { finishWork, releaseResources, runStep, SIGKILL_EXIT_CODE, servePacket } from './run.ts'
import type { NodeProcessContext, NodeProcessInput, NodeProcessProtocol, SendDue, SocketTimerDue } from './types.ts'

type Events =
  | ProtocolEvent<NodeProcessProtocol>
  | PeerLostEvent
  | SendRefusedEvent
  | SendDue
  | SocketTimerDue<'retransmission.due'>
  | SocketTimerDue<'keepAlive.due'>
  | { readonly type: 'timer.due' }
const { update, effect, updateWithEffects, when } = createActionHelpers<NodeProcessContext, Events>()

/** Linux's `tcp_fin_timeout`. */
const ORPHAN_TIMEOUT_MS = 60_000

function createContext(
  { start, ...input }: NodeProcessInput,
  { from, seed }: EventDeliveryMetadata,
): NodeProcessContext {
  return {
    ...input,
    container: from,
    pid: start.pid,
    resolver: readResolverConfig(input.files),
    inputLog: undefined,
    pendingInputs: [{ ...start, seed: deriveRandom(seed, 'program') }],
    listeners: {},
    sockets: SortedMap.of(),
    keepAlives: SortedMap.of(),
    responseFaults: {},
    acceptedCount: 0,
    dnsQueries: {},
    activeUntilMs: 0,
    exitCode: undefined,
  }
}

export const nodeProcessMachine = setup({
  types: { context: {} as NodeProcessContext, events: {} as Events, input: {} as NodeProcessInput },
  delays: { 'orphan timeout': housekeeping(ORPHAN_TIMEOUT_MS) },
  guards: {
    'program has exited': when(({ exitCode }) => exitCode !== undefined),
    'container is paused': when(({ faults }) => faults.isPaused === true),
    'container is not paused': when(({ faults }) => faults.isPaused === undefined),
  },
  actions: {
    'handle pending inputs': updateWithEffects((context, _, delivery) => {
      if (!context.isStartDeferred) return runStep(context, delivery)
      return [{ isStartDeferred: false }, setTimer('program', 0, { type: 'timer.due' })]
    }),
    'run timers': updateWithEffects((context, _, delivery) =>
      runStep(context, delivery, ({ inputs }) => inputs.push({ type: 'timer' })),
    ),
    'deliver signal': updateWithEffects('process.signal', (context, { name }, delivery) =>
      runStep(context, delivery, ({ inputs }) => inputs.push({ type: 'signal', name })),
    ),
    'serve packet': updateWithEffects('packet', (context, packet, delivery) =>
      runStep(context, delivery, (step) => servePacket(step, packet)),
    ),
    'finish work of request': updateWithEffects('cpu.done', (context, { id }, delivery) =>
      runStep(context, delivery, (step) => finishWork(step, id)),
    ),
    'store slowdown': updateWithEffects('cpu.slowdownChanged', (context, { slowdown }, delivery) =>
      runStep(context, delivery, (step) => storeSlowdown(step, slowdown)),
    ),
    'handle network result': updateWithEffects('request.finished', (context, finished, delivery) =>
      runStep(context, delivery, (step) => receiveResult(step, finished)),
    ),
    'handle API response': updateWithEffects('api.received', (context, { messages }, delivery) =>
      runStep(context, delivery, (step) => {
        for (const message of messages) receiveFromServer(step, message)
      }),
    ),
    'end connection of client': updateWithEffects('connection.closed', (context, { connection }, delivery) =>
      runStep(context, delivery, (step) => closeClientConnection(step, delivery.from, connection)),
    ),
    'handle loss of peer': updateWithEffects('peer.lost', (context, event, delivery) =>
      runStep(context, delivery, (step) => handlePeerLoss(step, event)),
    ),
    'retransmit or give up': updateWithEffects('retransmission.due', (context, { socket, attempts }, delivery) =>
      runStep(context, delivery, (step) => handleRetransmissionTimeout(step, socket, attempts)),
    ),
    'probe peer or give up': updateWithEffects('keepAlive.due', (context, { socket, attempts }, delivery) =>
      runStep(context, delivery, (step) => probeIdleSocket(step, socket, attempts)),
    ),
    'reset connections to peer': updateWithEffects('send.refused', (context, { to }, delivery) =>
      runStep(context, delivery, (step) => handleRefusedSegment(step, to)),
    ),
    'apply fault to call': updateWithEffects('call.fault', (context, event, delivery) =>
      runStep(context, delivery, (step) => applyCallFault(step, event)),
    ),
    'send delayed packet': effect('send.due', (_, { to, message }) => send(to, message)),
    'close sockets': updateWithEffects((context, _, delivery) => runStep(context, delivery, releaseResources)),
    'record SIGKILL': update(() => ({ exitCode: SIGKILL_EXIT_CODE, isKilled: true })),
    'store faults': update('process.faults', (_, { faults, faultOrigins }) => ({ faults, faultOrigins })),
    'store files': update('process.files', (_, { files }) => ({ files })),
  },
}).createMachine({
  id: 'node-process',
  description: "Runs one process of the user's Node.js program in simulated time, and connects it to the network.",
  meta: declareWaits({
    'orphan timeout': 'the cleanup of an ended program',
    'send.due': 'a delayed packet',
    'keepAlive.due': 'a keep-alive probe of a connection',
    'timer.due': 'a timer of the program',
    'program.mayDiffer': "a change in the program's health",
    'retransmission.due': 'the retransmission of a lost packet',
    'call.fault': 'a call of the program that timed out',
  }),
  context: contextFromInput(createContext),
  initial: 'alive',
  on: {
    packet: { actions: 'serve packet' },
    'retransmission.due': { actions: 'retransmit or give up' },
    'send.refused': { actions: 'reset connections to peer' },
    'send.due': { actions: 'send delayed packet' },
    'request.finished': { actions: 'handle network result' },
  },
  states: {
    alive: {
      initial: 'running',
      always: { guard: 'program has exited', target: 'exited' },
      on: {
        'cpu.slowdownChanged': { actions: 'store slowdown' },
        'cpu.done': { actions: 'finish work of request' },
        'timer.due': { actions: 'run timers' },
        'keepAlive.due': { actions: 'probe peer or give up' },
        'api.received': { actions: 'handle API response' },
        'call.fault': { actions: 'apply fault to call' },
        'process.signal': { actions: 'deliver signal' },
        'process.kill': { target: 'exited', actions: 'record SIGKILL' },
        'process.faults': { actions: 'store faults' },
        'process.files': { actions: 'store files' },
        'connection.closed': { actions: 'end connection of client' },
        'peer.lost': { actions: 'handle loss of peer' },
      },
      states: {
        running: {
          description: 'The program handles each input at once, unless the CPU time of a request comes before it.',
          entry: 'handle pending inputs',
          always: { guard: 'container is paused', target: 'paused' },
        },
        paused: {
          description: 'The program runs nothing. The kernel still accepts connections, and the inputs wait.',
          always: { guard: 'container is not paused', target: 'running' },
        },
      },
    },
    exited: {
      tags: 'at rest',
      description: 'The kernel closes the sockets, retransmits what was lost, and answers further data with a reset.',
      entry: 'close sockets',
      after: { 'orphan timeout': 'closed' },
    },
    closed: { type: 'final' },
  },
})
