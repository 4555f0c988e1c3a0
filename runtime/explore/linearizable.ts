/**
 * A linearizability checker: the Wing and Gong search, with Lowe's cache of visited (operation set, state) pairs.
 * Objects are checked separately, because a history is linearizable if each object's history is (Herlihy and Wing).
 */

/** One operation on one object. */
export interface LinearizabilityHistoryOperation {
  /** The object that the operation accesses. Each object's history is checked separately. */
  readonly object: string
  /** The invocation time, on a clock shared by all operations. Equal times count as concurrent. */
  readonly began: number
  /**
   * The response time. If undefined, no response arrived, and the operation may take effect at any later time or never.
   */
  readonly ended: number | undefined
  /**
   * Marks operations without a response as interchangeable when they have the same object and kind, to prune the
   * search.
   */
  readonly kind?: string | undefined
  /** Whether the operation never changes the state. Such an operation is linearized as early as possible. */
  readonly isReadOnly?: boolean
  /** A known ordering, such as a revision. No operation is linearized before a completed operation of lower rank. */
  readonly rank?: number | undefined
}
/** The sequential specification of an object, against which a concurrent history is checked. */
export interface SequentialModel<S, O extends LinearizabilityHistoryOperation> {
  readonly initial: S
  /** Returns the state of an object that existed before the history began. Default: `initial`. */
  getPriorState?(object: string): S | undefined
  /** Returns the possible states after the operation, or none if its response is impossible in `state`. */
  step(state: S, operation: O): readonly S[]
  /** Serializes a state. Equal states must have equal keys. */
  stateKey(state: S): string
}

/** An object for whose history no valid sequential order was found. */
export interface LinearizabilityViolation<O extends LinearizabilityHistoryOperation> {
  readonly object: string
  /** The longest valid partial linearization. */
  readonly longest: readonly O[]
  /** The first completed operation, by rank and then response time, that is missing from `longest`. */
  readonly stuck: O
  /** Whether the search reached its step limit, in which case the violation is unproven. */
  readonly gaveUp: boolean
}

/**
 * Checks a history of concurrent operations against a sequential model.
 *
 * @param limit The maximum number of search steps per object.
 * @returns One violation per failing object. Empty if the history is linearizable.
 */
export function findLinearizabilityViolations<S, O extends LinearizabilityHistoryOperation>(
  operations: readonly O[],
  model: SequentialModel<S, O>,
  limit = 2_000_000,
): readonly LinearizabilityViolation<O>[] {
  const objects = new Map<string, O[]>()
  for (const operation of operations) {
    const objectHistory = objects.get(operation.object)
    if (objectHistory === undefined) objects.set(operation.object, [operation])
    else objectHistory.push(operation)
  }
  return [...objects.values()].flatMap((history) => new Search(history, model).findViolation(limit) ?? [])
}

/** An invocation or response in the doubly linked list of operations that are not yet linearized. */
interface Entry<O> {
  readonly operation: O
  readonly number: number
  readonly at: number
  readonly isEnd: boolean
  match: Entry<O> | undefined
  before: Entry<O> | undefined
  after: Entry<O> | undefined
}
/** A linearized operation, with the data needed to backtrack. */
interface LinearizedOperation<S, O> {
  readonly entry: Entry<O>
  readonly previousState: S
  /** The possible next states. `taken` is the index of the one being tried. */
  readonly states: readonly S[]
  readonly taken: number
  /** Whether the operation left the state unchanged, so that no other position needs to be tried. */
  readonly isForced: boolean
}

/** The backtracking search for one object's linearization. */
class Search<S, O extends LinearizabilityHistoryOperation> {
  private readonly history: readonly O[]
  private readonly model: SequentialModel<S, O>
  private readonly head: Entry<O>
  private readonly done: Uint32Array
  private readonly visited = new Set<string>()
  private readonly order: LinearizedOperation<S, O>[] = []
  private readonly ranks: RankCounter
  private longest: readonly O[] = []
  private state: S
  /** The number of completed operations that are not yet linearized. */
  private remaining: number

  constructor(history: readonly O[], model: SequentialModel<S, O>) {
    this.history = history
    this.model = model
    this.head = buildEntryList(history)
    this.done = new Uint32Array(Math.ceil(history.length / 32))
    this.state = model.getPriorState?.((history[0] as O).object) ?? model.initial
    this.ranks = new RankCounter(history.flatMap(({ ended, rank }) => (ended === undefined ? [] : (rank ?? []))))
    this.remaining = history.filter(({ ended }) => ended !== undefined).length
  }

  /** Runs the search and returns undefined if it finds a linearization. */
  findViolation(limit: number): LinearizabilityViolation<O> | undefined {
    let next: Entry<O> | undefined = this.head.after
    let tried = 0
    for (let steps = 0; this.remaining > 0; steps++) {
      if (this.tryAdvance(next, tried)) [next, tried] = [this.head.after, 0]
      else {
        if (this.order.length > this.longest.length) this.longest = this.order.map(({ entry }) => entry.operation)
        const last = steps < limit ? this.backtrack() : undefined
        if (last === undefined) return this.toViolation(steps >= limit)
        ;[next, tried] = [last.entry, last.taken + 1]
      }
    }
    return undefined
  }

  /** Linearizes the first eligible operation, starting at `from`, that leads to an unvisited state. */
  private tryAdvance(from: Entry<O> | undefined, tried: number): boolean {
    let first = tried
    for (let entry = from; entry !== undefined && !entry.isEnd; entry = entry.after) {
      const states = this.isBlocked(entry) ? [] : this.model.step(this.state, entry.operation)
      const isForced = entry.operation.isReadOnly === true && this.isStateUnchanged(states)
      const taken = this.findUnvisited(states, first, entry.number)
      first = 0
      if (taken !== undefined) {
        this.linearize({ entry, previousState: this.state, states, taken, isForced })
        return true
      }
      if (isForced) return false
    }
    return false
  }

