import { describe, expect, test } from 'vitest'
import { CLOUD_API_ADDRESS } from '#protocol/cloud'
import type { Cluster } from '#runtime/cluster/cluster'
import { describeFault, type Fault, parseFault } from '#runtime/faults/kinds'
import { ClusterTimeline } from '#runtime/inspection/recording/timeline'
import {
  forkCloudCluster,
  forkCluster,
  GENERATED,
  getHost,
  getIncarnation,
  hasCondition,
  listPartitions,
} from './clusters.ts'

const KUBELET = 'kubelet/node-1'
const REFLECTOR = 'reflector/cp-1/kube-scheduler/pods'
const host = 'node-1'
const getDelays = ({ system }: Cluster) => Object.fromEntries(system.internals.network.delays)

function callCloud(cluster: Cluster, call = 'InstanceExists', target = 'node-1', zone?: string) {
  let response: object | undefined
  cluster.system.bindExternal('test/workstation', ({ event }) => void (response = event))
  const event = { type: 'cloud.request', call, target, zone }
  cluster.system.operate({ op: 'call', from: 'test/workstation', to: CLOUD_API_ADDRESS, event })
  cluster.run(100)
  return response as { readonly error?: string }
}

/** A fault, its description, a probe, and what the probe reads during the fault. */
const LASTING: [Fault, string, (cluster: Cluster) => unknown, unknown][] = [
  [
    { kind: 'stop', process: KUBELET },
    'stop kubelet/node-1',
    (c) => c.actor(KUBELET).getSnapshot().status === 'stopped',
    true,
  ],
  [
    { kind: 'pause', process: KUBELET },
    'pause kubelet/node-1',
    (c) => [...c.system.internals.paused.keys()],
    [KUBELET],
  ],
  [{ kind: 'power', host }, 'power off node-1', (c) => c.system.isUp(host), false],
  [{ kind: 'shutdown', host }, 'shut down node-1', (c) => c.system.isUp(host), false],
  [{ kind: 'skew', host, offset: '-2s' }, 'skew the clock of node-1 by -2s', (c) => getHost(c)?.skewMs, -2_000],
  [
    { kind: 'slow-disk', host, latency: '1s' },
    'slow the disk of node-1 to 1s per sync',
    (c) => getHost(c)?.diskMs,
    1_000,
  ],
  [{ kind: 'fill-disk', host }, 'fill the disk of node-1', (c) => getHost(c)?.diskFull, true],
  [
    { kind: 'partition', from: host, to: 'cp-1' },
    'partition node-1 from cp-1',
    listPartitions,
    ['cp-1>node-1', 'node-1>cp-1'],
  ],
  [
    { kind: 'partition', from: host, oneWay: true },
    'partition node-1 from all other hosts (one way)',
    listPartitions,
    ['node-1>cp-1', 'node-1>network', 'node-1>workstation'],
  ],
  [
    { kind: 'delay', from: host, to: 'cp-1', latency: 70 },
    'delay node-1 to cp-1 by 70ms',
    getDelays,
    { 'node-1>cp-1': 70 },
  ],
  [
    { kind: 'stale-cache', address: REFLECTOR },
    `hold the watch events for ${REFLECTOR}`,
    (c) => [...c.system.internals.heldStreams.keys()],
    [REFLECTOR],
  ],
]
const LASTING_IN_CLOUD: typeof LASTING = [
  [
    { kind: 'zone-outage', zone: 'eu-west-1a' },
    'outage of zone eu-west-1a',
    (c) => [
      ['cp-1', 'node-1', 'node-2'].map((name) => c.system.isUp(name)),
      callCloud(c, 'InstanceExists', host, 'eu-west-1a').error,
    ],
    [[true, false, true], 'zone eu-west-1a is unavailable'],
  ],
  [{ kind: 'stop-instance', node: host }, 'stop the instance of node-1', (c) => c.system.isUp(host), false],
  [{ kind: 'fail-cloud-api' }, 'fail all cloud API calls', (c) => callCloud(c).error, 'service unavailable'],
  [
    { kind: 'throttle-cloud-api' },
    'throttle the cloud API to 0 calls per second',
    (c) => 'error' in callCloud(c),
    true,
  ],
]

