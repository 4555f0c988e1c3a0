/** Resolves the targets and domains of transitions, including history states. */
import type { AnyStateNode } from 'xstate'
import {
  findLeastCommonAncestor,
  type HistoryValue,
  isDescendant,
  type StateTransition,
} from '#actor-model/base/state-nodes'

export interface HistoryDefaultTransition {
  readonly target: readonly AnyStateNode[]
}

/** Returns the targets of a history state whose parent has never been exited. */
export function resolveHistoryDefaultTransition(node: AnyStateNode): HistoryDefaultTransition {
  const parent = node.parent as AnyStateNode
  const target: unknown = (node.config as { target?: unknown }).target
  if (target !== undefined) return { target: [target].flat().map((path) => resolveStatePath(parent, path as string)) }
  return parent.type === 'parallel' ? { target: [parent] } : (parent.initial as unknown as HistoryDefaultTransition)
}

function resolveStatePath(parent: AnyStateNode, path: string): AnyStateNode {
  if (path.startsWith('#')) return parent.machine.getStateNodeById(path) as AnyStateNode
  let node = parent
  for (const key of path.split('.')) {
    // As in XState, a leading dot means the parent itself.
    if (key === '') return node
    node = node.states[key] as AnyStateNode
  }
  return node
}

/** Returns the targets with each history state replaced by its recorded or default states. */
export function getEffectiveTargetStates(
  targets: readonly AnyStateNode[] | undefined,
  history: HistoryValue,
): AnyStateNode[] {
  const effective = (targets ?? []).flatMap((node): readonly AnyStateNode[] => {
    if (node.type !== 'history') return [node]
    return history[node.id] ?? getEffectiveTargetStates(resolveHistoryDefaultTransition(node).target, history)
  })
  return [...new Set(effective)]
}

/** Returns the state that contains all states a transition exits and enters, or undefined if it reenters the root. */
export function getTransitionDomain(
  { source, target, reenter }: StateTransition,
  history: HistoryValue,
): AnyStateNode | undefined {
  const targets = getEffectiveTargetStates(target, history)
  if (!reenter && targets.every((node) => node === source || isDescendant(node, source))) return source
  const common = findLeastCommonAncestor([...targets, source])
  return common !== undefined || reenter ? common : (source.machine.root as AnyStateNode)
}
