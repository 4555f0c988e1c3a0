/**
 * What a path says about the deadlines of its pending timers. An event may arrive at any time, so only bounds on their
 * differences are known. They form a difference bound matrix, as in timed automata (Bengtsson and Yi, 2004).
 */
import { getActiveStates } from '#runtime/actor-system/statechart/xstate-internals'
import type { ModelNode, Stimulus } from './step.ts'

/** An upper bound: twice its value in microseconds, plus 1 if it includes that value. A tighter bound is thus smaller. */
type Bound = number
const BELOW_ZERO: Bound = 0
const AT_MOST_ZERO: Bound = 1

const isInclusive = (bound: Bound): boolean => bound % 2 !== 0
/** The sum is inclusive only if both bounds are. */
const addBounds = (a: Bound, b: Bound): Bound => a + b - (isInclusive(a) || isInclusive(b) ? 1 : 0)

/** Returns what a delay adds to a bound. */
const toOffset = (delayMs: number): number => 2 * Math.round(delayMs * 1000)

interface Timer {
  /** The key in `ModelNode.pending`. */
  readonly key: string
  readonly delayMs: number
}

interface Deadlines {
  /** The tracked timers, in the order in which they were started. */
  readonly timers: readonly Timer[]
  /** `bounds[a][b]` is the most by which instant `a` can follow instant `b`. Instant `i + 1` is the deadline of timer `i`. */
  readonly bounds: readonly (readonly Bound[])[]
}

/** The index of the present instant. */
const NOW = 0
const NO_DEADLINES: Deadlines = { timers: [], bounds: [[AT_MOST_ZERO]] }

const getBound = ({ bounds }: Deadlines, a: number, b: number): Bound => bounds[a]?.[b] as Bound

function tabulate(timers: readonly Timer[], computeBound: (a: number, b: number) => Bound): Deadlines {
  const instants = Array.from({ length: timers.length + 1 }, (_, i) => i)
  return { timers, bounds: instants.map((a) => instants.map((b) => computeBound(a, b))) }
}

/** Lets time pass until the stimulus arrives. If it cannot be next, the present instant then precedes itself. */
function waitFor(deadlines: Deadlines, { cause }: Stimulus): Deadlines {
  const { timers } = deadlines
  // This is `NOW` unless the stimulus is a tracked timer.
  const fired = timers.findIndex(({ key }) => key === cause) + 1
  // At one instant, timers fire in the order of their start, and before an event. Only a delay of 0 lets an event in.
  const winsTie = (instant: number): boolean =>
    cause === undefined ? timers[instant - 1]?.delayMs !== 0 : instant < fired
  let result = tabulate(timers, (a, b) => {
    if (a === NOW) return b !== NOW && winsTie(b) ? BELOW_ZERO : AT_MOST_ZERO
    return a === fired && b === NOW ? AT_MOST_ZERO : getBound(deadlines, a, b)
  })
  // The Floyd-Warshall algorithm derives the tightest bounds, so that equal knowledge has equal matrices.
  for (let via = 0; via <= timers.length; via++) {
    const known = result
    result = tabulate(timers, (a, b) =>
      Math.min(getBound(known, a, b), addBounds(getBound(known, a, via), getBound(known, via, b))),
    )
  }
  return result
}

/** Lists the pending timers of `after` transitions, whether or not their deadlines can be tracked. */
export function listAfterTimers({ snapshot, pending }: ModelNode) {
  const transitions = getActiveStates(snapshot).flatMap(({ after }) => after)
  return [...pending].flatMap(([key, { effect }]) => {
    const own = transitions.filter(({ eventType }) => key === `timer:${eventType}`)
    if (effect.do !== 'setTimer' || own[0] === undefined) return []
    const isGuarded = own.every(({ guard }) => guard !== undefined)
    return { key, delayMs: Math.max(0, effect.afterMs), source: own[0].source, isGuarded }
  })
}

function computeDeadlines(node: ModelNode): Deadlines {
  const { parent, pending, stimulus } = node
  // A given start state does not say for how long its timers have been running.
  if (stimulus.fromState !== undefined) return NO_DEADLINES
  const before = parent === undefined ? NO_DEADLINES : waitFor(getDeadlines(parent), stimulus)
  const timers: Timer[] = []
  /** Each new instant is one of `before`, plus an offset. */
  const origins = [{ instant: NOW, offset: 0 }]
  for (const { key, delayMs, isGuarded } of listAfterTimers(node)) {
    const isNew = parent?.pending.get(key) !== pending.get(key)
    const index = before.timers.findIndex((timer) => timer.key === key)
    // A timer that its guards refuse stays pending in the model, where its deadline would keep time from passing.
    const isTracked = isNew ? !isGuarded && Number.isFinite(delayMs) : index >= 0
    if (!isTracked) continue
    timers.push({ key, delayMs })
    origins.push(isNew ? { instant: NOW, offset: toOffset(delayMs) } : { instant: index + 1, offset: 0 })
  }
  const bounds = origins.map((a, row) =>
    // Time can pass up to any deadline, so the first row says nothing else.
    origins.map((b) => (row === NOW ? AT_MOST_ZERO : getBound(before, a.instant, b.instant) + a.offset - b.offset)),
  )
  return { timers, bounds }
}

/** Most models never ask for deadlines, so a node does not hold them. */
const deadlinesByNode = /* @__PURE__ */ new WeakMap<ModelNode, Deadlines>()

/** Returns JSON data that is equal for two nodes if their timers can fire in the same orders. */
export function getDeadlines(node: ModelNode): Deadlines {
  return deadlinesByNode.getOrInsertComputed(node, () => computeDeadlines(node))
}

/** Whether a timer or an event can arrive before any other timer of the node fires. */
export const mayComeNext = (node: ModelNode, stimulus: Stimulus): boolean =>
  getBound(waitFor(getDeadlines(node), stimulus), NOW, NOW) === AT_MOST_ZERO
