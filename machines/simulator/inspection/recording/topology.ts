import { DEFAULT_NODE_POOL } from '#cluster-core/options/cloud-options'
import { readCloud } from '#cluster-core/queries/cloud-view'
import { readEtcdMembership } from '#cluster-core/queries/etcd-status'
import { type ClusterHosts, listWorkers } from '#cluster-core/topology/node-membership'
import type { EtcdMemberContext } from '#control-plane/etcd/context'
import { getMemberName } from '#control-plane/etcd/membership/identity'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ActorStepSnapshots } from '#runtime/actor-system/trace'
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

/** Reads the hosts, etcd members, load balancers and active faults of a cluster. */
export function readTopology(cluster: ClusterHosts, leavingHosts: ReadonlySet<string>): Omit<TopologySnapshot, 'step'> {
  const topology = readSystemTopology(cluster.system)
  const { instances, loadBalancers } = readCloud(cluster.system)
  const instanceStates = new Map(instances.map(({ name, instanceType, state }) => [name, `${instanceType} ${state}`]))
  const workers = new Map(listWorkers(cluster).map((worker) => [worker.name, worker]))
  const etcdMembers = readEtcdMembership(cluster.system, cluster.options).map(({ id, isLearner }) => ({
    host: getMemberName(id),
    isLearner,
  }))
  return {
    ...topology,
    ...(etcdMembers.length > 0 && { etcdMembers }),
    hosts: topology.hosts.map((host) => {
      const { zone, pool } = workers.get(host.name) ?? {}
      const poolText = pool !== undefined && pool.name !== DEFAULT_NODE_POOL && `pool ${pool.name}`
      const placement = [zone, poolText, instanceStates.get(host.name)].filter(Boolean).join(' · ')
      return {
        ...host,
        ...(placement && { placement }),
        ...(leavingHosts.has(host.name) && { isRemoved: true, hasLeft: true }),
      }
    }),
    cni: cluster.options.cni,
    loadBalancers,
  }
}

/** Whether a step of an etcd member has changed its member list. */
export function changesEtcdMembers({ before, after }: ActorStepSnapshots): boolean {
  const [previous, next] = [before, after].map((each) => each?.context as EtcdMemberContext | undefined)
  return previous?.replica.membership !== next?.replica.membership
}
