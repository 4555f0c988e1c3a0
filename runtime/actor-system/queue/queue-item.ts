/** The entries of the event queue. */
import type { EventObject } from 'xstate'
import type { Address } from '#actor-model/contract'

/** A scheduled event. Every item has every field, so that the event queue stays monomorphic in V8. */
export interface EventQueueItem {
  readonly due: number
  readonly seq: number
  readonly kind: 'message' | 'timer' | 'respond' | 'push' | 'synced' | 'idle' | 'check' | 'fault'
  readonly to: Address
  readonly from: Address
  readonly event: EventObject
  /** The number of the delivery that scheduled this item, or the negative ID of the external operation that did. */
  readonly cause: number
  /** The ID of the call or stream that the item belongs to, or 0. */
  readonly number: number
  /** The key of a timer, the process of a disk sync, or the host pair or process of a connection check. */
  readonly key: string
  /** The key of the link that carries the item, or `''` within a process. */
  readonly link: string
  /** The `startSeq` of the intended receiver, or 0 for any incarnation. A mismatch makes the item a dead letter. */
  readonly receiverStartSeq: number
  /**
   * For a disk sync, the write count that becomes durable. For a health check, the ID of the outage. For a timer, its
   * delay in milliseconds.
   */
  readonly upTo: number
  /** Undefined for an ordinary timer, and for every other kind of item. */
  readonly schedule: PeriodicSchedule | { readonly class: 'housekeeping' } | undefined
}

/** The `PeriodicOptions` of a timer that has been set, with their defaults. All times are in milliseconds. */
export interface PeriodicSchedule {
  readonly class: 'periodic'
  /** A skip postpones the timer by a multiple of this time. */
  readonly periodMs: number
  readonly roundMs: number
  readonly catchUpMs: number
  /** 0 unless the timer is a watchdog. */
  readonly heartbeatMs: number
  /** The simulated time from which a tick is ordinary. */
  readonly idleUntilMs: number
  /** The interval of the ticks that the timer is sleeping through, or 0. */
  readonly tickMs: number
  readonly hasRandomPhase: boolean
}
