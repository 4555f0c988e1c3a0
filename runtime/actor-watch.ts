/** Reads and follows one actor from outside the simulation, up to its end. */

import type { AnyMachineSnapshot, AnyStateMachine, Subscription } from 'xstate'
import type { ActorSighting } from './actor-reads.ts'
import { watchActor } from './actor-system/lifecycle.ts'
import type { ActorSystem } from './actor-system.ts'
import type { CompiledSnapshot } from './compile/compile.ts'
import type { Address } from './contract.ts'
import type { ActorSnapshot } from './logic.ts'
import { withSynchronousErrors } from './observable.ts'
import { getStatechart } from './xstate/actor-kind.ts'
import { isXStateSnapshot } from './xstate/step.ts'

/** The latest snapshot of an actor, with the status and error that XState would give it. */
export interface ActorReading {
  readonly snapshot: ActorSnapshot
  readonly status: string
  readonly error?: unknown
}

export interface ActorFollower {
  /** Called during each step of the actor, including its start. */
  readonly onSeen: (actor: ActorSighting) => void
  /** @param after The result of the actor's own step, or undefined if something else has ended it. */
  readonly onStep: (reading: ActorReading, after: ActorSnapshot | undefined) => void
  readonly onEnd?: ((reading: ActorReading) => void) | undefined
}

/** Returns the actor that is running at an address, and makes the system keep the snapshot with which it ends. */
export function findActor({ internals }: ActorSystem, address: Address): ActorSighting | undefined {
  const actor = internals.actors.get(address)
  if (actor === undefined) return undefined
  watchActor(internals, actor.incarnation)
  return { address, incarnation: actor.incarnation, snapshot: actor.snapshot }
}

export function readActor(system: ActorSystem, actor: ActorSighting): ActorReading {
  const running = findActor(system, actor.address)
  if (running?.incarnation !== actor.incarnation) return readEndedActor(getFinalSnapshot(system, actor))
  // A strict system throws an actor's exception to its caller, and leaves the actor as it was.
  const final = getFinalSnapshot(system, running)
  const isUnchanged = final.value === running.snapshot.value && final.context === running.snapshot.context
  return toReading(isUnchanged ? final : running.snapshot)
}

export const getFinalSnapshot = ({ internals }: ActorSystem, { incarnation, snapshot }: ActorSighting): ActorSnapshot =>
  internals.watchedActors?.get(incarnation) ?? snapshot

export function readEndedActor(final: ActorSnapshot): ActorReading {
  const reading = toReading(final)
  return reading.status === 'active' ? { ...reading, status: 'stopped' } : reading
}

/** Returns the statechart of a snapshot from any engine, or undefined if the actor threw while it started. */
export function findSnapshotMachine(snapshot: ActorSnapshot): AnyStateMachine | undefined {
  if (isXStateSnapshot(snapshot)) return getStatechart(snapshot.identity.logic ?? snapshot.xstate.machine)
  if ('configuration' in snapshot) return (snapshot as CompiledSnapshot).configuration.nodes[0]?.machine
  return (snapshot as AnyMachineSnapshot).machine
}

function toReading(snapshot: ActorSnapshot): ActorReading {
  // The system counts a user's actor that has finished as active, so that it is retained.
  const { status, error } = isXStateSnapshot(snapshot) && snapshot.status === 'active' ? snapshot.xstate : snapshot
  return { snapshot, status, error }
}

/**
 * Follows the actor at an address, or else the first that starts there, until it ends. The follower is called once a step
 * has had all its effects, so that the children which it spawned are running.
 */
export function followActor(system: ActorSystem, locate: () => Address, follower: ActorFollower): Subscription {
  const address = locate()
  const role = address.slice(0, address.indexOf('/') + 1)
  let actor = findActor(system, address)
  let unreported: ActorSnapshot | undefined
  let isSubscribed = true
  const stopObserving = system.observers.trace.subscribe(({ to }, { after, incarnation }) => {
    if (after === undefined || incarnation === undefined) return
    const isFollowed = actor === undefined ? to.startsWith(role) && to === locate() : incarnation === actor.incarnation
    if (!isFollowed) return
    actor = { address: to, incarnation, snapshot: after }
    unreported = after
    watchActor(system.internals, incarnation)
    follower.onSeen(actor)
  })
  const stopReporting = system.observers.afterStep.subscribe(() => {
    if (actor === undefined || !isSubscribed) return
    const reading = readActor(system, actor)
    const hasEnded = reading.status !== 'active'
    const after = unreported
    unreported = undefined
    try {
      if (hasEnded || after !== undefined) withSynchronousErrors(() => follower.onStep(reading, after))
    } finally {
      if (hasEnded && isSubscribed) {
        unsubscribe()
        withSynchronousErrors(() => follower.onEnd?.(reading))
      }
    }
  })
  function unsubscribe(): void {
    isSubscribed = false
    stopObserving()
    stopReporting()
  }
  return { unsubscribe }
}
