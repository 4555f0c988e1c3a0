/**
 * Connections between two programs. Once the data path has opened one, its segments go directly from process to
 * process, where partitions and the faults of the pod network still apply to them.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type Address,
  cancelTimer,
  getMonotonicTime,
  getRetransmissionTimeoutMs,
  housekeeping,
  monitor,
  send,
  setTimer,
} from '#actor-model/contract'
import { describeWrite, HTTP_REQUEST_LINE, isHttpCall, skipTlsHello, toServedCall } from '#protocol/call-classes'
import type { Packet, PacketReply, SocketPeer } from '#protocol/packet'
import type { SocketId, SocketMessage } from '#protocol/program'
import { answerForClosedSocket, answerSegment, createSegment, type Segment, UNORDERED } from '#protocol/segment'
import { FAULT_BODY } from '../responses.ts'
import { queueRequestWork, reportUncountedRequests } from './cpu.ts'
import { receiveAnswerOfHost, restartKeepAlive } from './keep-alive.ts'
import {
  formatSystem,
  getOwnEnd,
  getSocket,
  hasUnacknowledgedData,
  removeSocket,
  setSocket,
  stopKeepAlive,
} from './socket-table.ts'
import type { ProcessStep, QueuedSegment, SendDue, SocketTimerDue, StreamSocket } from './types.ts'

export const NEW_STREAM: StreamSocket = {
  kind: 'stream',
  peer: undefined,
  sentCount: 0,
  acknowledgedCount: 0,
  unacknowledged: SortedMap.of(),
  receivedCount: 0,
  earlySegments: {},
}

export function sendAfter(step: ProcessStep, delayMs: number, to: Address, message: Packet | PacketReply): void {
  if (delayMs === 0) return void step.effects.push(send(to, message))
  const { connection, id, payload } = message.type === 'packet' ? message : message.packet
  const key = `send ${to} ${connection} ${payload.kind === 'segment' ? payload.sequence : id}`
  step.effects.push(setTimer<SendDue>(key, delayMs, { type: 'send.due', to, message }))
}

/** Describes the call that a message starts or begins to answer, if any. A fault can be triggered by it. */
function describeRequest(socket: StreamSocket, message: SocketMessage): Partial<ReturnType<typeof describeWrite>> {
  if (message.type !== 'socket.data' || socket.isRequesting) return {}
  if (socket.destination !== undefined)
    return describeWrite(formatSystem(socket.destination), message.bytes, socket.prepared)
  return socket.unanswered === undefined ? {} : { request: socket.unanswered }
}

export function sendControlSegment(
  step: ProcessStep,
  id: SocketId,
  peer: SocketPeer,
  type: 'tcp.ack' | 'socket.reset',
  sequence = UNORDERED,
): void {
  step.effects.push(send(peer.process, createSegment(getOwnEnd(step, id), peer, { message: { type }, sequence })))
}

/** Repeats an acknowledgement to show the fault at once, because it may have ended when the delayed data arrives. */
function announceDelay(step: ProcessStep, id: SocketId, peer: SocketPeer, sequence: number): void {
  const content = { message: { type: 'tcp.ack' }, sequence, faultId: step.context.faultOrigins.requestMs?.faultId }
  step.effects.push(send(peer.process, createSegment(getOwnEnd(step, id), peer, content)))
}

export function writeToStream(step: ProcessStep, message: SocketMessage, faultId?: number): void {
  const id = message.socket
  const socket = getSocket(step, id)
  if (socket?.kind !== 'stream' || socket.peer === undefined || socket.isClosed) return
  const { faults, faultOrigins } = step.context
  const delayMs = id < 0 ? (faults.requestMs ?? 0) : 0
  const { request, prepared } = describeRequest(socket, message)
  if (delayMs > 0 && socket.receivedCount > 0) announceDelay(step, id, socket.peer, socket.receivedCount)
  const segment = createSegment(getOwnEnd(step, id), socket.peer, {
    message,
    sequence: socket.sentCount,
    request,
    faultId: faultId ?? (delayMs > 0 ? faultOrigins.requestMs?.faultId : undefined),
  })
  sendAfter(step, delayMs, socket.peer.process, segment)
  if (!hasUnacknowledgedData(socket)) scheduleRetransmission(step, id, 0)
  const dueMs = getMonotonicTime(step.delivery) + delayMs
  setSocket(step, id, {
    ...socket,
    ...(message.type !== 'socket.data' && { hasEnded: true }),
    unacknowledged: socket.unacknowledged.set(String(socket.sentCount), { message, request, dueMs }),
    sentCount: socket.sentCount + 1,
    ...(request && { isRequesting: id > 0 && isHttpCall(request.call), prepared, unanswered: undefined }),
  })
}

