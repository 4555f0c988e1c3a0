import { readdirSync, readFileSync } from 'node:fs'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'

export const IN_SHOP = { namespace: 'shop' }
const deployed = new Map<string, Cluster>()

/** Returns a fork of a cluster on which the shop is ready. It has no dependencies, so that a request tests one path. */
export function deployShop(options: ClusterOptions = {}): Cluster {
  const key = JSON.stringify(options)
  const cluster = deployed.get(key) ?? createCluster(options)
  if (!deployed.has(key)) {
    for (const file of readdirSync('docs/examples/shop'))
      cluster.apply(readFileSync(`docs/examples/shop/${file}`, 'utf8').replace(/dependsOn: [^"]*/, ''))
    cluster.waitForReady({ stableFor: 0 })
    cluster.run('5s')
    deployed.set(key, cluster)
  }
  return cluster.fork()
}

export function applyInShop(cluster: Cluster, kind: 'Service' | 'NetworkPolicy', name: string, spec: object): void {
  const apiVersion = kind === 'Service' ? 'v1' : 'networking.k8s.io/v1'
  cluster.apply(JSON.stringify({ apiVersion, kind, metadata: { name, ...IN_SHOP }, spec }))
  cluster.run('3s')
}

export function findShopPod(
  cluster: Cluster,
  app: string,
): { name: string; node: string; ip: string; otherNode: string } {
  const pod = cluster.get('pods', { namespace: 'shop' }).find(({ metadata }) => metadata.labels?.['app'] === app)
  const node = pod?.spec.nodeName ?? ''
  return {
    name: pod?.metadata.name ?? '',
    node,
    ip: pod?.status?.podIP ?? '',
    otherNode: node === 'node-1' ? 'node-2' : 'node-1',
  }
}