describe.each([
  ['a cluster', forkCluster, LASTING],
  ['a cloud', forkCloudCluster, LASTING_IN_CLOUD],
])('in %s', (_, fork, cases) => {
  test.each(cases)('%j has its effect until the last of two such faults ends', (fault, description, probe, during) => {
    const cluster = fork()
    const before = probe(cluster)
    expect(before).not.toEqual(during)
    expect(describeFault(fault)).toBe(description)
    const first = cluster.faults.inject(fault)
    cluster.run('4s')
    expect(probe(cluster)).toEqual(during)
    // An idle cluster has no change for `stale-cache` to hold.
    expect(first.injected > 0).toBe(fault.kind !== 'stale-cache')
    const second = cluster.faults.inject(fault, GENERATED)
    first.stop()
    cluster.run('1s')
    expect(probe(cluster)).toEqual(during)
    second.stop()
    cluster.run(fault.kind === 'stop-instance' ? '31s' : '1s')
    expect(probe(cluster)).toEqual(before)
  })
})

test.each([
  ['consume-memory', '100Gi', 'MemoryPressure'],
  ['consume-disk', '1Ti', 'DiskPressure'],
] as const)('%s causes pressure, outlasts a generated reboot, and ends', (kind, quantity, condition) => {
  const cluster = forkCluster()
  const getUsage = () =>
    Object.values((cluster.system.snapshot('host/node-1')?.context as { usage?: object }).usage ?? {})
  const fault = cluster.faults.inject({ kind, host, quantity } as Fault)
  cluster.faults.inject({ kind: 'power', host, start: { after: 100 }, duration: 100 }, GENERATED)
  cluster.runUntil(() => hasCondition(cluster, condition), { within: '1m' })
  fault.stop()
  cluster.run(100)
  expect(getUsage()).toEqual([0])
})

test.each([
  ['crash', 'waitingToRestart'],
  ['restart', 'active'],
] as const)('%s replaces a process once', (kind, unitState) => {
  const cluster = forkCluster()
  const before = getIncarnation(cluster, KUBELET)
  const fault = cluster.faults.inject({ kind, process: KUBELET, duration: '1m' } as Fault)
  expect(fault).toMatchObject({ status: 'ended', injected: 1, endsAtMs: cluster.now })
  expect(describeFault(fault.fault)).toBe(`${kind} ${KUBELET}`)
  cluster.run(50)
  expect(cluster.actor('unit/node-1/kubelet').getSnapshot().value).toBe(unitState)
  cluster.run('15s')
  expect(getIncarnation(cluster, KUBELET)).toBeGreaterThan(before as number)
})

test('lose-disk erases the data of a process, and reset breaks the connections of one pair', () => {
  const { faults, system } = forkCluster()
  expect(system.internals.disks.get('etcd/cp-1')?.synced.size).toBeGreaterThan(0)
  faults.inject({ kind: 'lose-disk', process: 'etcd/cp-1' })
  expect(system.internals.disks.get('etcd/cp-1')?.synced.size).toBe(0)
  faults.inject({ kind: 'reset', from: host, to: 'cp-1' })
  expect([...system.internals.network.resets.keys()]).toEqual(['node-1>cp-1', 'cp-1>node-1'])
})

test('a shutdown that ends early does not leave the host off', () => {
  const cluster = forkCluster()
  cluster.faults.inject({ kind: 'shutdown', host, duration: 500 })
  cluster.run('10s')
  expect(getHost(cluster)).toMatchObject({ up: true, boots: 2 })
})

