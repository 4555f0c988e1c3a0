import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { createCluster } from '#runtime/public-api/index'
import { createService, deployServices } from '#test/support/services'

test('a node that joins when the first pod range is full gets addresses that work with policies', () => {
  const cluster = deployServices({ nodes: 1 }, createService('web'))
  // Nodes without hosts fill the range at little cost.
  cluster.apply(
    Array.from({ length: 254 }, (_, i) => ({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: `filler-${i}` },
      spec: { podCIDR: `10.244.${i + 1}.0/24` },
    })),
  )
  const nodeName = cluster.addNode()
  cluster.runUntil(() => cluster.node(nodeName).ready)
  expect(cluster.node(nodeName).object?.spec?.podCIDR).toBe('240.0.0.0/24')
  cluster.apply(createService('api', { pod: { nodeName } }))
  const spec = {
    podSelector: {},
    ingress: [{ from: [{ podSelector: {} }] }],
    egress: [{ to: [{ ipBlock: { cidr: '10.0.0.0/8' } }] }],
  }
  cluster.apply({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'pods' }, spec })
  cluster.kubectl('rollout status deployment/api')
  cluster.run('2s')
  expect(cluster.kubectl.attempt('exec deployment/api -- nc -z -w 1 web 80').exitCode).toBe(0)
  expect(cluster.kubectl.attempt('exec deployment/web -- nc -z -w 1 api 80').exitCode).toBe(0)
})

test('a boot that times out describes the nodes', () => {
  const machines = [createMachine({ id: 'flanneld', on: { '*': {} } })]
  expect(() => createCluster({ nodes: 1, cni: 'flannel', machines })).toThrow(
    /^the cluster did not boot within .*\n {2}1 of 1 nodes are not ready.*\n {2}Node node-1 has Ready=False/,
  )
})

const onNode = (name: string, node: string) =>
  createService(name, { pod: { nodeSelector: { 'kubernetes.io/hostname': node } } })

test.each([
  { kind: 'power', host: 'node-2' },
  { kind: 'stop', process: 'calico-node/node-2' },
] as const)('with Calico, idle time is skipped during %j, and the routes return afterwards', (fault) => {
  const cluster = deployServices({ nodes: 3, cni: 'calico' }, onNode('web', 'node-1'), onNode('api', 'node-2'))
  cluster.kubectl('scale deployment/api --replicas=0')
  cluster.run('10s')
  cluster.faults.inject({ ...fault, duration: '3h' })
  cluster.run('3h')
  expect(cluster.system.idle.skippedMs / cluster.now).toBeGreaterThan(0.8)
  cluster.kubectl('scale deployment/api --replicas=1')
  cluster.waitForReady()
  expect(cluster.kubectl.attempt('exec deployment/web -- nc -z -w 1 api 80').exitCode).toBe(0)
})

test.each([false, true])('with Calico, the routes return after a long partition (one way: %s)', (oneWay) => {
  const cluster = deployServices({ cni: 'calico' }, onNode('web', 'node-1'), onNode('api', 'node-2'))
  cluster.faults.inject({ kind: 'partition', from: 'node-2', to: 'node-1', oneWay, duration: '200s' })
  cluster.run('210s')
  expect(cluster.request('http://api', { from: 'deployment/web' }).failure).toBeUndefined()
})
