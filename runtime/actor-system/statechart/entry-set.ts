/** Computes the states that a microstep enters (XState's `computeEntrySet`). */
import type { AnyStateNode } from 'xstate'
import {
  getChildStates,
  getProperAncestors,
  type HistoryValue,
  isDescendant,
  type StateTransition,
} from '#actor-model/base/state-nodes'
import { getEffectiveTargetStates, getTransitionDomain, resolveHistoryDefaultTransition } from './targets.ts'

export interface StateEntrySet {
  readonly entered: Set<AnyStateNode>
  /** The states entered as a target or by default. Their `initial` actions run. */
  readonly byDefault: Set<AnyStateNode>
}

export function computeEntrySet(transitions: readonly StateTransition[], history: HistoryValue): StateEntrySet {
  const entrySet: StateEntrySet = { entered: new Set(), byDefault: new Set() }
  for (const transition of transitions) {
    const { source, target, reenter } = transition
    const domain = getTransitionDomain(transition, history)
    for (const node of target ?? []) {
      if (node.type !== 'history' && (source !== node || source !== domain || reenter)) enterByDefault(node, entrySet)
      addDescendants(node, history, entrySet)
    }
    const reentryDomain = source.parent === undefined && reenter ? undefined : domain
    for (const node of getEffectiveTargetStates(target, history)) {
      const ancestors = getProperAncestors(node, domain)
      if (domain?.type === 'parallel') ancestors.push(domain)
      addAncestors(ancestors, reentryDomain, history, entrySet)
    }
  }
  return entrySet
}

function enterByDefault(node: AnyStateNode, { entered, byDefault }: StateEntrySet): void {
  entered.add(node)
  byDefault.add(node)
}

function addDescendants(node: AnyStateNode, history: HistoryValue, entrySet: StateEntrySet): void {
  if (node.type === 'history') addHistoryTargets(node, history, entrySet)
  else if (node.type === 'parallel') addRegions(node, history, entrySet, enterByDefault)
  else if (node.type === 'compound') {
    const initial = node.initial.target[0] as AnyStateNode
    if (initial.type !== 'history') enterByDefault(initial, entrySet)
    addDescendants(initial, history, entrySet)
    addAncestors(getProperAncestors(initial, node), undefined, history, entrySet)
  }
}

function addHistoryTargets(node: AnyStateNode, history: HistoryValue, entrySet: StateEntrySet): void {
  const parent = node.parent as AnyStateNode
  const fallback = resolveHistoryDefaultTransition(node)
  const historyValue = history[node.id]
  const targets = historyValue ?? fallback.target
  for (const target of targets) {
    entrySet.entered.add(target)
    // XState runs the parent's `initial` actions when a history state falls back to the initial state.
    if (historyValue === undefined && (fallback as unknown) === parent.initial) entrySet.byDefault.add(parent)
    addDescendants(target, history, entrySet)
  }
  for (const target of targets) addAncestors(getProperAncestors(target, parent), undefined, history, entrySet)
}

/** Enters the initial state of each region that has no entered descendant yet. */
function addRegions(
  parallel: AnyStateNode,
  history: HistoryValue,
  entrySet: StateEntrySet,
  enter: (node: AnyStateNode, entrySet: StateEntrySet) => void,
): void {
  for (const region of getChildStates(parallel)) {
    if ([...entrySet.entered].some((node) => isDescendant(node, region))) continue
    enter(region, entrySet)
    addDescendants(region, history, entrySet)
  }
}

function addAncestors(
  ancestors: readonly AnyStateNode[],
  reentryDomain: AnyStateNode | undefined,
  history: HistoryValue,
  entrySet: StateEntrySet,
): void {
  for (const node of ancestors) {
    if (reentryDomain === undefined || isDescendant(node, reentryDomain)) entrySet.entered.add(node)
    // XState does not run `initial` actions for the sibling regions of a target.
    if (node.type === 'parallel') addRegions(node, history, entrySet, enterWithoutInitialActions)
  }
}

const enterWithoutInitialActions = (node: AnyStateNode, { entered }: StateEntrySet): void => {
  entered.add(node)
}
