/** A persistent FIFO queue made of two linked lists, with amortized constant-time operations. */

export interface Fifo<T> {
  readonly front: LinkedList<T>
  /** Items added since `front` was last refilled, newest first. */
  readonly back: LinkedList<T>
  readonly size: number
}
type LinkedList<T> = { readonly item: T; readonly next: LinkedList<T> } | undefined

const EMPTY: Fifo<never> = { front: undefined, back: undefined, size: 0 }
export const emptyFifo = <T>(): Fifo<T> => EMPTY

export const pushFifo = <T>({ front, back, size }: Fifo<T>, item: T): Fifo<T> => ({
  front,
  back: { item, next: back },
  size: size + 1,
})

/** Returns the oldest item and the remaining queue, or undefined if the queue is empty. */
export function popFifo<T>(fifo: Fifo<T>): readonly [item: T, rest: Fifo<T>] | undefined {
  const { front, back, size } = fifo.front === undefined ? refillFront(fifo) : fifo
  return front === undefined ? undefined : [front.item, { front: front.next, back, size: size - 1 }]
}

function refillFront<T>({ back, size }: Fifo<T>): Fifo<T> {
  let front: LinkedList<T>
  for (let link = back; link !== undefined; link = link.next) front = { item: link.item, next: front }
  return { front, back: undefined, size }
}
