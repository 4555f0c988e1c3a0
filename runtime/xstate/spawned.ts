/** Finds the actors that a test has started with `spawn`. */
import type { ActorSystem } from '../actor-system.ts'
import { readEndedActor } from '../actor-watch.ts'
import type { Address } from '../contract.ts'
import { isXStateSnapshot } from './snapshot.ts'

/** Lists the spawned actors, without their children. With `status`, only those whose handles report it. */
export function listSpawnedActors(system: ActorSystem, status?: 'active' | 'stopped'): Address[] {
  return [...system.internals.incarnations.keys()].filter((address) => {
    const running = system.snapshot(address)
    const snapshot = running ?? system.finalSnapshot(address)
    if (!isXStateSnapshot(snapshot) || !snapshot.identity.retained) return false
    return status === undefined || status === (running ? snapshot.xstate : readEndedActor(snapshot)).status
  })
}
