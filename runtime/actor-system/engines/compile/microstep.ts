/**
 * Computes the context-independent part of a microstep: the ordered actions and the next active states. Ports
 * `microstep` from XState 5.33.3, which follows https://www.w3.org/TR/scxml/#microstepProcedure.
 */
import type { AnyStateNode, EventObject } from 'xstate'
import {
  createDoneStateEvent,
  getHistoryNodes,
  type HistoryValue,
  isAtomicStateNode,
  isDescendant,
  isInFinalState,
  type StateTransition,
} from '#actor-model/base/state-nodes'
import { computeEntrySet } from '../../statechart/entry-set.ts'
import { getTransitionDomain } from '../../statechart/targets.ts'

export interface ActiveStates {
  /** The active states, in the order in which they became active. */
  readonly nodes: readonly AnyStateNode[]
  readonly history: HistoryValue
}

export interface Microstep {
  /** The exit, transition and entry actions in order, followed by all remaining exit actions if the machine is done. */
  readonly actions: readonly unknown[]
  readonly to: ActiveStates
  readonly entered: ReadonlySet<AnyStateNode>
  /** Internal events, processed one at a time once no `always` transition is enabled. */
  readonly doneEvents: readonly EventObject[]
  readonly done: boolean
  /** Whether the active states or history values changed. */
  readonly moved: boolean
}

export function computeMicrostep(from: ActiveStates, enabled: readonly StateTransition[]): Microstep {
  const transitions = removeConflictingTransitions(enabled, from)
  const exited = computeExitSet(transitions, from).sort((a, b) => b.order - a.order)
  const history = recordHistory(exited, from)
  const active = new Set(from.nodes.filter((node) => !exited.includes(node)))
  const exits = [...exited.flatMap(({ exit }) => exit), ...transitions.flatMap(({ actions }) => actions)]
  return enterStates(from, exits, history, active, transitions)
}

/** Computes the microstep that enters a machine's initial states. */
export function computeInitialMicrostep(root: AnyStateNode): Microstep {
  const initialTransition: StateTransition = {
    source: root,
    target: getInitialStateNodes(root),
    reenter: true,
    actions: [],
  }
  return enterStates({ nodes: [root], history: {} }, [], {}, new Set([root]), [initialTransition])
}

function enterStates(
  from: ActiveStates,
  precedingActions: readonly unknown[],
  history: HistoryValue,
  active: Set<AnyStateNode>,
  transitions: readonly StateTransition[],
): Microstep {
  // Like XState, use the history values as updated by this microstep's exits.
  const { entered, byDefault } = computeEntrySet(transitions, history)
  const actions = [...precedingActions]
  const completion: Completion = { doneEvents: [], completed: new Set(), done: false }
  for (const node of [...entered].sort((a, b) => a.order - b.order)) {
    active.add(node)
    actions.push(...node.entry)
    if (byDefault.has(node)) actions.push(...node.initial.actions)
    if (node.type === 'final') completeAncestors(node, active, completion)
  }
  const { doneEvents, done } = completion
  const unchanged = history === from.history && areSameNodes(from.nodes, active)
  const nodes = [...active]
  if (done) actions.push(...nodes.sort((a, b) => b.order - a.order).flatMap(({ exit }) => exit))
  return { actions, to: unchanged ? from : { nodes, history }, entered, doneEvents, done, moved: !unchanged }
}

interface Completion {
  readonly doneEvents: EventObject[]
  readonly completed: Set<AnyStateNode>
  done: boolean
}

/**
 * Raises done events for a final state's parent and each parallel ancestor that it completes. At the root, the machine
 * is done.
 */
function completeAncestors(final: AnyStateNode, active: ReadonlySet<AnyStateNode>, completion: Completion): void {
  const { doneEvents, completed } = completion
  const { parent } = final
  let ancestor = parent?.type === 'parallel' ? parent : parent?.parent
  if (parent?.type === 'compound') doneEvents.push(createDoneStateEvent(parent))
  while (ancestor?.type === 'parallel' && !completed.has(ancestor) && isInFinalState(active, ancestor)) {
    completed.add(ancestor)
    doneEvents.push(createDoneStateEvent(ancestor))
    ancestor = ancestor.parent
  }
  if (ancestor === undefined) completion.done = true
}

function getInitialStateNodes(node: AnyStateNode): AnyStateNode[] {
  if (node.type === 'compound') return [node, ...getInitialStateNodes(node.initial.target[0] as AnyStateNode)]
  if (node.type !== 'parallel') return [node]
  return [
    node,
    ...Object.values(node.states).flatMap((child) => (child.type === 'history' ? [] : getInitialStateNodes(child))),
  ]
}

/** Resolves transitions whose exit sets overlap: one from a descendant state wins, and otherwise the earlier one. */
export function removeConflictingTransitions(
  enabled: readonly StateTransition[],
  from: ActiveStates,
): StateTransition[] {
  const filtered = new Set<StateTransition>()
  for (const transition of enabled) {
    const exits = new Set(computeExitSet([transition], from))
    const conflicts = [...filtered].filter((other) => computeExitSet([other], from).some((node) => exits.has(node)))
    if (!conflicts.every(({ source }) => isDescendant(transition.source, source))) continue
    for (const conflict of conflicts) filtered.delete(conflict)
    filtered.add(transition)
  }
  return [...filtered]
}

function computeExitSet(transitions: readonly StateTransition[], { nodes, history }: ActiveStates): AnyStateNode[] {
  const exited = new Set<AnyStateNode>()
  for (const transition of transitions) {
    if (transition.target === undefined || transition.target.length === 0) continue
    const domain = getTransitionDomain(transition, history)
    if (transition.reenter && transition.source === domain) exited.add(domain)
    for (const node of nodes) if (isDescendant(node, domain)) exited.add(node)
  }
  return [...exited]
}

/** Returns the history values after the given states are exited. */
function recordHistory(exited: readonly AnyStateNode[], { nodes, history }: ActiveStates): HistoryValue {
  const changed: Record<string, readonly AnyStateNode[]> = {}
  for (const parent of exited) {
    for (const { id, history: kind } of getHistoryNodes(parent)) {
      changed[id] = nodes.filter((node) =>
        kind === 'deep' ? isAtomicStateNode(node) && isDescendant(node, parent) : node.parent === parent,
      )
    }
  }
  return Object.keys(changed).length === 0 ? history : { ...history, ...changed }
}

const areSameNodes = (before: readonly AnyStateNode[], now: ReadonlySet<AnyStateNode>): boolean =>
  before.length === now.size && before.every((node) => now.has(node))
