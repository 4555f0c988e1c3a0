import { DEFAULT_NODE_POOL } from '#cluster-core/options/cloud-options'
import { readCloud } from '#cluster-core/queries/cloud-view'
import { type ClusterHosts, listWorkers } from '#cluster-core/topology/node-membership'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { TopologySnapshot } from '../trace/trace.ts'

/** Reads the hosts and active faults of an actor system. */
export function readSystemTopology(system: ActorSystem): Omit<TopologySnapshot, 'step'> {
  const { hosts, network, paused } = system.internals
  return {
    hosts: [...hosts].map(([name, { up, removed }]) => ({ name, isUp: up, ...(removed && { isRemoved: true }) })),
    partitions: [...network.partitions.keys()].map((link) => link.split('>') as [string, string]),
    pausedProcesses: [...paused.keys()],
  }
}

/** Reads the hosts, load balancers and active faults of a cluster. */
export function readTopology(cluster: ClusterHosts): Omit<TopologySnapshot, 'step'> {
  const topology = readSystemTopology(cluster.system)
  const { instances, loadBalancers } = readCloud(cluster.system)
  const instanceStates = new Map(instances.map(({ name, instanceType, state }) => [name, `${instanceType} ${state}`]))
  const workers = new Map(listWorkers(cluster).map((worker) => [worker.name, worker]))
  return {
    ...topology,
    hosts: topology.hosts.map((host) => {
      const { zone, pool } = workers.get(host.name) ?? {}
      const poolText = pool !== undefined && pool.name !== DEFAULT_NODE_POOL && `pool ${pool.name}`
      const placement = [zone, poolText, instanceStates.get(host.name)].filter(Boolean).join(' · ')
      return { ...host, ...(placement && { placement }) }
    }),
    loadBalancers,
  }
}
