/** Finds the actors that a test has started with `spawn`. */

import type { Address } from '#actor-model/contract'
import { type ActorSystem, type ExternalOperation, TEST_ADDRESS } from '../actor-system.ts'
import { isXStateSnapshot } from '../engines/xstate/snapshot.ts'
import { findSupervision } from '../processes/supervision.ts'
import { readEndedActor } from './actor-watch.ts'

/** Whether the test itself, and not a subscriber, sends an event to one of its XState actors. */
export function isSendToSpawnedActor(system: ActorSystem, operation: ExternalOperation): boolean {
  if (operation.op !== 'send' || operation.from !== TEST_ADDRESS || operation.isReaction) return false
  return isXStateSnapshot(system.peek(operation.to))
}

/** Whether the test has started the actor with `spawn`. It may have ended since. */
export function isSpawnedActor(system: ActorSystem, address: Address): boolean {
  const snapshot = system.peek(address) ?? system.peekFinal(address)
  return isXStateSnapshot(snapshot) && Boolean(snapshot.identity.retained)
}

/** Lists the spawned actors, without their children. With `status`, only those whose handles report it. */
export function listSpawnedActors(system: ActorSystem, status?: 'active' | 'stopped'): Address[] {
  return [...system.internals.incarnations.keys()].filter((address) => {
    const running = system.peek(address)
    const snapshot = running ?? system.peekFinal(address)
    if (!isXStateSnapshot(snapshot) || !isSpawnedActor(system, address)) return false
    return status === undefined || status === (running ? snapshot.xstate : readEndedActor(snapshot)).status
  })
}

/** Whether the actor was spawned with `standIn: true`. It may have ended since. */
export const isStandInActor = ({ internals }: ActorSystem, address: Address): boolean =>
  findSupervision(internals, address)?.isStandIn === true

/** Returns the address of the spawned actor that is at `address`, or has a descendant there. */
export const getRootAddress = (address: Address): Address => address.split('/', 2).join('/')

/** Lets the owner of an actor system delay a test's event for a process that is down, and will start again. */
export class RestartObserver {
  awaitRestart: ((process: Address) => void) | undefined
}
