/** Node pools that add and remove hosts by themselves. The tests make the calls that the cluster autoscaler would. */

import { describe, expect, test } from 'vitest'
import { getNodePoolAddress } from '#machines/cloud/provider/node-pool/messages'
import { CLOUD_API_ADDRESS } from '#protocol/cloud'
import { CLUSTER_AUTOSCALER_ADDRESS } from '#protocol/cluster-autoscaler'
import type { NodePoolChangedEvent, NodePoolStatus } from '#protocol/node-pool'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { requireCheckableOptions } from '#runtime/cluster/checkable'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { listWorkers } from '#runtime/cluster-state/topology/node-membership'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { type Cluster, type ClusterOptions, createCluster, type NodePool, scenario } from '#runtime/public-api/index'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { countComputedSteps } from '#test/support/step-count'

const CALLER = 'test/workstation'
const POOL = getNodePoolAddress('p', true)

/** The autoscaler's first scan comes after the end of each test. */
const toOptions = (pool: Partial<NodePool> = {}, options: ClusterOptions = {}): ClusterOptions => ({
  cloud: 'aws',
  zones: 2,
  nodePools: [{ name: 'p', size: 1, maxSize: 3, ...pool }],
  autoscalerSettings: { scanInterval: '1000h' },
  ...options,
})

interface Response {
  readonly result?: NodePoolStatus
  readonly error?: string
}
function startCall({ system }: Cluster, call: string, args: object): Response {
  const response = {}
  system.bindExternal(CALLER, ({ event }) => void Object.assign(response, event))
  const event = { type: 'cloud.request', call, target: 'p', args }
  system.operate({ op: 'call', from: CALLER, to: CLOUD_API_ADDRESS, event })
  return response
}
function callCloud(cluster: Cluster, call: string, args: object): Response {
  const response = startCall(cluster, call, args)
  cluster.run(100)
  return response
}
const grow = (cluster: Cluster, delta = 1) => callCloud(cluster, 'IncreaseSize', { delta })
const shrink = (cluster: Cluster, ...names: string[]) => callCloud(cluster, 'DeleteNodes', { names })

function readStatus({ system }: Cluster): NodePoolStatus | undefined {
  const message = system.internals.retainedMessages.get(CLUSTER_AUTOSCALER_ADDRESS)?.get('p')
  return (message?.event as NodePoolChangedEvent | undefined)?.pool
}
const listMembers = (cluster: Cluster) => readStatus(cluster)?.instances.map(({ name }) => name)
const listHosts = (cluster: Cluster) => listWorkers(cluster).map(({ name }) => name)
const listInstances = ({ cloud }: Cluster) => cloud.instances.map(({ name }) => name)
const isReady = (name: string) => (cluster: Cluster) => cluster.exists('nodes', name) && cluster.node(name).ready

test.each([
  [{ size: 4, maxSize: 3 }, {}, "nodePools[0].size: 4 is above the pool's maxSize of 3"],
  [{ size: 1, minSize: 2, maxSize: 3 }, {}, "nodePools[0].size: 1 is below the pool's minSize of 2"],
  [{ size: 3, minSize: 4, maxSize: 3 }, {}, "nodePools[0].minSize: 4 is above the pool's maxSize of 3"],
  [{ size: 0, maxSize: 0 }, {}, 'nodePools[0].maxSize'],
  [{ size: 1, minSize: 0 }, {}, 'nodePools[0].minSize: has no effect without maxSize'],
  [{ size: 1, launchTime: 0 }, {}, 'nodePools[0].launchTime'],
  [{ size: 1, maxSize: 1 }, { cloud: undefined }, 'nodePools[0].maxSize: requires the cloud option'],
  [{ size: 1, launchTime: '1m' }, { cloud: undefined }, 'nodePools[0].launchTime: requires the cloud option'],
  [{ size: 1 }, { autoscalerSettings: { scanInterval: '1s' } }, 'autoscalerSettings: has no effect'],
] as const)('rejects the pool %j with %j', (pool, options, message) => {
  expect(() => createCluster({ cloud: 'aws', nodePools: [{ name: 'p', ...pool }], ...options } as never)).toThrow(
    message,
  )
})

