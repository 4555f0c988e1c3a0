import { expect, test } from 'vitest'
import type { ApiRequest } from '#protocol/api'
import type { InformerCacheChanged } from '#protocol/cache'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import type { Fault } from '#runtime/faults/kinds'
import { chooseApiServerToFreeze, listInformers } from '#runtime/faults/kinds/caches'
import { findSender } from '#runtime/faults/senders'
import { web } from '#test/support/fixtures/manifest-check'
import { forkBalancedCluster, forkCluster } from './clusters.ts'

const MANAGER = 'kube-controller-manager/cp-1'
const CONTROLLER = 'serviceaccount-controller/cp-1'
const REFLECTOR = 'reflector/cp-1/kube-controller-manager/namespaces'

const applyNamespace = (cluster: Cluster, step: string, name = 'shop'): void =>
  cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels: { step } } })

/** Collects the `step` label of each version of the namespace that the controller is told about. */
function observeSteps(cluster: Cluster): readonly unknown[] {
  const steps: unknown[] = []
  cluster.system.observers.trace.subscribe(({ to, event }) => {
    if (to !== CONTROLLER || event.type !== 'cache.changed') return
    for (const { key, current } of (event as InformerCacheChanged).deltas)
      if (key === 'shop') steps.push(current?.metadata.labels?.['step'])
  })
  return steps
}

test.each<[Fault, string]>([
  [{ kind: 'stale-cache', address: REFLECTOR, duration: '5s' }, 'ab'],
  [{ kind: 'missed-event', address: REFLECTOR, duration: '5s' }, 'b'],
  [{ kind: 'duplicate-events', process: MANAGER, duration: '5s' }, 'aabb'],
  [{ kind: 'duplicate-events', process: 'kube-scheduler/cp-1', duration: '5s' }, 'ab'],
  [{ kind: 'resync', address: CONTROLLER, start: { after: '5s' } }, 'abb'],
])('under %j a controller sees the versions %s, also in a replay', (fault, seen) => {
  const cluster = forkCluster()
  const steps = observeSteps(cluster)
  cluster.faults.inject(fault)
  for (const step of 'ab') applyNamespace(cluster, step)
  cluster.run('10s')
  applyNamespace(cluster, 'c')
  cluster.run('1s')
  expect(steps.join('')).toBe(`${seen}c`)
  const replayed = cluster.history.rewindToStart()
  const replayedSteps = observeSteps(replayed)
  replayRecording(replayed.system, cluster.recording)
  expect(replayedSteps).toEqual(steps)
})

test.each<[Fault, RegExp]>([
  [{ kind: 'missed-event', address: MANAGER }, /no reflector/],
  [{ kind: 'resync', address: MANAGER }, /no informer subscriber/],
  [{ kind: 'stale-restart', process: MANAGER, apiserver: 'kube-apiserver/cp-1' }, /controlPlanes: 3/],
])('rejects %j', (fault, message) => {
  expect(() => forkCluster().faults.inject(fault)).toThrow(message)
})

test.each(['stale-cache', 'missed-event'] as const)('%s counts as injected only once it has held a change', (kind) => {
  const cluster = forkCluster()
  const fault = cluster.faults.inject({ kind, address: REFLECTOR })
  cluster.run('3s')
  expect(fault.injected).toBe(0)
  applyNamespace(cluster, 'a')
  cluster.run('1s')
  const second = cluster.faults.inject({ kind, address: REFLECTOR })
  expect([fault.injected, second.injected]).toEqual([1, 0])
  fault.stop()
  expect(second.injected).toBe(1)
})

