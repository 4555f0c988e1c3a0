/**
 * Types for invariants that must hold after each step of an actor. An invariant sees only one step, so checking it
 * costs about as much as the step. Properties that span several actors or a period of time are checked at cluster
 * level.
 */
import type { Address, Effect } from '#actor-model/contract'

/** One transition of one actor, as passed to an invariant. */
export interface ActorTransitionToCheck<Context = unknown> {
  readonly self: Address
  /** Simulated time, in ms. */
  readonly at: number
  readonly from: Address
  readonly event: { readonly type: string }
  /** The context before the step; undefined when the actor starts. */
  readonly before: Context | undefined
  readonly after: Context
  /** The state value before the step; undefined when the actor starts. */
  readonly previousState: unknown
  readonly state: unknown
  readonly effects: readonly Effect[]
}

/** A property that is checked after every step of a machine. */
export interface Invariant<Context> {
  /** The ID of the machine that the invariant applies to. */
  readonly machine: string
  /** The property that must hold, as a present-tense sentence. */
  readonly description: string
  /** Returns a description of the violation, or undefined if the invariant holds. */
  readonly findViolation: (step: ActorTransitionToCheck<Context>) => string | undefined
}
