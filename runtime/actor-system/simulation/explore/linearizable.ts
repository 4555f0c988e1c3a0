/**
 * A linearizability checker: the Wing and Gong search, with Lowe's cache of visited (operation set, state) pairs.
 * Objects are checked separately, because a history is linearizable if each object's history is (Herlihy and Wing).
 */
import { groupBy } from '#actor-model/base/collections'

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
   * Marks operations on one object that the model cannot tell apart, and that have the same rank. Of those that could
   * come next, the search tries only the one that ends first.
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
  /** The valid partial linearization that gets furthest in the history. */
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
  const histories = groupBy(operations, ({ object }) => object)
  return histories.flatMap((history) => new Search(history, model).findViolation(limit) ?? [])
}

/** An invocation or response in the doubly linked list of completed operations that are not yet linearized. */
interface Entry<O> {
  readonly operation: O
  readonly number: number
  readonly at: number
  readonly isEnd: boolean
  match: Entry<O> | undefined
  before: Entry<O> | undefined
  after: Entry<O> | undefined
}

/** Operations of one kind that have no response. They are linearized in the order of their invocations. */
interface UnansweredQueue<O> {
  readonly items: { readonly operation: O; readonly bit: bigint }[]
  taken: number
}

/** A partial linearization, as a list that begins with its last operation. */
interface Order<O> {
  readonly operation: O
  readonly previous: Order<O> | undefined
}

/** A node of the search. The linearized operations with and without a response are sets of bits. */
interface Position<S, O> {
  readonly state: S
  readonly completed: bigint
  readonly unanswered: bigint
  readonly order: Order<O> | undefined
}

/** This many comparisons in the cache take about as long as one step of the model. */
const COMPARISONS_PER_STEP = 32

/** The backtracking search for one object's linearization. */
class Search<S, O extends LinearizabilityHistoryOperation> {
  private readonly history: readonly O[]
  private readonly model: SequentialModel<S, O>
  private readonly head: Entry<O>
  private readonly queues: readonly UnansweredQueue<O>[]
  /** By completed operations and state, the sets of unanswered operations with which the search has been there. */
  private readonly visited = new Map<string, bigint[]>()
  private readonly ranks: RankCounter
  private furthest: { readonly progress: readonly number[]; readonly order: Order<O> | undefined } | undefined
  private steps = 0
  /** The number of completed operations that are not yet linearized. */
  private remaining: number

  constructor(history: readonly O[], model: SequentialModel<S, O>) {
    const completed = history.filter(({ ended }) => ended !== undefined)
    this.history = history
    this.model = model
    this.head = buildEntryList(completed)
    this.queues = buildQueues(history.filter(({ ended }) => ended === undefined))
    this.ranks = new RankCounter(completed.flatMap(({ rank }) => rank ?? []))
    this.remaining = completed.length
  }

  /** Runs the search and returns undefined if it finds a linearization. */
  findViolation(limit: number): LinearizabilityViolation<O> | undefined {
    const state = this.model.getPriorState?.((this.history[0] as O).object) ?? this.model.initial
    // Recursion would overflow the call stack on a long history.
    const stack = [this.expand({ state, completed: 0n, unanswered: 0n, order: undefined })]
    while (this.remaining > 0) {
      const next = stack.at(-1)?.next()
      if (next === undefined) return this.toViolation(false)
      if (this.steps > limit) return this.toViolation(true)
      if (next.done) stack.pop()
      else if (this.visit(next.value)) stack.push(this.expand(next.value))
    }
    return undefined
  }

  /** Yields the positions after one more operation. That operation counts as linearized until the generator resumes. */
  private *expand(position: Position<S, O>): Generator<Position<S, O>, void> {
    const { candidates, deadline } = this.listCandidates()
    this.recordProgress(position, deadline)
    const entries = [...candidates.values()]
    for (const entry of entries.filter(({ operation }) => operation.isReadOnly)) {
      const states = this.step(position, entry.operation)
      yield* this.linearize(position, entry, states)
      // A read that fits now gains nothing from a later position.
      if (this.isStateUnchanged(position, states)) return
    }
    for (const entry of entries.filter(({ operation }) => !operation.isReadOnly))
      yield* this.linearize(position, entry, this.step(position, entry.operation))
    // Unanswered operations come last, so that the search uses only those that a response needs.
    for (const queue of this.queues) {
      const item = queue.items[queue.taken]
      if (item === undefined || item.operation.began > deadline || candidates.has(item.operation.kind)) continue
      const order = { operation: item.operation, previous: position.order }
      queue.taken++
      for (const state of this.step(position, item.operation))
        yield { state, completed: position.completed, unanswered: position.unanswered | item.bit, order }
      queue.taken--
    }
  }