test("stale-cache counts the changes for an API server, and those for the server's own informers", () => {
  const base = forkCluster()
  // The server starts its informers for the first aggregated API.
  const service = { name: 'api', namespace: 'default' }
  const spec = { group: 'example.com', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1, service }
  base.apply({
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: 'v1.example.com' },
    spec,
  })
  base.run('1s')
  const own = listInformers(base).filter(
    ({ address, resource }) => /apiserver/.test(address) && resource === 'services',
  )
  expect(own).toHaveLength(1)
  for (const address of ['apiserver', ...own.map((informer) => informer.address)]) {
    const cluster = base.fork()
    const fault = cluster.faults.inject({ kind: 'stale-cache', address })
    cluster.kubectl('create service clusterip shop --tcp=80')
    cluster.run('1s')
    expect(fault.injected, address).toBe(1)
  }
})

test('a resync does not put an old version after a change that is about to arrive', () => {
  const cluster = forkCluster()
  applyNamespace(cluster, 'a')
  cluster.run('1s')
  const hold = cluster.faults.inject({ kind: 'stale-cache', address: REFLECTOR })
  applyNamespace(cluster, 'b')
  cluster.run('1s')
  const steps = observeSteps(cluster)
  hold.stop()
  cluster.faults.inject({ kind: 'resync', address: CONTROLLER })
  cluster.run(10)
  expect(steps).toEqual(['a', 'b'])
})

test('a resync reaches a controller from its own informers only', () => {
  const cluster = forkCluster()
  cluster.run('1s')
  const resources = new Set<string>()
  cluster.system.observers.trace.subscribe(({ to, event }) => {
    if (to === CONTROLLER && event.type === 'cache.changed') resources.add((event as InformerCacheChanged).resource)
  })
  cluster.faults.inject({ kind: 'resync', address: CONTROLLER })
  cluster.run(10)
  expect(resources).toEqual(new Set(['namespaces', 'serviceaccounts']))
})

test('a trigger counts only the requests of its controller, and the last of them is executed', () => {
  const cluster = forkCluster()
  const request = { verb: 'create', resource: 'serviceaccounts' } as const
  const crashAt = (controller: string) =>
    cluster.faults.inject({ kind: 'crash', process: MANAGER, start: { controller, request, nth: 2 } })
  const [crash, other] = [crashAt('serviceaccount'), crashAt('job')]
  for (const [name, injected] of [
    ['one', 0],
    ['two', 1],
  ] as const) {
    applyNamespace(cluster, 'a', name)
    cluster.run('1s')
    expect([crash.injected, other.injected]).toEqual([injected, 0])
    expect(cluster.exists('serviceaccounts', 'default', { namespace: name })).toBe(true)
  }
})

test('stale-restart restarts a process against the frozen API server, and then recovers', () => {
  const cluster = forkBalancedCluster()
  cluster.run('5s')
  const apiserver = 'kube-apiserver/cp-3'
  cluster.faults.inject({ kind: 'stale-restart', process: MANAGER, apiserver, duration: '2s' })
  const read = () => [
    [...cluster.system.internals.heldStreams.keys()],
    ['cp-1', 'cp-2', 'cp-3'].filter(
      (host) => cluster.actor(`kube-controller-manager/${host}`).getSnapshot().status === 'active',
    ),
  ]
  cluster.run('1s')
  expect(read()).toEqual([[apiserver], ['cp-1', 'cp-2', 'cp-3']])
  cluster.run('40s')
  expect(read()).toEqual([[apiserver], ['cp-3']])
  expect(cluster.actor('kube-controller-manager/cp-3').getSnapshot().value).toBe('leading')
  cluster.run('3s')
  expect(read()).toEqual([[], ['cp-1', 'cp-2', 'cp-3']])
})

test.each([
  [
    'controller-manager',
    ['crash kube-controller-manager/cp-3', ...['cp-1', 'cp-2'].map((host) => `stop kube-controller-manager/${host}`)],
  ],
  ['etcd', ['crash etcd/cp-1', 'crash etcd/cp-2', 'crash etcd/cp-3']],
])('a stale-restart of %s, without a host, acts once on each instance', (process, expected) => {
  const cluster = forkBalancedCluster()
  cluster.faults.inject({ kind: 'stale-restart', process, apiserver: 'apiserver/cp-3', duration: 50 })
  cluster.run(100)
  const nested = cluster.faults.list().slice(1)
  const actions = nested.flatMap(({ fault }) => ('process' in fault ? `${fault.kind} ${fault.process}` : []))
  expect(actions.sort()).toEqual(expected)
})

