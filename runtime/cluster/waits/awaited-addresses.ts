/** Notes the Ingresses and Services whose external address a test has needed. Nothing in the simulation depends on it. */

import { formatObjectId, type SimulatorAssumption } from '#api/assumptions/assumption'
import type { ApiObject, Service } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { isMissingAddress } from '#runtime/cluster-state/queries/assumptions'
import { getClusterObservers } from '#runtime/faults/observers'

export function lacksAddress(object: ApiObject): boolean {
  const { kind, spec, status } = object as Service
  const needsAddress = object.kind === 'Ingress' || (kind === 'Service' && spec?.type === 'LoadBalancer')
  return needsAddress && !status?.loadBalancer?.ingress?.length
}

/** @param objects What a wait or a request was for. Those that need no address, or have one, are ignored. */
export function noteAwaitedAddresses(system: ActorSystem, objects: readonly ApiObject[]): void {
  for (const object of objects)
    if (lacksAddress(object))
      getClusterObservers(system).awaitedAddresses.add(formatObjectId(object.kind, object.metadata))
}

/** Sets `isAwaited` in the assumptions about the addresses that were needed. */
export function markAwaitedAddresses(
  system: ActorSystem,
  assumptions: readonly SimulatorAssumption[],
): SimulatorAssumption[] {
  const { awaitedAddresses } = getClusterObservers(system)
  return assumptions.map((each) =>
    isMissingAddress(each) && awaitedAddresses.has(each.object) ? { ...each, isAwaited: true } : each,
  )
}
