/**
 * Finds what each step of a traced run has waited for since its cause, in plain words. A step is one message handled by
 * one actor. Machines give the words for their timers; see `declareWaits`. Start with `WaitTracker.findWait`.
 */

import type { AnyStateMachine, AnyStateNode, EventObject } from 'xstate'
import { listAllStateNodes } from '#actor-model/base/state-nodes'
import type { CallLostEvent, StreamEndedEvent } from '#actor-model/contract'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { DeclaredStep, WaitDeclarations } from '#protocol/causes'
import { DELAYED_SEND } from '#runtime/actor-system/engines/xstate/snapshot'
import { ACTOR_START_EVENT, type ActorStepSnapshots, type TraceRecord } from '#runtime/actor-system/observation/trace'

/** A shorter time is the ordinary latency of a message. */
const MIN_GAP_MS = 50
/** A shorter timer, such as the time to write a rule, does not replace the reason of a wait that has just ended. */
const MIN_LONG_DELAY_MS = 1_000

/** Nearly every machine that calls a server has this delay, so none has to declare it. */
const SHARED_WAITS: WaitDeclarations<unknown> = { 'request timeout': 'a request that timed out' }

/** The name of the delay and the state of each `after` transition, by the type of its event. */
const getDelays = memoizeByIdentity((machine: AnyStateMachine) => {
  const nodes = listAllStateNodes(machine.root as AnyStateNode)
  return new Map(
    nodes.flatMap(({ after, key }) => after.map(({ eventType, delay }) => [eventType, { name: `${delay}`, key }])),
  )
})

/** @internal Returns what a machine declares for a timer, which goes by the name of its delay or the type of its event. */
export function findDeclaredWait(machine: AnyStateMachine, name: string) {
  const waits: WaitDeclarations<unknown> = { ...SHARED_WAITS, ...machine.root.meta?.waits }
  return Object.hasOwn(waits, name) ? waits[name] : undefined
}

/** A timer without a declaration is one of the user's, who knows it by its name. */
function describeTimer({ event, from, to }: TraceRecord, snapshots: ActorStepSnapshots): string | undefined {
  const { before, after = before, incarnation, ordinaryTimer } = snapshots
  if (incarnation === undefined || before === undefined) return undefined
  const { machine } = incarnation.logic
  const delay = getDelays(machine).get(event.type)
  const { type } = event.type === DELAYED_SEND ? (event as EventObject & { event: EventObject }).event : event
  const declared = findDeclaredWait(machine, delay?.name ?? type)
  if (typeof declared === 'string') return declared
  if (typeof declared === 'function') {
    const contexts = { before: before.context, after: after?.context }
    const step: DeclaredStep<unknown> = { ...contexts, event, self: to, from, deltas: [], timerMs: ordinaryTimer?.upTo }
    return declared(step)
  }
  if (delay === undefined) return `the delayed event "${type}"`
  return Number.isNaN(Number(delay.name)) ? `the delay "${delay.name}"` : `the timer of the state "${delay.key}"`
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
    if (snapshots.delivery?.kind === 'timer') own = describeTimer(record, snapshots)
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
