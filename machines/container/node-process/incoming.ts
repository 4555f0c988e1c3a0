/** The connections and requests that reach a program's listeners over the data path. */

import { type Address, monitor, send } from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { formatDuration } from '#base/time/duration'
import {
  addPacketHop,
  costsCpu,
  isCall,
  offerPacketToNextListener,
  type Packet,
  type PacketOutcome,
  replyToPacket,
} from '#protocol/packet'
import type { SocketId, SocketMessage, SocketMode } from '#protocol/program'
import { addSlowdown, describeCpuWait } from '../cpu/overload.ts'
import { createFaultResponse, explainByFault } from '../responses.ts'
import { assumeNoRequestCpu } from '../usage.ts'
import { countQueuedWork, queueRequestWork } from './cpu.ts'
import { getOwnEnd, getSocket, listSockets, removeSocket, setSocket } from './socket-table.ts'
import { NEW_STREAM, openStream, sendAfter } from './streams.ts'
import type { IncomingHttpSocket, NodeProcessContext, ProcessStep } from './types.ts'

/** While a paused or overloaded program has this many inputs waiting, its listen backlog counts as full. */
const MAX_PENDING_INPUTS = 1_536

/** Returns a port from Linux's `ip_local_port_range`. */
export const toEphemeralPort = (id: SocketId): number => 32_768 + (Math.abs(id) % 28_232)

const describeServer = ({ pod, containerName }: NodeProcessContext): string => `${pod} (${containerName})`
const isProbe = ({ payload }: Packet): boolean => payload.kind === 'http' && payload.isProbe === true
const getAddedLatencyMs = ({ context }: ProcessStep, packet: Packet): number =>
  isProbe(packet) ? 0 : (context.faults.requestMs ?? 0)

/** Returns undefined if the program has no work, or if a pause is what holds it up. */
function describeQueuedWork(step: ProcessStep): string | undefined {
  const { requestCpuMs, faults } = step.context
  if (!requestCpuMs || faults.isPaused) return undefined
  const queued = countQueuedWork(step)
  return queued === 0 ? undefined : describeCpuWait(describeServer(step.context), requestCpuMs, queued, 1)
}

const describeDelay = ({ context }: ProcessStep, { delayReason }: IncomingHttpSocket): string | undefined =>
  delayReason && addSlowdown(delayReason, context.slowdown)

/** Tells the waiting clients when a slowdown begins, because a client that times out reports what it has last heard. */
export function storeSlowdown(step: ProcessStep, slowdown: string | undefined): void {
  const wasSlowed = step.context.slowdown !== undefined
  step.context.slowdown = slowdown
  if (wasSlowed) return
  for (const [id, socket] of listSockets(step))
    if (socket.kind === 'incoming' && socket.delayReason !== undefined) acknowledgeRequest(step, id)
}

function isListening({ listeners }: NodeProcessContext, { port, loopbackIp, protocol }: Packet): boolean {
  const listener = listeners[port]
  return listener !== undefined && protocol === 'TCP' && (!listener.isLoopbackOnly || loopbackIp !== undefined)
}

const findConnection = (step: ProcessStep, client: Address, connection: number): SocketId | undefined =>
  listSockets(step).find(
    ([, socket]) =>
      socket.kind === 'incoming' && socket.packet.client === client && socket.packet.connection === connection,
  )?.[0]

function accept({ context, inputs }: ProcessStep, packet: Packet, mode: SocketMode): SocketId {
  const socket = -++context.acceptedCount
  const [localIp, remoteIp] = packet.loopbackIp ? ['127.0.0.1', '127.0.0.1'] : [packet.destinationIp, packet.sourceIp]
  const remotePort = toEphemeralPort(socket)
  inputs.push({ type: 'socket.accepted', socket, mode, localIp, localPort: packet.port, remoteIp, remotePort })
  return socket
}

/** Returns the socket on which the program has got an HTTP request, if any. */
export function receivePacket(step: ProcessStep, received: Packet): SocketId | undefined {
  const { context, effects } = step
  const established = received.keepAlive ? findConnection(step, received.client, received.connection) : undefined
  if (established === undefined && !isListening(context, received))
    return void effects.push(offerPacketToNextListener(received))
  const name = describeServer(context)
  const packet = { ...addPacketHop(received, 'container', name), target: `Pod/${context.pod}` }
  if (step.inputs.length >= MAX_PENDING_INPUTS) {
    const overload = describeQueuedWork(step)
    const reason = overload ? `${overload}, and its listen backlog is full` : `the listen backlog of ${name} is full`
    const cause = explainByFault(context, reason, 'isPaused')
    return void effects.push(replyToPacket(packet, { kind: 'dropped', ...cause }))
  }
  if (packet.payload.kind !== 'http') return void acceptConnection(step, packet, received)
  const failure = isProbe(packet) || context.faults.isPaused ? undefined : createFaultResponse(context, context.pod)
  if (failure !== undefined) return void reply(step, packet, failure)
  const { host, path, query = '', method = 'GET', headers, body, peer } = packet.payload
  const socket = established ?? accept(step, packet, 'http')
  assumeNewProxyConnection(step, received)
  if (costsCpu(packet)) queueRequestWork(step, socket)
  setSocket(step, socket, { kind: 'incoming', packet, isAnswered: false, delayReason: describeQueuedWork(step) })
  step.inputs.push({
    type: 'http.request',
    socket,
    method,
    path: path + query,
    headers: { host, ...headers },
    body,
    ...(peer && { acceptsPartial: true }),
  })
  return socket
}