test('a pool grows from nothing after its launch time, spreads over the zones, and shrinks', () => {
  const cluster = createCluster(toOptions({ size: 0, launchTime: '50s' }))
  const instances = cluster.zones.map((zone, i) => ({ name: `node-${i + 1}`, zone }))
  expect(grow(cluster, 2).result).toEqual({ name: 'p', targetSize: 2, instances })
  cluster.run('49s')
  expect([cluster.system.isUp('node-1'), cluster.system.peek(POOL)?.value]).toEqual([false, 'launching'])
  cluster.run('1s')
  expect([cluster.system.isUp('node-1'), cluster.system.peek(POOL)?.value]).toEqual([true, 'steady'])
  cluster.runUntil(isReady('node-2'))
  expect(shrink(cluster, 'node-1').result).toEqual(readStatus(cluster))
  cluster.runUntil((c) => !c.exists('nodes', 'node-1'))
  expect([listMembers(cluster), listHosts(cluster), listInstances(cluster)]).toEqual(Array(3).fill(['node-2']))
})

test('a manifest check accepts a cluster without workers only if a pool can grow', () => {
  expect(() => requireCheckableOptions(toOptions({ size: 0 }))).not.toThrow()
  expect(() => requireCheckableOptions({ nodePools: [{ name: 'p', size: 0 }] })).toThrow('needs nodes')
})

test('an order beyond maxObjects fails as a whole, and a smaller one succeeds', () => {
  const cluster = createCluster(toOptions({ maxSize: 9 }, { maxObjects: 500 }))
  expect(grow(cluster, 5).error).toMatch('6 workers and 0 fake nodes need as much memory as 600 objects')
  expect(listHosts(cluster)).toEqual(['node-1'])
  expect(grow(cluster, 4).result?.targetSize).toBe(5)
})

test.each([
  [{ kind: 'fail-cloud-api', call: 'IncreaseSize', target: 'p', error: 'no quota' }, 'no quota'],
  [{ kind: 'throttle-cloud-api' }, 'RequestLimitExceeded'],
] as const)('%j refuses an order', (fault, error) => {
  const cluster = createCluster(toOptions())
  cluster.faults.inject(fault)
  expect([grow(cluster).error, listHosts(cluster)]).toEqual([expect.stringContaining(error), ['node-1']])
})

test.each(['IncreaseSize', 'DeleteNodes'] as const)('a fault of %s that could never match is refused', (call) => {
  const fixed = { name: 'fixed', size: 1 }
  const { faults } = createCluster(toOptions({}, { nodePools: [{ name: 'p', size: 0, maxSize: 1 }, fixed] }))
  const fault = { kind: 'fail-cloud-api', call } as const
  for (const target of ['typo', 'node-1']) expect(() => faults.inject({ ...fault, target })).toThrow('node pool')
  expect(() => faults.inject({ ...fault, target: 'fixed' })).toThrow('give pool fixed a maxSize')
  for (const target of ['p', undefined]) expect(() => faults.inject({ ...fault, target })).not.toThrow()
  const withoutAutoscaler = createCluster({ cloud: 'aws', nodePools: [fixed] })
  expect(() => withoutAutoscaler.faults.inject(fault)).toThrow('give a node pool a maxSize')
})

test('an administrator may leave the size limits, and the pool keeps count', () => {
  const cluster = createCluster(toOptions({ minSize: 1, maxSize: 1, autoReplace: true }))
  expect(cluster.scaleNodePool('p', 2)).toEqual(['node-1', 'node-2'])
  expect([grow(cluster).error, listMembers(cluster)]).toEqual([
    expect.stringContaining('desired:3'),
    listHosts(cluster),
  ])
  expect(cluster.scaleNodePool('p', 0)).toEqual([])
  cluster.run('1s')
  expect([listMembers(cluster), listHosts(cluster), listInstances(cluster)]).toEqual([[], [], []])
})

