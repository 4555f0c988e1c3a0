import { DEFAULT_NODE_POOL } from '#cluster/options/cloud-options'
import { readCloud } from '#cluster/queries/cloud-view'
import { type ClusterHosts, listWorkers } from '#cluster/topology/node-membership'
import type { TopologySnapshot } from './trace.ts'

/** Reads the hosts, load balancers and active faults of a cluster. */
export function readTopology(cluster: ClusterHosts): Omit<TopologySnapshot, 'step'> {
  const { hosts, network, paused } = cluster.system.internals
  const { instances, loadBalancers } = readCloud(cluster.system)
  const instanceStates = new Map(instances.map(({ name, instanceType, state }) => [name, `${instanceType} ${state}`]))
  const workers = new Map(listWorkers(cluster).map((worker) => [worker.name, worker]))
  return {
    hosts: [...hosts].map(([name, { up, removed }]) => {
      const { zone, pool } = workers.get(name) ?? {}
      const poolText = pool !== undefined && pool.name !== DEFAULT_NODE_POOL && `pool ${pool.name}`
      const placement = [zone, poolText, instanceStates.get(name)].filter(Boolean).join(' · ')
      return { name, isUp: up, ...(removed && { isRemoved: true }), ...(placement && { placement }) }
    }),
    loadBalancers,
    partitions: [...network.partitions.keys()].map((link) => link.split('>') as [string, string]),
    pausedProcesses: [...paused.keys()],
  }
}
