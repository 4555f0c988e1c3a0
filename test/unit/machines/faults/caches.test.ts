import { expect, test } from 'vitest'
import type { Cluster } from '#cluster/cluster'
import type { Fault } from '#faults/kinds'
import type { InformerCacheChanged } from '#protocol/cache'
import { replayRecording } from '#runtime/record'
import { forkBalancedCluster, forkCluster } from './clusters.ts'

const MANAGER = 'kube-controller-manager/cp-1'
const CONTROLLER = 'serviceaccount-controller/cp-1'
const REFLECTOR = 'reflector/cp-1/kube-controller-manager/namespaces'

const applyNamespace = (cluster: Cluster, step: string, name = 'shop'): void =>
  cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels: { step } } })

/** Collects the `step` label of each version of the namespace that the controller is told about. */
function observeSteps(cluster: Cluster): readonly unknown[] {
  const steps: unknown[] = []
  cluster.system.observe(({ to, event }) => {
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
  const replayed = cluster.rewindToStart()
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
    expect(cluster.exists('serviceaccounts', 'default', name)).toBe(true)
  }
})

test('stale-restart restarts a process against the frozen API server, and then recovers', () => {
  const cluster = forkBalancedCluster()
  cluster.run('5s')
  const apiserver = 'kube-apiserver/cp-3'
  cluster.faults.inject({ kind: 'stale-restart', process: MANAGER, apiserver, duration: '2s' })
  const read = () => [
    [...cluster.system.internals.heldStreams.keys()],
    ['cp-1', 'cp-2', 'cp-3'].filter((host) => cluster.state(`kube-controller-manager/${host}`) !== undefined),
  ]
  cluster.run('1s')
  expect(read()).toEqual([[apiserver], ['cp-1', 'cp-2', 'cp-3']])
  cluster.run('40s')
  expect(read()).toEqual([[apiserver], ['cp-3']])
  expect(cluster.state('kube-controller-manager/cp-3')).toBe('leading')
  cluster.run('3s')
  expect(read()).toEqual([[], ['cp-1', 'cp-2', 'cp-3']])
})

test('a stale-restart that is ended early only thaws the API server, and one without a duration is rejected', () => {
  const { faults, system } = forkBalancedCluster()
  const fault = { kind: 'stale-restart', process: MANAGER, apiserver: 'kube-apiserver/cp-3' } as const
  expect(() => faults.inject(fault)).toThrow('needs a duration')
  faults.inject({ ...fault, duration: '2s' }).end()
  expect(faults.list()).toHaveLength(1)
  expect(system.internals.heldStreams.size).toBe(0)
})

test.each(['stale-cache', 'missed-event'] as const)('%s checks its address while the process is down', (kind) => {
  const { faults } = forkCluster()
  faults.powerOff('cp-1')
  expect(() => faults.inject({ kind, address: `${REFLECTOR}x` })).toThrow(`did you mean "${REFLECTOR}"`)
  expect(faults.inject({ kind, address: REFLECTOR }).status).toBe('active')
})
