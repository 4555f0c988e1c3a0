/** The network, storage and the cloud recover from an outage during which their state has changed. */
import { describe, expect, test } from 'vitest'
import type { ContextFrom } from 'xstate'
import type { storageSystemMachine } from '#machines/addons/csi/storage-system'
import { CLOUD_DISKS_ADDRESS } from '#protocol/cloud'
import { ROUTER_ADDRESS } from '#protocol/router'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { appPod } from '#test/support/network-policies'
import { forceResyncs } from '#test/support/recovery/force-resyncs'

const CLOUD_API = 'cloud-api/cloud'

function deploy(cluster: Cluster, name: string, nodeName: string): void {
  cluster.apply(appPod(name, 'default', { nodeName }))
  cluster.kubectl(`expose pod ${name} --port=80`)
}

const base = createCluster({ nodes: 2, zones: 1, cloud: 'aws' })
deploy(base, 'web', 'node-1')
base.waitForReady({ stableFor: 0 })

const getOutcome = (cluster: Cluster, service: string, from: 'outside' | `pod/${string}`) => {
  const { status, failure } = cluster.request(`http://${service}`, { from })
  return status ?? failure?.reason
}
function listAttachedNodes({ system }: Cluster): string[] {
  const { attachments } = system.peek(CLOUD_DISKS_ADDRESS)?.context as ContextFrom<typeof storageSystemMachine>
  return attachments.values().map(({ node }) => node)
}

