/** Runs a program on its inputs, and turns its effects into those of the simulation. */

import {
  type ActionResult,
  atOnce,
  cancelTimer,
  EMBEDDED_STEP_EVENT,
  type EventDeliveryMetadata,
  getAddressHost,
  getMonotonicTime,
  send,
  setTimer,
} from '#actor-model/contract'
import { nodeNetworkActor } from '#protocol/cni'
import type { Packet } from '#protocol/packet'
import type { ProgramEffect, ProgramInput, SocketId, SocketMessage } from '#protocol/program'
import { isSegment } from '#protocol/segment'
import { withContainerFile } from '../files.ts'
import { endResponseFault, filterInput, isHung } from './call-faults.ts'
import { removeOldestWork } from './cpu.ts'
import { acknowledgeAfterWork, acknowledgeRequest, receivePacket, writeToClient } from './incoming.ts'
import { InputLog } from './input-log.ts'
import { setKeepAlive } from './keep-alive.ts'
import type { ProgramActorStepped } from './observation.ts'
import { connect, queryDns, writeToServer } from './outgoing.ts'
import { getSocket, listSockets, removeSocket } from './socket-table.ts'
import { closeStream, orphanStream, receiveSegment, writeToStream } from './streams.ts'
import type { NodeProcessContext, ProcessReport, ProcessStep } from './types.ts'

export const SIGKILL_EXIT_CODE = 137

/** Performs one step: `handle` turns an event into inputs, which the program then handles unless it is paused. */
export function runStep(
  context: NodeProcessContext,
  delivery: EventDeliveryMetadata,
  handle?: (step: ProcessStep) => unknown,
): ActionResult<NodeProcessContext> {
  const report = { output: [], writes: [], kills: [], assumptions: [] }
  const step: ProcessStep = {
    context: { ...context },
    delivery,
    inputs: [...context.pendingInputs],
    effects: [],
    report,
  }
  handle?.(step)
  runInputs(step)
  const { exitCode, crash } = step.context
  const hasNews = exitCode !== context.exitCode || Object.values(report).some((list) => list.length > 0)
  // The container has the files, and must apply the writes before any other process runs.
  if (hasNews)
    step.effects.push(
      atOnce(send<ProcessReport>(context.container, { type: 'process.report', ...report, exitCode, crash })),
    )
  return [{ ...step.context, pendingInputs: exitCode === undefined ? step.inputs : [] }, step.effects]
}

function runInputs(step: ProcessStep): void {
  const { context, delivery, inputs } = step
  while (inputs.length > 0 && !context.faults.isPaused && context.exitCode === undefined) {
    if (inputs[0]?.type === 'work') return
    const input = filterInput(step, inputs.shift() as ProgramInput)
    if (input === undefined) continue
    const result = InputLog.append(context.inputLog, context.program, {
      input,
      monotonicMs: getMonotonicTime(delivery),
      wallClockMs: delivery.at,
      files: context.files,
      isDiskFull: delivery.isDiskFull,
    })
    if ('leak' in result) return abandonProcess(step, result.leak)
    const { inputLog, effects, writes, unknownPaths } = result
    context.inputLog = inputLog
    for (const detail of unknownPaths) step.report.assumptions.push({ feature: 'program-file', detail })
    for (const detail of result.skippedWrites) step.report.assumptions.push({ feature: 'skipped-write', detail })
    for (const write of writes) {
      context.files = withContainerFile(context.files, write.path, write.file)[0]
      step.report.writes.push(write)
    }
    for (const effect of joinWrites(effects)) applyEffect(step, effect)
    if (input.type === 'start') reportWrongEntry(step)
    if (context.exitCode && unknownPaths.length > 0) {
      const detail = `looking for ${unknownPaths.at(-1)}, which its image may have, just before it failed`
      step.report.assumptions.push({ feature: 'unsupported-call', detail })
    }
  }
}

/** An entry that ends without a trace probably only exports an application, which the real command would serve. */
function reportWrongEntry({ context, report }: ProcessStep): void {
  const hasDoneNothing = context.exitCode === 0 && report.output.length === 0 && report.writes.length === 0
  if (context.replacedCommand === undefined || !hasDoneNothing) return
  const detail = `starting with \`${context.replacedCommand}\`, in whose place the entry ran and ended at once`
  report.assumptions.push({ feature: 'unsupported-call', detail })
}

/** The state of a process that cannot be rebuilt is lost, so it ends as if it had been killed. */
function abandonProcess({ context, report }: ProcessStep, leak: string): void {
  report.assumptions.push({ feature: 'unrepeatable-program', detail: leak })
  report.output.push({ stream: 'stderr', text: `orrery: the program ${leak}\n` })
  context.exitCode = SIGKILL_EXIT_CODE
}

/** Consecutive writes to a socket travel in one segment, because no time passes between them. */
function joinWrites(effects: readonly ProgramEffect[]): ProgramEffect[] {
  const joined: ProgramEffect[] = []
  for (const effect of effects) {
    const last = joined.at(-1)
    if (effect.type === 'socket.data' && last?.type === 'socket.data' && last.socket === effect.socket)
      joined[joined.length - 1] = { ...last, bytes: last.bytes + effect.bytes }
    else joined.push(effect)
  }
  return joined
}