test('a stale-restart that is ended early only thaws the API server, and one without a duration is rejected', () => {
  const { faults, system } = forkBalancedCluster()
  const fault = { kind: 'stale-restart', process: MANAGER, apiserver: 'kube-apiserver/cp-3' } as const
  expect(() => faults.inject(fault)).toThrow('needs a duration')
  faults.inject({ ...fault, duration: '2s' }).stop()
  expect(faults.list()).toHaveLength(1)
  expect(system.internals.heldStreams.size).toBe(0)
})

test.each(['stale-cache', 'missed-event'] as const)('%s checks its address while the process is down', (kind) => {
  const { faults } = forkCluster()
  faults.powerOff('cp-1')
  expect(() => faults.inject({ kind, address: `${REFLECTOR}x` })).toThrow(`did you mean "${REFLECTOR}"`)
  expect(faults.inject({ kind, address: REFLECTOR }).status).toBe('active')
})

test('a trigger finds its controller behind the load balancer', () => {
  const cluster = forkBalancedCluster()
  const start = { controller: 'kubelet', request: { verb: 'update', resource: 'leases' } } as const
  const fault = cluster.faults.inject({ kind: 'crash', process: 'kubelet/node-1', start })
  cluster.run('11s')
  expect(fault.injected).toBe(1)
})

test('each request of a component is attributed to its controller', () => {
  const cluster = forkCluster()
  const sendersByUser = new Map<string, unknown>()
  cluster.system.observers.trace.subscribe(({ from, event, machine }) => {
    if (machine !== 'kube-apiserver' || event.type !== 'api.request') return
    const request = event as ApiRequest
    sendersByUser.set(request.user.name.replace(/.*:/, ''), findSender(cluster, from, request)?.controller)
  })
  cluster.apply(web())
  cluster.run('3s')
  cluster.kubectl.delete('deploy/web')
  cluster.run('3s')
  expect(Object.fromEntries(sendersByUser)).toMatchObject({
    'deployment-controller': 'deployment',
    'generic-garbage-collector': 'garbage-collector',
    'kubernetes-admin': undefined,
    'node-1': 'kubelet',
  })
})

test('the API server to freeze is on another host, which runs a replica of the process', () => {
  const cluster = forkBalancedCluster()
  const choose = (process = MANAGER) => chooseApiServerToFreeze(cluster, process)
  cluster.faults.stop('kube-controller-manager/cp-3')
  cluster.faults.stop('kube-scheduler/cp-2')
  cluster.run(100)
  expect([choose(), choose('kube-scheduler/cp-1')]).toEqual(['kube-apiserver/cp-2', 'kube-apiserver/cp-3'])
  cluster.faults.stop('kube-apiserver/cp-2')
  cluster.run(100)
  expect([choose(), choose('kubelet/node-1')]).toEqual([undefined, expect.stringMatching(/cp-[13]$/)])
})

test('clients of the load balancer leave a frozen API server, and the restarted one returns', () => {
  const cluster = forkBalancedCluster()
  const assignments: unknown[] = []
  cluster.system.observers.trace.subscribe(
    ({ event }) => void (event.type === 'clients.assign' && assignments.push(event)),
  )
  cluster.faults.inject({
    kind: 'stale-restart',
    process: 'kubelet/node-1',
    apiserver: 'kube-apiserver/cp-1',
    duration: 50,
  })
  cluster.run(100)
  expect(assignments).toMatchObject([
    { backend: 'kube-apiserver/cp-2', hosts: cluster.system.hosts },
    { backend: 'kube-apiserver/cp-1', hosts: ['node-1'] },
  ])
})
