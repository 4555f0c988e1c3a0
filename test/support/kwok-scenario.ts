/** A scenario with kwok fake nodes: deploys and scales a workload, crashes kwok, and deletes the workload. */
import { type Cluster, type ClusterOptions, createCluster } from '#runtime/public-api/index'

/** Runs the scenario. `onCreate` receives the cluster before simulated time advances. */
export function runKwokScenario(options: ClusterOptions, onCreate: (cluster: Cluster) => void): Cluster {
  const cluster = createCluster({ nodes: 0, fakeNodes: 3, ready: false, ...options })
  onCreate(cluster)
  cluster.runUntil(({ revision }) => revision > 0 && cluster.node('kwok-node-2').ready, { within: '1m' })
  cluster.apply(WEB)
  cluster.runUntil(() => cluster.deployment('web').available, { within: '1m' })
  cluster.kubectl.scale('deployment/web', 2)
  cluster.run('15s')
  cluster.faults.crash('kwok/kwok')
  cluster.run('70s')
  cluster.kubectl.delete('deployment/web')
  cluster.run('5s')
  return cluster
}

const WEB = `
  apiVersion: apps/v1
  kind: Deployment
  metadata: { name: web }
  spec:
    replicas: 9
    selector: { matchLabels: { app: web } }
    template:
      metadata: { labels: { app: web } }
      spec: { containers: [{ name: web, image: nginx }] }
`
