/**
 * Performs the operations of a recording by their times, on a simulator that takes other steps than the recorded ones.
 * The result is a new recording, which replays exactly.
 *
 * An operation keeps its recorded time, with two exceptions. If the cluster now boots later, the whole run moves. And an
 * operation briefly waits for the commands and requests before it, because its author had seen them finish.
 */

import { getErrorMessage } from '#actor-model/base/error-message'
import { isAssertionError } from '#actor-model/contract'
import { toMilliseconds } from '#actor-model/options/duration'
import { kubectlActor } from '#protocol/kubectl'
import { type ExternalOperation, MachineCrashedError } from '#runtime/actor-system/actor-system'
import type { EventQueueItem } from '#runtime/actor-system/queue/queue-item'
import { findExternalAddresses, type RecordingPosition } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import type { FaultCommand } from '#runtime/faults/schedule'
import type { RunRecording } from '../runs/recording-setup.ts'
import type { RecordedModelStep } from '../runs/types.ts'
import { adaptRequest, adaptResponse } from './adapt-messages.ts'

/** How much later than in the recording something may happen, and still be waited for. */
const GRACE_MS = 1_000

export interface RetimedRun {
  readonly recording: RunRecording
  /** Why each operation that was left out could not be performed. */
  readonly omissions: readonly string[]
}

/** @param cluster As it was when the recording began. It is advanced to the end. */
export function retimeRecording(cluster: Cluster, recording: RunRecording): RetimedRun {
  const { operations, end, model, failure } = recording
  const player = new OperationPlayer(cluster, recording)
  const steps: RecordedModelStep[] = [...(model?.steps ?? [])]
  const placeModelSteps = (operationCount: number): void => {
    for (const [i, step] of model?.steps.entries() ?? []) {
      if (step.position?.operations !== operationCount) continue
      player.advanceTo(step.position.at)
      player.awaitCommands()
      const reached = step.reachedAtMs !== undefined && { reachedAtMs: step.reachedAtMs + player.shiftMs }
      steps[i] = { ...step, ...reached, position: getPosition(cluster) }
    }
  }
  placeModelSteps(0)
  for (const [i, { at, operation }] of operations.entries()) {
    player.perform(operation, at)
    placeModelSteps(i + 1)
  }
  // The recording of a failure ends with the very step that failed, which may now come a little later.
  player.advanceTo(failure === undefined ? end.at : end.at + GRACE_MS)
  player.awaitCommands()
  const { operations: performed, end: newEnd } = cluster.recording
  return {
    recording: {
      ...recording,
      operations: performed,
      end: newEnd,
      ...(model && { model: { ...model, steps } }),
      ...(failure && { failure: toUnconfirmedFailure(failure) }),
    },
    omissions: player.omissions,
  }
}

function getPosition({ recording }: Cluster): RecordingPosition {
  return { ...recording.end, operations: recording.operations.length }
}

/** Drops the revisions and times by which the inspector would find the failure in the recorded steps. */
function toUnconfirmedFailure({ reads, conflict, objectAtMs, ...failure }: NonNullable<RunRecording['failure']>) {
  const note = 'this is the recorded result. The run was repeated without its test, and may differ.'
  return { ...failure, unchecked: [...(failure.unchecked ?? []), note] }
}

class OperationPlayer {
  /** How much later than in the recording the run begins. */
  readonly shiftMs: number
  readonly omissions: string[] = []
  private readonly cluster: Cluster
  private readonly hasFailure: boolean
  /** Each function says whether a command or request that nothing has waited for yet is still running. */
  private commands: (() => boolean)[] = []
  /** The cluster's unanswered calls to external servers, such as webhooks, oldest first. */
  private readonly calls: EventQueueItem[] = []

  constructor(cluster: Cluster, recording: RunRecording) {
    const { operations, end, failure } = recording
    this.cluster = cluster
    this.hasFailure = failure !== undefined
    this.shiftMs = Math.max(0, cluster.system.now - (operations[0] ?? end).at)
    for (const address of findExternalAddresses(recording)) this.collectCalls(address)
  }

