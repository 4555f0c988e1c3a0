import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { FAULT_KINDS, type Fault, type FaultKind, getFaultDefinition } from '#runtime/faults/kinds'
import { DEFAULT_RANDOM_FAULT_KINDS, generateRandomFaults, listApplicableFaultKinds } from '#runtime/faults/random'
import { GeneratedFaults } from '#runtime/testing/engine/faults/generated-faults'
import { forkBalancedCluster, forkCloudCluster, forkCluster, GENERATED, hasCondition } from './clusters.ts'

const PROFILE = { kinds: DEFAULT_RANDOM_FAULT_KINDS, every: 60_000, until: 6_000_000 }

test('a schedule depends only on the seed, and has one fault at a time within its limits', () => {
  const cluster = forkCluster()
  const faults = generateRandomFaults(cluster, PROFILE)
  expect(cluster.faults.list()).toEqual([])
  expect(generateRandomFaults(forkCluster(), PROFILE)).toEqual(faults)
  expect(generateRandomFaults(createCluster({ nodes: 1, seed: 7 }), PROFILE)).not.toEqual(faults)
  expect(new Set(faults.map(({ kind }) => kind))).toEqual(
    new Set(['crash', 'power', 'partition', 'pause', 'reset', 'delay']),
  )
  expect(faults.length).toBeGreaterThan(70)
  expect(faults.length).toBeLessThan(110)
  let freeAtMs = PROFILE.every / 2
  for (const { kind, start, duration } of faults) {
    expect(start).toBeGreaterThanOrEqual(freeAtMs)
    expect(duration === 0).toBe(kind === 'crash' || kind === 'reset')
    expect(duration).toBeLessThan(60_000)
    freeAtMs = Number(start) + Number(duration)
  }
  expect(freeAtMs).toBeLessThanOrEqual(PROFILE.until)
})

test('faults start from now, and the last is cut short', () => {
  const cluster = forkCluster()
  const start = Math.ceil(cluster.now)
  const profile = { kinds: ['power'], every: '1ms', until: start + 100 } as const
  expect(generateRandomFaults(cluster, profile)).toMatchObject([{ start, duration: 100 }])
  expect(generateRandomFaults(cluster, { ...profile, until: start })).toEqual([])
  expect(generateRandomFaults(cluster, { ...profile, kinds: [] })).toEqual([])
})

test("a random stale-list spares the administrator's lists", () => {
  const cluster = forkCluster()
  const [fault] = generateRandomFaults(cluster, { kinds: ['stale-list'], every: '1ms', until: cluster.now + 2_000 })
  if (fault === undefined) throw new Error('no fault was generated')
  const handle = cluster.faults.inject({ ...fault, duration: '1m' })
  cluster.runUntil(() => handle.status === 'active')
  cluster.kubectl('create configmap fresh')
  expect(cluster.kubectl('get configmaps')).toContain('fresh')
})

const AUTOSCALED = { cloud: 'aws', nodePools: [{ name: 'p', size: 1, maxSize: 2 }] } as const
const RANDOM_KINDS = FAULT_KINDS.filter((kind) => getFaultDefinition(kind).pickRandom !== undefined)

test.each(RANDOM_KINDS)('a random %s is valid, starts, and leaves a cluster that recovers', (kind) => {
  const cluster =
    [forkCluster(), forkBalancedCluster()].find((each) => listApplicableFaultKinds(each).includes(kind)) ??
    (kind === 'fail-launch' ? createCluster(AUTOSCALED) : forkCloudCluster())
  const [fault] = generateRandomFaults(cluster, { kinds: [kind], every: '1ms', until: cluster.now + 2_000 })
  if (fault === undefined) throw new Error('no fault was generated')
  cluster.fork().faults.inject(fault)
  const handle = cluster.faults.inject(fault, GENERATED)
  // The informers of an idle cluster have no event to duplicate.
  if (kind === 'duplicate-events') {
    cluster.runUntil(() => handle.status === 'active')
    cluster.kubectl('label nodes --all changed=yes')
  }
  cluster.run('2s')
  expect(handle).toMatchObject({ status: 'ended', startedAtMs: fault.start })
  const mayMeetNothing = ['fail-launch', 'throttle-cloud-api', 'stale-cache', 'missed-event', 'reset'].includes(kind)
  if (getFaultDefinition(kind).interceptor === undefined && !mayMeetNothing) expect(handle.injected).toBeGreaterThan(0)
  cluster.run('20s')
  cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p' },
    spec: { nodeName: 'node-1', containers: [{ name: 'c', image: 'nginx' }] },
  })
  cluster.runUntil(() => cluster.pod('p').ready, { within: '10m' })
})

