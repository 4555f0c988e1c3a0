/** For every kind of fault, what it must meet before it counts as fired. */
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { ApiRequest } from '#protocol/api'
import { CLOUD_API_ADDRESS } from '#protocol/cloud'
import { ADMIN_USER } from '#protocol/kubectl'
import type { Cluster } from '#runtime/cluster/cluster'
import { fromWatch } from '#runtime/cluster/controller-runtime/from-watch'
import { createCluster } from '#runtime/cluster/create'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'
import { FAULT_KINDS, type Fault, getFaultDefinition } from '#runtime/faults/kinds'
import { listInformers } from '#runtime/faults/kinds/caches'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { executeScenario, runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { forkBalancedCluster, GENERATED } from './clusters.ts'

const base = createCluster({
  cloud: 'aws',
  zones: 2,
  nodePools: [{ name: 'main', size: 2, minSize: 2, maxSize: 3 }],
  images: [{ image: 'nginx', cpuPerRequest: '1ms' }],
})
base.kubectl('create deployment web --image=nginx --port=80')
base.kubectl(
  `patch deployment web -p '{"spec":{"template":{"spec":{"containers":[{"name":"nginx","readinessProbe":{"tcpSocket":{"port":80},"periodSeconds":5}}]}}}}'`,
)
base.kubectl('expose deployment web --port=80')
base.kubectl('create configmap settings')
base.spawn(createMachine({ id: 'agent', invoke: { src: fromWatch('configmaps') } }))
base.runUntil((c) => c.deployment('web').rolledOut)
base.run('40s')

type Action = (cluster: Cluster) => unknown
/** Without `meet`, the fault changes the state of its target, and fires as it starts. */
interface Case {
  readonly fault: Fault
  readonly meet?: Action
  readonly fork?: () => Cluster
}

const host = 'node-1'
const node = host
const process = 'kubelet/node-1'
const pods = 'deployment/web'
const settings = { resource: 'configmaps', name: 'settings' }
const address = listInformers(base).find(({ address }) => /scheduler.*namespaces/.test(address))?.address as string

const label: Action = (c) => c.kubectl.attempt('label configmap settings changed=yes', { within: '2s' })
const addNamespace: Action = (c) => c.kubectl('create namespace shop')
const request: Action = (c) => c.request('http://web')
const wait =
  (duration: `${number}s`): Action =>
  (c) =>
    c.run(duration)
const callApi =
  (fields: Omit<ApiRequest, 'type' | 'user'>): Action =>
  (c) =>
    c.system.call(
      getControlPlaneEndpoint(c.options),
      { type: 'api.request', user: ADMIN_USER, ...fields },
      'test/workstation',
    )
const callCloud: Action = ({ system }) => {
  const event = { type: 'cloud.request', call: 'InstanceExists', target: 'other' } as const
  system.call(CLOUD_API_ADDRESS, event, 'test/workstation')
}
const update: Action = (c) =>
  callApi({ verb: 'update', ...settings, namespace: 'default', body: c.get('configmap', 'settings') })(c)

const CASES: readonly Case[] = [
  { fault: { kind: 'crash', process } },
  { fault: { kind: 'crash', pods } },
  { fault: { kind: 'restart', process } },
  { fault: { kind: 'stop', process } },
  { fault: { kind: 'pause', process } },
  { fault: { kind: 'pause', pods } },
  { fault: { kind: 'lose-disk', process } },
  { fault: { kind: 'power', host } },
  { fault: { kind: 'shutdown', host } },
  { fault: { kind: 'skew', host, offset: '2s' } },
  { fault: { kind: 'slow-disk', host, latency: '1s' } },
  { fault: { kind: 'fill-disk', host } },
  { fault: { kind: 'consume-memory', host, quantity: '1Mi' } },
  { fault: { kind: 'consume-memory', pods, quantity: '1Mi' } },
  { fault: { kind: 'consume-disk', host, quantity: '1Mi' } },
  { fault: { kind: 'consume-disk', pods, quantity: '1Mi' } },
  { fault: { kind: 'consume-cpu', pods, quantity: '100m' } },
  { fault: { kind: 'partition', from: host, to: 'cp-1' } },
  { fault: { kind: 'delay', from: host, to: 'cp-1', latency: '1s' } },
  { fault: { kind: 'zone-outage', zone: 'eu-west-1a' } },
  { fault: { kind: 'stop-instance', node } },
  { fault: { kind: 'delete-instance', node } },
  { fault: { kind: 'interrupt-spot', node } },
  // These act once, on something that must be there. `MISSES` has the cases in which it is not.
  { fault: { kind: 'reset', from: host, to: 'cp-1' } },
  { fault: { kind: 'break-watch', resource: 'configmaps' } },
  { fault: { kind: 'resync', address: 'deployment-controller' } },
  { fault: { kind: 'delete', object: 'configmap/settings' } },
  { fault: { kind: 'delete', pods } },

  { fault: { kind: 'fail-probe', pods, probe: 'readiness', start: { after: '2s' } }, meet: wait('8s') },
  { fault: { kind: 'fail-http', pods }, meet: request },
  { fault: { kind: 'slow-http', pods, latency: '100ms' }, meet: request },
  { fault: { kind: 'partition', pods }, meet: request },
  { fault: { kind: 'delay', pods, latency: '100ms' }, meet: request },
  { fault: { kind: 'fail-dns' }, meet: request },
  { fault: { kind: 'fail-image-pull' }, meet: (c) => c.kubectl('run other --image=redis') },
  { fault: { kind: 'fail-request', ...settings }, meet: update },
  { fault: { kind: 'delay-request', ...settings, delay: '1s' }, meet: update },
  { fault: { kind: 'delay-response', ...settings, delay: '1s' }, meet: update },
  { fault: { kind: 'lose-response', ...settings }, meet: update },
  { fault: { kind: 'hold-request', ...settings }, meet: update },
  { fault: { kind: 'conflict', ...settings }, meet: update },
  {
    fault: {
      kind: 'concurrent-write',
      ...settings,
      action: { verb: 'delete', resource: 'secrets', name: 'a', namespace: 'default' },
    },
    meet: update,
  },
  { fault: { kind: 'downtime', ...settings, process: 'job-controller' }, meet: update },
  { fault: { kind: 'crash-client' }, meet: callApi({ verb: 'list', resource: 'pods', userAgent: 'operator' }) },
  { fault: { kind: 'stale-list', resource: 'secrets' }, meet: (c) => c.kubectl('get secrets') },
  { fault: { kind: 'hold-watch', resource: 'configmaps' }, meet: label },
  { fault: { kind: 'drop-watch', resource: 'configmaps' }, meet: label },
  { fault: { kind: 'disconnect', process: 'agent' }, meet: label },
  { fault: { kind: 'stale-cache', address }, meet: addNamespace },
  { fault: { kind: 'missed-event', address }, meet: addNamespace },
  { fault: { kind: 'duplicate-events', process: 'kube-scheduler' }, meet: addNamespace },
  { fault: { kind: 'stale-client-restart', user: 'operator', duration: '3s' }, meet: wait('3s') },
  {
    fault: { kind: 'stale-restart', process, apiserver: 'kube-apiserver/cp-2', start: { after: '2s' }, duration: 1 },
    meet: wait('2s'),
    fork: forkBalancedCluster,
  },
  { fault: { kind: 'fail-cloud-api', target: 'other' }, meet: callCloud },
  {
    fault: { kind: 'throttle-cloud-api', perSecond: 20 },
    meet: (c) => Array.from({ length: 100 }, () => callCloud(c)),
  },
  {
    fault: { kind: 'fail-launch', pool: 'main' },
    meet(c) {
      c.faults.inject({ kind: 'delete-instance', node })
      c.run('1m')
    },
  },
]

/** Faults that start, but find nothing to act on. */
const MISSES: readonly Fault[] = [
  { kind: 'reset', from: 'node-1', to: 'node-2' },
  // programs/calls.test.ts resets the connections of a program.
  { kind: 'reset', pods },
  { kind: 'break-watch', user: 'nobody' },
  { kind: 'delete', object: 'configmap/missing' },
]

const getName = (fault: Fault): string =>
  'pods' in fault && getFaultDefinition(fault.kind).inPods ? `${fault.kind} in pods` : fault.kind

test('the tables have every kind of fault', () => {
  const names = FAULT_KINDS.flatMap((kind) => (getFaultDefinition(kind).inPods ? [kind, `${kind} in pods`] : kind))
  const faults = [...CASES.map(({ fault }) => fault), ...MISSES]
  expect(new Set(faults.map(getName))).toEqual(new Set(names))
})

test.each(CASES.map((each) => [getName(each.fault), each] as const))(
  '%s fires when it has acted',
  (_, { fault, meet, fork }) => {
    const cluster = fork?.() ?? base.fork()
    const handle = cluster.faults.inject(fault, GENERATED)
    cluster.run(meet === undefined ? 100 : '1s')
    expect(handle.injected > 0).toBe(meet === undefined)
    if (meet === undefined) return
    meet(cluster)
    cluster.runUntil(() => handle.injected > 0, { within: '5s' })
  },
)

test.each(MISSES)('%j does not fire', (fault) => {
  const cluster = base.fork()
  const handle = cluster.faults.inject(fault, GENERATED)
  cluster.run('1s')
  expect(handle.injected).toBe(0)
})

test('a stale-client-restart that is ended early does not fire', () => {
  const cluster = base.fork()
  const handle = cluster.faults.inject({ kind: 'stale-client-restart', user: 'operator', duration: '1m' })
  handle.stop()
  expect(handle.injected).toBe(0)
})

test('a held bookmark does not count', () => {
  const cluster = base.fork()
  const handle = cluster.faults.inject({ kind: 'hold-watch', resource: 'configmaps' })
  cluster.run('70s')
  expect(handle.injected).toBe(0)
})

const checking =
  (act: ScenarioBody): ScenarioBody =>
  (t) => {
    act(t)
    t.run('3s')
    t.assert(t.exists('deployment/web'))
  }

test('a test is told of its unfired fault although other faults have fired', () => {
  const body = checking((t) => {
    t.faults.inject({ kind: 'hold-watch', resource: 'configmaps' })
    t.faults.inject({ kind: 'reset', from: 'node-1', to: 'node-2' })
    t.faults.crash('kube-scheduler')
  })
  const faults: Fault[] = [{ kind: 'crash', process, start: { after: '1s' } }]
  const verdict = runScenario(scenario('test', {}, body), { cluster: base.fork(), lookAhead: 0, faults })
  expect(formatDiagnostics(verdict)).toMatch(
    /hold watch configmaps" never fired.*reset node-1 and node-2" never fired/s,
  )
})

test('a fault that another has started is not required to fire', () => {
  const body = checking((t) => void t.faults.inject({ kind: 'stale-client-restart', user: 'operator', duration: '1s' }))
  expect(formatDiagnostics(runScenario(scenario('test', {}, body), { cluster: base.fork(), lookAhead: 0 }))).toBe('')
})

test.each<[Fault, number]>([
  [{ kind: 'stale-cache', address }, 0],
  [{ kind: 'hold-watch', resource: 'configmaps' }, 0],
  [{ kind: 'fail-launch', pool: 'main' }, 0],
  [{ kind: 'skew', host, offset: '1s' }, 1],
])('the generated fault %j is replayed, and counts as %i', (fault, count) => {
  const options = { lookAhead: 0, faults: [{ ...fault, duration: 1_000 }] }
  const idle = scenario(
    'test',
    {},
    checking(() => undefined),
  )
  const { coverage, result } = executeScenario(idle, { ...options, cluster: base.fork() })
  expect([coverage.faults, result.faults.length]).toEqual([count, 1])
})