/** Like close(2), sends FIN unless the program has done so. */
export function closeStream(step: ProcessStep, id: SocketId): void {
  const { hasEnded, isResponseBody } = getSocket(step, id) as StreamSocket
  if (!hasEnded) writeToStream(step, { type: isResponseBody ? 'socket.reset' : 'socket.end', socket: id })
  const socket = getSocket(step, id) as StreamSocket
  stopKeepAlive(step, id)
  if (hasUnacknowledgedData(socket)) setSocket(step, id, { ...socket, isClosed: true })
  else removeSocket(step, id)
}

/** Prepares the segments of a process that has ended, whose timers may not last. */
export function orphanStream(step: ProcessStep, id: SocketId, socket: StreamSocket): void {
  let { unacknowledged } = socket
  for (const [sequence, { message, dueMs }] of listUnacknowledged(socket)) {
    if (dueMs > getMonotonicTime(step.delivery)) resendSegment(step, socket, message, sequence, 1)
    // A fault that crashes a program before a request takes that request off the wire, and it must not come back.
    else if (step.context.isKilled && id > 0 && !socket.isRetransmitting)
      unacknowledged = unacknowledged.set(String(sequence), { message: { type: 'socket.end', socket: id }, dueMs })
  }
  setSocket(step, id, { ...socket, unacknowledged })
}

function listUnacknowledged({ acknowledgedCount, sentCount, unacknowledged }: StreamSocket) {
  const segments: [sequence: number, segment: QueuedSegment][] = []
  for (let sequence = acknowledgedCount; sequence < sentCount; sequence++)
    segments.push([sequence, unacknowledged.get(String(sequence)) as QueuedSegment])
  return segments
}

export function scheduleRetransmission(step: ProcessStep, id: SocketId, attempts: number): void {
  const event: SocketTimerDue<'retransmission.due'> = { type: 'retransmission.due', socket: id, attempts }
  const timer = setTimer(`retransmission ${id}`, getRetransmissionTimeoutMs(attempts), event)
  const socket = getSocket(step, id)
  step.effects.push(socket?.kind === 'stream' && socket.isClosed ? housekeeping(timer) : timer)
}

/** The packet's ID counts its retransmissions. */
function resendSegment(
  step: ProcessStep,
  socket: StreamSocket,
  message: SocketMessage,
  sequence: number,
  attempt: number,
): void {
  const peer = socket.peer as SocketPeer
  const request = socket.unacknowledged.get(String(sequence))?.request
  const segment = createSegment(getOwnEnd(step, message.socket), peer, { message, sequence, request })
  step.effects.push(send(peer.process, { ...segment, id: attempt }))
}

export function retransmitSegments(step: ProcessStep, id: SocketId, socket: StreamSocket, attempt: number): void {
  setSocket(step, id, { ...socket, isRetransmitting: true })
  for (const [sequence, { message, dueMs }] of listUnacknowledged(socket))
    if (dueMs <= getMonotonicTime(step.delivery)) resendSegment(step, socket, message, sequence, attempt)
}

function receiveAcknowledgement(step: ProcessStep, id: SocketId, socket: StreamSocket, count: number): void {
  if (count <= socket.acknowledgedCount) return
  let { unacknowledged } = socket
  for (let sequence = socket.acknowledgedCount; sequence < count; sequence++)
    unacknowledged = unacknowledged.delete(String(sequence))
  setSocket(step, id, { ...socket, unacknowledged, acknowledgedCount: count, isRetransmitting: false })
  if (count < socket.sentCount) scheduleRetransmission(step, id, 0)
  else if (socket.isClosed) removeSocket(step, id)
  else step.effects.push(cancelTimer(`retransmission ${id}`))
}

export function openStream(step: ProcessStep, id: SocketId, socket: StreamSocket, peer: SocketPeer): void {
  step.effects.push(monitor(peer.process))
  deliverSegments(step, id, { ...socket, peer })
}

