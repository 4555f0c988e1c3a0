import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster, createNodesReadyCondition, waitForApiServer } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { listFakeNodeNames, listWorkerHosts } from '#runtime/cluster-state/topology/topology'

/** Like `createCluster`, but the seed also varies the boot, and with it the leaders and the phases of timers. */
export function bootWithSeed(options: ClusterOptions): Cluster {
  const cluster = createCluster({ ...options, ready: false })
  const nodes = [...listWorkerHosts(cluster.options), ...listFakeNodeNames(cluster.options)]
  cluster.runUntil(createNodesReadyCondition(cluster, nodes))
  if (nodes.length === 0) waitForApiServer(cluster)
  return cluster
}
