/** Names the place in a user's statechart from which a request or a timer comes. */

import type { AnyMachineSnapshot } from 'xstate'
import type { Address } from '#actor-model/contract'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { type ActorIdentity, findXStateSnapshot, isXStateSnapshot } from '#runtime/actor-system/engines/xstate/snapshot'
import { ANONYMOUS_MACHINE } from '#runtime/actor-system/observation/taken-transitions'
import { getActiveStates } from '#runtime/actor-system/statechart/xstate-internals'

/**
 * Names the chain of invocations from a spawned actor down to `address`. The name has no host and no ID that is chosen at
 * run time, so replicas share it, and so do the children that a machine spawns for each of its objects.
 */
export function nameInvocation(system: ActorSystem, address: Address): string {
  const snapshot = system.peek(address) ?? system.peekFinal(address)
  // `fromWatch` and `runKubectl` send their requests through a built-in machine, whose address extends theirs.
  if (!isXStateSnapshot(snapshot))
    return address.includes('/') ? nameInvocation(system, address.slice(0, address.lastIndexOf('/'))) : ''
  const { identity, xstate } = snapshot
  if (identity.parent === undefined) {
    const isNamed = identity.logic === undefined && xstate.machine.id !== ANONYMOUS_MACHINE
    return isNamed ? xstate.machine.id : (system.machineId(address) ?? address)
  }
  const parentAddress = identity.parent.actorAddress
  const parent = findXStateSnapshot(system.internals, parentAddress)
  const place = parent === undefined ? '' : nameChild(parent.xstate, identity)
  return `${nameInvocation(system, parentAddress)} > ${place}`
}

/** Two states may invoke the same logic, and even give it the same ID. A spawned child is known only by its logic. */
function nameChild(parent: AnyMachineSnapshot, { self, names }: ActorIdentity): string {
  const state = getActiveStates(parent).find(({ invoke }) => invoke.some(({ id }) => id === self.id))
  if (state !== undefined) return `${state.id} ${self.id}`
  return names.findLast((name) => Object.hasOwn(parent.machine.implementations.actors, name)) ?? ''
}
