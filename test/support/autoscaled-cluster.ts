/** A cluster whose pool grows and shrinks within a minute or two, for tests of explanations and pictures. */
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'

const AUTOSCALED = {
  cloud: 'aws',
  nodePools: [{ name: 'web', size: 1, minSize: 1, maxSize: 2 }],
  autoscalerSettings: {
    scaleDownUnneededTime: '20s',
    scaleDownDelayAfterAdd: '20s',
    unremovableNodeRecheckTimeout: '20s',
  },
} as const satisfies ClusterOptions

/** A Deployment of one replica. A node has 4 CPUs. */
export const requesting = (name: string, cpu: string, pod: object = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name, image: 'nginx', resources: { requests: { cpu } } }], ...pod },
    },
  },
})

/** Returns a cluster whose only node is full with `base` and `peak`. */
export function createFullCluster(options: ClusterOptions = {}): Cluster {
  const cluster = createCluster({ ...AUTOSCALED, ...options })
  cluster.apply([requesting('base', '2500m'), requesting('peak', '1400m')])
  cluster.waitForReady({ stableFor: 0 })
  return cluster
}

/** Starts `hub`, which needs a second node. */
export function grow(cluster: Cluster): void {
  cluster.apply(requesting('hub', '500m'))
  cluster.runUntil((c) => c.deployment('hub').available)
}

/** Makes room for `hub` on the first node, and waits until the second Node is gone. */
export function shrink(cluster: Cluster): void {
  cluster.kubectl('scale deployment/peak --replicas=0')
  cluster.runUntil((c) => c.nodes().length === 1)
}
