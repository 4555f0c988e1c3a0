/** A binary min-heap that stores its keys in parallel arrays, so comparisons do not dereference the items. */
export interface ScheduledQueueItem {
  readonly due: number
  readonly seq: number
}

export const isScheduledBefore = (due: number, seq: number, otherDue: number, otherSeq: number): boolean =>
  due < otherDue || (due === otherDue && seq < otherSeq)

export class EventHeap<T extends ScheduledQueueItem> {
  /** The items in heap order, earliest first. */
  readonly items: T[]
  private readonly dues: number[]
  private readonly seqs: number[]

  constructor(items: T[] = [], dues = items.map(({ due }) => due), seqs = items.map(({ seq }) => seq)) {
    this.items = items
    this.dues = dues
    this.seqs = seqs
  }

  /** Returns whether the earliest item precedes the given due time and sequence number. */
  hasItemBefore(due: number, seq: number): boolean {
    return this.items.length > 0 && isScheduledBefore(this.dues[0] as number, this.seqs[0] as number, due, seq)
  }

  precedes(other: EventHeap<T>): boolean {
    return this.items.length > 0 && !other.hasItemBefore(this.dues[0] as number, this.seqs[0] as number)
  }

  fork(): EventHeap<T> {
    return new EventHeap(this.items.slice(), this.dues.slice(), this.seqs.slice())
  }

  filter(predicate: (item: T) => boolean): EventHeap<T> {
    const filtered = new EventHeap(this.items.filter(predicate))
    for (let i = (filtered.items.length >> 1) - 1; i >= 0; i--) filtered.siftDown(filtered.items[i] as T, i)
    return filtered
  }

  add(item: T): void {
    let i = this.items.length
    this.put(item, i)
    while (i > 0) {
      const parent = (i - 1) >> 1
      if (!this.precedesItemAt(parent, item)) break
      this.copy(parent, i)
      i = parent
    }
    this.put(item, i)
  }

  take(): T | undefined {
    const first = this.items[0]
    const last = this.items.pop()
    this.dues.pop()
    this.seqs.pop()
    if (last !== undefined && this.items.length > 0) this.siftDown(last, 0)
    return first
  }

  remove(item: T): void {
    const rest = this.items.filter((other) => other !== item)
    this.items.length = 0
    this.dues.length = 0
    this.seqs.length = 0
    for (const other of rest) this.add(other)
  }

  /** Sifts `item` down from the vacant index `from`. */
  private siftDown(item: T, from: number): void {
    const { length } = this.items
    let i = from
    for (;;) {
      const left = 2 * i + 1
      if (left >= length) break
      const child = left + 1 < length && this.isLess(left + 1, left) ? left + 1 : left
      if (this.precedesItemAt(child, item)) break
      this.copy(child, i)
      i = child
    }
    this.put(item, i)
  }

  private precedesItemAt(index: number, { due, seq }: T): boolean {
    return isScheduledBefore(due, seq, this.dues[index] as number, this.seqs[index] as number)
  }

  private isLess(a: number, b: number): boolean {
    const { dues, seqs } = this
    return isScheduledBefore(dues[a] as number, seqs[a] as number, dues[b] as number, seqs[b] as number)
  }

  private put(item: T, index: number): void {
    this.items[index] = item
    this.dues[index] = item.due
    this.seqs[index] = item.seq
  }

  private copy(from: number, to: number): void {
    this.items[to] = this.items[from] as T
    this.dues[to] = this.dues[from] as number
    this.seqs[to] = this.seqs[from] as number
  }
}
