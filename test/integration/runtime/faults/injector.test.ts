import { expect, test } from 'vitest'
import type { ExternalOperation } from '#runtime/actor-system/actor-system'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'

const base = createCluster({ nodes: 1, controlPlanes: 1 })

function observeOperations({ system }: typeof base) {
  const operations: ExternalOperation[] = []
  system.observers.operations.subscribe((operation) => void (operation.op !== 'fault' && operations.push(operation)))
  return operations
}

test('the host restarts a crashed process', () => {
  const cluster = base.fork()
  cluster.faults.crash('kube-scheduler/cp-1')
  expect(cluster.system.peek('kube-scheduler/cp-1')).toBeUndefined()
  cluster.run('30s')
  expect(cluster.system.peek('kube-scheduler/cp-1')?.value).toBe('leading')
})

test.each<[string, unknown[]]>([
  ['powerOff', ['node-1', { duration: '1m' }]],
  ['pause', ['kubelet/node-1', '1m']],
  ['powerOn', ['node-1', { start: { after: '5m' } }]],
  ['partition', ['node-1', 'cp-1', 60_000]],
  ['partition', ['node-1', { duration: '1m' }]],
  ['partition', ['node-1', 'cp-1', {}, { duration: '1m' }]],
  ['heal', ['node-1', 'cp-1', '1m']],
  ['shutdown', ['node-1', {}, '1m']],
  ['shutdown', ['node-1', '1m']],
  ['crash', ['deployment/web', { start: { after: '1m' } }]],
])('%s refuses a time that it would ignore', (method, args) => {
  const { faults } = base.fork()
  expect(() => Reflect.apply(Reflect.get(faults, method), faults, args)).toThrow(
    new RegExp(`^faults.${method} .* use faults.inject`),
  )
  expect(faults.list()).toEqual([])
})

test('partition and heal without a second argument act on all other hosts', () => {
  const cluster = base.fork()
  cluster.faults.partition('node-1')
  cluster.runUntil((c) => !c.node('node-1').ready)
  cluster.faults.heal('node-1')
  cluster.runUntil((c) => c.node('node-1').ready)
  expect(cluster.faults.list()).toMatchObject([{ fault: { to: '*' }, status: 'ended' }])
})

test.each(['cp-1', 'pod/a'])('heal without a second argument ends a partition of %s from the host', (from) => {
  const cluster = base.fork()
  cluster.kubectl('run a --image=nginx')
  cluster.runUntil((c) => c.pod('a').ready)
  cluster.faults.partition(from, 'node-1')
  cluster.faults.heal('node-1')
  expect(cluster.faults.list()).toMatchObject([{ status: 'ended' }])
})

test('reset without a peer acts on all other hosts', () => {
  const cluster = base.fork()
  const operations = observeOperations(cluster)
  cluster.faults.inject({ kind: 'reset', from: 'node-1' })
  expect(operations).toContainEqual({ op: 'reset', from: 'node-1', to: 'cp-1' })
})

test('partition refuses an unknown option', () => {
  expect(() => base.fork().faults.partition('node-1', 'cp-1', { oneway: true } as never)).toThrow('oneWay')
})

test('a stopped process stays down until it is started', () => {
  const cluster = base.fork()
  cluster.faults.stop('kubelet/node-1')
  cluster.run('1m')
  expect(cluster.actor('kubelet/node-1').getSnapshot().status).toBe('stopped')
  expect(cluster.node('node-1').ready).toBe(false)
  cluster.faults.start('kubelet/node-1')
  cluster.runUntil((c) => c.node('node-1').ready, { within: '1m' })
})

test('a powered-off node becomes NotReady and recovers after power-on', () => {
  const cluster = base.fork()
  cluster.faults.powerOff('node-1')
  expect(cluster.system.isUp('node-1')).toBe(false)
  cluster.runUntil((c) => !c.node('node-1').ready, { within: '2m' })
  cluster.faults.powerOn('node-1')
  cluster.runUntil((c) => c.node('node-1').ready, { within: '1m' })
})

test('a paused API server writes again after it is resumed', () => {
  const cluster = base.fork()
  cluster.faults.pause('kube-apiserver/cp-1')
  cluster.run('20s')
  const { revision } = cluster
  cluster.faults.resume('kube-apiserver/cp-1')
  cluster.run('20s')
  expect(cluster.revision).toBeGreaterThan(revision)
})