test.each([
  ['delete-instance', ['node-2']],
  ['interrupt-spot', ['node-1', 'node-2']],
] as const)('the next call after %s finds the replacement, and counts it once', (kind, hosts) => {
  const cluster = createCluster(toOptions({ autoReplace: true }))
  const { now } = cluster
  cluster.faults.inject({ kind, node: 'node-1' })
  expect([listHosts(cluster), cluster.now]).toEqual([hosts, now])
  expect(cluster.scaleNodePool('p', 1)).toEqual(['node-2'])
  cluster.run('1s')
  expect(listMembers(cluster)).toEqual(['node-2'])
})

test('without a cloud, a pool starts with its first change and powers a host on before addNode returns', () => {
  const cluster = createCluster({ nodes: 1 })
  const readPool = () => cluster.system.peek(getNodePoolAddress('default', false))?.context
  expect(readPool()).toBeUndefined()
  const { now } = cluster
  expect([cluster.system.isUp(cluster.addNode()), cluster.now]).toEqual([true, now])
  cluster.removeNode('node-1', { drain: false })
  expect(readPool()).toMatchObject({ targetSize: 1, members: [{ name: 'node-2' }] })
})

test('addNode chooses its name after a stability window in which the pool has grown', () => {
  const options = toOptions({ autoReplace: true })
  const result = runScenario(
    scenario('adds a node', options, ({ cluster, faults, eventually }) => {
      faults.inject({ kind: 'delete-instance', node: 'node-1', start: { after: '1s' } })
      eventually('the pool has a host', (c) => listHosts(c).length === 1, { stableFor: '5s' })
      expect(cluster.addNode()).toBe('node-3')
      eventually('node-3 is Ready', isReady('node-3'))
    }),
    { lookAhead: 0 },
  )
  expect(result.failures).toEqual([])
})

test('traffic leaves a host that the pool removes, and uses one that it adds', () => {
  const cluster = createCluster(toOptions())
  cluster.traffic('http://kubernetes', { perSecond: 0.1 })
  const { system } = cluster
  const traffic = system.addresses.find((address) => system.machineId(address) === 'traffic') ?? ''
  const listSources = () => readContext<'traffic'>(system, traffic)?.input.sources.map(({ firstHop }) => firstHop)
  grow(cluster)
  expect(listSources()).toEqual(['netfilter/node-1', 'netfilter/node-2'])
  shrink(cluster, 'node-1')
  expect(listSources()).toEqual(['netfilter/node-2'])
})

test('throttle-cloud-api counts as injected only once it has rejected a call', () => {
  const cluster = createCluster(toOptions({ size: 0, maxSize: 1 }))
  const generous = cluster.faults.inject({ kind: 'throttle-cloud-api', perSecond: 1_000 })
  expect(grow(cluster, 2).error).toBeDefined()
  generous.stop()
  const strict = cluster.faults.inject({ kind: 'throttle-cloud-api' })
  grow(cluster)
  expect([generous.injected, strict.injected]).toEqual([0, 1])
})

