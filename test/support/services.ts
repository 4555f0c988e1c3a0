/** Small applications whose services call each other. */
import { type Cluster, type ClusterOptions, createCluster } from '#runtime/public-api/index'

interface ServiceOptions {
  readonly replicas?: number
  readonly port?: number
  readonly container?: object
  readonly pod?: object
  /** The annotation `orrery.dev/behaviour`. */
  readonly behaviour?: string
}

/** Returns a Deployment of the image `shop/NAME`, and its Service. */
export function createService(
  name: string,
  { replicas = 1, port = 80, container, pod, behaviour }: ServiceOptions = {},
) {
  const labels = { app: name }
  const annotations = behaviour === undefined ? {} : { 'orrery.dev/behaviour': behaviour }
  const containers = [{ name, image: `shop/${name}:1`, ports: [{ containerPort: port }], ...container }]
  const template = { metadata: { labels, annotations }, spec: { containers, ...pod } }
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: { replicas, selector: { matchLabels: labels }, template },
    },
    { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { selector: labels, ports: [{ port }] } },
  ]
}

/** Installs the services one after the other, so that each finds those before it. */
export function deployServices(options: ClusterOptions, ...services: ReturnType<typeof createService>[]): Cluster {
  const cluster = createCluster({ nodes: 2, ...options })
  for (const service of services) {
    cluster.apply(service)
    cluster.waitForReady()
    cluster.run('2s')
  }
  return cluster
}

export const countRestarts = (cluster: Cluster, deployment: string): number =>
  cluster
    .deployment(deployment)
    .pods.reduce((sum, { object: { status } }) => sum + (status?.containerStatuses?.[0]?.restartCount ?? 0), 0)
