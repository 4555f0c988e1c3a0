/** The `platform-60` row: a cluster with many applications, whose cost per step grows with its Services and nodes. */
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

const APPLICATIONS_PER_NODE = 2.5

function createApplication(name: string) {
  const metadata = { name, namespace: 'default' }
  const labels = { app: name }
  const container = {
    name: 'main',
    image: `shop/${name}:1`,
    ports: [{ containerPort: 80 }],
    resources: { requests: { cpu: '10m', memory: '16Mi' } },
    readinessProbe: { httpGet: { port: 80 } },
    livenessProbe: { httpGet: { port: 80 } },
  }
  const template = { metadata: { labels }, spec: { containers: [container] } }
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas: 3, selector: { matchLabels: labels }, template },
    },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
  ]
}

/** Boots `nodes` kubelets in three zones, installs the applications, and loses one zone for ten minutes. */
export function runPlatform(nodes: number): Cluster {
  const cluster = createCluster({ nodes, zones: 3, capacity: { cpu: '32', memory: '256Gi', pods: '110' } })
  const names = Array.from({ length: nodes * APPLICATIONS_PER_NODE }, (_, i) => `app-${i}`)
  cluster.apply(names.flatMap(createApplication))
  cluster.waitForReady({ within: '3h' })
  cluster.faults.inject({ kind: 'zone-outage', zone: 'zone-b', duration: '10m' })
  cluster.run('10m')
  cluster.run('2m')
  cluster.waitForReady()
  return cluster
}
