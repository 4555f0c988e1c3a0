import { type Cluster, type ClusterOptions, createCluster } from 'kube-orrery'
import { expect, test } from 'vitest'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { readCloud } from '#runtime/cluster-state/queries/cloud-view'
import { LOAD_BALANCER_ADDRESS } from '#runtime/cluster-state/topology/topology'
import { createActorLane } from '#runtime/inspection/pictures/component-lanes'
import { listNodeLanes } from '#runtime/inspection/pictures/object-lanes'
import { getComponentStatus, getLeadership } from '#runtime/inspection/summaries/component-status'
import { collectCommandFailures } from '#runtime/inspection/trace/command-failures'
import { recordTrace } from '#runtime/public-api/diagrams'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { checkControlPlaneRoll } from './control-plane-roll.ts'

const API_ONLY = { apiOnly: true, controlPlanes: 3 }
const join = (cluster: Cluster, zone?: string) => cluster.addNode({ role: 'control-plane', zone })
const listMembers = (cluster: Cluster) => cluster.etcd.status().map(({ member }) => member.replace('etcd/', ''))

test('all control planes are replaced under random faults', () => checkControlPlaneRoll(1))

test.each<[ClusterOptions, (cluster: Cluster) => unknown, string]>([
  [{ controlPlanes: 1 }, join, 'no load balancer'],
  [{ controlPlanes: 1 }, (c) => c.removeNode('cp-1'), 'no load balancer'],
  [{ controlPlanes: 1 }, (c) => c.etcd.removeMember('cp-1'), 'the last voting member'],
  [{ etcd: 1 }, join, 'some of them run no etcd member'],
  [{}, (c) => join(c, 'moon'), 'no zone "moon"'],
  [{}, (c) => c.addNode({ role: 'control-plane', pool: 'default' }), 'only to workers'],
  [{}, (c) => c.addNode({ role: 'master' as never }), 'control-plane'],
  [{}, (c) => c.addNode('control-plane' as never), 'addNode'],
  [{}, (c) => c.addNode({ name: 'cp-9' } as never), 'name'],
  [{}, (c) => c.removeNode('cp-1', { within: 'soon' as never }), 'within'],
  [{}, (c) => c.removeNode('cp-1', { force: true } as never), 'force'],
  [{}, (c) => c.etcd.removeMember(2 as never), 'expected a string, but got 2'],
  [{}, (c) => c.etcd.removeMember('2'), 'choose from cp-1'],
  [{}, (c) => c.faults.inject({ kind: 'stop', process: 'apiservr/cp-4', start: { after: '1s' } }), 'kube-apiserver'],
  [{}, (c) => c.removeNode('cp-4'), 'choose from cp-1, cp-2, cp-3'],
  [{}, (c) => c.faults.powerOff('cp-4'), 'no host "cp-4"'],
  [{}, (c) => c.faults.inject({ kind: 'power', host: 'cp-5', start: { after: '1s' } }), 'no host "cp-5"'],
])('a refusal leaves the cluster as it was (%#)', (options, change, message) => {
  const cluster = createCluster({ ...API_ONLY, ...options })
  const before = JSON.stringify(cluster.recording)
  expect(() => change(cluster)).toThrow(message)
  expect(JSON.stringify(cluster.recording)).toBe(before)
})

test('a dead member must go before another joins or leaves', () => {
  const cluster = createCluster(API_ONLY)
  cluster.faults.powerOff('cp-2')
  const trace = recordTrace(cluster, () => expect(() => join(cluster)).toThrow('unhealthy cluster'))
  expect([...collectCommandFailures(trace).values()]).toEqual([expect.stringContaining('unhealthy cluster')])
  expect(() => cluster.removeNode('cp-1')).toThrow('unhealthy cluster')
  expect(cluster.system.isUp('cp-1')).toBe(true)
  cluster.etcd.removeMember('cp-2')
  expect(cluster.system.hosts).toContain('cp-2')
  expect(join(cluster)).toBe('cp-4')
  cluster.removeNode('cp-2')
  expect(cluster.system.hosts).not.toContain('cp-2')
  expect(listMembers(cluster)).toEqual(['cp-1', 'cp-3', 'cp-4'])
})

