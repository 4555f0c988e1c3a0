/** Booted clusters that the tests of faults fork. */
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

function forksOf(options: Parameters<typeof createCluster>[0]): () => Cluster {
  let base: Cluster | undefined
  return () => {
    base ??= createCluster(options)
    return base.fork()
  }
}

export const forkCluster = forksOf({ nodes: 1 })
export const forkCloudCluster = forksOf({ nodes: 2, zones: 2, cloud: 'aws' })
export const forkBalancedCluster = forksOf({ nodes: 1, controlPlanes: 3 })

export const GENERATED = { owner: 'generated' } as const
export const listPartitions = ({ system }: Cluster) => [...system.internals.network.partitions.keys()].sort()
export const getHost = ({ system }: Cluster, name = 'node-1') => system.internals.hosts.get(name)
export const getIncarnation = ({ system }: Cluster, address: string) =>
  system.internals.actors.get(address)?.incarnation.startSeq
export const hasCondition = (cluster: Cluster, type: string) =>
  cluster.node('node-1').object?.status?.conditions?.find((condition) => condition.type === type)?.status === 'True'
