/**
 * Records an assumption when a fault reaches behaviour that the simulator does not model, so that the report can say
 * that a real cluster may react differently. There are three cases: a controller that would detect its stale cache, a
 * leader that would hand over at a graceful shutdown, and a container whose writes to a full disk are not simulated.
 */

import { type Address, getAddressHost } from '#actor-model/contract'
import { recordSimulatorAssumption, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { type Feature, isEnabled, resolveFeatures } from '#api/versions/features'
import { kubeControllerManagerActor } from '#client/leader-election/leader-elected-process'
import { listFullDiskGaps, recordContainerSimulationGap } from '#machines/container/assumptions'
import { isMainProcessRunning } from '#machines/container/container-context'
import { performAs } from '#runtime/actor-system/fault-operations'
import { isLeader } from '#runtime/cluster-state/names/component-instances'
import { getRole } from '#runtime/cluster-state/names/component-name'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { isRunning } from './targets.ts'

/** A replay injects the fault again, so its assumption must not become a recorded operation. */
function record({ system }: ClusterHosts, actor: Address, use: SimulationGapOccurrence): void {
  performAs(system, actor, [recordSimulatorAssumption(use)], system.internals.cause)
}

/** The caches whose staleness a controller detects if the gate is on. */
const CONSISTENCY_GATES: readonly (readonly [gate: Feature, resources: readonly string[]])[] = [
  ['StaleControllerConsistencyDaemonSet', ['pods', 'daemonsets.apps']],
  ['StaleControllerConsistencyJob', ['pods', 'jobs.batch']],
  ['StaleControllerConsistencyReplicaSet', ['pods', 'replicasets.apps']],
  ['StaleControllerConsistencyStatefulSet', ['pods', 'statefulsets.apps']],
  ['StaleControllerConsistencyHPA', ['horizontalpodautoscalers.autoscaling']],
]

/** @param watcher An actor from which a fault keeps watch events. */
export function reportStaleController(cluster: ClusterHosts, watcher: Address): void {
  const { system, options } = cluster
  const manager = kubeControllerManagerActor.at(getAddressHost(watcher))
  // A controller manager watches the API server of its own host.
  const stale = getRole(watcher) === 'kube-apiserver' ? system.addresses : [watcher]
  for (const address of stale) {
    if (system.machineId(address) !== 'reflector' || system.incarnation(address)?.process !== manager) continue
    const resource = readContext<'reflector'>(system, address)?.resource ?? ''
    const features = resolveFeatures(options)
    if (CONSISTENCY_GATES.some(([gate, resources]) => resources.includes(resource) && isEnabled(features, gate)))
      record(cluster, address, { feature: 'stale-controller', object: 'kube-controller-manager', field: resource })
  }
}

/** @param host A host that is about to shut down gracefully. */
export function reportMissingHandover(cluster: ClusterHosts, host: string): void {
  for (const role of ['etcd', 'kube-scheduler']) {
    if (!isLeader(cluster.system, `${role}/${host}`)) continue
    const hasSuccessor = cluster.system.hosts.some((other) => other !== host && isRunning(cluster, `${role}/${other}`))
    if (hasSuccessor)
      record(cluster, `${role}/${host}`, { feature: 'leader-handover', object: `Node/${host}`, field: role })
  }
}

/** @param host A host whose disk is being filled. A container that starts later reports the assumption itself. */
export function reportUnsimulatedWriters({ system }: ClusterHosts, host: string): void {
  for (const address of system.addresses) {
    if (system.machineId(address) !== 'container' || getAddressHost(address) !== host) continue
    const container = readContext<'container'>(system, address)
    if (container === undefined || !isMainProcessRunning(container)) continue
    const notes = recordContainerSimulationGap(container.config, listFullDiskGaps(container))
    if (notes.length > 0) performAs(system, address, notes, system.internals.cause)
  }
}
