import type { Cluster } from '#runtime/cluster/cluster'
import { hasTrueCondition } from '#runtime/cluster-state/queries/views'
import { getNodesFromClusterDump } from '#runtime/cluster-state/topology/dump'
import { listWorkers } from '#runtime/cluster-state/topology/node-membership'

const NODE_START_TIMEOUT_MS = 300_000

/** Adds a second node to the zone of `node` if it has only one. Does nothing in a cluster restored from a dump. */
export function addSpareNode(cluster: Cluster, node: string): void {
  const workers = listWorkers(cluster)
  const { pool, zone } = workers.find(({ name }) => name === node) ?? {}
  const isAlone = workers.filter((each) => each.zone === zone).length === 1
  if (!isAlone || getNodesFromClusterDump(cluster.options.objects).size > 0) return
  const name = cluster.addNode({ pool: pool?.name, zone })
  const isReady = () => hasTrueCondition(cluster.reader.find('nodes', name), 'Ready')
  cluster.clock.advance(isReady, { withinMs: NODE_START_TIMEOUT_MS, every: 1_000 })
}
