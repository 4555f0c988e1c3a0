/**
 * Future events, in two heaps. Messages in flight are due soon and turn over quickly, so they get a small heap separate
 * from long timers such as heartbeats and resyncs. Most timeouts are cancelled quickly, so long timers stay in an
 * unsorted buffer until one of them could be next or the buffer is full.
 */
import { EventHeap, isScheduledBefore, type ScheduledQueueItem } from './heap.ts'

/** Items due within this many milliseconds go into the near heap. */
const NEAR_THRESHOLD_MS = 100
const MAX_UNSORTED = 512

export class DelayedEventQueue<T extends ScheduledQueueItem> {
  private readonly near: EventHeap<T>
  private readonly far: EventHeap<T>
  private readonly unsorted: T[]
  /** A lower bound on the due times of the unsorted items. */
  private unsortedDue: number

  constructor(
    near = new EventHeap<T>(),
    far = new EventHeap<T>(),
    unsorted: T[] = [],
    unsortedDue = Number.POSITIVE_INFINITY,
  ) {
    this.near = near
    this.far = far
    this.unsorted = unsorted
    this.unsortedDue = unsortedDue
  }

  get size(): number {
    return this.near.items.length + this.far.items.length + this.unsorted.length
  }

  get items(): readonly T[] {
    return this.near.items.concat(this.far.items, this.unsorted)
  }

  /** The earliest item. Peeking must not flush the buffer: that would affect `withdraw` and make replays diverge. */
  get first(): T | undefined {
    let first = this.earliestHeap().items[0]
    if (first !== undefined && first.due < this.unsortedDue) return first
    for (const item of this.unsorted) if (first === undefined || isBefore(item, first.due, first.seq)) first = item
    return first
  }

  fork(): DelayedEventQueue<T> {
    return new DelayedEventQueue(this.near.fork(), this.far.fork(), this.unsorted.slice(), this.unsortedDue)
  }

  filter(predicate: (item: T) => boolean): DelayedEventQueue<T> {
    return new DelayedEventQueue(
      this.near.filter(predicate),
      this.far.filter(predicate),
      this.unsorted.filter(predicate),
      this.unsortedDue,
    )
  }

  /** Adds an item. `now` determines whether it counts as near or far. */
  add(item: T, now: number): void {
    if (item.due - now < NEAR_THRESHOLD_MS) return this.near.add(item)
    if (this.unsorted.length >= MAX_UNSORTED) this.flushUnsorted()
    this.unsorted.push(item)
    if (item.due < this.unsortedDue) this.unsortedDue = item.due
  }

  /** Removes an item if it is still in the unsorted buffer, and returns whether it was. */
  withdraw(item: T): boolean {
    const { unsorted } = this
    let index = unsorted.length - 1
    while (index >= 0 && unsorted[index] !== item) index--
    if (index < 0) return false
    const last = unsorted.pop() as T
    if (last !== item) unsorted[index] = last
    return true
  }

  take(): T | undefined {
    if (!this.near.hasItemBefore(this.unsortedDue, 0)) this.flushUnsorted()
    return this.earliestHeap().take()
  }

  remove(item: T): void {
    if (this.withdraw(item)) return
    const heap = this.near.items.includes(item) ? this.near : this.far
    heap.remove(item)
  }

  /** Returns whether any item precedes the given due time and sequence number. */
  hasItemBefore(due: number, seq: number): boolean {
    if (this.unsortedDue <= due && this.unsorted.some((item) => isBefore(item, due, seq))) return true
    return this.near.hasItemBefore(due, seq) || this.far.hasItemBefore(due, seq)
  }

  private earliestHeap(): EventHeap<T> {
    return this.far.precedes(this.near) ? this.far : this.near
  }

  private flushUnsorted(): void {
    while (this.unsorted.length > 0) this.far.add(this.unsorted.pop() as T)
    this.unsortedDue = Number.POSITIVE_INFINITY
  }
}

const isBefore = (item: ScheduledQueueItem, due: number, seq: number): boolean =>
  isScheduledBefore(item.due, item.seq, due, seq)
