/** Adds messages, timers and runtime notices to the event queue. */

import type { EventObject } from 'xstate'
import { type Address, deriveRandom, mixHashes, type SetTimerEffect } from '#actor-model/contract'
import type { PeriodicTimes } from '#actor-model/timer-declaration'
import type { TreeMessage } from '../engines/call-stack.ts'
import type { EventQueueItem, PeriodicSchedule } from '../queue/queue-item.ts'
import {
  getProcessNetworkLink,
  isLinkClear,
  type ProcessNetworkLink,
  reserveMessageArrivalTime,
  roundToMicroseconds,
} from './network.ts'
import {
  type ActorRecord,
  type ActorSystemState,
  type ActorTimer,
  type DisconnectNotice,
  getWritableActor,
  NO_TIMERS,
} from './state.ts'

/** The sender of the events that a test sends. */
export const TEST_ADDRESS = 'outside/outside'

/** A message between actors. `number` is the ID of its call or stream, if any. */
export interface ActorMessage {
  readonly kind: 'message' | 'respond' | 'push'
  readonly from: Address
  readonly to: Address
  readonly event: EventObject
  readonly number?: number
}

/**
 * Queues a message on the link between two processes. Within a process, delivery is immediate and in order.
 *
 * @param isImmediate See the effect `atOnce`.
 * @returns The message's sequence number, which is also the ID of a call or stream that it opens.
 */
export function enqueueMessage(
  state: ActorSystemState,
  process: Address,
  message: ActorMessage,
  isImmediate = false,
): number {
  const { from, to, event, kind } = message
  const seq = state.seq++
  const receiver = state.actors.get(to)
  const toProcess = receiver === undefined ? to : receiver.incarnation.process
  const receiverStartSeq = receiver === undefined ? 0 : receiver.incarnation.startSeq
  const processLink =
    process === toProcess
      ? undefined
      : getProcessNetworkLink(getEndpoint(state, from, process), receiver?.incarnation.endpoint ?? toProcess)
  const number = message.number ?? 0
  // A message without a receiver takes its link, so that the sender learns of the refusal.
  if (isImmediate && receiver !== undefined && isLinkClear(state.network, processLink, state.now)) {
    const options = { seq: IMMEDIATE_SEQ_OFFSET + seq, key: '', afterMs: 0, event }
    state.eventQueue.add({ ...createLocalQueueItem(state, kind, to, options, receiver), due: state.now, from, number })
    return seq
  }
  // With a latency, a timer could fire between two calls of `send`, or miss the end of `run`. Neither happens in XState.
  const isFromTest = receiver?.incarnation.logic.supportsChildren && from === TEST_ADDRESS
  const due = processLink === undefined || isFromTest ? state.now : computeArrival(state, processLink, seq)
  const link = processLink?.link ?? ''
  state.eventQueue.add({
    due,
    seq,
    kind,
    to,
    from,
    event,
    cause: state.cause,
    number,
    key: '',
    link,
    receiverStartSeq,
    upTo: 0,
    schedule: undefined,
  })
  return seq
}

/** The queue orders the items of one instant by sequence number, so a negative number precedes all ordinary items. */
const IMMEDIATE_SEQ_OFFSET = -(2 ** 52 + 2 ** 51)
const TREE_SEQ_OFFSET = -(2 ** 52)
const REACTION_SEQ_OFFSET = -(2 ** 51)

export const isUrgent = ({ seq }: EventQueueItem): boolean => seq < 0

/** Queues a message ahead of every outside event and timer. Those within a tree precede a subscriber's reactions. */
export function enqueueUrgentMessage(state: ActorSystemState, { from, to, event, cause }: TreeMessage): void {
  const seq = (from === TEST_ADDRESS ? REACTION_SEQ_OFFSET : TREE_SEQ_OFFSET) + state.seq++
  state.eventQueue.add({
    ...createLocalQueueItem(state, 'message', to, { seq, key: '', afterMs: 0, event }),
    due: state.now,
    from,
    cause,
  })
}

const computeArrival = (
  { network, options, now }: ActorSystemState,
  processLink: ProcessNetworkLink,
  seq: number,
): number => reserveMessageArrivalTime(network, options.latencies, processLink, mixHashes(options.seed, seq), now)