test('partitioning a host from * partitions it from every other host', () => {
  const cluster = base.fork()
  const operations = observeOperations(cluster)
  cluster.faults.partition('node-1', '*', { oneWay: true })
  cluster.faults.heal('node-1', '*')
  cluster.faults.partition('node-1', 'cp-1')
  expect(operations).toEqual([
    ...['cp-1', 'network', 'workstation'].map((to) => ({ op: 'partition', from: 'node-1', to, oneWay: true })),
    ...['cp-1', 'network', 'workstation'].map((to) => ({ op: 'heal', from: 'node-1', to })),
    { op: 'partition', from: 'node-1', to: 'cp-1', oneWay: false },
  ])
  cluster.runUntil((c) => !c.node('node-1').ready, { within: '2m' })
})

test('delay, skew, disk and reset faults are applied with durations in milliseconds', () => {
  const cluster = base.fork()
  const operations = observeOperations(cluster)
  cluster.faults.inject({ kind: 'delay', from: 'node-1', to: 'cp-1', latency: '1s' })
  cluster.faults.inject({ kind: 'skew', host: 'node-1', offset: '2m' })
  cluster.faults.inject({ kind: 'slow-disk', host: 'cp-1', latency: '20ms' }).stop()
  cluster.faults.inject({ kind: 'lose-disk', process: 'etcd/cp-1' })
  cluster.faults.inject({ kind: 'reset', from: 'node-1', to: 'cp-1' })
  expect(operations).toEqual([
    { op: 'delay', from: 'node-1', to: 'cp-1', ms: 1_000 },
    { op: 'skew', host: 'node-1', ms: 120_000 },
    { op: 'slowDisk', host: 'cp-1', ms: 20 },
    { op: 'slowDisk', host: 'cp-1', ms: 1 },
    { op: 'loseDisk', process: 'etcd/cp-1' },
    { op: 'reset', from: 'node-1', to: 'cp-1' },
  ])
})

test('a fault on an unknown process or host throws', () => {
  expect(() => base.fork().faults.crash('kubelet/node-9')).toThrow(/node-9/)
  expect(() => base.fork().faults.powerOff('node-9')).toThrow(/node-9/)
})

test('stale-cache rejects a misspelled address', () => {
  const { faults } = base.fork()
  expect(() => faults.inject({ kind: 'stale-cache', address: 'reflector/cp-1/kube-scheduler/pod' })).toThrow(
    'there is no actor "reflector/cp-1/kube-scheduler/pod"; did you mean "reflector/cp-1/kube-scheduler/pods"?',
  )
})

test('held watches can be released after their actor has crashed', () => {
  const { faults, system } = base.fork()
  const hold = faults.inject({ kind: 'stale-cache', address: 'reflector/cp-1/kube-scheduler/pods' })
  faults.crash('kube-scheduler/cp-1')
  hold.stop()
  expect(system.internals.heldStreams.size).toBe(0)
})

test.each<Fault>([
  { kind: 'consume-memory', host: 'node-1', quantity: '1Gi' },
  { kind: 'consume-disk', host: 'node-1', quantity: '1Gi' },
])('$kind rejects a host that is off, unless it starts later', (fault) => {
  const { faults } = base.fork()
  faults.powerOff('node-1')
  expect(() => faults.inject(fault)).toThrow('the host "node-1" is powered off')
  expect(faults.inject({ ...fault, start: { after: '1m' } }).status).toBe('pending')
})

test.each<[Fault, string]>([
  [{ kind: 'stop-instance', node: 'node-1' }, 'cloud-api/cloud'],
  [{ kind: 'delete-instance', node: 'node-1' }, 'cloud-api/cloud'],
  [{ kind: 'interrupt-spot', node: 'node-1' }, 'cloud-api/cloud'],
  [{ kind: 'throttle-cloud-api' }, 'cloud-api/cloud'],
  [
    { kind: 'stale-restart', process: 'kubelet/node-1', apiserver: 'kube-apiserver/cp-3', duration: '1m' },
    'kube-apiserver/cp-3',
  ],
])('%o is rejected while %s is not running', (fault, process) => {
  const { faults } = createCluster({ nodes: 1, controlPlanes: 3, cloud: 'aws', ready: false })
  expect(() => faults.inject(fault)).toThrow(`${fault.kind} needs ${process}, which is not running`)
  expect(faults.list()).toEqual([])
})
