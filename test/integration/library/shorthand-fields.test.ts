import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

const cluster = createCluster({ nodes: 1, ingress: true })
cluster.kubectl('run web --image=nginx --port=80')
cluster.kubectl('expose pod web --port=80')
cluster.apply(`
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, defaultBackend: { service: { name: web, port: { number: 80 } } } }`)
cluster.run('40s')

test.each([
  ['http://web', {}, 200, 'web'],
  ['http://web/missing', {}, 404, 'web'],
  ['http://shop.example.com', { from: 'outside' }, 200, 'web'],
  ['http://node-1:10256/healthz', { from: 'outside' }, 200, undefined],
  ['http://example.com', { from: 'pod/web' }, 200, undefined],
  ['http://wbe', {}, undefined, undefined],
] as const)('the response from %s names the pod, if one served it', (url, options, status, pod) => {
  const response = cluster.request(url, options)
  expect([response.status, response.pod]).toEqual([status, pod])
})

test('a node is unschedulable while it is cordoned', () => {
  cluster.kubectl.cordon('node-1')
  expect(cluster.node('node-1').unschedulable).toBe(true)
  cluster.kubectl.uncordon('node-1')
  expect(cluster.node('node-1').unschedulable).toBe(false)
})
