/** Tells the kinds of XState actor logic apart, without calling the function that a user passed to `fromPromise` etc. */

import { type AnyActorLogic, type AnyStateMachine, createMachine } from 'xstate'
import { getAsyncKind } from '../../statechart/xstate-internals.ts'
import { findOtherXStateVersion } from '../../statechart/xstate-version.ts'

/** Checks the shape, because the logic may come from another copy of XState 5. */
export function isActorLogic(logic: unknown): logic is AnyActorLogic {
  if (typeof logic !== 'object' || logic === null) return false
  return 'getInitialSnapshot' in logic && 'transition' in logic && findOtherXStateVersion(logic) === undefined
}

export const isMachine = (logic: unknown): logic is AnyStateMachine => isActorLogic(logic) && 'root' in logic

const declaredKinds = new WeakMap<AnyActorLogic, string>()

/** Names a kind of custom logic. Traces then show its actors as `<kind>-actor`, under their names in `setup`. */
export function withLogicKind<Logic extends AnyActorLogic>(kind: string, logic: Logic): Logic {
  declaredKinds.set(logic, kind)
  return logic
}

/** Returns a kind such as `promise`, or undefined for a machine and for a user's custom logic. */
export const findLogicKind = (logic: AnyActorLogic): string | undefined =>
  getAsyncKind(logic) ?? declaredKinds.get(logic)

const statusCharts = new Map<string, AnyStateMachine>()

/** Returns the statechart that diagrams show for an actor: its machine, or else a chart of its `status`. */
export function getStatechart(logic: AnyActorLogic): AnyStateMachine {
  if (isMachine(logic)) return logic
  const id = `${findLogicKind(logic) ?? 'transition'}-actor`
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
