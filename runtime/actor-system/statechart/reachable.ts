/** Static reachability analysis of a machine's states, assuming that every guard can be true. */
import type { AnyStateNode } from 'xstate'
import { getOwnTransitions } from '#actor-model/base/state-nodes'
import { resolveHistoryDefaultTransition } from './targets.ts'

/** Returns the states reachable from the initial state, including history states. */
export function findReachableStates(root: AnyStateNode): ReadonlySet<AnyStateNode> {
  const reached = new Set<AnyStateNode>()
  const stack = [root]
  for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
    if (reached.has(node)) continue
    reached.add(node)
    stack.push(...getImpliedStates(node), ...getOwnTransitions(node).flatMap(({ target }) => target ?? []))
  }
  return reached
}

/**
 * Returns the states that become active together with `node`: its parent and its initial child, regions or history
 * default.
 */
function getImpliedStates(node: AnyStateNode): readonly AnyStateNode[] {
  const parents = node.parent === undefined ? [] : [node.parent]
  if (node.type === 'history') return [...parents, ...resolveHistoryDefaultTransition(node).target]
  if (node.type === 'parallel')
    return [...parents, ...Object.values(node.states).filter(({ type }) => type !== 'history')]
  return node.type === 'compound'
    ? [...parents, ...(node.initial.target as unknown as readonly AnyStateNode[])]
    : parents
}
