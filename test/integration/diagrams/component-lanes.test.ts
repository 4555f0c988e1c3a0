import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { createCluster } from '#runtime/cluster/create'
import type { TimelineDiagram } from '#runtime/diagrams/timeline/types'
import { getComponentStatus } from '#runtime/inspection/summaries/component-status'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import { drawTimeline, recordTrace } from '#runtime/public-api/diagrams'

function readLanes(trace: ClusterTrace, actors?: readonly string[]): Record<string, string[]> {
  const { sections } = JSON.parse(drawTimeline(trace, { actors, format: 'json' })) as TimelineDiagram
  const { lanes = [] } = sections.find(({ title }) => title === 'Components') ?? {}
  return Object.fromEntries(lanes.map((lane) => [lane.actor ?? lane.label, lane.segments.map(({ label }) => label)]))
}

test('a lost quorum shows in the lanes, even if a member was stopped before the trace', () => {
  const cluster = createCluster({ nodes: 1, controlPlanes: 3 })
  cluster.faults.stop('etcd/cp-2')
  cluster.run('10s')
  const trace = recordTrace(cluster, () => {
    cluster.run('1s')
    cluster.faults.stop('etcd/cp-1')
    cluster.run('20s')
  })
  const lanes = readLanes(trace)
  expect(lanes.etcd).toEqual([expect.stringMatching(/^cp-[13] leads$/), 'no quorum: 1/3'])
  expect(lanes['etcd/cp-2']).toEqual(['stopped'])
  expect(lanes['etcd/cp-3']?.at(-1)).toBe('pre-candidate')
  expect(lanes['kube-scheduler']?.at(-1)).toBe('no leader')
  expect(Object.keys(readLanes(trace, ['etcd']))).toEqual(['etcd', 'etcd/cp-1', 'etcd/cp-2', 'etcd/cp-3'])
  expect(readLanes(trace, ['kube-apiserver/cp-3'])).toEqual({ 'kube-apiserver/cp-3': ['ready', 'ready, no etcd'] })
})

test('the quorum is lost before the leader notices', () => {
  const cluster = createCluster({ nodes: 1, controlPlanes: 3 })
  const trace = recordTrace(cluster, () => {
    cluster.run('1s')
    for (const { member, role } of cluster.etcd.status()) if (role === 'follower') cluster.faults.stop(member)
    cluster.run('500ms')
  })
  const lanes = readLanes(trace)
  expect(Object.values(lanes)).toContainEqual(['leader'])
  expect(lanes.etcd?.at(-1)).toBe('no quorum: 1/3')
})

test("the cloud controller manager, a user's controller and a spawned actor get a lane when they stop", () => {
  const controller = defineController({ for: { group: 'example.com', kind: 'Database' }, reconcile() {} })
  const cluster = createCluster({ nodes: 1, cloud: 'gcp', controllers: [controller] })
  const states = { copying: { after: { 2000: 'copied' } }, copied: { type: 'final' } } as const
  const trace = recordTrace(cluster, () => {
    cluster.spawn(createMachine({ id: 'backup', initial: 'copying', states }), { host: 'cp-1' })
    cluster.spawn(createMachine({ id: 'mirror', initial: 'copying', states }), { host: 'node-1' })
    cluster.run('1s')
    cluster.faults.stop('cloud-controller-manager/cp-1')
    cluster.faults.stop('kube-controller-manager/cp-1')
    cluster.faults.powerOff('node-1')
    cluster.run('5s')
  })
  expect(readLanes(trace)).toEqual({
    'cloud-controller-manager/cp-1': ['leading', 'stopped'],
    'kube-controller-manager/cp-1': ['leading', 'stopped'],
    'database-controller/cp-1': ['running', 'stopped'],
    'kubelet/node-1': ['registered', 'stopped'],
    'backup/cp-1': ['copying', 'copied'],
    'mirror/node-1': ['copying', 'stopped'],
  })
})

test('a host that comes or goes is no outage, and only one side of a partition is cut off', () => {
  const cluster = createCluster({ nodes: 1 })
  const trace = recordTrace(cluster, () => {
    cluster.addNode()
    cluster.run('15s')
    cluster.removeNode('node-1')
    cluster.faults.partition('node-2', '*')
    cluster.run('1s')
  })
  expect(Object.keys(readLanes(trace))).toEqual(['kubelet/node-2'])
  const lanes = readLanes(trace, ['kubelet'])
  expect(lanes['kubelet/node-1']).toEqual(['registered'])
  expect(lanes['kubelet/node-2']?.[0]).toBe('connecting to runtime')
  expect(lanes['kubelet/node-2']?.at(-1)).toBe('registered, cut off')
  expect(getComponentStatus(trace, 'kube-scheduler/cp-1', trace.steps.length - 1).health).toBe('healthy')
})

test("a user's controller stands by with its manager, and its successor has a lane", () => {
  const controller = defineController({ for: { group: 'example.com', kind: 'Database' }, reconcile() {} })
  const cluster = createCluster({ nodes: 1, controlPlanes: 3, controllers: [controller] })
  const host = ['cp-1', 'cp-2', 'cp-3'].find((name) => cluster.system.snapshot(`database-controller/${name}`))
  const trace = recordTrace(cluster, () => {
    cluster.run('1s')
    cluster.faults.inject({ kind: 'stop', process: `kube-controller-manager/${host}`, duration: '25s' })
    cluster.run('35s')
  })
  const lanes = readLanes(trace)
  const replicas = Object.keys(lanes).filter((address) => address.startsWith('database-controller/'))
  expect(lanes[`database-controller/${host}`]).toEqual(['running', 'stopped', 'standby'])
  expect(replicas.map((address) => lanes[address]?.at(-1)).sort()).toEqual(['running', 'standby'])
})