test('a replay includes a fault that has met no call, because its commands change the timing', () => {
  const cluster = forkCloudCluster()
  const generated = new GeneratedFaults(cluster)
  generated.inject([{ kind: 'throttle-cloud-api', perSecond: 1_000, start: cluster.now + 1, duration: 10 }])
  cluster.run(100)
  expect([generated.fired, generated.listFaultsForReplay()]).toMatchObject([[], [{ kind: 'throttle-cloud-api' }]])
})

test.each([
  ['consume-memory', 'MemoryPressure'],
  ['consume-disk', 'DiskPressure'],
] as const)('a random %s is large enough to cause pressure', (kind, condition) => {
  const cluster = forkCluster()
  const [fault] = generateRandomFaults(cluster, { kinds: [kind], every: '1ms', until: cluster.now + 2_000 })
  if (fault !== undefined) cluster.faults.inject({ ...fault, duration: '1m' })
  cluster.runUntil(() => hasCondition(cluster, condition), { within: '1m' })
})

test('the applicable kinds exclude destructive ones, and those that need a cloud, zones or several API servers', () => {
  const listExcluded = (kinds: readonly FaultKind[]) => RANDOM_KINDS.filter((kind) => !kinds.includes(kind))
  const destructive = ['lose-disk', 'delete-instance', 'interrupt-spot', 'fail-launch']
  expect(new Set(listExcluded(listApplicableFaultKinds(forkCloudCluster())))).toEqual(
    new Set([...destructive, 'stale-restart']),
  )
  expect(new Set(listExcluded(listApplicableFaultKinds(forkCluster())))).toEqual(
    new Set([...destructive, 'stale-restart', 'zone-outage', 'stop-instance', 'fail-cloud-api', 'throttle-cloud-api']),
  )
})

test('random faults in pods leave out a kind that takes pods only in a script', () => {
  const kinds = listApplicableFaultKinds(forkCluster(), 'pickRandomForPods')
  expect(kinds).toContain('partition')
  expect(kinds).not.toContain('reset')
})

test('a random network fault is between two different hosts', () => {
  const cluster = forkCluster()
  const faults = generateRandomFaults(cluster, { ...PROFILE, kinds: ['partition', 'reset', 'delay'] })
  const pairs = (faults as readonly Extract<Fault<'reset'>, { from: string }>[]).map(({ from, to }) => `${from}>${to}`)
  const listPairs = (from: string) => cluster.system.hosts.flatMap((to) => (to === from ? [] : `${from}>${to}`))
  expect(new Set(pairs)).toEqual(new Set(['cp-1', 'node-1'].flatMap(listPairs)))
})

test('a random fault of a worker needs a worker', () => {
  const cluster = createCluster({ nodes: 0, ready: false })
  expect(() => generateRandomFaults(cluster, { ...PROFILE, kinds: ['lose-disk'] })).toThrow('the cluster has no worker')
})

test.each(['lose-disk', 'shutdown', 'stop-instance', 'consume-memory', 'delete-instance'] as const)(
  'a random %s applies to an empty pool that can grow, and has no target yet',
  (kind) => {
    const cluster = createCluster({ cloud: 'aws', nodePools: [{ name: 'p', size: 0, maxSize: 2 }], ready: false })
    expect(generateRandomFaults(cluster, { ...PROFILE, kinds: [kind] })).toEqual([])
  },
)

test('random instance losses end without an error when one worker is left', () => {
  const cluster = forkCloudCluster()
  cluster.faults.inject({ kind: 'delete-instance', node: 'node-2' })
  expect(generateRandomFaults(cluster, { ...PROFILE, kinds: ['delete-instance'] })).toEqual([])
})

test('random instance losses spare one worker', () => {
  const faults = generateRandomFaults(forkCloudCluster(), { ...PROFILE, kinds: ['delete-instance', 'interrupt-spot'] })
  expect(new Set(faults.map((fault) => 'node' in fault && fault.node))).toEqual(new Set(['node-2']))
})

test.each([
  [
    { kinds: ['zone-outage'] },
    'random zone-outage faults do not apply to this cluster: the cluster must have at least two zones',
  ],
  [{ kinds: ['stop-instance'] }, 'needs a cloud'],
  [{ kinds: ['pwoer' as FaultKind] }, 'did you mean "power"'],
  [{ every: 0 }, 'greater than zero'],
  [{ until: Number.POSITIVE_INFINITY }, 'finite'],
] as const)('rejects the profile %j', (fields, message) => {
  expect(() => generateRandomFaults(forkCluster(), { ...PROFILE, ...fields })).toThrow(message)
})