function assumeNewProxyConnection({ context: { origin }, effects }: ProcessStep, { hops }: Packet): void {
  if (origin !== undefined && hops.some(({ hop }) => hop === 'ingress'))
    effects.push(recordSimulatorAssumption({ feature: 'ingress-keep-alive', ...origin }))
}

/**
 * A client that is no program, such as a TCP probe, closes its connection at once. A call from a `dependsOn` therefore
 * gives the program nothing to answer, so the container applies the costs of that call.
 *
 * @param received The packet without this hop.
 */
function acceptConnection(step: ProcessStep, packet: Packet, received: Packet): void {
  const { context } = step
  const socket = accept(step, packet, 'bytes')
  const client = packet.payload.kind === 'connect' ? packet.payload.peer : undefined
  if (client === undefined) step.inputs.push({ type: 'socket.end', socket })
  else openStream(step, socket, NEW_STREAM, client)
  if (costsCpu(packet) && context.requestCpuMs === undefined) step.effects.push(...assumeNoRequestCpu(context.origin))
  if (isCall(packet) && context.costs !== undefined) {
    const accepted: Packet = { ...received, isAcceptedByProgram: true, otherListeners: [] }
    return void step.effects.push(send(context.container, accepted))
  }
  const peer = client && { ...getOwnEnd(step, socket), port: packet.port }
  const outcome = {
    kind: 'response',
    status: undefined,
    body: undefined,
    server: context.pod,
    peer,
    isStateful: true,
  } as const
  step.effects.push(replyToPacket(packet, outcome))
}

/** Asks the client to report when it closes the connection. */
function trackClient({ effects, delivery }: ProcessStep, packet: Packet): Packet {
  effects.push(monitor(packet.client))
  return { ...packet, trackedBy: [...packet.trackedBy, delivery.self] }
}

/** Tells the client of a request that has not been answered at once that its connection is open. */
export function acknowledgeRequest(step: ProcessStep, id: SocketId): void {
  const socket = getSocket(step, id)
  if (socket?.kind !== 'incoming' || socket.isAnswered) return
  const reason =
    describeDelay(step, socket) ?? `${describeServer(step.context)} accepted the connection but does not respond`
  const cause = explainByFault(step.context, reason, 'isPaused')
  step.effects.push(replyToPacket(trackClient(step, socket.packet), { kind: 'pending', accepted: true, ...cause }))
}

/** Tells the client what its request waits for, if the program has got the request and has not answered at once. */
export function acknowledgeAfterWork(step: ProcessStep, id: SocketId): void {
  const socket = getSocket(step, id)
  if (socket?.kind !== 'incoming' || socket.isAnswered) return
  // Whatever the handler awaits has to pass the queue too.
  const delayReason = countQueuedWork(step) > 1 ? describeQueuedWork(step) : undefined
  setSocket(step, id, { ...socket, delayReason })
  acknowledgeRequest(step, id)
}

function reply(step: ProcessStep, packet: Packet, outcome: PacketOutcome): void {
  const delayMs = getAddedLatencyMs(step, packet)
  if (delayMs > 0) {
    const reason = `${describeServer(step.context)} takes ${formatDuration(delayMs)} longer to respond`
    const cause = explainByFault(step.context, reason, 'requestMs')
    step.effects.push(replyToPacket(packet, { kind: 'pending', accepted: true, ...cause }))
  }
  sendAfter(step, delayMs, packet.client, { type: 'packet.reply', packet, outcome })
}

/** Handles the program's response, or its end of the connection. */
export function writeToClient(step: ProcessStep, incoming: IncomingHttpSocket, message: SocketMessage): void {
  const { packet, isAnswered } = incoming
  const delayReason = describeDelay(step, incoming)
  const { socket } = message
  if (message.type === 'socket.data') return
  if (message.type === 'http.response') {
    const { status, headers, body } = message
    const outcome = {
      kind: 'response',
      status,
      headers,
      body,
      ...(body === undefined && { hasBinaryBody: true }),
      server: step.context.pod,
      isStateful: true,
      ...(delayReason && getAddedLatencyMs(step, packet) === 0 && { delayReason }),
    } as const
    const client = packet.payload.kind === 'http' ? packet.payload.peer : undefined
    if (message.isPartial && client !== undefined) {
      reply(step, packet, { ...outcome, peer: { ...getOwnEnd(step, socket), port: packet.port } })
      return openStream(step, socket, { ...NEW_STREAM, isResponseBody: status !== 101 }, client)
    }
    reply(step, packet.keepAlive ? trackClient(step, packet) : packet, outcome)
    if (packet.keepAlive) return setSocket(step, socket, { kind: 'incoming', packet, isAnswered: true })
  } else if (!isAnswered) {
    const event = step.context.exitCode === undefined ? 'closed the connection' : 'exited'
    const subject = delayReason === undefined ? describeServer(step.context) : `${delayReason}; it`
    const reason = `${subject} ${event} before it responded`
    step.effects.push(replyToPacket(packet, { kind: 'reset', hop: 'container', reason }))
  }
  removeSocket(step, socket)
  if (message.type !== 'socket.reset') step.inputs.push({ type: 'socket.end', socket })
}

export function closeClientConnection(step: ProcessStep, client: Address, connection: number): void {
  const socket = findConnection(step, client, connection)
  if (socket === undefined) return
  removeSocket(step, socket)
  step.inputs.push({ type: 'socket.end', socket })
}
