/** Tests full clusters whose nodes are simulated by kwok. */
import { expect, test } from 'vitest'
import type { Lease, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

const NODES = ['kwok-node-0', 'kwok-node-1', 'kwok-node-2']
const createKwokCluster = (): Cluster => createCluster({ nodes: 0, fakeNodes: 3 })
const web = (replicas: number): string => `
  apiVersion: apps/v1
  kind: Deployment
  metadata: { name: web }
  spec:
    replicas: ${replicas}
    selector: { matchLabels: { app: web } }
    template:
      metadata: { labels: { app: web } }
      spec: { containers: [{ name: web, image: nginx }] }
`
const getLeaseHolders = (cluster: Cluster) =>
  new Set(
    NODES.map((name) => cluster.get<Lease>('leases', name, { namespace: 'kube-node-lease' })?.spec?.holderIdentity),
  )
const allReady = (cluster: Cluster): boolean => NODES.every((name) => cluster.node(name).ready)

test('fake nodes exist when createCluster returns and run no kubelet', () => {
  const cluster = createKwokCluster()
  expect(cluster.recording.operations).toEqual([])
  expect(cluster.system.addresses.filter((address) => /^(kubelet|containerd)\//.test(address))).toEqual([])
  expect(cluster.kubectl('get nodes').trimEnd().split('\n')).toHaveLength(4)
})

test('pods on fake nodes start and terminate immediately', () => {
  const cluster = createKwokCluster()
  cluster.apply(web(9))
  cluster.runUntil(() => cluster.deployment('web').available, { within: '10s' })
  const pods = cluster.get<Pod>('pods')
  expect(new Set(pods.map(({ spec }) => spec.nodeName))).toEqual(new Set(NODES))
  expect(new Set(pods.map(({ status }) => status?.podIP)).size).toBe(9)
  cluster.kubectl.scale('deployment/web', 2)
  cluster.runUntil(() => cluster.get('pods').length === 2, { within: '5s' })
  cluster.kubectl.delete('deployment/web')
  cluster.runUntil(() => cluster.get('pods').length === 0, { within: '5s' })
})

test('fake nodes renew their Leases every ten seconds and their status every ten minutes', () => {
  const cluster = createKwokCluster()
  const [lease, node] = [
    cluster.get('leases', 'kwok-node-0', { namespace: 'kube-node-lease' }),
    cluster.node('kwok-node-0').object,
  ]
  cluster.run('11s')
  expect(cluster.get('leases', 'kwok-node-0', { namespace: 'kube-node-lease' })).not.toEqual(lease)
  expect(cluster.node('kwok-node-0').object?.status).toEqual(node?.status)
  cluster.run('11m')
  expect(cluster.node('kwok-node-0').object?.status).not.toEqual(node?.status)
  expect(allReady(cluster)).toBe(true)
})

test('a restarted kwok waits for the previous Leases to expire', () => {
  const cluster = createKwokCluster()
  const [before] = getLeaseHolders(cluster)
  cluster.faults.crash('kwok/kwok')
  cluster.run('20s')
  expect(getLeaseHolders(cluster)).toEqual(new Set([before]))
  cluster.run('60s')
  expect(getLeaseHolders(cluster).size).toBe(1)
  expect(getLeaseHolders(cluster).has(before)).toBe(false)
  cluster.apply(web(3))
  cluster.runUntil(() => cluster.deployment('web').available && allReady(cluster), { within: '20s' })
})

test('fake nodes are NotReady while kwok is down and recover when it returns', () => {
  const cluster = createKwokCluster()
  cluster.faults.powerOff('kwok')
  cluster.run('2m')
  expect(NODES.some((name) => cluster.node(name).ready)).toBe(false)
  cluster.faults.powerOn('kwok')
  cluster.runUntil(allReady, { within: '2m' })
})

test('real workers and fake ones share a cluster', () => {
  const cluster = createCluster({ nodes: 1, fakeNodes: 2 })
  cluster.apply(web(6))
  cluster.runUntil(() => cluster.deployment('web').available, { within: '1m' })
  const nodeNames = new Set(cluster.get<Pod>('pods').map(({ spec }) => spec.nodeName))
  expect(nodeNames).toEqual(new Set(['node-1', 'kwok-node-0', 'kwok-node-1']))
})
