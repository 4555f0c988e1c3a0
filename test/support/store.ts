/** An online store of twelve services, for the inspector's map. */
import { createCluster } from '#runtime/cluster/create'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import type { RecordedTrace } from '#runtime/inspection/trace/trace'

const CALLS: Readonly<Record<string, readonly string[]>> = {
  frontend: ['cart', 'checkout', 'recommendations', 'ads'],
  checkout: ['cart', 'payment', 'shipping', 'email', 'product-catalog'],
  recommendations: ['product-catalog'],
  cart: ['redis'],
  payment: ['currency'],
  'product-catalog': ['catalog-db'],
  ads: [],
  shipping: [],
  email: [],
  currency: [],
  redis: [],
  'catalog-db': [],
}

const INGRESS = `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: store }
spec: { defaultBackend: { service: { name: frontend, port: { number: 80 } } } }`

const createManifests = (name: string): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec: { containers: [{ name: app, image: store/${name}-app, ports: [{ containerPort: 80 }] }] }
---
apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec: { selector: { app: ${name} }, ports: [{ port: 80 }] }`

/** Traces requests that fail along frontend → cart → redis, because Redis is scaled to zero. */
export function traceStoreOutage(): RecordedTrace {
  const images = Object.entries(CALLS).map(([name, callees]) => ({
    image: `store/${name}-app`,
    dependsOn: callees.map((callee) => `http://${callee}`),
  }))
  const cluster = createCluster({ nodes: 3, images })
  cluster.apply([INGRESS, ...Object.keys(CALLS).map(createManifests)].join('\n---'))
  cluster.waitForReady({ stableFor: '2s' })
  return recordTrace(cluster, () => {
    cluster.traffic('http://frontend', { perSecond: 1 })
    cluster.kubectl('scale deployment/redis --replicas=0')
    cluster.run('8s')
  })
}
