/** The seeded choices from which a kind of fault draws its fields. */

import { deriveRandom } from '#actor-model/contract'
import { parseQuantityValue } from '#api/meta/quantity'
import type { Node } from '#protocol/objects'
import { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { listCurrentControlPlanes } from '#runtime/cluster-state/topology/control-planes'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import type { RandomChoices } from './definition.ts'
import { listWorkerNames } from './targets.ts'

export function createRandomChoices(cluster: ClusterHosts, seed: number): RandomChoices {
  const pick = <T>(label: string, options: readonly T[]): T => options[deriveRandom(seed, label) % options.length] as T
  const workers = listWorkerNames(cluster)
  const host = pick('host', [...listCurrentControlPlanes(cluster.system, cluster.options), ...workers])
  const peer = pick(
    'other',
    cluster.system.hosts.filter((other) => other !== host),
  )
  const findNode = (name: string) =>
    new ObjectReader(cluster.system, cluster.options).find('nodes', name) as Node | undefined
  const getCapacity: RandomChoices['getCapacity'] = (node, resource) =>
    parseQuantityValue(findNode(node)?.status?.capacity?.[resource] ?? '0')
  return { pick, pods: { random: deriveRandom(seed, 'pods') }, host, peer, workers, cluster, getCapacity }
}
