/**
 * Describes the present state of a cluster's control plane in the form of a trace, which is normally the record of a
 * whole run. A report can then find outages, such as a scheduler without a leader, with the functions that read traces,
 * and needs no replay of the run.
 */

import { getAddressHost } from '#actor-model/contract'
import {
  cloudControllerManagerActor,
  kubeControllerManagerActor,
  kubeSchedulerActor,
} from '#client/leader-election/leader-elected-process'
import { getCloudProvider } from '#runtime/cluster-state/options/cloud-options'
import { listCurrentApiServers, listCurrentEtcdMembers } from '#runtime/cluster-state/topology/control-planes'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { listActiveStatePaths } from '#runtime/diagrams/statechart/model'
import { ClusterTrace } from '../trace/trace.ts'
import { createChunkLists } from './chunk-lists.ts'
import { readTopology } from './topology.ts'

/** Lists the address and the machine of each process that the control plane should be running. */
function listExpectedProcesses({ system, options }: ClusterHosts): (readonly [address: string, machine: string])[] {
  const members = listCurrentEtcdMembers(system, options)
  const servers = listCurrentApiServers(system, options)
  const elected = options.apiOnly ? [] : [kubeControllerManagerActor, kubeSchedulerActor]
  if (!options.apiOnly && getCloudProvider(options) !== undefined) elected.push(cloudControllerManagerActor)
  const replicas = elected.flatMap((actor) => servers.map((server) => actor.at(getAddressHost(server))))
  return [
    ...members.map((address) => [address, 'etcd'] as const),
    ...servers.map((address) => [address, 'kube-apiserver'] as const),
    ...replicas.map((address) => [address, 'leading-process'] as const),
  ]
}

/**
 * Returns a trace that has only the topology, and the present state of each process of the control plane. Its last step
 * has them all. Unlike a `TraceRecorder`, it reads no objects, so every failed command can afford it.
 */
export function snapshotControlPlane(cluster: ClusterHosts): ClusterTrace {
  const { system } = cluster
  const lists = createChunkLists()
  for (const [id, [address, machine]] of listExpectedProcesses(cluster).entries()) {
    const host = getAddressHost(address)
    lists.actors.push({ address, machine, host, process: address, component: machine, parent: -1, firstStep: 0 })
    const snapshot = system.peek(address)
    if (snapshot === undefined) lists.stops.push([id, 0])
    const states = snapshot === undefined ? [] : listActiveStatePaths(snapshot.value)
    lists.templates.push({ label: '', states, transitions: [], isRequest: false, isBackground: false })
    lists.steps.push([system.now, id, -1, 0, id])
  }
  lists.topologies.push({ step: 0, ...readTopology(cluster, new Set()) })
  const { seed, epochMs } = system.options
  return new ClusterTrace().append({ firstStep: 0, seed, epochMs, isCluster: true, ...lists })
}
