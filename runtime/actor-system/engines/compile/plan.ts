/**
 * The types of a compiled machine, which caches what XState would work out again for each event.
 *
 * A `StateConfiguration` is one set of active states. For each event type it has a `TransitionSelector`, which lists
 * the transitions whose guards to try. The chosen transitions have a `MicrostepPlan`: the exit, transition and entry
 * actions in their order, and the next configuration.
 */

import type { EventObject, StateValue } from 'xstate'
import type { StateTransition } from '#actor-model/base/state-nodes'
import type { ActiveStates } from './microstep.ts'
import type { CompiledAction, CompiledGuard } from './operations.ts'

export interface StateConfiguration extends ActiveStates {
  /** Identifies the configuration. The key is stable across runs as long as the machine definition is unchanged. */
  readonly key: string
  readonly value: StateValue
  readonly on: TransitionSelectorsByEvent
  readonly always: TransitionSelector | undefined
}

/** A microstep with its actions and target configuration resolved. */
export interface MicrostepPlan {
  readonly transitions: readonly StateTransition[]
  readonly operations: readonly CompiledAction[]
  readonly to: StateConfiguration
  readonly doneEvents: readonly EventObject[]
  readonly done: boolean
  /** Whether the plan changes the configuration or context, so that `always` transitions must be evaluated again. */
  readonly changesState: boolean
}

export interface TransitionCandidate {
  /** The two fields of the guard are stored here, which saves a load from memory for each guard. */
  readonly guard: CompiledGuard['run'] | undefined
  readonly guardOn: CompiledGuard['on']
  readonly transition: StateTransition
  /** The cached plan for taking only this transition, computed on first use. */
  plan: MicrostepPlan | undefined
}

/** A trie node for a set of simultaneous transitions, so that each combination caches one plan. */
export interface SelectedTransitions {
  readonly transitions: readonly StateTransition[]
  readonly next: Map<TransitionCandidate, SelectedTransitions>
  plan: MicrostepPlan | undefined
}

export interface TransitionSelector {
  /** Set when at most one transition can fire: the first whose guard is true. */
  readonly exclusive: readonly TransitionCandidate[] | undefined
  /** Used when `exclusive` is unset. Each region selects its own transition, and `fallback` applies if none does. */
  readonly regions: readonly TransitionSelector[]
  readonly fallback: readonly TransitionCandidate[]
  /** The `always` candidates from each atomic state up to the root. The chains are evaluated independently. */
  readonly chains: readonly (readonly TransitionCandidate[])[]
  readonly empty: SelectedTransitions
}

/** Maps an event type to its selector, or to undefined if no active state handles it. */
export type TransitionSelectorsByEvent = Pick<ReadonlyMap<string, TransitionSelector>, 'get'>