  private isStateUnchanged([after, ...others]: readonly S[]): boolean {
    return after !== undefined && others.length === 0 && this.model.stateKey(after) === this.model.stateKey(this.state)
  }
  private isBlocked(entry: Entry<O>): boolean {
    const { rank } = entry.operation
    return (rank !== undefined && rank > this.ranks.lowest) || hasEarlierEquivalent(entry)
  }

  /** Undoes operations up to and including the last one that had alternatives. */
  private backtrack(): LinearizedOperation<S, O> | undefined {
    for (let last = this.order.pop(); last !== undefined; last = this.order.pop()) {
      toggleBit(this.done, last.entry.number)
      relinkEntry(last.entry)
      this.adjustRemaining(last.entry, 1)
      this.state = last.previousState
      if (!last.isForced) return last
    }
    return undefined
  }

  private linearize(linearized: LinearizedOperation<S, O>): void {
    const { entry, states, taken } = linearized
    this.order.push(linearized)
    this.state = states[taken] as S
    toggleBit(this.done, entry.number)
    unlinkEntry(entry)
    this.adjustRemaining(entry, -1)
  }

  private adjustRemaining({ match, operation }: Entry<O>, delta: 1 | -1): void {
    if (match === undefined) return
    this.remaining += delta
    if (operation.rank !== undefined) this.ranks.count(operation.rank, delta)
  }

  /** Finds the first state from index `from` that is unvisited for this operation set, and marks it visited. */
  private findUnvisited(states: readonly S[], from: number, number: number): number | undefined {
    if (from >= states.length) return undefined
    toggleBit(this.done, number)
    const text = this.done.join(' ')
    toggleBit(this.done, number)
    for (let i = from; i < states.length; i++) {
      const key = `${text}|${this.model.stateKey(states[i] as S)}`
      if (this.visited.has(key)) continue
      this.visited.add(key)
      return i
    }
    return undefined
  }

  private toViolation(gaveUp: boolean): LinearizabilityViolation<O> {
    const linearized = new Set(this.longest)
    const remaining = this.history.filter((operation) => operation.ended !== undefined && !linearized.has(operation))
    const stuck = remaining.toSorted(
      (a, b) => (a.rank ?? 0) - (b.rank ?? 0) || (a.ended as number) - (b.ended as number),
    )[0] as O
    return { object: stuck.object, longest: this.longest, stuck, gaveUp }
  }
}

/** Counts the completed operations of each rank that are not yet linearized. */
class RankCounter {
  private readonly sorted: readonly number[]
  private readonly remaining = new Map<number, number>()
  /** The index in `sorted` of the lowest rank with operations remaining. */
  private cursor = 0

  constructor(ranks: readonly number[]) {
    for (const rank of ranks) this.remaining.set(rank, (this.remaining.get(rank) ?? 0) + 1)
    this.sorted = [...this.remaining.keys()].sort((a, b) => a - b)
  }

  get lowest(): number {
    return this.sorted[this.cursor] ?? Number.POSITIVE_INFINITY
  }

  count(rank: number, delta: 1 | -1): void {
    this.remaining.set(rank, (this.remaining.get(rank) ?? 0) + delta)
    while (this.cursor > 0 && rank <= (this.sorted[this.cursor - 1] as number)) this.cursor--
    while (this.cursor < this.sorted.length && this.remaining.get(this.lowest) === 0) this.cursor++
  }
}

/** Interchangeable operations are linearized in invocation order. Returns whether an earlier one is still pending. */
function hasEarlierEquivalent<O extends LinearizabilityHistoryOperation>({ operation, before }: Entry<O>): boolean {
  if (operation.ended !== undefined || operation.kind === undefined) return false
  for (let entry = before; entry !== undefined && entry.number >= 0; entry = entry.before)
    if (entry.operation.ended === undefined && entry.operation.kind === operation.kind) return true
  return false
}

function buildEntryList<O extends LinearizabilityHistoryOperation>(history: readonly O[]): Entry<O> {
  const entries = history.flatMap((operation, number) => {
    const begin: Entry<O> = createEntry(operation, number, operation.began, false)
    if (operation.ended === undefined) return [begin]
    begin.match = createEntry(operation, number, operation.ended, true)
    return [begin, begin.match]
  })
  entries.sort((a, b) => a.at - b.at || Number(a.isEnd) - Number(b.isEnd))
  const head = createEntry(undefined as unknown as O, -1, 0, false)
  let last = head
  for (const entry of entries) {
    last.after = entry
    entry.before = last
    last = entry
  }
  return head
}
const createEntry = <O>(operation: O, number: number, at: number, isEnd: boolean): Entry<O> => ({
  operation,
  number,
  at,
  isEnd,
  match: undefined,
  before: undefined,
  after: undefined,
})

function unlinkEntry<O>(entry: Entry<O>): void {
  for (const node of [entry, entry.match]) {
    if (node?.before !== undefined) node.before.after = node.after
    if (node?.after !== undefined) node.after.before = node.before
  }
}
function relinkEntry<O>(entry: Entry<O>): void {
  for (const node of [entry.match, entry]) {
    if (node?.before !== undefined) node.before.after = node
    if (node?.after !== undefined) node.after.before = node
  }
}

const toggleBit = (done: Uint32Array, number: number): void => {
  done[number >> 5] = ((done[number >> 5] as number) ^ (1 << (number & 31))) >>> 0
}
