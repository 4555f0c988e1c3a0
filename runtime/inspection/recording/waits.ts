/**
 * Finds what each step of a traced run has waited for since its cause, in plain words. A step is one message handled by
 * one actor. Machines give the words for their timers; see `declareWaits`. Start with `WaitTracker.findWait`.
 */

import type { EventObject } from 'xstate'
import type { CallLostEvent, StreamEndedEvent } from '#actor-model/contract'
import { ACTOR_START_EVENT, type ActorStepSnapshots, type TraceRecord } from '#runtime/actor-system/observation/trace'
import { describeTimerReason } from '#runtime/cluster-state/queries/timer-reasons'

/** A shorter time is the ordinary latency of a message. */
const MIN_GAP_MS = 50
/** A shorter timer, such as the time to write a rule, does not replace the reason of a wait that has just ended. */
const MIN_LONG_DELAY_MS = 1_000

function describeFiredTimer({ event, from, to }: TraceRecord, snapshots: ActorStepSnapshots): string | undefined {
  const { before, after = before, incarnation, ordinaryTimer } = snapshots
  if (incarnation === undefined || before === undefined) return undefined
  const contexts = { before: before.context, after: after?.context }
  const step = { ...contexts, event, self: to, from, deltas: [], timerMs: ordinaryTimer?.upTo }
  return describeTimerReason(incarnation.logic.machine, step)
}

/** Describes the delays of the actor system itself, which belong to no machine. */
function describeLateMessage(event: EventObject): string {
  if (event.type === ACTOR_START_EVENT) return 'the delay before a process restarts'
  if (event.type === 'disk.synced') return 'a write to disk'
  if (event.type !== 'call.lost' && event.type !== 'stream.ended') return 'a delayed message'
  const { timeout } = event as CallLostEvent | StreamEndedEvent
  return timeout === undefined ? 'the detection of a broken connection' : 'a connection that timed out'
}

interface EndedWait {
  readonly reason: string
  readonly atMs: number
}

export interface StepWait {
  readonly wait: string | undefined
  /** The step that first set the timer, if later steps have set it again for the same time. */
  readonly waitingSince?: number
}

export class WaitTracker {
  /** The timers that have been set, by their actor and key. */
  private readonly timers = new Map<string, { readonly dueMs: number; readonly step: number }>()
  private readonly timesMs: number[] = []
  /** For each step, the last wait on the chain of messages and timers that has set it off. */
  private readonly lastWaits: (EndedWait | undefined)[] = []

  /** Must be called for every step, in order. */
  addStep(atMs: number, cause: number): void {
    const step = this.timesMs.push(atMs) - 1
    if (this.lastWaits.length === step) this.lastWaits.push(this.lastWaits[cause])
  }

  /**
   * Returns what the next step, a delivery, has waited for since `cause`.
   *
   * @param senderStep The step that sent the message or set the timer. If a machine has declared another cause, such as
   *   the change that queued its work, the wait is the last one that led to the sender.
   */
  findWait(record: TraceRecord, snapshots: ActorStepSnapshots, senderStep: number, cause: number): StepWait {
    const { at, event } = record
    const firstSetStep = this.followTimers(record, snapshots)
    const delayMs = at - (this.timesMs[senderStep] ?? -Infinity)
    const isLate = senderStep >= 0 && delayMs >= MIN_GAP_MS
    let own: string | undefined
    if (snapshots.delivery?.kind === 'timer') own = describeFiredTimer(record, snapshots)
    else if (isLate) own = describeLateMessage(event)

    let last = this.lastWaits[senderStep]
    const hasJustWaited = last !== undefined && at - last.atMs < MIN_LONG_DELAY_MS
    if (own !== undefined && !hasJustWaited) last = { reason: own, atMs: at }
    this.lastWaits.push(last)

    if (cause === senderStep && firstSetStep < cause) return { wait: own, waitingSince: firstSetStep }
    const causeMs = this.timesMs[cause] ?? -Infinity
    if (at - causeMs < MIN_GAP_MS) return { wait: undefined }
    return { wait: cause !== senderStep && last !== undefined && last.atMs > causeMs ? last.reason : own }
  }

  /** Returns what the sender of a message has last waited for, if the message has another cause before that wait ended. */
  findSenderWait(senderStep: number, cause: number): string | undefined {
    const last = this.lastWaits[senderStep]
    const isAfterCause = last !== undefined && last.atMs > (this.timesMs[cause] ?? -Infinity)
    return isAfterCause ? last.reason : undefined
  }

  /**
   * Notes the timers that the next step sets. Many machines set a deadline again whenever they wake, and what woke them
   * is not what they wait for.
   *
   * @returns The step that first set the timer that has fired, or Infinity.
   */
  private followTimers({ to, at, effects }: TraceRecord, { delivery }: ActorStepSnapshots): number {
    const firedId = delivery?.kind === 'timer' ? `${to} ${delivery.key}` : ''
    const fired = this.timers.get(firedId)
    this.timers.delete(firedId)
    for (const effect of effects) {
      if (effect.do !== 'setTimer') continue
      const id = `${to} ${effect.key}`
      const dueMs = at + effect.afterMs
      const isRepeated = Math.abs((this.timers.get(id)?.dueMs ?? Infinity) - dueMs) < 1
      if (!isRepeated) this.timers.set(id, { dueMs, step: this.timesMs.length })
    }
    return fired?.step ?? Infinity
  }
}
