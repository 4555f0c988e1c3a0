/**
 * Explains why a model lacks a state of its machine. A model is the graph of the snapshots that a search has reached by
 * trying events. `SearchLog` records what that search has tried, and `explainUnreachedStates` derives a reason such as:
 * In "closed", on "lock", the guard "has key" was never true.
 */

import type { AnyStateMachine, AnyStateNode } from 'xstate'
import {
  formatStatePath,
  listStateNodes,
  listTransitions,
  type TransitionInfo,
} from '#runtime/actor-system/statechart/coverage'
import { getActiveStates } from '#runtime/actor-system/statechart/xstate-internals'
import { type ModelNode, matchesEventType } from './step.ts'

/** What a search has tried, including the steps that are not in its graph. */
export class SearchLog {
  /** The states that were entered, and the transitions that were taken. */
  readonly visited = new Set<object>()
  /** The types of the events that arrived in each state, and of those on which a step from that state threw. */
  readonly received = new Map<AnyStateNode, Set<string>>()
  readonly thrown = new Map<AnyStateNode, Set<string>>()
  /** The options that have excluded a step. */
  readonly limits = new Set<'maxDepth' | 'maxStates' | 'stopWhen' | 'filterEvents'>()
  readonly impureGuards = new Set<string>()

  addStep({ states, transitions, receipts, impureGuards }: ModelNode): void {
    for (const guard of impureGuards) this.impureGuards.add(guard)
    for (const state of states) this.visited.add(state)
    for (const transition of transitions) this.visited.add(transition)
    for (const { type, activeStates } of receipts) addEventType(this.received, activeStates, type)
  }

  addException({ snapshot }: ModelNode, type: string): void {
    addEventType(this.thrown, getActiveStates(snapshot), type)
  }
}

function addEventType(types: Map<AnyStateNode, Set<string>>, states: readonly AnyStateNode[], type: string): void {
  for (const state of states) types.set(state, (types.get(state) ?? new Set<string>()).add(type))
}

/** Returns the reason for each of the `unreached` states, by its name. */
export function explainUnreachedStates(
  machine: AnyStateMachine,
  unreached: readonly string[],
  log: SearchLog,
): Record<string, string> {
  const states = listStateNodes(machine)
  const transitions = states.flatMap(listTransitions)
  const missing = states.slice(1).filter((state) => unreached.includes(formatStatePath(state)))
  return Object.fromEntries(missing.map((state) => [formatStatePath(state), explainState(state, transitions, log)]))
}

function explainState(state: AnyStateNode, transitions: readonly TransitionInfo[], log: SearchLog): string {
  const limits = log.limits.size === 0 ? [] : [`The search was limited by ${[...log.limits].sort().join(' and ')}.`]
  if (log.visited.has(state)) return ['A path to it was found, but is not in the model.', ...limits].join(' ')
  const parent = state.parent as AnyStateNode
  if (!log.visited.has(parent)) return `Its parent "${formatStatePath(parent)}" was not reached.`
  const obstacles = transitions
    .filter(({ source, targets }) => !isWithin(source, state) && targets.some((target) => isWithin(target, state)))
    .map((transition) => explainTransition(transition, transitions, log))
  if (parent.initial.target.includes(state))
    obstacles.push(`It is the initial state of "${formatStatePath(parent)}", which was only entered at other states.`)
  if (obstacles.length === 0) return 'No transition from another state has it as a target.'
  const exceptions = log.thrown.size === 0 ? [] : ['Steps that threw were skipped.']
  return [...new Set(obstacles), ...limits, ...exceptions].join(' ')
}

function explainTransition(transition: TransitionInfo, all: readonly TransitionInfo[], log: SearchLog): string {
  const { source, event, guard, definition } = transition
  const name = `"${formatStatePath(source)}"`
  if (!log.visited.has(source)) return `It follows ${name}, which was not reached.`
  const hasEvent = (types: Iterable<string> = []) => [...types].some((type) => matchesEventType(event, type))
  if (hasEvent(log.thrown.get(source))) return `In ${name}, a step on "${event}" threw.`
  if (event !== '' && !hasEvent(log.received.get(source))) return `In ${name}, no "${event}" event arrived.`
  const place = event === '' ? `In ${name}` : `In ${name}, on "${event}"`
  if (Reflect.get(definition, 'guard') === undefined) return `${place}, another transition always took precedence.`
  const subject = guard === undefined ? 'the guard' : `the guard "${guard}"`
  const hasRival = all.some((other) => log.visited.has(other.definition) && mayPrecede(other, transition, all))
  return `${place}, ${subject} was ${hasRival ? 'false, or another transition took precedence' : 'never true'}.`
}

/** Whether XState can select `other` although the guard of `transition` would pass. */
function mayPrecede(other: TransitionInfo, transition: TransitionInfo, all: readonly TransitionInfo[]): boolean {
  const { source, event } = transition
  if (!matchesEventType(event, other.event) && !matchesEventType(other.event, event)) return false
  if (other.source === source) return other.event !== event || all.indexOf(other) < all.indexOf(transition)
  let ancestor = source
  while (!isWithin(other.source, ancestor)) ancestor = ancestor.parent as AnyStateNode
  return ancestor === source || ancestor.type === 'parallel'
}

export const isWithin = (state: AnyStateNode | undefined, ancestor: AnyStateNode): boolean =>
  state !== undefined && (state === ancestor || isWithin(state.parent, ancestor))
