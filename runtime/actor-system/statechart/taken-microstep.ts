/** The microsteps of a step, which every engine reports in the same form. */
import type { EventObject, StateValue } from 'xstate'
import type { StateTransition } from '#actor-model/base/state-nodes'

/** As in XState, an event that enables no transition has a microstep, and entering the initial states has none. */
export interface TakenMicrostep {
  readonly event: EventObject
  readonly transitions: readonly StateTransition[]
  /** The state after the microstep, which may be transient. */
  readonly snapshot: { readonly value: StateValue; readonly context: unknown; readonly status: string }
}
