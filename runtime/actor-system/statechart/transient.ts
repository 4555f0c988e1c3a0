/** Finds the states that a machine only passes through. No guard or action is run. */
import type { AnyStateNode, EventObject } from 'xstate'
import {
  createDoneStateEvent,
  getChildStates,
  getProperAncestors,
  isDescendant,
  type StateTransition,
} from '#actor-model/base/state-nodes'
import { getActionOrGuardName } from './coverage.ts'
import { computeEntrySet } from './entry-set.ts'
import { getTransitionDomain } from './targets.ts'

/**
 * Returns whether a state is always left in the step that enters it, so that no snapshot shows it. The way out is an
 * `always` transition, the `onDone` of a final state's parent, or an event that the state raises on entry. The result
 * is false if every way out has a guard, unless the state declares `meta: { transient: true }`.
 */
export function isAlwaysTransient(node: AnyStateNode): boolean {
  if (node.parent === undefined || node.type === 'history' || canEndMachine(node)) return false
  if (node.meta?.transient === true) return true
  if (node.type === 'compound') return getChildStates(node).every(isAlwaysTransient)
  if (node.type === 'parallel') return getChildStates(node).some(isAlwaysTransient)

  const sources = [node, ...getProperAncestors(node, undefined)]
  const leaves = (transition: StateTransition): boolean => leavesState(transition, node)
  // After an assignment, XState evaluates the eventless transitions again, so the step cannot end with one.
  const eventless = sources.flatMap(({ always = [] }) => always)
  if (mustTake(eventless, (transition) => leaves(transition) || assignsContext(transition))) return true
  return listRaisedEventTypes(node).some((type) => {
    const candidates = sources.flatMap(({ transitions }) => transitions.get(type) ?? [])
    return mustTake(candidates, leaves)
  })
}

/** A machine that is done takes no more transitions, so its last snapshot shows the final state. */
function canEndMachine(node: AnyStateNode): boolean {
  const aboveParent = getProperAncestors(node, undefined).slice(1)
  return node.type === 'final' && aboveParent.every(({ type }) => type === 'parallel')
}

/** Returns whether one of the candidates is taken whatever their guards say, and satisfies `predicate`. */
function mustTake(
  candidates: readonly StateTransition[],
  predicate: (transition: StateTransition) => boolean,
): boolean {
  for (const transition of candidates) {
    if (!predicate(transition)) return false
    if (transition.guard === undefined) return true
  }
  return false
}

function leavesState(transition: StateTransition, node: AnyStateNode): boolean {
  if (!transition.target?.length) return false
  const isExited = isDescendant(node, getTransitionDomain(transition, {}))
  return isExited && !computeEntrySet([transition], {}).entered.has(node)
}

/** The fields that XState's action creators put on their functions. */
interface BuiltInAction {
  readonly type?: string
  readonly event?: Partial<EventObject>
  readonly delay?: unknown
}

const resolveAction = ({ machine }: AnyStateNode, action: unknown): BuiltInAction =>
  (machine.implementations.actions[getActionOrGuardName(action) ?? ''] ?? action) as BuiltInAction

const assignsContext = ({ source, actions }: StateTransition): boolean =>
  actions.some((action) => resolveAction(source, action).type === 'xstate.assign')

function listRaisedEventTypes(node: AnyStateNode): string[] {
  const types: string[] = []
  for (const action of node.entry) {
    const { type, event, delay } = resolveAction(node, action)
    if (type === 'xstate.raise' && delay === undefined && event?.type !== undefined) types.push(event.type)
  }
  if (node.type === 'final' && node.parent?.type === 'compound') types.push(createDoneStateEvent(node.parent).type)
  return types
}
