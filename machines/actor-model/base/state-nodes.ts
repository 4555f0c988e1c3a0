/** Helpers for the state node hierarchy, ported from `stateUtils` in XState 5.33.3. */
import type { AnyStateNode, EventObject, StateValue } from 'xstate'

/** A transition as parsed by XState. The initial transition goes from the root to all initial states. */
export interface StateTransition {
  readonly source: AnyStateNode
  /** The target states, or undefined for a targetless transition. */
  readonly target: readonly AnyStateNode[] | undefined
  readonly reenter: boolean
  readonly actions: readonly unknown[]
  readonly guard?: unknown
  readonly eventType?: string
}

/** Maps each history state's ID to the states that were active when its parent was last exited. */
export type HistoryValue = Readonly<Record<string, readonly AnyStateNode[]>>

export const isAtomicStateNode = ({ type }: AnyStateNode): boolean => type === 'atomic' || type === 'final'

export const getChildStates = (node: AnyStateNode): AnyStateNode[] =>
  Object.values(node.states).filter(({ type }) => type !== 'history')

export const getHistoryNodes = (node: AnyStateNode): AnyStateNode[] =>
  Object.values(node.states).filter(({ type }) => type === 'history')

/** Returns a node's ancestors from its parent up to, but excluding, `to`. */
export function getProperAncestors(node: AnyStateNode, to: AnyStateNode | undefined): AnyStateNode[] {
  const ancestors: AnyStateNode[] = []
  if (node === to) return ancestors
  for (let ancestor = node.parent; ancestor !== undefined && ancestor !== to; ancestor = ancestor.parent)
    ancestors.push(ancestor)
  return ancestors
}

/** Every node, including the root, counts as a descendant of `undefined`. This lets a reentered root be exited. */
export function isDescendant(node: AnyStateNode, ancestor: AnyStateNode | undefined): boolean {
  let current = node
  while (current.parent !== undefined && current.parent !== ancestor) current = current.parent
  return current.parent === ancestor
}

export function findLeastCommonAncestor([head, ...tail]: readonly AnyStateNode[]): AnyStateNode | undefined {
  return getProperAncestors(head as AnyStateNode, undefined).find((ancestor) =>
    tail.every((node) => isDescendant(node, ancestor)),
  )
}

export function isInFinalState(active: ReadonlySet<AnyStateNode>, node: AnyStateNode): boolean {
  if (node.type === 'compound') return getChildStates(node).some((child) => child.type === 'final' && active.has(child))
  if (node.type === 'parallel') return getChildStates(node).every((child) => isInFinalState(active, child))
  return node.type === 'final'
}

/** The state value of a configuration, frozen because every snapshot in this configuration shares it. */
export function getStateValue(node: AnyStateNode, active: ReadonlySet<AnyStateNode>): StateValue {
  const children = getChildStates(node).filter((child) => active.has(child))
  const only = children[0]
  if (node.type === 'compound' && only !== undefined && isAtomicStateNode(only)) return only.key
  return Object.freeze(Object.fromEntries(children.map((child) => [child.key, getStateValue(child, active)])))
}

/** Lists all state nodes in document order, including the root and history states. */
export function listAllStateNodes(root: AnyStateNode): AnyStateNode[] {
  return [root, ...Object.values(root.states).flatMap(listAllStateNodes)]
}

export function getOwnTransitions(node: AnyStateNode): StateTransition[] {
  return [...[...node.transitions.values()].flat(), ...(node.always ?? [])] as unknown as StateTransition[]
}

export const createDoneStateEvent = (node: AnyStateNode): EventObject =>
  Object.freeze({ type: `xstate.done.state.${node.id}`, output: undefined })