/** Only the node sees whether two processes listen on one port. Packets still arrive through the container. */
function setListeners({ context, effects }: ProcessStep, listeners: NodeProcessContext['listeners']): void {
  context.listeners = listeners
  const { ip } = context.source
  const node = nodeNetworkActor.at(getAddressHost(context.container))
  const claim = context.origin && { origin: context.origin, ports: Object.keys(listeners) }
  effects.push(send(node, { type: 'socket.bound', ip, ports: [], anyPort: false, claim }))
}

/** Simulated time has a resolution of a microsecond. Rounding up keeps a timer from firing before its time. */
const roundUpToMicroseconds = (ms: number): number => Math.ceil(ms * 1_000) / 1_000

function applyEffect(step: ProcessStep, effect: ProgramEffect): unknown {
  const { context, report } = step
  switch (effect.type) {
    case 'output':
      return report.output.push({ stream: effect.stream, text: effect.text })
    case 'wake': {
      if (effect.atMs === undefined) return step.effects.push(cancelTimer('program'))
      const delayMs = roundUpToMicroseconds(Math.max(0, effect.atMs - getMonotonicTime(step.delivery)))
      return step.effects.push(setTimer('program', delayMs, { type: 'timer.due' }))
    }
    case 'exit':
      return Object.assign(context, { exitCode: effect.code, crash: effect.crash })
    case 'kill':
      return report.kills.push({ pid: effect.pid, name: effect.name })
    case 'listen':
      return setListeners(step, { ...context.listeners, [effect.port]: { isLoopbackOnly: effect.isLoopbackOnly } })
    case 'unlisten': {
      const { [effect.port]: _, ...listeners } = context.listeners
      return setListeners(step, listeners)
    }
    case 'dns.query':
      return queryDns(step, effect)
    case 'socket.connect':
      return connect(step, effect)
    case 'socket.keepAlive':
      return setKeepAlive(step, effect.socket, effect.keepAlive)
    case 'socket.close':
      return closeSocket(step, effect.socket)
    case 'unsupported':
      return report.assumptions.push({ feature: 'unsupported-call', detail: `${effect.call} at ${effect.place}` })
    case 'assumption':
      return report.assumptions.push({ feature: effect.feature, detail: `${context.program.name} ${effect.detail}` })
    case 'warning': {
      const feature = effect.mayCauseFailure ? 'stand-in-limit' : 'program-warning'
      return report.assumptions.push({ feature, detail: effect.text })
    }
    case 'actor':
      return step.effects.push(
        atOnce(send<ProgramActorStepped>(context.container, { type: EMBEDDED_STEP_EVENT, change: effect })),
      )
    default:
      return sendOnSocket(step, effect)
  }
}

function sendOnSocket(step: ProcessStep, message: SocketMessage): void {
  const socket = getSocket(step, message.socket)
  if (socket?.kind === 'incoming') writeToClient(step, socket, message)
  else if (socket?.kind === 'outgoing') writeToServer(step, socket, message)
  else if (message.type === 'socket.data' || !isHung(step, message.socket)) writeToStream(step, message)
}

function closeSocket(step: ProcessStep, id: number): void {
  if (isHung(step, id)) return
  endResponseFault(step, id)
  const socket = getSocket(step, id)
  if (socket?.kind === 'incoming') writeToClient(step, socket, { type: 'socket.reset', socket: id })
  if (socket?.kind === 'stream') closeStream(step, id)
  else removeSocket(step, id)
}

/** Closes the sockets of a process that has ended, as the kernel does, and frees its instance. */
export function releaseResources(step: ProcessStep): void {
  for (const [id] of listSockets(step)) closeSocket(step, id)
  for (const [id, socket] of listSockets(step)) if (socket.kind === 'stream') orphanStream(step, id, socket)
  if (Object.keys(step.context.listeners).length > 0) setListeners(step, {})
  step.context.inputLog?.release()
  step.context.inputLog = undefined
  step.effects.push(cancelTimer('program'))
}

/** Gives the program the request whose work is done, and the inputs that have waited behind it. */
export function finishWork(step: ProcessStep, socket: SocketId): void {
  removeOldestWork(step)
  runInputs(step)
  if (step.context.exitCode === undefined) acknowledgeAfterWork(step, socket)
}

/** For this long after a request, an ordinary timer keeps the next probe or request from being skipped as idle time. */
const ACTIVE_MS = 1_000

export function servePacket(step: ProcessStep, packet: Packet): void {
  if (isSegment(packet)) return receiveSegment(step, packet)
  const socket = receivePacket(step, packet)
  const nowMs = getMonotonicTime(step.delivery)
  if (step.inputs.length > 0 && nowMs >= step.context.activeUntilMs) {
    step.context.activeUntilMs = nowMs + ACTIVE_MS
    step.effects.push(setTimer('program may have changed', ACTIVE_MS, { type: 'program.mayDiffer' }))
  }
  runInputs(step)
  if (socket !== undefined && step.context.exitCode === undefined) acknowledgeRequest(step, socket)
}
