/** How a non-strict actor system lets a process survive an exception in one of its actors, like Go's `recover`. */
import type { EventObject } from 'xstate'
import type { Address } from './address.ts'
import type { Effect } from './effects.ts'

/** A step that threw. It changed no context and had no effects. */
export interface FailedActorStep {
  readonly self: Address
  /** The id of the actor's machine. */
  readonly machine: string
  /** The actor's context before the step, or its input if it threw while starting. */
  readonly context: unknown
  readonly event: EventObject
  readonly from: Address
  /** The number of the call or stream that the event belongs to, or 0. */
  readonly call: number
  readonly message: string
}

/**
 * Handles an exception thrown by an actor. It must be pure, so that recordings replay.
 *
 * @returns Effects that the actor's process performs instead of crashing, or undefined to let it crash.
 */
export type ActorExceptionHandler = (step: FailedActorStep) => readonly Effect[] | undefined
