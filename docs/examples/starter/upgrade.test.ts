import { type Cluster, createCluster } from 'kube-orrery'
import { testModel } from 'kube-orrery/vitest'
import { createMachine } from 'xstate'

const manifests = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      containers:
        - name: shop
          image: nginx:1.26
          readinessProbe: { httpGet: { port: 80 } }
          # The pod keeps serving until every node has removed it from the Service.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec: { selector: { app: shop }, ports: [{ port: 80 }] }`

function runs(cluster: Cluster, image: string): boolean {
  const { rolledOut, activePods } = cluster.deployment('shop')
  return rolledOut && activePods.length === 2 && activePods.every((pod) => pod.image === image)
}

testModel({
  machine: createMachine({
    id: 'upgrade',
    initial: 'old',
    states: { old: { on: { release: 'new' } }, new: { on: { rollBack: 'old' } } },
  }),
  setup() {
    const cluster = createCluster({ nodes: 2 })
    cluster.apply(manifests)
    cluster.waitForReady()
    return { cluster, requests: cluster.traffic('http://shop') }
  },
  events: {
    release: ({ cluster }) => cluster.kubectl.setImage('deployment/shop', { shop: 'nginx:1.27' }),
    rollBack: ({ cluster }) => cluster.kubectl.rolloutUndo('deployment/shop'),
  },
  states: {
    old: ({ cluster }) => runs(cluster, 'nginx:1.26'),
    new: ({ cluster }) => runs(cluster, 'nginx:1.27'),
  },
  always: { 'no request fails': ({ requests }) => requests.failed === 0 },
})