describe('fail-launch', () => {
  test.each([
    [undefined, 'running', 'steady'],
    ['sold out', 'failed', 'awaitingRetry'],
  ])('with the error %s breaks for good the instances that are ordered during it', (error, state, poolState) => {
    const cluster = createCluster(toOptions({ size: 0 }))
    cluster.faults.inject({ kind: 'fail-launch', pool: 'p', error, duration: '1s' })
    grow(cluster)
    cluster.run('2s')
    grow(cluster)
    expect(readStatus(cluster)?.instances[0]?.error).toBeUndefined()
    cluster.faults.inject({ kind: 'crash', process: CLOUD_API_ADDRESS })
    cluster.runUntil(isReady('node-2'))
    cluster.faults.inject({ kind: 'power', host: 'node-1', duration: '1s' })
    cluster.run('2s')
    expect(cluster.system.isUp('node-1')).toBe(false)
    expect(cluster.cloud.instances.find(({ name }) => name === 'node-1')?.state).toBe(state)
    expect([readStatus(cluster)?.instances[0]?.error, cluster.system.peek(POOL)?.value]).toEqual([error, poolState])
    shrink(cluster, 'node-1')
    expect([listHosts(cluster), cluster.system.peek(POOL)?.value]).toEqual([['node-2'], 'steady'])
  })

  test('is followed by new launches in the same zones, a minute after it has ended', () => {
    const cluster = createCluster(toOptions({ size: 0, launchTime: '5s' }))
    const fault = cluster.faults.inject({ kind: 'fail-launch', pool: 'p', error: 'sold out' })
    grow(cluster, 2)
    cluster.run('2m')
    fault.stop()
    cluster.run('59s')
    expect(listMembers(cluster)).toEqual(['node-1', 'node-2'])
    cluster.runUntil(isReady('node-4'), { within: '1m' })
    expect(readStatus(cluster)?.instances).toEqual(cluster.zones.map((zone, i) => ({ name: `node-${i + 3}`, zone })))
    expect([listHosts(cluster), listInstances(cluster)]).toEqual(Array(2).fill(['node-3', 'node-4']))
  })

  test('counts as injected only once its own pool has launched an instance', () => {
    const nodePools = ['p', 'q'].map((name) => ({ name, size: 0, maxSize: 1 }))
    const cluster = createCluster(toOptions({}, { nodePools }))
    const faults = ['p', 'q'].map((pool) => cluster.faults.inject({ kind: 'fail-launch', pool }))
    cluster.run('1s')
    expect(faults.map(({ injected }) => injected)).toEqual([0, 0])
    grow(cluster)
    expect(faults.map(({ injected }) => injected)).toEqual([1, 0])
  })

  test('needs a pool of a cloud', () => {
    const inject = (options: ClusterOptions) => () =>
      createCluster(options).faults.inject({ kind: 'fail-launch', pool: 'x' })
    expect(inject(toOptions())).toThrow('choose from default, p')
    expect(inject({ nodes: 1 })).toThrow('needs a cloud')
  })
})

test.each([
  ['an order', (c: Cluster) => startCall(c, 'IncreaseSize', { delta: 2 }), [1, 3]],
  ['a deletion', (c: Cluster) => startCall(c, 'DeleteNodes', { names: ['node-1'] }), [1, 0]],
  ['a loss', (c: Cluster) => c.faults.inject({ kind: 'delete-instance', node: 'node-1' }), [1]],
  ['addNode', (c: Cluster) => c.addNode(), [2]],
])('a crash of the cloud API after any step of %s leaks and repeats nothing', (_, act, expectedSizes) => {
  const start = createCluster(toOptions({ autoReplace: true }))
  start.run('1s')
  const sizes = new Set<number>()
  for (let steps = 0; steps < 16; steps++) {
    const cluster = start.fork()
    act(cluster)
    for (let i = 0; i < steps; i++) cluster.system.step()
    cluster.system.operate({ op: 'crash', process: CLOUD_API_ADDRESS })
    cluster.run('1500ms')
    expect([listMembers(cluster), listInstances(cluster)]).toEqual([listHosts(cluster), listHosts(cluster)])
    sizes.add(listHosts(cluster).length)
  }
  expect([...sizes]).toEqual(expectedSizes)
})

test('an interrupted instance is replaced once, although a restarted cloud API gets the command again', () => {
  const cluster = createCluster(toOptions({ spot: true, autoReplace: true }))
  cluster.faults.inject({ kind: 'interrupt-spot', node: 'node-1' })
  cluster.run('1s')
  cluster.faults.inject({ kind: 'crash', process: CLOUD_API_ADDRESS })
  cluster.runUntil((c) => !listHosts(c).includes('node-1'))
  cluster.run('1s')
  expect([listMembers(cluster), listHosts(cluster)]).toEqual([['node-2'], ['node-2']])
})

