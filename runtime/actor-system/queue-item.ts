/** The entries of the event queue. */
import type { EventObject } from 'xstate'
import type { Address } from '../contract.ts'

/** A scheduled event. Every item has every field, so that the event queue stays monomorphic in V8. */
export interface EventQueueItem {
  readonly due: number
  readonly seq: number
  readonly kind: 'message' | 'timer' | 'respond' | 'push' | 'synced' | 'idle' | 'check' | 'fault'
  readonly to: Address
  readonly from: Address
  readonly event: EventObject
  /** The number of the delivery that scheduled this item. */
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
   * For a disk sync, the write count that becomes durable. For a health check, the ID of the outage. For a timer, the
   * period of the ticks that it skips, or 0.
   */
  readonly upTo: number
}