test('a fault in the joining host leaves a learner, which blocks the next join', () => {
  const cluster = createCluster({ nodes: 0, controlPlanes: 3, bootTime: '2s' })
  cluster.run('6s')
  const fault = cluster.faults.inject({ kind: 'power', host: 'cp-4', start: { after: '1s' } })
  expect(() => join(cluster)).toThrow('in sync with leader')
  fault.stop()
  expect(() => join(cluster)).toThrow('too many learner members')
  expect(cluster.etcd.status().at(-1)).toMatchObject({ member: 'etcd/cp-4', role: 'learner' })
  cluster.removeNode('cp-3')
  const servers = readContext(cluster.system, LOAD_BALANCER_ADDRESS)?.backends.servers
  expect(servers?.map(({ address }) => address)).toEqual(['kube-apiserver/cp-1', 'kube-apiserver/cp-2'])
  cluster.removeNode('cp-4')
  expect(join(cluster)).toBe('cp-5')
})

test('the host of the last member stays, even if it is dead', () => {
  const cluster = createCluster(API_ONLY)
  for (const host of ['cp-2', 'cp-3']) cluster.etcd.removeMember(host)
  cluster.faults.powerOff('cp-1')
  expect(() => cluster.removeNode('cp-1')).toThrow('the last voting member')
  expect(cluster.system.hosts).toContain('cp-1')
})

test('a dead host whose member has left goes without a quorum, and its Node stays', () => {
  const cluster = createCluster({ nodes: 1, controlPlanes: 3, systemPods: true })
  cluster.etcd.removeMember('cp-2')
  for (const host of ['cp-2', 'cp-3']) cluster.faults.powerOff(host)
  cluster.removeNode('cp-2')
  expect(cluster.system.hosts).not.toContain('cp-2')
  expect(cluster.exists('nodes', 'cp-2')).toBe(true)
})

test('dead hosts go without a quorum, and a restore forms a cluster of the survivor', () => {
  const cluster = createCluster(API_ONLY)
  join(cluster)
  expect(listNodeLanes(recordTrace(cluster, () => cluster.removeNode('cp-1')))).toEqual([])
  const backup = cluster.etcd.snapshot()
  for (const host of ['cp-2', 'cp-3']) cluster.faults.powerOff(host)
  expect(() => cluster.etcd.restore(backup)).toThrow("removeNode('cp-2') and removeNode('cp-3')")
  for (const host of ['cp-2', 'cp-3']) cluster.removeNode(host)
  const trace = recordTrace(cluster, () => cluster.run(1))
  expect(getLeadership(trace, 'etcd', trace.steps.length - 1).label).toBe('no quorum: 1/3')
  expect(() => cluster.removeNode('cp-4')).toThrow('the last control plane')
  cluster.etcd.restore(backup, { bumpRevision: 1_000_000 })
  join(cluster)
  expect(listMembers(cluster)).toEqual(['cp-4', 'cp-5'])
  cluster.faults.crash('load-balancer/lb')
  cluster.run('30s')
  expect(cluster.kubectl.attempt('create configmap restored').exitCode).toBe(0)
})

test('a removed member takes its API server with it, and no longer counts towards the quorum', () => {
  const cluster = createCluster(API_ONLY)
  const trace = recordTrace(cluster, () => {
    cluster.etcd.removeMember('cp-2')
    cluster.run('5s')
    cluster.faults.powerOff('cp-3')
  })
  const beforeFault = trace.findStepAt(cluster.now - 1)
  const problems = ['cp-1', 'cp-2'].map(
    (host) => getComponentStatus(trace, `kube-apiserver/${host}`, beforeFault).problem,
  )
  expect(problems).toEqual([undefined, 'no etcd'])
  expect(getLeadership(trace, 'etcd', trace.steps.length - 1).label).toBe('no quorum: 1/2')
})

