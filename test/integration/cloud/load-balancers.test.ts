import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

const buildService = (fields = '') =>
  `{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { type: LoadBalancer, ports: [{ port: 80 }], ${fields} } }`

test('outside requests do not bypass a pending load balancer', () => {
  const cluster = createCluster({ cloud: 'aws', nodes: 1 })
  cluster.faults.inject({ kind: 'fail-cloud-api' })
  cluster.apply(buildService())
  cluster.run('10s')
  expect(() => cluster.request('http://web', { from: 'outside' })).toThrow('load balancer of Service web is pending')
})

test('a load balancer without an IP address needs a node port', () => {
  const cluster = createCluster({ cloud: 'aws', nodes: 1 })
  cluster.apply(buildService('allocateLoadBalancerNodePorts: false'))
  cluster.run('20s')
  expect(cluster.request('http://web', { from: 'outside' }).failure?.reason).toContain('has no node port')
})