  advanceTo(recordedMs: number): void {
    const { clock, system } = this.cluster
    const targetMs = recordedMs + this.shiftMs
    if (targetMs > system.now) this.continueAfterFailures(() => clock.run(targetMs - system.now))
  }

  awaitCommands(): void {
    const { commands } = this
    this.commands = []
    this.waitUntil(() => !commands.some((isRunning) => isRunning()))
  }

  perform(operation: ExternalOperation, recordedMs: number): void {
    // The clock finds idle time itself. A channel's number depends on the steps, and an open watch changes no object.
    if (operation.op === 'skip' || operation.op === 'closeChannel') return
    this.advanceTo(recordedMs)
    if (!mayOverlapCommand(operation)) this.awaitCommands()
    const { system } = this.cluster
    const adapted = this.adapt(operation)
    if (adapted === undefined) return
    const count = system.recordedOperations.length
    try {
      this.follow(adapted, system.operate(adapted))
    } catch (error) {
      // The system refuses an operation whose target is gone before it records or changes anything.
      if (system.recordedOperations.length === count) this.omissions.push(getErrorMessage(error))
      else if (!this.mayBeRecordedFailure(error)) throw error
    }
  }

  private adapt(operation: ExternalOperation): ExternalOperation | undefined {
    switch (operation.op) {
      case 'call':
        return { ...operation, event: adaptRequest(operation.event, this.cluster.reader) }
      case 'fault':
        return { ...operation, event: delayFault(operation.event as FaultCommand, this.shiftMs) }
      case 'respond': {
        const call = this.takeCall(operation.to, operation.from)
        if (call === undefined) return void this.omissions.push(`${operation.from} got no call to answer`)
        return { ...operation, number: call.number, event: adaptResponse(operation.event, call.event) }
      }
      default:
        return operation
    }
  }

  /** @param number The ID of the channel that the operation has opened. */
  private follow(operation: ExternalOperation, number: number): void {
    const { system } = this.cluster
    if (operation.op === 'bindExternal') this.collectCalls(operation.address)
    if (operation.op === 'call') this.commands.push(() => system.internals.externalChannels.has(number))
    if (operation.op === 'spawn' && operation.address.startsWith(`${kubectlActor.role}/`))
      this.commands.push(() => system.incarnation(operation.address) !== undefined)
  }

  private collectCalls(server: string): void {
    this.cluster.system.bindExternal(server, (item) => {
      if (item.kind === 'message' && item.number > 0) this.calls.push(item)
    })
  }

  private takeCall(client: string, server: string): EventQueueItem | undefined {
    const findIndex = () => this.calls.findIndex(({ from, to }) => from === client && to === server)
    this.waitUntil(() => findIndex() >= 0)
    const index = findIndex()
    return index < 0 ? undefined : this.calls.splice(index, 1)[0]
  }

  private waitUntil(isDone: () => boolean): void {
    this.continueAfterFailures(() => this.cluster.clock.advance(isDone, { withinMs: GRACE_MS, every: 'step' }))
  }

  /** The recorded test may have caught the exception of a machine, and gone on. */
  private continueAfterFailures(advance: () => void): void {
    for (;;) {
      const { steps } = this.cluster.system.counts
      try {
        return advance()
      } catch (error) {
        if (!this.mayBeRecordedFailure(error) || this.cluster.system.counts.steps === steps) throw error
      }
    }
  }

  private mayBeRecordedFailure(error: unknown): boolean {
    return this.hasFailure && (error instanceof MachineCrashedError || isAssertionError(error))
  }
}

/** A command may wait for a response or a retry, and a search plans its faults while commands run. */
function mayOverlapCommand(operation: ExternalOperation): boolean {
  if (operation.op !== 'fault') return operation.op === 'respond' || operation.op === 'send'
  const command = operation.event as FaultCommand
  return command.type !== 'inject' || command.owner === 'generated'
}

function delayFault(command: FaultCommand, delayMs: number): FaultCommand {
  if (command.type !== 'inject') return command
  const { start } = command.fault
  if (start === undefined || typeof start === 'object') return command
  return { ...command, fault: { ...command.fault, start: toMilliseconds(start) + delayMs } }
}