test.each([
  ['delete-instance', undefined],
  ['interrupt-spot', 'interrupted'],
] as const)('%s takes an instance away', (kind, state) => {
  const cluster = forkCloudCluster()
  cluster.faults.inject({ kind, node: host })
  cluster.run(100)
  expect(cluster.system.peek('cloud-instance/cloud/node-1')?.value).toBe(state)
  expect(cluster.system.hosts.includes(host)).toBe(kind === 'interrupt-spot')
})

test('fail-cloud-api fails only matching calls, a number of times', () => {
  const cluster = forkCloudCluster()
  const fault = cluster.faults.inject({
    kind: 'fail-cloud-api',
    call: 'InstanceExists',
    target: 'x',
    error: 'boom',
    retryAfter: '5ms',
    times: 2,
  })
  expect(describeFault(fault.fault)).toBe('fail InstanceExists calls for x 2 times')
  expect([callCloud(cluster).error, callCloud(cluster, 'InstanceShutdown', 'x').error]).not.toContain('boom')
  expect(callCloud(cluster, 'InstanceExists', 'x')).toEqual({ type: 'cloud.error', error: 'boom', retryAfterMs: 5 })
  expect([1, 2].map(() => callCloud(cluster, 'InstanceExists', 'x').error)).toEqual(['boom', undefined])
  expect(fault).toMatchObject({ injected: 2, status: 'ended' })
})

test('timelines show scheduled faults and those without an operation', () => {
  const cluster = forkCluster()
  const timeline = new ClusterTimeline(cluster)
  const start = Math.ceil(cluster.now) + 10
  cluster.faults.inject({ kind: 'power', host, start, duration: 10 })
  cluster.faults.inject({ kind: 'hold-watch', resource: 'pods', start: start + 1, duration: 1 })
  cluster.faults.inject({ kind: 'break-watch', resource: 'secrets', status: 410, start: start + 3 })
  cluster.faults.inject({ kind: 'stop', process: 'kube-scheduler/cp-1', start: start + 20 })
  cluster.run(50)
  expect(timeline.entries.filter(({ kind }) => kind === 'fault').map(({ at, text }) => [at - start, text])).toEqual([
    [0, 'power off node-1'],
    [1, 'hold watch pods for 1ms'],
    [2, 'end: hold watch pods for 1ms'],
    [3, 'break watch secrets with 410'],
    [10, 'power on node-1'],
    [20, 'stop kube-scheduler/cp-1'],
  ])
})

test.each<[Fault, string]>([
  [
    {
      kind: 'fail-request',
      verb: 'create',
      resource: 'pods',
      subresource: 'binding',
      name: 'a',
      namespace: 'shop',
      user: 'jo',
      times: 1,
      skip: 2,
    },
    'fail create pods/binding a in shop by jo with 500 once after skipping 2',
  ],
  [
    { kind: 'lose-response', clients: 'external', userAgent: 'op' },
    'lose the response to any request by op, external clients',
  ],
  [{ kind: 'delay-request', delay: '1s', clients: 'components' }, 'delay any request by components by 1s'],
  [{ kind: 'delay-response', delay: 5, verb: 'get' }, 'delay the response to get by 5ms'],
  [{ kind: 'stale-list', resource: 'pods', duration: '1s' }, 'serve a stale list pods for 1s'],
  [
    { kind: 'reset', from: 'a', to: 'b', start: { request: { verb: 'patch' }, nth: 3 } },
    'reset a and b at request 3 of: patch',
  ],
  [
    { kind: 'lose-response', verb: 'patch', times: 1, start: { request: { verb: 'patch' }, nth: 2 } },
    'lose the response to patch once at occurrence 2',
  ],
  [
    { kind: 'crash', process: 'kube-controller-manager/cp-1', start: { request: { verb: 'patch' }, controller: 'db' } },
    'crash kube-controller-manager/cp-1 (which hosts your controllers and the built-in ones) at request 1 of: patch from db',
  ],
  [{ kind: 'consume-disk', host, quantity: '1Gi' }, 'consume 1Gi of disk on node-1'],
])('describes %j', (fault, description) => expect(describeFault(parseFault(fault))).toBe(description))

