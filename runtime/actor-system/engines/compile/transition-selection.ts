/** Precomputed lookup of the transitions that can fire in a state configuration, innermost state first. */

import type { AnyStateNode, EventObject } from 'xstate'
import { getProperAncestors, isAtomicStateNode, type StateTransition } from '#actor-model/base/state-nodes'
import { currentEventDeliveryMetadata } from '#actor-model/contract'
import type { CompiledImplementations, UntypedMachineContext } from './operations.ts'
import type {
  SelectedTransitions,
  TransitionCandidate,
  TransitionSelector,
  TransitionSelectorsByEvent,
} from './plan.ts'

const NONE: readonly never[] = []
const createSelector = (parts: Partial<TransitionSelector>): TransitionSelector => ({
  exclusive: undefined,
  regions: NONE,
  fallback: NONE,
  chains: NONE,
  empty: emptySelection(),
  ...parts,
})
const emptySelection = (): SelectedTransitions => ({ transitions: NONE, next: new Map(), plan: undefined })

/** Creates a configuration's selectors lazily, because most of the event types that it handles never arrive. */
export function createEventTransitionSelectors(
  root: AnyStateNode,
  nodes: readonly AnyStateNode[],
  operations: CompiledImplementations,
): TransitionSelectorsByEvent {
  const cache = new Map<string, TransitionSelector>()
  const build = (type: string): TransitionSelector | undefined => {
    if (nodes.some(({ transitions }) => transitions.has(type)))
      cache.set(type, buildSelector(root, type, new Set(nodes), operations))
    return cache.get(type)
  }
  return { get: (type) => cache.get(type) ?? build(type) }
}

function buildSelector(
  node: AnyStateNode,
  type: string,
  active: ReadonlySet<AnyStateNode>,
  operations: CompiledImplementations,
): TransitionSelector {
  const transitions = (node.transitions.get(type) ?? []) as unknown as readonly StateTransition[]
  const ownCandidates = transitions.map((transition) => toCandidate(transition, operations))
  const children = Object.values(node.states).filter((child) => active.has(child))
  const regions = children.map((child) => buildSelector(child, type, active, operations)).filter(hasCandidates)
  const [only] = regions
  if (only === undefined) return createSelector({ exclusive: ownCandidates })
  if (regions.length > 1) return createSelector({ regions, fallback: ownCandidates })
  if (only.exclusive !== undefined) return createSelector({ exclusive: [...only.exclusive, ...ownCandidates] })
  return createSelector({ regions: only.regions, fallback: [...only.fallback, ...ownCandidates] })
}

const hasCandidates = ({ exclusive, regions }: TransitionSelector): boolean =>
  regions.length > 0 || (exclusive ?? NONE).length > 0

/** Builds the selector for `always` transitions, or returns undefined if no active state has one. */
export function createAlwaysTransitionSelector(
  nodes: readonly AnyStateNode[],
  operations: CompiledImplementations,
): TransitionSelector | undefined {
  const candidatesByNode = new Map(nodes.map((node) => [node, listAlwaysCandidates(node, operations)]))
  const chains = nodes
    .filter(isAtomicStateNode)
    .map((node) =>
      [node, ...getProperAncestors(node, undefined)].flatMap((ancestor) => candidatesByNode.get(ancestor) ?? NONE),
    )
    .filter((chain) => chain.length > 0)
  if (chains.length === 0) return undefined
  return chains.length === 1
    ? createSelector({ exclusive: chains[0] as TransitionCandidate[] })
    : createSelector({ chains })
}

const listAlwaysCandidates = (
  node: AnyStateNode,
  operations: CompiledImplementations,
): readonly TransitionCandidate[] =>
  ((node.always ?? NONE) as unknown as readonly StateTransition[]).map((transition) =>
    toCandidate(transition, operations),
  )

function toCandidate(transition: StateTransition, operations: CompiledImplementations): TransitionCandidate {
  const guard = transition.guard === undefined ? undefined : operations.guard(transition.guard)
  return { guard: guard?.run, guardOn: guard?.on, transition, plan: undefined }
}

/** Returns the first candidate that is unguarded or whose guard is true. */
export function findEnabledTransition(
  candidates: readonly TransitionCandidate[],
  context: UntypedMachineContext,
  event: EventObject,
): TransitionCandidate | undefined {
  for (let i = 0; i < candidates.length; i++) {
    const candidate = candidates[i] as TransitionCandidate
    const { guard, guardOn } = candidate
    if (guardOn !== undefined && guardOn !== event.type) continue
    if (guard === undefined || guard(context, event, currentEventDeliveryMetadata)) return candidate
  }
  return undefined
}

/** Selects all transitions that fire together in one microstep. */
export function selectTransitions(
  selector: TransitionSelector,
  context: UntypedMachineContext,
  event: EventObject,
): SelectedTransitions {
  return selector.chains.length > 0
    ? selectOnChains(selector, context, event)
    : selectInRegions(selector, selector.empty, context, event)
}

function selectInRegions(
  selector: TransitionSelector,
  before: SelectedTransitions,
  context: UntypedMachineContext,
  event: EventObject,
): SelectedTransitions {
  let selection = before
  for (const region of selector.regions) selection = selectInRegions(region, selection, context, event)
  if (selection !== before) return selection
  const candidate = findEnabledTransition(selector.exclusive ?? selector.fallback, context, event)
  return candidate === undefined ? before : extendSelection(before, candidate)
}

function selectOnChains(
  selector: TransitionSelector,
  context: UntypedMachineContext,
  event: EventObject,
): SelectedTransitions {
  let selection = selector.empty
  for (const chain of selector.chains) {
    const candidate = findEnabledTransition(chain, context, event)
    if (candidate !== undefined && !selection.transitions.includes(candidate.transition))
      selection = extendSelection(selection, candidate)
  }
  return selection
}

function extendSelection(before: SelectedTransitions, candidate: TransitionCandidate): SelectedTransitions {
  let next = before.next.get(candidate)
  if (next === undefined) {
    next = { ...emptySelection(), transitions: [...before.transitions, candidate.transition] }
    before.next.set(candidate, next)
  }
  return next
}
