/** Lists and names the states and transitions of a machine, which are the units of its coverage. */
import type { AnyStateMachine, AnyStateNode } from 'xstate'
import { listAllStateNodes } from '#actor-model/base/state-nodes'

/** Lists a machine's state nodes, root first, excluding history pseudo-states. */
export function listStateNodes(machine: AnyStateMachine): AnyStateNode[] {
  return listAllStateNodes(machine.root as AnyStateNode).filter(({ type }) => type !== 'history')
}

export interface TransitionInfo {
  readonly definition: object
  readonly source: AnyStateNode
  /** The triggering event type, or `''` for an `always` transition. */
  readonly event: string
  readonly guard: string | undefined
  readonly targets: readonly AnyStateNode[]
  readonly text: string
}

/** Lists the transitions defined directly on a state node, with `always` transitions last. */
export function listTransitions(node: AnyStateNode): TransitionInfo[] {
  const onEvents = [...node.transitions.values()].flat()
  return [...onEvents, ...(node.always ?? [])].map((transition, i) => toTransitionInfo(node, transition, i))
}

type Transition = NonNullable<AnyStateNode['always']>[number]

function toTransitionInfo(source: AnyStateNode, transition: Transition, i: number): TransitionInfo {
  const targets = transition.target ?? []
  const guard = getActionOrGuardName(transition.guard)
  const cause = transition.eventType === '' ? 'always' : `on ${transition.eventType}`
  const targetText = targets.length === 0 ? '' : ` → ${targets.map(formatStatePath).join(', ')}`
  return {
    definition: transition,
    source,
    event: transition.eventType,
    guard,
    targets,
    text: `${formatStatePath(source)}: ${cause}${guard === undefined ? '' : ` [${guard}]`} #${i}${targetText}`,
  }
}

/** Returns the name by which a machine references an action or guard, or undefined for an inline function. */
export function getActionOrGuardName(reference: unknown): string | undefined {
  if (typeof reference === 'string') return reference
  if (typeof reference === 'object' && reference !== null && 'type' in reference) return String(reference.type)
  return undefined
}

/** Formats a state node's path, such as `running.idle`. The root is formatted as its ID. */
export const formatStatePath = (node: AnyStateNode): string => (node.path.length === 0 ? node.id : node.path.join('.'))