test.each<[unknown, string]>([
  [null, 'a fault needs a "kind"'],
  [{ kind: 'lost-response' }, 'did you mean "lose-response"? Choose from crash, restart, '],
  [{ kind: 'power' }, 'power: host: is required'],
  [{ kind: 'power', host, duraton: 1 }, 'did you mean "duration"'],
  [{ kind: 'power', host, duration: -1 }, 'power: duration: expected a duration'],
  [{ kind: 'power', host, duration: Number.POSITIVE_INFINITY }, 'but got Infinity'],
  [{ kind: 'power', host, start: 0 }, 'but it is already'],
  [{ kind: 'power', host, start: { after: 'soon' } }, 'start.after: expected a duration'],
  [{ kind: 'power', host, start: { request: {}, nth: 0 } }, 'start.nth: must be a whole number from 1'],
  [{ kind: 'power', host, start: { request: { resource: 'podz' } } }, 'did you mean "pods"'],
  [{ kind: 'power', host: 'node1' }, 'there is no host "node1"; did you mean "node-1"?'],
  [{ kind: 'crash', process: 'kublet/node-1' }, 'did you mean "kubelet/node-1"'],
  [{ kind: 'stop', process: REFLECTOR }, 'there is no process'],
  [{ kind: 'pause', process: REFLECTOR }, 'pause its process, kube-scheduler/cp-1'],
  [{ kind: 'partition', from: 'x', to: host }, 'no host "x"'],
  [{ kind: 'partition', from: host, to: 'x' }, 'no host "x"'],
  [{ kind: 'partition', from: host, to: host }, 'two different hosts'],
  [{ kind: 'shutdown', host, gracePeriod: '0s' }, 'must be positive'],
  [{ kind: 'shutdown', host, gracePeriod: '1ms', criticalPodsGracePeriod: '2ms' }, 'must not exceed'],
  [{ kind: 'skew', host, offset: '--1s' }, 'such as 90s or -2m'],
  [{ kind: 'consume-memory', host, quantity: '-1Gi' }, 'expected a quantity such as 4Mi or 2Gi'],
  [{ kind: 'consume-memory', host: 'network', quantity: '1Gi' }, 'no node with a kubelet "network"'],
  [{ kind: 'crash', process: 'netfilter/node-1' }, "is part of the node's kernel"],
  [{ kind: 'stop', process: 'netfilter/node-1' }, "is part of the node's kernel"],
  [{ kind: 'zone-outage', zone: 'x' }, 'there is no zone "x"'],
  [{ kind: 'stop-instance', node: host }, 'needs a cloud'],
  [{ kind: 'fail-request', status: 399 }, 'from 400 to 599'],
  [{ kind: 'fail-request', status: 600 }, 'from 400 to 599'],
  [{ kind: 'fail-request', resource: 'pods/status' }, 'contains a slash'],
  [{ kind: 'fail-request', resource: 'widgets.example.com' }, 'unknown resource'],
  [{ kind: 'fail-request', resource: 'pods', subresource: 'statsu' }, 'no subresource "statsu"'],
  [{ kind: 'hold-watch', resource: 'nodes', namespace: 'a' }, 'not namespaced'],
])('rejects %j', (fault, message) => {
  const { faults } = forkCluster()
  expect(() => faults.inject(fault as Fault)).toThrow(message)
  expect(faults.list()).toEqual([])
})

test('names that cannot be checked while their host is off are accepted', () => {
  const { faults } = forkCluster()
  faults.powerOff('cp-1')
  expect(faults.inject({ kind: 'fail-request', resource: 'widgets.example.com' }).status).toBe('active')
  expect(() => faults.inject({ kind: 'fail-request', resource: 'podz' })).toThrow('unknown resource')
  expect(() => faults.inject({ kind: 'crash', process: 'etdc/cp-1' })).toThrow('did you mean "etcd/cp-1"')
})
