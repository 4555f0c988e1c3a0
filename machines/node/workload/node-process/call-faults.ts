/** Faults of a program's calls. They act on the caller's socket, so they are the same for every server and protocol. */
import type { ProgramInput, SocketId } from '#protocol/program'
import { getMonotonicTime } from '#runtime/contract'
import { FAULT_BODY } from '../responses.ts'
import { getSocket, removeSocket, setSocket } from './socket-table.ts'
import { formatFaultResponse, sendControlSegment } from './streams.ts'
import type { CallFaultEvent, ProcessStep, ResponseFault, SilentSocket } from './types.ts'

/** A little less than the 300 s of undici's `headersTimeout`, which counts from the request and has a coarse timer. */
const LONG_WAIT_MS = 290_000

export function applyCallFault(step: ProcessStep, { socket: id, fault }: CallFaultEvent): void {
  if (fault.action === 'release') return releaseResponse(step, id)
  const socket = getSocket(step, id)
  if (socket === undefined || socket.kind === 'silent') return
  if (fault.action === 'reject') return rejectCall(step, id, fault.status)
  const earlier = step.context.responseFaults[id]
  // A client may pipeline its calls, and a later delay must not bring back a response that is to be lost.
  if (earlier !== undefined && fault.action === 'hold') return
  setResponseFault(step, id, { action: fault.action, held: [] })
}

function setResponseFault({ context }: ProcessStep, id: SocketId, fault: ResponseFault): void {
  context.responseFaults = { ...context.responseFaults, [id]: fault }
}

export function clearResponseFault({ context }: ProcessStep, id: SocketId): void {
  const { [id]: cleared, ...others } = context.responseFaults
  if (cleared !== undefined) context.responseFaults = others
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
  abortConnection(step, id)
  if (fault.action === 'reset') return { type: 'socket.reset', socket: id }
  setSocket(step, id, { kind: 'silent', sinceMs: getMonotonicTime(step.delivery) })
  return undefined
}

/** The server learns of the end even if the caller does not, because it would otherwise hold its locks forever. */
function abortConnection(step: ProcessStep, id: SocketId): void {
  const socket = getSocket(step, id)
  if (socket?.kind === 'stream' && socket.peer !== undefined) sendControlSegment(step, id, socket.peer, 'socket.reset')
  removeSocket(step, id)
  clearResponseFault(step, id)
  const otherInputs = step.inputs.filter((input) => !('socket' in input) || input.socket !== id)
  step.inputs.splice(0, step.inputs.length, ...otherInputs)
}

/** `fetch` gives up by itself within the default limit of a condition, so its missing timeout would pass unnoticed. */
export function reportLongWait({ context, delivery, report }: ProcessStep, { sinceMs }: SilentSocket): void {
  if (getMonotonicTime(delivery) - sinceMs < LONG_WAIT_MS) return
  report.assumptions.push({ feature: 'missing-timeout', detail: context.program.name })
}
