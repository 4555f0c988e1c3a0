import { expect, test } from 'vitest'
import { POLICY_AGENT_ADDRESS } from '#protocol/cni'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { appPod, egressPolicy, ingressPolicy, pods } from '#test/support/network-policies'
import { countComputedSteps } from '#test/support/step-count'

function deploy(cluster: Cluster): Cluster {
  cluster.apply([appPod('web', 'default', { nodeName: 'node-1' }), appPod('client', 'default', { nodeName: 'node-2' })])
  cluster.waitForReady({ stableFor: 0 })
  return cluster
}
const base = deploy(createCluster())
const getUrl = (cluster: Cluster, pod = 'web') => `http://${cluster.pod(pod).object?.status?.podIP}`
function findFailedHop(cluster: Cluster, pod = 'web') {
  cluster.run('1s')
  return cluster.request(getUrl(cluster, pod), { from: 'pod/client' }).failure?.hop
}

test('without a policy, no agent runs, and the run is the same as with Flannel', () => {
  const flannel = deploy(createCluster({ cni: 'flannel' }))
  expect(base.system.peek(POLICY_AGENT_ADDRESS)).toBeUndefined()
  expect([base.now, base.get('pods')]).toEqual([flannel.now, flannel.get('pods')])
})

test.each([
  ['client', ingressPolicy({ from: [pods('admitted')] })],
  ['web', egressPolicy({ to: [pods('admitted')] })],
])('a policy on another node follows the labels of the pod %s', (pod, policy) => {
  const cluster = base.fork()
  cluster.apply(policy)
  expect(findFailedHop(cluster)).toBe('network-policy')
  cluster.kubectl(`label pod ${pod} app=admitted --overwrite`)
  expect(findFailedHop(cluster)).toBeUndefined()
})

test.each(['kindnet', 'calico'] as const)('with %s, a request waits for a policy that has just changed', (cni) => {
  const cluster = deploy(createCluster({ cni }))
  const request = () => cluster.request(getUrl(cluster), { from: 'pod/client' }).failure?.hop
  cluster.apply(ingressPolicy())
  expect(request()).toBe('network-policy')
  cluster.apply(ingressPolicy({ from: [pods('client')] }))
  expect(request()).toBeUndefined()
  const syncedAtMs = cluster.now
  request()
  expect(cluster.now - syncedAtMs).toBeLessThan(10)
  cluster.apply(egressPolicy())
  expect(request()).toBe('network-policy')
  cluster.kubectl('delete netpol p')
  expect(request()).toBeUndefined()
})

test('a new label applies to the next request for a Service', () => {
  const cluster = base.fork()
  cluster.kubectl('expose pod web --port 80')
  cluster.apply(ingressPolicy({ from: [pods('client')] }))
  cluster.run('2s')
  cluster.kubectl('label pod client app-')
  expect(cluster.request('http://web', { from: 'pod/client' }).failure?.hop).toBe('network-policy')
})

test('an egress policy spares an open connection, and denies each retransmission of a new one', () => {
  const cluster = base.fork()
  const options = { from: 'pod/client', keepAlive: true, timeout: '5s' } as const
  const open = cluster.traffic(getUrl(cluster), options)
  cluster.run('1s')
  cluster.apply(egressPolicy())
  cluster.run('1s')
  const denied = cluster.traffic(getUrl(cluster), options)
  cluster.run('7s')
  expect([open.failed, denied.succeeded, denied.failed > 0]).toEqual([0, 0, true])
})

test('a rebooted node and a new node get the rules', () => {
  const cluster = base.fork()
  cluster.apply(ingressPolicy())
  cluster.run('1s')
  cluster.faults.powerOff('node-1')
  cluster.faults.powerOn('node-1')
  cluster.run('40s')
  expect(findFailedHop(cluster)).toBe('network-policy')
  cluster.apply(appPod('new', 'default', { nodeName: cluster.addNode() }))
  cluster.run('30s')
  expect(findFailedHop(cluster, 'new')).toBe('network-policy')
})

test.each(['node-1', 'cp-1'])(
  'the first policy takes effect after a long partition between the agent and %s',
  (host) => {
    const cluster = base.fork()
    cluster.faults.partition(host, 'network')
    cluster.apply(ingressPolicy())
    cluster.run('3m')
    cluster.faults.heal(host, 'network')
    // The informers of an agent that could not reach the API server back off for up to a minute.
    cluster.run(host === 'cp-1' ? '1m' : '5s')
    expect(findFailedHop(cluster)).toBe('network-policy')
  },
)

test('the agent restarts with the router', () => {
  const cluster = base.fork()
  cluster.apply(ingressPolicy())
  cluster.run('1s')
  cluster.faults.stop('router/network')
  cluster.kubectl('delete netpol p')
  expect(findFailedHop(cluster)).toBe('network-policy')
  cluster.faults.start('router/network')
  expect(findFailedHop(cluster)).toBeUndefined()
})

test.each(['kindnet', 'flannel', 'calico'] as const)(
  'with %s, a policy and a node off, idle time is skipped',
  async (cni) => {
    const cluster = deploy(createCluster({ cni }))
    cluster.faults.powerOff('node-3')
    cluster.apply(ingressPolicy())
    const settling = await countComputedSteps(() => cluster.run('10m'))
    expect(await countComputedSteps(() => cluster.run('40m'))).toBeLessThan(settling)
  },
)