/** Returns the root address of an actor's process, or `address` itself if there is no such actor. */
export function getProcessAddress(state: ActorSystemState, address: Address): Address {
  const actor = state.actors.get(address)
  return actor === undefined ? address : actor.incarnation.process
}

/** Returns the `endpoint` of an actor with a `networkHost`, and otherwise `fallback`. */
export const getEndpoint = (state: ActorSystemState, address: Address, fallback = address): Address =>
  state.actors.get(address)?.incarnation.endpoint ?? fallback

/** Sends a runtime event on behalf of `from`, over the same link as its earlier messages. */
export function sendRuntimeEvent(state: ActorSystemState, from: Address, to: Address, event: EventObject): void {
  enqueueMessage(state, getProcessAddress(state, from), { kind: 'message', from, to, event })
}

/** Queues a notice for immediate local delivery, because the connection no longer exists. */
export function enqueueDisconnectNotice(state: ActorSystemState, { from, to, event, number }: DisconnectNotice): void {
  const kind = number > 0 ? 'respond' : 'message'
  const { now: due, cause } = state
  const seq = state.seq++
  state.eventQueue.add({
    due,
    seq,
    kind,
    to,
    from,
    event,
    cause,
    number,
    key: '',
    link: '',
    receiverStartSeq: 0,
    upTo: 0,
    schedule: undefined,
  })
}

export function scheduleTimer(
  state: ActorSystemState,
  address: Address,
  actor: ActorRecord,
  timer: Omit<SetTimerEffect, 'do'>,
): void {
  const { key, event, afterMs, declaration } = timer
  if (Number.isNaN(afterMs)) throw new Error(`Timer "${key}" has an invalid delay: NaN`)
  const schedule = declaration?.class === 'periodic' ? toPeriodicSchedule(state.now, afterMs, declaration) : declaration
  unscheduleTimer(state, actor, key)
  const options = { seq: state.seq++, key, afterMs, event, upTo: afterMs, schedule }
  const item = createLocalQueueItem(state, 'timer', address, options, actor)
  // The actor may have decided to sleep on information from before the fault.
  const tickMs = getTickMs(item)
  const mustWake = tickMs > 0 && (!state.options.skipIdle || state.now - state.lastFaultAt <= tickMs)
  const scheduled = mustWake ? toNextTick(state.now, item) : item
  actor.timers = actor.timers.toSpliced(actor.timers.length, 0, scheduled)
  state.eventQueue.add(scheduled)
}

function toPeriodicSchedule(nowMs: number, afterMs: number, options: PeriodicTimes): PeriodicSchedule {
  const { heartbeatMs = 0, idleForMs = Infinity, tickMs = 0, hasRandomPhase = false } = options
  // A watchdog needs one heartbeat period to miss a heartbeat, one tick to record the last one and another to notice.
  const roundMs = options.roundMs ?? (heartbeatMs === 0 ? afterMs : heartbeatMs + 2 * afterMs)
  // After a skip no heartbeat is missing, so the second tick has nothing to notice.
  const catchUpMs = options.catchUpMs ?? options.roundMs ?? heartbeatMs + afterMs
  const periodMs = Math.max(1, roundMs > 0 ? Math.min(afterMs, roundMs) : afterMs)
  const idleUntilMs = nowMs + idleForMs
  return { class: 'periodic', periodMs, roundMs, catchUpMs, heartbeatMs, idleUntilMs, tickMs, hasRandomPhase }
}

const getTickMs = ({ schedule }: ActorTimer): number => (schedule?.class === 'periodic' ? schedule.tickMs : 0)

/** Brings a sleeping timer forward to the first of the ticks that it stands for. */
function toNextTick(nowMs: number, timer: ActorTimer, includesNow = false): ActorTimer {
  const tickMs = getTickMs(timer)
  const remainingMs = roundToMicroseconds(timer.due - nowMs)
  const due = roundToMicroseconds(nowMs + (remainingMs % tickMs || (includesNow ? 0 : Math.min(remainingMs, tickMs))))
  return { ...timer, due, upTo: tickMs, schedule: toPeriodicSchedule(nowMs, tickMs, {}) }
}

