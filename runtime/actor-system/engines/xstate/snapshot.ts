/** What the runtime keeps of a user's XState actor between its steps. */
import type { AnyActorLogic, AnyEventObject, AnyMachineSnapshot, EventObject } from 'xstate'
import type { Address } from '#actor-model/contract'
import type { TakenMicrostep } from '../../statechart/taken-microstep.ts'
import type { ActorSnapshot, MachineStepResult, StepEnvironment } from '../logic.ts'
import type { ActorStubs } from '../stub-types.ts'
import type { ActorReference } from './actor-reference.ts'

/** An actor's place in its tree of invoked and spawned actors. */
export interface ActorIdentity {
  readonly self: ActorReference
  readonly root: Address
  readonly parent?: ActorReference
  readonly systemId?: string | undefined
  readonly syncSnapshot?: boolean | undefined
  /** Keeps a finished actor in the system, so that its output can be read. */
  readonly retained: boolean
  /** The names by which a stub or a handle selects the actor. */
  readonly names: readonly string[]
  /** The stubs of the whole tree. */
  readonly stubs?: ActorStubs | undefined
  /** What the actor runs, unless that is a machine. */
  readonly logic?: AnyActorLogic | undefined
}

/** The error with which a child of an actor has ended. */
export interface ChildError {
  readonly childId: string
  /** The child's name in `setup`, or else its ID. */
  readonly childName: string
  readonly error: unknown
  readonly atMs: number
  /** Whether a later child with the same ID has finished without an error. */
  readonly hasSucceededSince: boolean
}

export interface XStateActorSnapshot extends ActorSnapshot {
  readonly xstate: AnyMachineSnapshot
  readonly identity: ActorIdentity
  /** The number of children that the actor has created. */
  readonly childCount: number
  /** The number of random numbers that the actor has drawn. */
  readonly drawCount: number
  /** The children that the actor has started and not stopped. */
  readonly children: readonly ActorIdentity[]
  /** Only reports read this. */
  readonly lastError?: ChildError | undefined
  /** The events that the last step emitted. */
  readonly emitted: readonly EventObject[]
}

export const isXStateSnapshot = (snapshot: ActorSnapshot | undefined): snapshot is XStateActorSnapshot =>
  snapshot !== undefined && 'xstate' in snapshot

export function findXStateSnapshot(
  environment: Pick<StepEnvironment, 'actors'> | undefined,
  address: Address,
): XStateActorSnapshot | undefined {
  const snapshot = environment?.actors.get(address)?.snapshot
  return isXStateSnapshot(snapshot) ? snapshot : undefined
}

export interface XStateStepResult extends MachineStepResult {
  readonly transitions: readonly object[]
  readonly microsteps: readonly TakenMicrostep[]
}

/** The input of a child's spawn effect. As in XState, the parent's step has already computed the child's first step. */
export class ChildInput {
  readonly input: unknown
  /** The field is private, so that a trace record in JSON does not contain the child's snapshot and stubs. */
  readonly #firstStep: XStateStepResult

  constructor(input: unknown, firstStep: XStateStepResult) {
    this.input = input
    this.#firstStep = firstStep
  }

  get firstStep(): XStateStepResult {
    return this.#firstStep
  }
}

/** The timer event of a delayed `sendTo`. */
export const DELAYED_SEND = 'xstate.delayedSend'
export const STOP_EVENT = 'xstate.stop'

/** Returns the event for `onDone`, `onError` or `onSnapshot` of the actor's parent. */
export function toParentEvent(
  { self: { id }, syncSnapshot }: ActorIdentity,
  snapshot: AnyMachineSnapshot,
): AnyEventObject | undefined {
  if (snapshot.status === 'done') return { type: `xstate.done.actor.${id}`, actorId: id, output: snapshot.output }
  if (snapshot.status === 'error') return { type: `xstate.error.actor.${id}`, actorId: id, error: snapshot.error }
  // Logic can withhold a snapshot. A parent would take that of a watch without a list to mean that nothing exists.
  if ('isSilent' in snapshot && snapshot.isSilent) return undefined
  return syncSnapshot && snapshot.status === 'active' ? { type: `xstate.snapshot.${id}`, snapshot } : undefined
}
