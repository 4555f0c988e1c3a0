/** Faults of a program's calls. They act on the caller's socket, so they are the same for every server and protocol. */

import { cancelTimer, getMonotonicTime, monitor, setTimer } from '#actor-model/contract'
import type { ProgramInput, SocketId } from '#protocol/program'
import { FAULT_BODY } from '../responses.ts'
import { truncateResponse } from './partial-response.ts'
import { getSocket, removeSocket, setSocket } from './socket-table.ts'
import { formatFaultResponse, sendControlSegment } from './streams.ts'
import type { CallFaultEvent, ProcessStep, ResponseFault, Silence } from './types.ts'

/** A little less than the 300 s of undici's `headersTimeout`, which counts from the request and has a coarse timer. */
const LONG_WAIT_MS = 290_000

export function applyCallFault(step: ProcessStep, { socket: id, fault }: CallFaultEvent): void {
  if (fault.action === 'release') return releaseResponse(step, id)
  const socket = getSocket(step, id)
  if (socket === undefined) return
  switch (fault.action) {
    case 'reject':
      return rejectCall(step, id, fault.status)
    case 'disconnect':
      return disconnect(step, id)
    case 'expire':
      reportMissingTimeout(step)
      return disconnect(step, id)
    case 'hang':
      if (socket.kind === 'stream') setSocket(step, id, { ...socket, isHung: true })
      return
    case 'hold':
      // A client may pipeline its calls, and a later delay must not bring back a response that is to be lost.
      if (step.context.responseFaults[id] === undefined) setResponseFault(step, id, { action: 'hold', held: [] })
      return
    default:
      // A stream never goes on after a gap, so a silence stays, and a new fault begins with the bytes that are held.
      if (isSilent(step, id)) return
      releaseResponse(step, id)
      setResponseFault(step, id, fault)
  }
}

export const isSilent = ({ context }: ProcessStep, id: SocketId): boolean =>
  context.responseFaults[id]?.action === 'discard'

/**
 * Whether the kernel ignores that the program closes a connection. An HTTP server that believes it has answered closes
 * it within seconds, which a hung server would not do, and which would hide the client's missing timeout.
 */
export function isHung(step: ProcessStep, id: SocketId): boolean {
  const socket = getSocket(step, id)
  if (socket?.kind !== 'stream' || !socket.isHung) return false
  return !socket.hasPeerEnded && step.context.exitCode === undefined
}

function setResponseFault({ context }: ProcessStep, id: SocketId, fault: ResponseFault): void {
  context.responseFaults = { ...context.responseFaults, [id]: fault }
}

function clearResponseFault({ context, effects }: ProcessStep, id: SocketId): void {
  const { [id]: cleared, ...others } = context.responseFaults
  if (cleared !== undefined) context.responseFaults = others
  if (cleared?.action === 'discard') effects.push(cancelTimer(`silence ${id}`))
}

function releaseResponse(step: ProcessStep, id: SocketId): void {
  const fault = step.context.responseFaults[id]
  if (fault?.action !== 'hold') return
  clearResponseFault(step, id)
  step.inputs.unshift(...fault.held)
}

function rejectCall(step: ProcessStep, socket: SocketId, status: number | undefined): void {
  const isStream = getSocket(step, socket)?.kind === 'stream'
  removeSocket(step, socket)
  if (status === undefined) return void step.inputs.push({ type: 'socket.reset', socket })
  if (isStream) step.inputs.push({ type: 'socket.data', socket, bytes: formatFaultResponse(status) })
  else step.inputs.push({ type: 'http.response', socket, status, headers: { connection: 'close' }, body: FAULT_BODY })
  step.inputs.push({ type: 'socket.end', socket })
}

/** Returns what the program gets in place of an input, if anything. */
export function filterInput(step: ProcessStep, input: ProgramInput): ProgramInput | undefined {
  if (!('socket' in input)) return input
  const id = input.socket
  const fault = step.context.responseFaults[id]
  if (fault === undefined) return input
  if (fault.action === 'hold') return void setResponseFault(step, id, { ...fault, held: [...fault.held, input] })
  // The connection has failed by itself, so there is no response to lose.
  if (input.type === 'socket.failed') return input
  const hasPeerClosed = input.type === 'socket.end' || input.type === 'socket.reset'
  if (fault.action === 'reset' || hasPeerClosed) {
    abortConnection(step, id)
    const otherInputs = step.inputs.filter((other) => !('socket' in other) || other.socket !== id)
    step.inputs.splice(0, step.inputs.length, ...otherInputs)
    return { type: 'socket.reset', socket: id }
  }
  if (fault.action === 'discard') return undefined
  beginSilence(step, id, fault)
  return fault.action === 'stall' ? truncateResponse(input, fault.isHttp) : undefined
}

function beginSilence(step: ProcessStep, id: SocketId, { isHttp, limitMs }: Silence): void {
  setResponseFault(step, id, { action: 'discard', isHttp, sinceMs: getMonotonicTime(step.delivery) })
  const socket = getSocket(step, id)
  if (socket?.kind === 'outgoing' && socket.server !== undefined) step.effects.push(monitor(socket.server))
  if (limitMs === undefined) return
  const event: CallFaultEvent = { type: 'call.fault', socket: id, fault: { action: 'expire' } }
  step.effects.push(setTimer(`silence ${id}`, limitMs, event))
}

/** Removes a socket and resets its server's end, which would otherwise hold its locks forever. */
function abortConnection(step: ProcessStep, id: SocketId): void {
  const socket = getSocket(step, id)
  if (socket?.kind === 'stream' && socket.peer !== undefined) sendControlSegment(step, id, socket.peer, 'socket.reset')
  removeSocket(step, id)
}

function disconnect(step: ProcessStep, id: SocketId): void {
  const socket = getSocket(step, id)
  const isConnecting = socket?.kind === 'stream' && socket.peer === undefined
  releaseResponse(step, id)
  abortConnection(step, id)
  step.inputs.push({ type: 'socket.failed', socket: id, code: isConnecting ? 'ECONNREFUSED' : 'ECONNRESET' })
}

/** Ends the fault of a socket that the program closes. */
export function endResponseFault(step: ProcessStep, id: SocketId): void {
  const fault = step.context.responseFaults[id]
  clearResponseFault(step, id)
  if (fault?.action !== 'discard') return
  // `fetch` gives up by itself within the default limit of a condition, so its missing timeout would pass unnoticed.
  if (getMonotonicTime(step.delivery) - fault.sinceMs >= LONG_WAIT_MS) reportMissingTimeout(step)
  // The program of a hung server may have closed its socket already, so nothing would answer a FIN.
  if (fault.isHttp) abortConnection(step, id)
}

function reportMissingTimeout({ context, report }: ProcessStep): void {
  report.assumptions.push({ feature: 'missing-timeout', detail: context.program.name })
}
