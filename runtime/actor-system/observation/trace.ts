/** The trace of a run: one record per delivery or actor start, with its event, state change, effects and cause. */

import type { EventObject, StateValue } from 'xstate'
import type { Address, Effect, EventDeliveryMetadata } from '#actor-model/contract'
import type { ActorSnapshot } from '../engines/logic.ts'
import type { ExternalOperation } from '../operations.ts'
import { type EventQueueItem } from '../queue/queue-item.ts'
import type { ActorIncarnation } from '../state/state.ts'
import type { TakenMicrostep } from '../statechart/taken-microstep.ts'

/** The record of one event that one actor handled, as `cluster.trace$` emits it. */
export interface TraceRecord {
  /**
   * The record's number. Handled events and actor starts are counted together, from 1. The record of skipped idle time
   * has -1.
   */
  readonly n: number
  /** The simulated time in ms since the simulation began. */
  readonly at: number
  /** The address of the sender. */
  readonly from: Address
  /** The address of the actor that handled the event. */
  readonly to: Address
  /** The id of the receiver's machine. */
  readonly machine: string
  readonly event: EventObject
  /** The actor's state before it handled the event, or undefined if this record is the actor's start. */
  readonly before: StateValue | undefined
  /** The actor's state after it handled the event, or undefined if its machine threw. */
  readonly after: StateValue | undefined
  /** What the actor asked the runtime to do, such as to send a message or set a timer. */
  readonly effects: readonly Effect[]
  /**
   * The number `n` of the record that caused this one, or 0 if the cause came from outside, such as a command of the
   * test.
   */
  readonly cause: number
  /** The exception that the machine threw, with its stack. */
  readonly crash?: string
}
/** The actor's full snapshots around a step. `before` is undefined at actor start, and `after` if the step threw. */
export interface ActorStepSnapshots {
  readonly before: ActorSnapshot | undefined
  readonly after: ActorSnapshot | undefined
  /** The number of the call or stream that the event opened; 0 or absent if it opened none. */
  readonly call?: number
  /** How the event arrived: the kind of queue item, the timer or disk sync key, the channel and the actor's seed. */
  readonly delivery?: { readonly kind: string; readonly key: string; readonly channel: string; readonly seed: number }
  /** What the machine's guards and actions were given. It is absent if the step threw. @internal */
  readonly metadata?: EventDeliveryMetadata | undefined
  /** The ID of the external operation that caused the step. It is negative, and undefined if a delivery did. */
  readonly operation?: number | undefined
  /** The timer that has fired, if it is an ordinary one. */
  readonly ordinaryTimer?: EventQueueItem | undefined
  /** The address of the process that the actor belongs to. */
  readonly process?: Address
  /** @internal */
  readonly incarnation?: ActorIncarnation
  /** XState's definitions of the transitions taken, in order. */
  readonly transitions?: readonly object[] | undefined
  /** Set if `Observers.needsMicrosteps` is. @internal */
  readonly microsteps?: readonly TakenMicrostep[] | undefined
}
/** A callback that receives every trace record. Register it with `ActorSystem.observe`. */
export type TraceSink = (record: TraceRecord, snapshots: ActorStepSnapshots) => void

/** Receives each external operation, with its ID and whether the fault scheduler applied it. */
export type OperationListener = (
  operation: ExternalOperation,
  atMs: number,
  source: { readonly id: number; readonly isScheduled: boolean },
) => void

/** The event type of the trace record for an actor start. */
export const ACTOR_START_EVENT = 'actor.started'
/** The event type of the trace record for a skip of idle time, from the record's `at` to the event's `toMs`. */
export const SKIP_EVENT = 'time.skipped'
