/** Reads and follows one actor from outside the simulation, up to its end. */

import type { AnyMachineSnapshot, AnyStateMachine, Subscription } from 'xstate'
import type { Address } from '#actor-model/contract'
import type { ActorSystem } from '../actor-system.ts'
import { runSubscriber } from '../drivers/rxjs-scheduler.ts'
import type { CompiledSnapshot } from '../engines/compile/compile.ts'
import type { ActorSnapshot } from '../engines/logic.ts'
import { getStatechart } from '../engines/xstate/actor-kind.ts'
import { DELAYED_SEND, isXStateSnapshot } from '../engines/xstate/snapshot.ts'
import { watchActor } from '../processes/lifecycle.ts'
import { isUnpublished } from '../stepping/tree-effects.ts'
import type { ActorSighting } from './actor-reads.ts'

/** The latest snapshot of an actor, with the status and error that XState would give it. */
export interface ActorReading {
  readonly snapshot: ActorSnapshot
  readonly status: string
  readonly error?: unknown
}

export interface ActorFollower {
  /** Called for each step of the actor, including its start. */
  readonly onSeen: (actor: ActorSighting) => void
  /** @param after The result of the actor's own step, or undefined if something else has ended it. */
  readonly onStep: (reading: ActorReading, after: ActorSnapshot | undefined) => void
  /** Returns the callback for this kind of end. Without one, the follower goes on with the actor's successor. */
  readonly findEndCallback?: ((reading: ActorReading) => (() => void) | undefined) | undefined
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

/** Moves an address to the host on which its controller, `role/host`, started last. It stays if none is running. */
export function locateInLeader(system: ActorSystem, address: Address): Address {
  const [role, ownHost = '', ...path] = address.split('/')
  const { isElectionHost } = system.internals.options
  const electionHosts = isElectionHost === undefined ? [] : system.hosts.filter(isElectionHost)
  const getStart = (host: string): number => system.incarnation(`${role}/${host}`)?.startSeq ?? 0
  const leader = electionHosts.reduce((a, b) => (getStart(b) > getStart(a) ? b : a), ownHost)
  return [role, leader, ...path].join('/')
}

/**
 * Follows the actors that `locate` finds, one after another, until the follower is told of an end. The follower is called
 * once a step has had all its effects, so that the children which it spawned are running, and the actors of its
 * tree have handled what it sent.
 */
export function followActor(system: ActorSystem, locate: () => Address, follower: ActorFollower): Subscription {
  system.observers.hasSubscriber = true
  const address = locate()
  const [role, _host, ...path] = address.split('/')
  const prefix = `${role}/`
  const suffix = path.join('/')
  // Whether one of these is the successor is known only after the step, which may start a new leader.
  const candidates = new Map<Address, ActorSighting>()
  let actor = findActor(system, address)
  let hasEnded = actor !== undefined && readActor(system, actor).status !== 'active'
  let unreported: ActorSnapshot | undefined
  let isSubscribed = true
  const stopObserving = system.observers.trace.subscribe(({ to, event }, { after, incarnation }) => {
    if (after === undefined || incarnation === undefined || event.type === DELAYED_SEND) return
    if (!to.startsWith(prefix) || !to.endsWith(suffix)) return
    const sighting = { address: to, incarnation, snapshot: after }
    watchActor(system.internals, incarnation)
    if (incarnation === actor?.incarnation) noteStep(sighting)
    else candidates.set(to, sighting)
  })
  const stopReporting = system.observers.afterStep.subscribe(() => {
    report()
    if (candidates.size === 0) return
    const successor = candidates.get(locate())
    candidates.clear()
    if (successor === undefined) return
    hasEnded = false
    noteStep(successor)
    report()
  })
  function noteStep(sighting: ActorSighting): void {
    actor = sighting
    unreported = sighting.snapshot
    follower.onSeen(sighting)
  }
  function report(): void {
    if (actor === undefined || !isSubscribed) return
    if (isUnpublished(system.internals, actor.snapshot)) return
    const reading = readActor(system, actor)
    const after = unreported
    unreported = undefined
    if (hasEnded && reading.status !== 'active') return
    hasEnded = reading.status !== 'active'
    try {
      if (hasEnded || after !== undefined) runSubscriber(system, () => follower.onStep(reading, after))
    } finally {
      const onEnd = hasEnded && isSubscribed ? follower.findEndCallback?.(reading) : undefined
      if (onEnd !== undefined) {
        unsubscribe()
        runSubscriber(system, onEnd)
      }
    }
  }
  function unsubscribe(): void {
    isSubscribed = false
    stopObserving()
    stopReporting()
  }
  return { unsubscribe }
}
