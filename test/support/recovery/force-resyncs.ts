/** Forces the work that upstream repeats periodically, and that the simulator skips because it would change nothing. */

import type { Address } from '#actor-model/contract'
import type { ControllerContext, ControllerDefinition, RequeueDelayElapsedEvent } from '#client/controller/definition'
import { cloudControllers } from '#machines/cloud/cloud-controller-manager/index'
import { kubeletActor } from '#protocol/kubelet'
import type { Cluster } from '#runtime/cluster/cluster'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { listClusterControllers } from '#runtime/cluster-state/topology/controllers'

/**
 * Makes every component but the kubelet sync all of its objects, without restarting it. No time passes, so run the
 * cluster for a few seconds afterwards. A sync may record Events, as that of a load balancer does.
 */
export function forceResyncs(cluster: Cluster): void {
  for (const address of listSubscribers(cluster)) cluster.faults.inject({ kind: 'resync', address })
  // Many handlers ignore an update without changes, so the work queues get their keys directly.
  for (const { descriptor } of [...listClusterControllers(cluster.options), ...cloudControllers])
    if ('mapToKeys' in descriptor) enqueueAllKeys(cluster, descriptor as ControllerDefinition)
}

const listActors = ({ system }: Cluster, machine: string): readonly Address[] =>
  system.addresses.filter((address) => system.machineId(address) === machine)

function listSubscribers(cluster: Cluster): readonly Address[] {
  const { system } = cluster
  const subscribers = listActors(cluster, 'reflector')
    .flatMap((reflector) => readContext<'reflector'>(system, reflector)?.subscribers ?? [])
    .map(({ to }) => to)
  return [...new Set(subscribers)].filter((address) => {
    const process = system.incarnation(address)?.process
    return process !== undefined && !kubeletActor.matches(process)
  })
}

/** Enqueues the keys that the controller would sync at its start. */
function enqueueAllKeys(cluster: Cluster, controller: ControllerDefinition): void {
  const { system } = cluster
  for (const address of listActors(cluster, `${controller.name}-controller`)) {
    const { view } = system.peek(address)?.context as ControllerContext
    if (controller.caches.some(({ resource }) => view[resource] === undefined)) continue
    const keys = new Set(controller.initialKeys?.(view))
    for (const { resource } of controller.caches)
      for (const [key, current] of view[resource]?.objects.entries() ?? []) {
        const addition = { key, previous: undefined, current }
        for (const request of controller.mapToKeys(resource, addition, view, system.options.environment))
          keys.add(typeof request === 'string' ? request : request.key)
      }
    for (const key of keys) {
      const event: RequeueDelayElapsedEvent = { type: 'key.due', key }
      system.send(address, event, system.incarnation(address)?.process)
    }
  }
}
