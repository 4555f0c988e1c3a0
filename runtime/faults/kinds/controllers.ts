/**
 * Lets a fault stop or restart one controller, such as `job-controller`, while the rest of its controller manager keeps
 * running. The manager's statechart has no event for that, so these functions end and spawn the controller's actors on
 * the manager's behalf.
 */

import { type Address, stop } from '#actor-model/contract'
import type { InformerCacheChanged } from '#protocol/cache'
import { performAs } from '#runtime/actor-system/fault-operations'
import { type ControllerInstance, isLeader } from '#runtime/cluster-state/names/component-instances'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import type { FaultAnnouncement } from '../announcement.ts'
import { afterLastFault, type FaultEffect } from '../definition.ts'
import { isRunning } from '../targets.ts'
import { listInformers } from './caches.ts'

/**
 * Keeps a controller down, as `--controllers=-NAME` does. A manager starts all its controllers whenever it becomes the
 * leader, so the effect ends this one again in that same step, before any informer has told it of an object.
 */
export const planControllerStop = (address: Address, controller: ControllerInstance): FaultEffect => ({
  target: `stop ${address}`,
  apply: (cluster) => stopController(cluster, address, controller),
  revert: afterLastFault((cluster) => startController(cluster, address, controller)),
  keptBy: { address, restore: (cluster) => endActors(cluster, controller) },
})

export const planControllerRestart = (address: Address, controller: ControllerInstance): FaultEffect => ({
  target: `restart ${address}`,
  apply(cluster) {
    stopController(cluster, address, controller)
    startController(cluster, address, controller)
  },
})

function stopController(cluster: ClusterHosts, address: Address, controller: ControllerInstance): void {
  announce(cluster, 'stop', address)
  endActors(cluster, controller)
}

/** The client ends too, because it would go on to send the requests that its rate limit has queued. */
function endActors({ system }: ClusterHosts, { manager, actors }: ControllerInstance): void {
  const effects = actors.map(({ address }) => stop(address))
  performAs(system, manager, effects, system.internals.cause)
}

function startController(cluster: ClusterHosts, address: Address, { manager, actors }: ControllerInstance): void {
  const { system } = cluster
  announce(cluster, 'start', address)
  // A manager that is down or stands by starts the controller by itself when it becomes the leader.
  if (!isLeader(system, manager) || isRunning(cluster, address)) return
  for (const actor of actors) system.operate({ op: 'spawn', ...actor, parent: manager })
  // As in client-go, a handler that joins a running informer gets an addition for every object in its cache.
  for (const { resource, cache, subscribers, hasSynced } of listInformers(cluster)) {
    if (!hasSynced || !subscribers.some(({ to }) => to === address)) continue
    const deltas = cache.objects.entries().map(([key, current]) => ({ key, previous: undefined, current }))
    const event: InformerCacheChanged = { type: 'cache.changed', resource, cache, deltas, isInitialList: true }
    // From outside the process, the list would have a latency, and could arrive after a newer change.
    system.send(address, event, manager)
  }
}

function announce({ system }: ClusterHosts, verb: 'stop' | 'start', controller: Address): void {
  const text = `${verb} ${controller}`
  const event: FaultAnnouncement = { type: 'announce', faultId: 0, isEnd: verb === 'start', text, controller }
  system.operate({ op: 'fault', event })
}