export function receiveSegment(step: ProcessStep, segment: Segment): void {
  const { sequence, message } = segment.payload
  const id = message.socket
  const socket = getSocket(step, id)
  if (socket === undefined) return void step.effects.push(...answerForClosedSocket(segment))
  restartKeepAlive(step, id)
  if (socket.kind === 'stream') receiveOnStream(step, id, socket, segment)
  else if (sequence === UNORDERED) receiveAnswerOfHost(step, id, socket)
  else if (socket.kind === 'outgoing')
    setSocket(step, id, { ...socket, earlySegments: { ...socket.earlySegments, [sequence]: message as SocketMessage } })
}

function receiveOnStream(step: ProcessStep, id: SocketId, socket: StreamSocket, segment: Segment): void {
  const { sequence, message } = segment.payload
  if (message.type === 'tcp.ack') return receiveAcknowledgement(step, id, socket, sequence)
  const position = sequence === UNORDERED ? socket.receivedCount : sequence
  if (message.type === 'tcp.probe' || position < socket.receivedCount)
    return void step.effects.push(answerSegment(segment, 'tcp.ack', socket.receivedCount))
  if (socket.isClosed) {
    step.effects.push(...answerForClosedSocket(segment))
    if (message.type !== 'socket.end') removeSocket(step, id)
    return
  }
  const earlySegments = { ...socket.earlySegments, [position]: message as SocketMessage }
  const { request } = segment.payload
  const served = id < 0 && request && { unanswered: toServedCall(request, segment.port) }
  deliverSegments(step, id, { ...socket, ...served, earlySegments, isRequesting: false })
}

/** Returns what a client has sent to the program's server. */
function getClientBytes(id: SocketId, message: SocketMessage): string {
  if (id >= 0 || message.type !== 'socket.data') return ''
  return skipTlsHello(message.bytes)
}

/** Stores the socket, and acknowledges and passes to the program the segments that are next in order. */
function deliverSegments(step: ProcessStep, id: SocketId, socket: StreamSocket): void {
  if (socket.peer === undefined || !(socket.receivedCount in socket.earlySegments)) return setSocket(step, id, socket)
  const earlySegments = { ...socket.earlySegments }
  const messages: SocketMessage[] = []
  let { receivedCount, hasPeerEnded } = socket
  for (; receivedCount in earlySegments; receivedCount++) {
    const message = earlySegments[receivedCount] as SocketMessage
    delete earlySegments[receivedCount]
    if (!hasPeerEnded || message.type === 'socket.reset') messages.push(message)
    if (message.type === 'socket.end') hasPeerEnded = true
  }
  const carriesHttp = socket.carriesHttp || messages.some((each) => HTTP_REQUEST_LINE.test(getClientBytes(id, each)))
  setSocket(step, id, {
    ...socket,
    ...(hasPeerEnded && { hasPeerEnded }),
    ...(carriesHttp && { carriesHttp }),
    earlySegments,
    receivedCount,
  })
  sendControlSegment(step, id, socket.peer, 'tcp.ack', receivedCount)
  const { httpStatus } = step.context.faults
  for (const message of messages) {
    const bytes = getClientBytes(id, message)
    const isRequest = HTTP_REQUEST_LINE.test(bytes)
    if (isRequest && httpStatus !== undefined) return respondWithFault(step, id, httpStatus)
    if (isRequest) queueRequestWork(step, id)
    else if (bytes !== '' && !carriesHttp) reportUncountedRequests(step)
    step.inputs.push(message)
    if (message.type === 'socket.reset') return removeSocket(step, id)
  }
}

/** Responds in place of the program, which sees only that the client has gone. */
function respondWithFault(step: ProcessStep, socket: SocketId, status: number): void {
  const faultId = step.context.faultOrigins.httpStatus?.faultId
  writeToStream(step, { type: 'socket.data', socket, bytes: formatFaultResponse(status) }, faultId)
  closeStream(step, socket)
  step.inputs.push({ type: 'socket.end', socket })
}

export function formatFaultResponse(status: number): string {
  const head = `HTTP/1.1 ${status} Injected Fault\r\nconnection: close\r\ncontent-length: ${FAULT_BODY.length}`
  return `${head}\r\n\r\n${FAULT_BODY}`
}