/** Brings each sleeping timer forward to its next tick, which with `includesNow` may be at this instant. */
export function wakeSleepingTimers(state: ActorSystemState, { includesNow = false } = {}): void {
  const { now } = state
  if (state.lastFaultAt === now) return
  state.lastFaultAt = now
  for (const [address, { timers }] of state.actors)
    for (const timer of timers) {
      if (getTickMs(timer) === 0 || timer.due - now < getTickMs(timer)) continue
      replaceTimer(state, address, toNextTick(now, timer, includesNow))
    }
}

/** Lets the seed choose the next tick of each loop that has a random phase. No tick comes later than it was due. */
export function randomizeTimerPhases(state: ActorSystemState): void {
  const { now } = state
  for (const [address, { timers, incarnation }] of state.actors)
    for (const timer of timers) {
      if (timer.schedule?.class !== 'periodic' || !timer.schedule.hasRandomPhase) continue
      const fraction = deriveRandom(incarnation.seed, 'phase', timer.key) / 2 ** 32
      replaceTimer(state, address, { ...timer, due: roundToMicroseconds(now + fraction * (timer.due - now)) })
    }
}

function replaceTimer(state: ActorSystemState, address: Address, timer: ActorTimer): void {
  const actor = getWritableActor(state, address, state.actors.get(address) as ActorRecord)
  const replacement = { ...timer, seq: state.seq++ }
  unscheduleTimer(state, actor, timer.key)
  actor.timers = [...actor.timers, replacement]
  state.eventQueue.add(replacement)
}

export function unscheduleTimer(state: ActorSystemState, actor: ActorRecord, key: string): void {
  let index = actor.timers.length - 1
  while (index >= 0 && (actor.timers[index] as ActorTimer).key !== key) index--
  if (index < 0) return
  if (!state.eventQueue.withdraw(actor.timers[index] as ActorTimer)) state.staleTimers++
  actor.timers = removeTimerAt(actor.timers, index)
}

interface LocalItemOptions {
  readonly seq: number
  readonly key: string
  readonly afterMs: number
  readonly event: EventObject
  readonly upTo?: number
  readonly schedule?: EventQueueItem['schedule']
}

/** Creates a queue item that crosses no link: a timer, a disk sync, the end of a busy period or a connection check. */
export function createLocalQueueItem(
  state: ActorSystemState,
  kind: EventQueueItem['kind'],
  to: Address,
  { seq, key, afterMs, event, upTo, schedule }: LocalItemOptions,
  actor = state.actors.get(to),
): EventQueueItem {
  const due = roundToMicroseconds(state.now + Math.max(0, afterMs))
  const receiverStartSeq = actor?.incarnation.startSeq ?? 0
  return {
    due,
    seq,
    kind,
    to,
    from: to,
    event,
    cause: state.cause,
    number: 0,
    key,
    link: '',
    receiverStartSeq,
    upTo: upTo ?? 0,
    schedule,
  }
}

/** Returns the index of the timer with this sequence number, or -1 if it is no longer active. */
export function findTimerIndex(timers: readonly ActorTimer[], seq: number): number {
  let index = timers.length - 1
  while (index >= 0 && (timers[index] as ActorTimer).seq !== seq) index--
  return index
}

export const removeTimerAt = (timers: readonly ActorTimer[], index: number): readonly ActorTimer[] =>
  timers.length === 1 ? NO_TIMERS : timers.toSpliced(index, 1)

/** Removes cancelled and orphaned timers once they number at least 1,000 and fill half of the queue. */
export function maybeSweepStaleTimers(state: ActorSystemState): void {
  if (state.staleTimers < 1_000 || state.staleTimers < state.eventQueue.size / 2) return
  state.eventQueue = state.eventQueue.filter((item) => isLiveItem(state, item))
  state.staleTimers = 0
}

/** Returns false for a timer that is still queued although it was cancelled or replaced, or its actor has ended. */
export const isLiveItem = ({ actors }: ActorSystemState, { kind, to, seq }: EventQueueItem): boolean =>
  kind !== 'timer' || findTimerIndex(actors.get(to)?.timers ?? NO_TIMERS, seq) >= 0
