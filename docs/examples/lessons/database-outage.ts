import { scenario } from 'kube-orrery'

/** The API needs its database to start, for orders and for `/health`, but not for `/live`. */
const images = [
  {
    image: 'shop/api',
    readyAfter: '40s',
    dependsOn: [{ url: 'db:80', paths: ['/orders', '/health'], atStart: true }],
  },
  { image: 'shop/db', readyAfter: '20s' },
]

const createApp = (name: string, image: string, livenessPath: string) => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      containers:
        - name: main
          image: ${image}
          startupProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 60 }
          livenessProbe: { httpGet: { port: 80, path: ${livenessPath} }, periodSeconds: 5 }
---
apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec: { selector: { app: ${name} }, ports: [{ port: 80 }] }
`

export default scenario(
  'a liveness probe that checks the database prolongs its outage',
  { nodes: 1, images },
  ({ cluster, apply, kubectl, waitForReady, traffic, run, assert }) => {
    apply(createApp('db', 'shop/db', '/'))
    waitForReady()
    apply(createApp('fragile', 'shop/api', '/health'))
    apply(createApp('repaired', 'shop/api', '/live'))
    waitForReady()
    const fragile = traffic('http://fragile/orders', { perSecond: 1, requests: 100 })
    const repaired = traffic('http://repaired/orders', { perSecond: 1, requests: 100 })
    cluster.note('Both APIs answer every request.')
    run('10s')

    cluster.note('The database is replaced, which takes 20 s.')
    kubectl('delete pod -l app=db')
    run('92s')
    assert.ok(repaired.failed < 25, 'the repaired API is back with its database')
    assert.ok(fragile.failed > 60, 'the fragile API is down three times as long')
  },
)