test('in a cloud, a replacement takes the zone of the oldest, and pictures show commands without failures', () => {
  const cluster = createCluster({ nodes: 1, controlPlanes: 3, zones: 3, cloud: 'aws', systemPods: true })
  const trace = recordTrace(cluster, () => {
    join(cluster)
    cluster.removeNode('cp-1')
    cluster.run('2s')
  })
  const listMarkers = (kind: string) => trace.markers.filter((each) => each.kind === kind).map(({ text }) => text)
  expect(listMarkers('fault')).toEqual([])
  expect(listMarkers('command')).toEqual(expect.arrayContaining(['kubeadm join cp-4', 'kubeadm reset cp-1']))
  for (const program of ['etcd', 'kube-apiserver', 'kube-scheduler', 'kubelet'])
    expect(
      createActorLane(trace, `${program}/cp-1`).segments.map(({ tone }) => tone),
      program,
    ).not.toContain('failed')
  const nodeLane = listNodeLanes(trace).find(({ label }) => label === 'cp-1')
  expect(nodeLane?.segments.at(-1)?.label).not.toContain('Off')
  expect(cluster.exists('nodes', 'cp-1')).toBe(false)
  join(cluster, 'eu-west-1c')
  const zones = Object.fromEntries(readCloud(cluster.system).instances.map(({ name, zone }) => [name, zone]))
  expect(zones).toMatchObject({ 'cp-4': 'eu-west-1a', 'cp-5': 'eu-west-1c' })
  cluster.runUntil(() => cluster.node('cp-5').ready)
  cluster.faults.inject({ kind: 'zone-outage', zone: 'eu-west-1c' })
  expect(listMembers(cluster).filter((host) => cluster.system.isUp(host))).toEqual(['cp-2', 'cp-4'])
})

test('a replacement avoids the zone that is out', () => {
  const cluster = createCluster({ nodes: 1, controlPlanes: 3, zones: 3, cloud: 'aws' })
  cluster.faults.inject({ kind: 'zone-outage', zone: cluster.zones[1] as string })
  cluster.removeNode('cp-2')
  expect(join(cluster)).toBe('cp-4')
})

test('a kubelet leaves an API server without etcd when the liveness probe would restart that server', () => {
  const cluster = createCluster({ nodes: 1, controlPlanes: 3 })
  const server = readContext(cluster.system, LOAD_BALANCER_ADDRESS)?.backends.backendByClient.get('node-1')
  cluster.faults.stop(String(server).replace('kube-apiserver', 'etcd'))
  cluster.run('30s')
  cluster.kubectl('run web --image=nginx')
  cluster.run('30s')
  expect(cluster.pod('web').ready).toBe(false)
  cluster.run('45s')
  expect(cluster.pod('web').ready).toBe(true)
})

test('a refused join fails a scenario, and the fault of a removed host has ended', () => {
  let removedAtMs = 0
  const replacement = scenario('join', API_ONLY, ({ cluster, faults }) => {
    faults.powerOff('cp-1')
    cluster.removeNode('cp-1')
    removedAtMs = cluster.system.recordedOperations.find(({ operation }) => operation.op === 'removeHost')?.at ?? 0
    join(cluster)
    faults.stop('etcd/cp-2')
    join(cluster)
  })
  const [failure] = runScenario(replacement).failures
  expect(failure).toMatchObject({ kind: 'command', message: expect.stringMatching(/^kubeadm join cp-5: .*unhealthy/) })
  expect(failure?.recentFaults?.map(({ text, endedAtMs }) => [text, endedAtMs])).toEqual([
    ['stop etcd/cp-2', undefined],
    ['power off cp-1', removedAtMs],
  ])
})
