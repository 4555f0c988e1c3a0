/** Tells the kinds of XState actor logic apart, without calling the function that a user passed to `fromPromise` etc. */
import { type AnyActorLogic, type AnyStateMachine, createMachine } from 'xstate'

/** The kinds that wait for something outside virtual time. A stub runs in their place. */
export type AsyncActorKind = 'promise' | 'callback' | 'observable' | 'event-observable'

/** Checks the shape, because the logic may come from another copy of XState 5. */
export function isActorLogic(logic: unknown): logic is AnyActorLogic {
  if (typeof logic !== 'object' || logic === null) return false
  const isXState6Machine = 'root' in logic && !('implementations' in logic)
  return 'getInitialSnapshot' in logic && 'transition' in logic && !isXState6Machine
}

export const isMachine = (logic: unknown): logic is AnyStateMachine => isActorLogic(logic) && 'root' in logic

/**
 * Returns undefined for logic that runs as it is: a machine, `fromTransition` or custom logic. XState does not label its
 * logic, so the kind follows from the initial snapshot and from the internal events that change it.
 */
export function getAsyncKind(logic: AnyActorLogic): AsyncActorKind | undefined {
  if (logic.start === undefined || typeof logic.config !== 'function') return undefined
  const scope = { self: {} } as never
  const initial = tryCall(() => logic.getInitialSnapshot(scope, undefined))
  if (initial === undefined || !('input' in initial)) return undefined
  const probe = (type: string) => tryCall(() => logic.transition(initial, { type, data: true }, scope))
  if ('_subscription' in initial) return probe('xstate.observable.next')?.context ? 'observable' : 'event-observable'
  return probe('xstate.promise.resolve')?.status === 'done' ? 'promise' : 'callback'
}

function tryCall<T>(call: () => T): T | undefined {
  try {
    return call()
  } catch {
    return undefined
  }
}

const statusCharts = new Map<string, AnyStateMachine>()

/** Returns the statechart that diagrams show for an actor: its machine, or else a chart of its `status`. */
export function getStatechart(logic: AnyActorLogic): AnyStateMachine {
  if (isMachine(logic)) return logic
  const id = `${getAsyncKind(logic) ?? 'transition'}-actor`
  const chart =
    statusCharts.get(id) ??
    createMachine({
      id,
      initial: 'active',
      states: { active: { on: { done: 'done', error: 'error' } }, done: { type: 'final' }, error: { type: 'final' } },
    })
  statusCharts.set(id, chart)
  return chart
}