function attachDisk(cluster: Cluster): void {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  cluster.apply([
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec },
    appPod('db', 'default', {
      nodeSelector: { 'kubernetes.io/hostname': 'node-2' },
      containers: [{ name: 'db', image: 'redis', volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    }),
  ])
  cluster.waitForReady({ stableFor: 0 })
  expect(listAttachedNodes(cluster)).toEqual(['node-2'])
}

describe.each<[string, Fault]>([
  ['partitioned', { kind: 'partition', from: 'network', duration: '80s' }],
  ['powered off', { kind: 'power', host: 'network', duration: '80s' }],
])('while the host network is %s', (_, fault) => {
  test('a node joins, and later exchanges traffic with the others', () => {
    const cluster = base.fork()
    const node = cluster.addNode()
    cluster.faults.inject(fault)
    cluster.run('2m')
    deploy(cluster, 'new', node)
    cluster.run('1m')
    expect([getOutcome(cluster, 'web', 'pod/new'), getOutcome(cluster, 'new', 'pod/web')]).toEqual([200, 200])
    const ip = cluster.pod('new').object?.status?.hostIP
    expect(cluster.request(`http://${ip}:10256/livez`, { from: 'outside' }).status).toBe(200)
  })

  test('a load balancer is created, and later works', () => {
    const cluster = base.fork()
    cluster.faults.inject(fault)
    cluster.kubectl('expose pod web --name=public --port=80 --type=LoadBalancer')
    cluster.run('4m')
    expect(getOutcome(cluster, 'public', 'outside')).toBe(200)
  })

  test('an instance is deleted, and later has no disks', () => {
    const cluster = base.fork()
    attachDisk(cluster)
    // The attach/detach controller would release the disk too.
    cluster.faults.stop('kube-controller-manager/cp-1')
    cluster.faults.inject(fault)
    cluster.faults.inject({ kind: 'delete-instance', node: 'node-2' })
    cluster.run('2m')
    expect(listAttachedNodes(cluster)).toEqual([])
  })
})

test('a node that reboots while the router is down has its routes', () => {
  const cluster = base.fork()
  deploy(cluster, 'other', 'node-2')
  cluster.faults.stop('router/network')
  cluster.faults.inject({ kind: 'power', host: 'node-1', duration: '5s' })
  cluster.run('1m')
  expect(getOutcome(cluster, 'other', 'pod/web')).toBe(200)
})

test('a pod that starts before kube-proxy is reachable', () => {
  const cluster = base.fork()
  deploy(cluster, 'other', 'node-2')
  cluster.faults.stop('kube-proxy/node-1')
  cluster.faults.inject({ kind: 'power', host: 'node-1', duration: '5s' })
  cluster.run('1m')
  expect(getOutcome(cluster, 'web', 'pod/other')).toBe(200)
})

test.each(['flannel', 'calico'] as const)('a runtime that hangs and is killed has the configuration of %s', (cni) => {
  const cluster = createCluster({ nodes: 0, cni })
  const node = cluster.addNode()
  const plugin = `${cni === 'calico' ? 'calico-node' : 'flanneld'}/${node}`
  cluster.faults.stop(plugin)
  cluster.run('30s')
  expect(cluster.node(node).ready).toBe(false)
  cluster.faults.pause(`containerd/${node}`)
  cluster.faults.start(plugin)
  cluster.run('5s')
  cluster.faults.crash(`containerd/${node}`)
  cluster.run('1m')
  expect(cluster.node(node).ready).toBe(true)
})

test('instances are created and started once the cloud API is back, and only once', () => {
  const cluster = base.fork()
  cluster.faults.inject({ kind: 'stop-instance', node: 'node-2', duration: '5s' })
  cluster.run('1s')
  cluster.faults.inject({ kind: 'stop', process: CLOUD_API, duration: '10s' })
  cluster.run('1s')
  const node = cluster.addNode()
  cluster.run('15s')
  cluster.faults.crash(CLOUD_API)
  cluster.run('1m')
  expect([cluster.system.isUp('node-2'), cluster.system.isUp(node)]).toEqual([true, true])
})

test('storage and the cloud keep what they have acknowledged through a power loss', () => {
  const cluster = base.fork()
  const hosts = ['network', 'cloud']
  for (const host of hosts) cluster.faults.inject({ kind: 'slow-disk', host, latency: '1h' })
  cluster.kubectl('expose pod web --name=public --port=80 --type=LoadBalancer')
  attachDisk(cluster)
  cluster.run('1m')
  for (const host of hosts) {
    cluster.system.operate({ op: 'powerOff', host, survivingWrites: 0 })
    cluster.system.operate({ op: 'powerOn', host })
  }
  cluster.run('30s')
  expect(listAttachedNodes(cluster)).toEqual(['node-2'])
  expect(cluster.cloud.loadBalancers).toHaveLength(1)
})

test('kube-proxy does not wait for a clock that was set back', () => {
  const cluster = base.fork()
  cluster.kubectl('expose pod web --name=first --port=80')
  cluster.run('3s')
  cluster.faults.inject({ kind: 'skew', host: 'node-1', offset: '-30s' })
  cluster.kubectl('expose pod web --name=second --port=80')
  cluster.run('3s')
  expect(getOutcome(cluster, 'second', 'pod/web')).toBe(200)
})

test('a forced resync makes kube-proxy and the controllers work', () => {
  const cluster = base.fork()
  cluster.run('1m')
  const steps = new Set<string>()
  cluster.system.observers.trace.subscribe(({ machine, event }) => void steps.add([machine, event.type].join(' ')))
  forceResyncs(cluster)
  cluster.run('1s')
  expect([...steps]).toEqual(expect.arrayContaining(['netfilter rules.written', 'csi-node sync.requested']))
})

test('a deleted load balancer leaves no retained message behind', () => {
  const cluster = base.fork()
  const listKeys = () => cluster.system.internals.retainedMessages.get(ROUTER_ADDRESS)?.keys()
  const before = listKeys()
  cluster.kubectl('expose pod web --name=public --port=80 --type=LoadBalancer')
  cluster.run('1m')
  expect(listKeys()).not.toEqual(before)
  cluster.kubectl('delete service public')
  cluster.run('5s')
  expect(listKeys()).toEqual(before)
})

test('a cloud that has only its disk, as in a data directory, restores the routes of its load balancers', () => {
  const cluster = base.fork()
  cluster.kubectl('expose pod web --name=public --port=80 --type=LoadBalancer')
  cluster.run('1m')
  cluster.system.internals.retainedMessages.clear()
  for (const host of ['network', 'cloud', 'node-1', 'node-2'])
    cluster.faults.inject({ kind: 'power', host, duration: '1s' })
  cluster.run('2m')
  expect(getOutcome(cluster, 'public', 'outside')).toBe(200)
})
