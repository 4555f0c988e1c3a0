/** Adds messages, timers and runtime notices to the event queue. */
import type { EventObject } from 'xstate'
import { type Address, mixHashes, type SetTimerEffect } from '../contract.ts'
import {
  getProcessNetworkLink,
  type ProcessNetworkLink,
  reserveMessageArrivalTime,
  roundToMicroseconds,
} from '../network.ts'
import type { EventQueueItem } from './queue-item.ts'
import {
  type ActorRecord,
  type ActorSystemState,
  type ActorTimer,
  type DisconnectNotice,
  getWritableActor,
  NO_TIMERS,
} from './state.ts'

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
 * @returns The message's sequence number, which is also the ID of a call or stream that it opens.
 */
export function enqueueMessage(state: ActorSystemState, process: Address, message: ActorMessage): number {
  const { from, to, event, kind } = message
  const seq = state.seq++
  const receiver = state.actors.get(to)
  const toProcess = receiver === undefined ? to : receiver.incarnation.process
  const receiverStartSeq = receiver === undefined ? 0 : receiver.incarnation.startSeq
  const processLink = process === toProcess ? undefined : getProcessNetworkLink(process, toProcess)
  const due = processLink === undefined ? state.now : computeArrival(state, processLink, seq)
  const link = processLink?.link ?? ''
  const number = message.number ?? 0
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
  })
  return seq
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
  })
}

export function scheduleTimer(
  state: ActorSystemState,
  address: Address,
  actor: ActorRecord,
  timer: Omit<SetTimerEffect, 'do'>,
): void {
  const { key, event, periodMs = 0 } = timer
  // The actor may have decided to skip ticks on information from before the fault.
  const skipsTicks = periodMs > 0 && state.now - state.lastFaultAt > periodMs
  const afterMs = periodMs === 0 || skipsTicks ? timer.afterMs : getDelayToNextTickMs(timer.afterMs, periodMs)
  if (Number.isNaN(afterMs)) throw new Error(`Timer "${key}" has an invalid delay: NaN`)
  unscheduleTimer(state, actor, key)
  const item = createLocalQueueItem(
    state,
    'timer',
    address,
    { seq: state.seq++, key, afterMs, event, upTo: skipsTicks ? periodMs : 0 },
    actor,
  )
  actor.timers = [...actor.timers, item]
  state.eventQueue.add(item)
}

const getDelayToNextTickMs = (afterMs: number, periodMs: number): number =>
  roundToMicroseconds(afterMs) % periodMs || Math.min(afterMs, periodMs)

/** Brings each timer that skips ticks forward to its next tick. */
export function resumeSkippedTicks(state: ActorSystemState): void {
  const { now, cause } = state
  if (state.lastFaultAt === now) return
  state.lastFaultAt = now
  for (const [address, actor] of state.actors)
    for (const timer of actor.timers) {
      const { key, event, due, upTo: periodMs } = timer
      if (periodMs === 0 || due - now < periodMs) continue
      state.cause = timer.cause
      scheduleTimer(state, address, getWritableActor(state, address, state.actors.get(address) ?? actor), {
        key,
        event,
        afterMs: due - now,
        periodMs,
      })
    }
  state.cause = cause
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
}

/** Creates a queue item that crosses no link: a timer, a disk sync, the end of a busy period or a connection check. */
export function createLocalQueueItem(
  state: ActorSystemState,
  kind: EventQueueItem['kind'],
  to: Address,
  { seq, key, afterMs, event, upTo }: LocalItemOptions,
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
  sweepStaleTimers(state)
}
function sweepStaleTimers(state: ActorSystemState): void {
  const isLive = ({ kind, to, seq }: EventQueueItem): boolean =>
    kind !== 'timer' || findTimerIndex(state.actors.get(to)?.timers ?? NO_TIMERS, seq) >= 0
  state.eventQueue = state.eventQueue.filter(isLive)
  state.staleTimers = 0
}