describe('a host that an actor has added', () => {
  function growUntilReady(cluster: Cluster) {
    grow(cluster)
    cluster.runUntil(isReady('node-2'))
    return [cluster.now, cluster.system.counts, cluster.get('nodes')]
  }
  const options = toOptions({ launchTime: '1s' })

  test('joins a fork that was made at any step of the order, and not an earlier one', () => {
    const cluster = createCluster(options)
    const before = cluster.fork()
    startCall(cluster, 'IncreaseSize', { delta: 1 })
    const forks: Cluster[] = []
    while (listMembers(cluster)?.length === 1) {
      forks.push(cluster.fork())
      cluster.system.step()
    }
    for (const each of [before, ...forks]) each.run('1100ms')
    expect(forks.map(({ system }) => system.isUp('node-2'))).toEqual(forks.map(() => true))
    expect(listHosts(before)).toEqual(['node-1'])
  })

  test('is in a replay, but not in the recording or in a rewind to before the order', () => {
    const cluster = createCluster(options)
    cluster.run('1s')
    const beforeMs = cluster.now - 1
    growUntilReady(cluster)
    expect(cluster.recording.operations.map(({ operation }) => operation.op)).not.toContain('addHost')
    const replay = createCluster(cluster.recording.setting)
    replayRecording(replay.system, JSON.parse(JSON.stringify(cluster.recording)))
    expect(replay.get('nodes')).toEqual(cluster.get('nodes'))
    expect(listHosts(cluster.rewind(beforeMs + 500))).toEqual(['node-1', 'node-2'])
    const rewound = cluster.rewind(beforeMs)
    expect(listHosts(rewound)).toEqual(['node-1'])
    expect(grow(rewound).result?.targetSize).toBe(2)
  })

  test('is the same in a run that takes all its steps from another', async () => {
    const own = toOptions({ launchTime: '2s' })
    const expected = growUntilReady(createCluster(own))
    let actual: unknown
    expect(await countComputedSteps(() => (actual = growUntilReady(createCluster(own))))).toBe(0)
    expect(actual).toEqual(expected)
  })

  test('boots on time although idle time is skipped', () => {
    const cluster = createCluster(toOptions({ launchTime: '1h' }))
    grow(cluster)
    cluster.run('59m59s')
    expect([cluster.system.isUp('node-2'), cluster.system.idle.skippedMs > 3_000_000]).toEqual([false, true])
    cluster.runUntil(isReady('node-2'), { within: '30s' })
  })

  test('is seen by the look-ahead', () => {
    const late = scenario('stays small', toOptions({ launchTime: '20m' }), ({ cluster, always }) => {
      always('one node', (c) => c.get('nodes').length === 1)
      grow(cluster)
    })
    expect(runScenario(late).failures).toMatchObject([{ property: 'one node' }])
  })

  test('is seen by the look-ahead if the order is made during it', () => {
    const late = scenario('keeps its node', toOptions({ autoReplace: true }), ({ faults, always }) => {
      always('no new node', (c) => !c.exists('nodes', 'node-2'))
      faults.inject({ kind: 'interrupt-spot', node: 'node-1', start: { after: '10m' } })
    })
    expect(runScenario(late).failures).toMatchObject([{ property: 'no new node' }])
  })

  test('gets random faults, although the pool was empty at the last action of the script', () => {
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'p' },
      spec: { containers: [{ name: 'c', image: 'nginx' }] },
    }
    const empty = toOptions({ size: 0, maxSize: 1, launchTime: '1s' }, { autoscalerSettings: {} })
    const grows = scenario('grows', empty, ({ apply, run, always }) => {
      always('the node does not shut down', (c) => !c.exists('nodes', 'node-1') || c.system.isUp('node-1'))
      apply(pod)
      run('3m')
    })
    const verdict = checkScenario(grows, { seeds: 1, faults: ['shutdown'], every: '10s' })
    expect(formatDiagnostics(verdict)).toMatch(/FAIL.*the node does not shut down/)
  })

  test('comes and goes in a trace without a fault', () => {
    const cluster = createCluster(options)
    const trace = recordTrace(cluster, () => {
      growUntilReady(cluster)
      shrink(cluster, 'node-2')
    })
    expect(trace.markers.filter(({ kind }) => kind === 'fault')).toEqual([])
    const states = trace.topologies.map(({ hosts }) => hosts.find(({ name }) => name === 'node-2'))
    expect(states.some((host) => host?.isUp)).toBe(true)
    expect([states[0], states.at(-1)]).toMatchObject([undefined, { isRemoved: true, hasLeft: true }])
  })
})
