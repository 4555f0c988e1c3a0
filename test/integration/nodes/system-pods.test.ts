import { beforeAll, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { isReady } from '#runtime/cluster-state/queries/views'
import { makePod } from '#test/support/make-pod'
import { getContainerStatus } from './fixtures.ts'

const namespace = 'kube-system'
const URL = 'tcp://kubernetes:443'
let base: Cluster
beforeAll(() => {
  // The user's wildcard must not apply to system pods.
  base = createCluster({ nodes: 1, systemPods: true, images: [{ image: '*', exitAfter: '5s', exitCode: 1 }] })
})
const listReadyPods = (cluster: Cluster) =>
  cluster
    .get('pods', { namespace })
    .filter(isReady)
    .map(({ metadata }) => metadata.generateName?.replace(/(-\w{8,10})?-$/, '') ?? metadata.name)

test("the cluster looks like kubeadm's", () => {
  expect(base.node('cp-1')).toMatchObject({
    ready: true,
    object: { spec: { taints: [{ key: 'node-role.kubernetes.io/control-plane' }] } },
  })
  expect(listReadyPods(base)).toEqual([
    'coredns',
    'coredns',
    'etcd-cp-1',
    'fluent-bit',
    'fluent-bit',
    'kube-apiserver-cp-1',
    'kube-controller-manager-cp-1',
    'kube-flannel-ds',
    'kube-flannel-ds',
    'kube-proxy',
    'kube-proxy',
    'kube-scheduler-cp-1',
  ])
})

test('system pods are no workloads of the user, and make no assumptions', () => {
  const cluster = base.fork()
  expect(() => cluster.waitForReady()).toThrow('the cluster has no workloads')
  expect(cluster.assumptions).toEqual([])
  cluster.apply({ ...makePod('mine'), metadata: { name: 'mine', namespace } })
  expect(() => cluster.waitForReady({ within: '20s' })).toThrow('kube-system/mine')
})

test('names resolve only while CoreDNS has pods', () => {
  const cluster = base.fork()
  expect(cluster.request(URL).failure).toBeUndefined()
  cluster.kubectl.scale('deployment/coredns', 0, { namespace })
  cluster.run('15s')
  expect(cluster.system.addresses.filter((address) => address.startsWith('coredns/'))).toEqual([])
  expect(cluster.request(URL).failure).toMatchObject({ hop: 'dns' })
  cluster.kubectl.scale('deployment/coredns', 1, { namespace })
  cluster.run('15s')
  expect(cluster.request(URL).failure).toBeUndefined()
})

test('deleting a DaemonSet or a static pod manifest stops its component', () => {
  const cluster = base.fork()
  cluster.kubectl.delete('daemonset/kube-proxy', { namespace })
  cluster.staticPods.remove('cp-1', 'kube-scheduler', { namespace })
  cluster.run('40s')
  for (const process of ['kube-proxy/node-1', 'kube-scheduler/cp-1']) {
    expect(base.system.peek(process)).toBeDefined()
    expect(cluster.system.peek(process)).toBeUndefined()
  }
})

test.each(['etcd', 'kube-apiserver'])('the kubelet restarts a crashed %s', (role) => {
  const cluster = base.fork()
  cluster.faults.crash(`${role}/cp-1`)
  cluster.run('1m')
  expect(getContainerStatus(cluster, `${role}-cp-1`, namespace)).toMatchObject({
    ready: true,
    restartCount: 1,
    lastState: { terminated: { exitCode: 137 } },
  })
})

test('the cluster recovers from a power loss of all nodes', () => {
  const cluster = base.fork()
  for (const action of ['powerOff', 'powerOn'] as const)
    for (const host of ['cp-1', 'node-1']) cluster.faults[action](host)
  cluster.run('90s')
  expect(listReadyPods(cluster)).toEqual(listReadyPods(base))
  expect(cluster.request(URL).failure).toBeUndefined()
})

test('a dump of the cluster can be restored', () => {
  const objects = ['nodes', 'pods', 'daemonsets', 'services'].flatMap((resource) => base.get(resource))
  const cluster = createCluster({ objects })
  expect([cluster.get('nodes').length, cluster.get('pods').length]).toEqual([1, 0])
  expect(() => createCluster({ objects, systemPods: true })).toThrow(
    'cannot be used when the cluster starts from exported objects',
  )
})
