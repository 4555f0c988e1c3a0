/**
 * The simulation's event queue, ordered by due time and then by sequence number. Items that are due immediately arrive
 * in that order and use a FIFO; all others use heaps.
 */

import { DelayedEventQueue } from './delayed-queue.ts'
import type { ScheduledQueueItem } from './heap.ts'

export type { ScheduledQueueItem } from './heap.ts'

export class EventQueue<T extends ScheduledQueueItem> {
  private readonly delayed: DelayedEventQueue<T>
  /** A FIFO of items that share one due time. The live items are between `head` and `tail`. */
  private readonly immediate: (T | undefined)[]
  private immediateDue: number
  private head = 0
  private tail: number
  /** The due time of the most recently dequeued item. */
  private lastDue: number

  constructor(delayed = new DelayedEventQueue<T>(), immediate: T[] = [], lastDue = 0) {
    this.delayed = delayed
    // V8 would give an empty array the small-integer elements kind, which makes later accesses polymorphic.
    this.immediate = immediate.length === 0 ? [undefined] : immediate
    this.tail = immediate.length
    this.lastDue = lastDue
    this.immediateDue = immediate[0]?.due ?? lastDue
  }

  get size(): number {
    return this.tail - this.head + this.delayed.size
  }

  get next(): T | undefined {
    return this.isImmediateNext() ? this.immediate[this.head] : this.delayed.first
  }

  /** All queued items, in no particular order. */
  get items(): readonly T[] {
    return this.immediateItems().concat(this.delayed.items)
  }

  fork(): EventQueue<T> {
    return new EventQueue(this.delayed.fork(), this.immediateItems(), this.lastDue)
  }

  /** Returns a new queue with only the items that match `predicate`, in the same order. */
  filter(predicate: (item: T) => boolean): EventQueue<T> {
    return new EventQueue(this.delayed.filter(predicate), this.immediateItems().filter(predicate), this.lastDue)
  }

  add(item: T): void {
    const last = this.tail === 0 ? undefined : this.immediate[this.tail - 1]
    if (item.due === this.immediateDue && (last === undefined || last.seq < item.seq))
      this.immediate[this.tail++] = item
    else this.delayed.add(item, this.lastDue)
  }

  take(): T | undefined {
    const item = this.isImmediateNext() ? this.takeImmediate() : this.delayed.take()
    if (item === undefined) return undefined
    this.lastDue = item.due
    if (this.head === this.tail) this.immediateDue = item.due
    return item
  }

  /**
   * Cheaply removes a recently added item with a long delay, such as a timeout.
   *
   * @returns False if the item can no longer be removed cheaply.
   */
  withdraw(item: T): boolean {
    return this.delayed.withdraw(item)
  }

  /** Removes an arbitrary item in O(n), for drivers that reorder events. */
  remove(item: T): void {
    const index = this.immediate.indexOf(item, this.head)
    if (index < 0) return this.delayed.remove(item)
    this.immediate.splice(index, 1)
    this.tail--
  }

  /** Returns whether the head of the FIFO precedes the first item in the heaps. */
  private isImmediateNext(): boolean {
    const first = this.immediate[this.head]
    return first !== undefined && !this.delayed.hasItemBefore(this.immediateDue, first.seq)
  }

  private takeImmediate(): T {
    const item = this.immediate[this.head] as T
    this.immediate[this.head++] = undefined
    if (this.head === this.tail) this.head = this.tail = 0
    return item
  }

  private immediateItems(): T[] {
    return this.immediate.slice(this.head, this.tail) as T[]
  }
}
