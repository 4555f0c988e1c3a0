/**
 * What is due, in the order in which it will happen: by time, then by the order in which it was asked for. What is due
 * at once comes in that order already, and waits in a queue; the rest in heaps.
 */
import type { Due } from './agenda/heap.ts'
import { Later } from './agenda/later.ts'

export type { Due } from './agenda/heap.ts'

export class Agenda<T extends Due> {
  private readonly later: Later<T>
  /** In order, and all due at one time: what is left stands from `head` to `tail`. */
  private readonly soon: (T | undefined)[]
  private soonDue: number
  private head = 0
  private tail: number
  /** When what was taken last was due. */
  private latest: number

  constructor(later = new Later<T>(), soon: T[] = [], latest = 0) {
    this.later = later
    // Of one kind from the beginning: an empty list would be one of small numbers first, to which all must be prepared.
    this.soon = soon.length === 0 ? [undefined] : soon
    this.tail = soon.length
    this.latest = latest
    this.soonDue = soon[0]?.due ?? latest
  }

  get size(): number {
    return this.tail - this.head + this.later.size
  }

  get next(): T | undefined {
    return this.isSoon() ? this.soon[this.head] : this.later.first
  }

  /** In no particular order. */
  get items(): readonly T[] {
    return [...this.waiting(), ...this.later.items]
  }

  fork(): Agenda<T> {
    return new Agenda(this.later.fork(), this.waiting(), this.latest)
  }

  /** Drops what will never happen. The order is total, so nothing else changes. */
  keep(alive: (item: T) => boolean): Agenda<T> {
    return new Agenda(this.later.keep(alive), this.waiting().filter(alive), this.latest)
  }

  add(item: T): void {
    const last = this.tail === 0 ? undefined : this.soon[this.tail - 1]
    if (item.due === this.soonDue && (last === undefined || last.seq < item.seq)) this.soon[this.tail++] = item
    else this.later.add(item, this.latest)
  }

  take(): T | undefined {
    const item = this.isSoon() ? this.firstOfSoon() : this.later.take()
    if (item === undefined) return undefined
    this.latest = item.due
    if (this.head === this.tail) this.soonDue = item.due
    return item
  }

  /** Takes back what was added a moment ago to wait long, as a time-out is. @returns false when it is too late for that */
  withdraw(item: T): boolean {
    return this.later.withdraw(item)
  }

  /** Takes one item out of turn: for those who choose another order. Costs as much as the agenda is long. */
  remove(item: T): void {
    const place = this.soon.indexOf(item, this.head)
    if (place < 0) return this.later.remove(item)
    this.soon.splice(place, 1)
    this.tail--
  }

  /** Whether the first in the queue comes before the first in the heaps. */
  private isSoon(): boolean {
    const first = this.soon[this.head]
    return first !== undefined && !this.later.isAhead(this.soonDue, first.seq)
  }

  private firstOfSoon(): T {
    const item = this.soon[this.head] as T
    this.soon[this.head++] = undefined
    if (this.head === this.tail) this.head = this.tail = 0
    return item
  }

  private waiting(): T[] {
    return this.soon.slice(this.head, this.tail) as T[]
  }
}