  /** Finds the earliest remaining response, and by kind the most urgent completed operation that began before it. */
  private listCandidates(): { candidates: ReadonlyMap<unknown, Entry<O>>; deadline: number } {
    const candidates = new Map<unknown, Entry<O>>()
    let entry = this.head.after as Entry<O>
    for (; !entry.isEnd; entry = entry.after as Entry<O>) {
      const { kind = entry, ended } = entry.operation
      if ((ended as number) < (candidates.get(kind)?.operation.ended ?? Infinity)) candidates.set(kind, entry)
    }
    return { candidates, deadline: entry.at }
  }

  private step({ state }: Position<S, O>, operation: O): readonly S[] {
    if (operation.rank !== undefined && operation.rank > this.ranks.lowest) return []
    this.steps++
    return this.model.step(state, operation)
  }

  private isStateUnchanged({ state }: Position<S, O>, [after, ...others]: readonly S[]): boolean {
    return after !== undefined && others.length === 0 && this.model.stateKey(after) === this.model.stateKey(state)
  }

  private *linearize(position: Position<S, O>, entry: Entry<O>, states: readonly S[]): Generator<Position<S, O>, void> {
    if (states.length === 0) return
    const completed = position.completed | (1n << BigInt(entry.number))
    const order = { operation: entry.operation, previous: position.order }
    unlinkEntry(entry)
    this.adjustRemaining(entry, -1)
    for (const state of states) yield { state, completed, unanswered: position.unanswered, order }
    relinkEntry(entry)
    this.adjustRemaining(entry, 1)
  }

  private adjustRemaining({ operation }: Entry<O>, delta: 1 | -1): void {
    this.remaining += delta
    if (operation.rank !== undefined) this.ranks.count(operation.rank, delta)
  }

  /**
   * Marks a position as visited, and returns whether it is worth expanding. An unanswered operation need never happen,
   * so a position offers nothing new if it differs from a visited one only by having used up more of them.
   */
  private visit({ state, completed, unanswered }: Position<S, O>): boolean {
    const key = `${completed.toString(32)}|${this.model.stateKey(state)}`
    const sets = this.visited.get(key) ?? []
    this.steps += sets.length / COMPARISONS_PER_STEP
    if (sets.some((set) => isSubset(set, unanswered))) return false
    this.visited.set(key, [...sets.filter((set) => !isSubset(unanswered, set)), unanswered])
    return true
  }

  private recordProgress({ order }: Position<S, O>, deadline: number): void {
    const progress = [this.ranks.lowest, deadline, -this.remaining]
    if (this.furthest === undefined || isAhead(progress, this.furthest.progress)) this.furthest = { progress, order }
  }

  private toViolation(gaveUp: boolean): LinearizabilityViolation<O> {
    const longest: O[] = []
    for (let order = this.furthest?.order; order !== undefined; order = order.previous) longest.push(order.operation)
    longest.reverse()
    const linearized = new Set(longest)
    const remaining = this.history.filter((operation) => operation.ended !== undefined && !linearized.has(operation))
    const stuck = remaining.toSorted(
      (a, b) => (a.rank ?? 0) - (b.rank ?? 0) || (a.ended as number) - (b.ended as number),
    )[0] as O
    return { object: stuck.object, longest, stuck, gaveUp }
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

const isSubset = (part: bigint, whole: bigint): boolean => (part & whole) === part

/** Compares two lists of the same length by their first difference. */
function isAhead(a: readonly number[], b: readonly number[]): boolean {
  const index = a.findIndex((value, i) => value !== b[i])
  return index >= 0 && (a[index] as number) > (b[index] as number)
}

function buildQueues<O extends LinearizabilityHistoryOperation>(unanswered: readonly O[]): UnansweredQueue<O>[] {
  const queues = new Map<string | number, UnansweredQueue<O>>()
  for (const [index, operation] of unanswered.toSorted((a, b) => a.began - b.began).entries()) {
    const { kind = index } = operation
    const queue = queues.get(kind) ?? { items: [], taken: 0 }
    queue.items.push({ operation, bit: 1n << BigInt(index) })
    queues.set(kind, queue)
  }
  return [...queues.values()]
}

function buildEntryList<O extends LinearizabilityHistoryOperation>(history: readonly O[]): Entry<O> {
  const entries = history.flatMap((operation, number) => {
    const begin: Entry<O> = createEntry(operation, number, operation.began, false)
    begin.match = createEntry(operation, number, operation.ended as number, true)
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
