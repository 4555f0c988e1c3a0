import { scenario } from 'kube-orrery'

/** A request takes 100 ms of CPU, so a pod with half a core serves five per second. */
const images = [{ image: 'shop/api', cpuPerRequest: '100ms', readyAfter: '5s' }]

const createApp = (name: string, livenessProbe: string) => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  replicas: 2
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      containers:
        - name: api
          image: shop/api
          resources: { limits: { cpu: 500m } }
          startupProbe: { httpGet: { port: 80 }, periodSeconds: 1, failureThreshold: 30 }
          livenessProbe: { httpGet: { port: 80 }, ${livenessProbe} }
---
apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec: { selector: { app: ${name} }, ports: [{ port: 80 }] }
`

const autoscaler = `
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: repaired }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: repaired }
  minReplicas: 2
  maxReplicas: 5
  metrics: [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 50 } } }]
`

export default scenario(
  'liveness probes turn an overload into an outage',
  { nodes: 2, metricsServer: true, images },
  ({ cluster, apply, waitForReady, traffic, run, assert }) => {
    const send = (name: string, perSecond: number, seconds: number) =>
      traffic(`http://${name}`, { perSecond, requests: perSecond * seconds, timeout: '20s' })
    apply(createApp('fragile', 'periodSeconds: 3, timeoutSeconds: 1, failureThreshold: 2'))
    apply(createApp('repaired', 'periodSeconds: 20, timeoutSeconds: 15, failureThreshold: 3'))
    apply(autoscaler)
    waitForReady()
    run('2s')
    cluster.note('Each Service can serve 10 requests per second, and gets 4.')
    send('fragile', 4, 15)
    send('repaired', 4, 15)
    run('15s')

    cluster.note('The load rises to 12. Probes now wait behind requests.')
    const fragile = send('fragile', 12, 80)
    const repaired = send('repaired', 12, 80)
    run('81s')
    assert.ok(fragile.failed > fragile.succeeded, 'most requests fail, although only one in six is too many')
    assert.equal(repaired.failed, 0)
    assert.ok(cluster.deployment('repaired').readyReplicas > 2)
  },
)
