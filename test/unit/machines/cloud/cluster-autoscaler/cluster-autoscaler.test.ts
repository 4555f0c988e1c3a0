import { describe, expect, test } from 'vitest'
import { deriveRandom } from '#actor-model/contract'
import { clusterAutoscalerMachine } from '#machines/cloud/cluster-autoscaler/cluster-autoscaler'
import type { ApiObject } from '#protocol/objects'
import { expectFullCoverage } from '#test/support/machine-harness'
import { CLOUD_ERROR, LOST } from '../helpers.ts'
import {
  atSecond,
  makeBudget,
  makeNode,
  makeOwner,
  makePod,
  ownedBy,
  type PodShape,
  type PoolShape,
  START,
  World,
  type WorldOptions,
} from './world.ts'

const PREFIX = 'cluster-autoscaler.kubernetes.io/'
const ZONE = 'topology.kubernetes.io/zone'
const EMPTY_POOL = { name: 'a' }
/** A node outside of any autoscaled pool, with room for every pod. */
const SPARE = makeNode('spare', { cpu: '100' })
const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8]

const start = (pools: readonly PoolShape[], objects: readonly ApiObject[] = [], options: Partial<WorldOptions> = {}) =>
  new World({ pools, objects, ...options })
const scanOnce = (...args: Parameters<typeof start>) => start(...args).runTo('10s')
const makePods = (count: number, cpu: string, shape?: PodShape) =>
  Array.from({ length: count }, (_, index) => makePod(`web-${index}`, cpu, undefined, shape))
const annotate = (key: string, value: string) => ({ annotations: { [PREFIX + key]: value } })
const makeDaemonSet = (cpu: string, spec = {}) =>
  makeOwner('DaemonSet', 'default', { template: { spec: makePod('agent', cpu, undefined, { spec }).spec } })
const listActions = ({ log }: World, pattern: RegExp) => log.filter((line) => pattern.test(line))
const failCall =
  (call: string, answer: object = CLOUD_ERROR) =>
  (request: object) =>
    'call' in request && request.call === call ? answer : undefined
const failNodeWrites = (answer: object | null) => (request: object) =>
  'resource' in request && request.resource === 'nodes' ? answer : undefined

describe('growing', () => {
  test('the first scan comes after ten seconds, and orders all nodes at once', () => {
    const world = start([EMPTY_POOL], makePods(5, '2')).runTo('9s')
    expect(world.log).toEqual([])
    expect(world.runTo('10s').log).toEqual(['10s grow a by 3'])
    expect(world.harness.state).toBe('growing')
    expect(world.events.slice(0, 3)).toEqual([
      'cluster-autoscaler-status ScaledUpGroup: Scale-up: setting group a size to 3 instead of 0 (max: 10)',
      'cluster-autoscaler-status ScaledUpGroup: Scale-up: group a size set to 3 instead of 0 (max: 10)',
      'web-0 TriggeredScaleUp: pod triggered scale-up: [{a 0->3 (max: 10)}]',
    ])
  })

  test('pods that fit on an ordered node order no other, even while its Node is not Ready', () => {
    const world = scanOnce([EMPTY_POOL], makePods(2, '2'))
    const coming = { kind: 'needs-node', pools: { a: { kind: 'node-is-coming', sinceMs: START + 10_000 } } }
    expect(world.findings.pods['default/web-0']).toEqual(coming)
    const taints = [{ key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }]
    world
      .runTo('30s')
      .register('a-1', { since: atSecond(30), taints })
      .runTo('1m')
    expect(world.findings).toMatchObject({ pods: { 'default/web-0': coming }, nodes: { 'a-1': { kind: 'starting' } } })
    world.register('a-1').runTo('2m')
    expect(world.findings.pods['default/web-0']).toEqual({ kind: 'fits-existing-node', node: 'a-1' })
    expect(world.log).toEqual(['10s grow a by 1'])
    expect([world.harness.state, world.timers.size]).toEqual(['idle', 0])
  })

  test.each([
    ['of priority -10', { spec: { priority: -10 } }, true],
    ['of priority -11', { spec: { priority: -11 } }, false],
    ['that is 2 s old', { metadata: { creationTimestamp: atSecond(8) } }, true],
    ['that is 1 s old', { metadata: { creationTimestamp: atSecond(9) } }, false],
    ['that the scheduler has not tried', { status: { conditions: [] } }, false],
    ['that is being deleted', { metadata: { deletionTimestamp: atSecond(0) } }, false],
    ['of a DaemonSet', { metadata: ownedBy('DaemonSet') }, false],
    ['for which a preemption makes room', { status: { nominatedNodeName: 'small' } }, false],
    ['that is nominated for a Node that is gone', { status: { nominatedNodeName: 'gone' } }, true],
  ])('a pod %s orders a node in the first scan: %j gives %s', (_, shape, isOrdered) => {
    const world = scanOnce([EMPTY_POOL], [makeNode('small', { cpu: '1' }), makePod('web', '2', undefined, shape)])
    expect(world.log).toEqual(isOrdered ? ['10s grow a by 1'] : [])
    if (!isOrdered) expect(world.events).toEqual([])
  })

  test('a new pod waits one scan, in which no node is removed, unless an older pod waits too', () => {
    const fresh = makePod('fresh', '6', undefined, { metadata: { creationTimestamp: atSecond(9) } })
    const pools = [
      { name: 'a', cpu: '8' },
      { name: 'idle', size: 1, cpu: '1' },
    ]
    const settings = { scaleDownUnneededTime: 0 }
    expect(start(pools, [fresh], { settings }).runTo('20s').log).toEqual(['10s taint idle-1', '20s grow a by 1'])
    expect(scanOnce(pools, [fresh, makePod('hopeless', '99')]).log).toContain('10s grow a by 1')
  })

  test('packing stops at the maximum, and the pods that are left get an Event in the next scan', () => {
    const world = scanOnce([{ name: 'a', maxSize: 2 }], makePods(3, '3'))
    expect(world.log).toEqual(['10s grow a by 2'])
    expect(world.events.join()).not.toContain('NotTrigger')
    expect(world.runTo('20s').events.at(-1)).toContain(
      "NotTriggerScaleUp: pod didn't trigger scale-up: 1 max node group size reached",
    )
    const atMaximum = { kind: 'needs-node', pools: { a: { kind: 'at-maximum', maxSize: 2 } } }
    expect(Object.values(world.findings.pods)).toContainEqual(atMaximum)
  })

  test('large pods are packed first, but the next scan spreads the pods, and can order more', () => {
    const pods = ['1', '1', '3', '3'].map((cpu, index) => makePod(`web-${index}`, cpu))
    expect(scanOnce([EMPTY_POOL], pods).log).toEqual(['10s grow a by 2'])
    const mixed = ['2', '2', '4'].map((cpu, index) => makePod(`web-${index}`, cpu))
    const logs = SEEDS.map((seed) => start([EMPTY_POOL], mixed, { seed }).runTo('1m').log.join(', '))
    expect(new Set(logs)).toEqual(new Set(['10s grow a by 2', '10s grow a by 2, 20s grow a by 1']))
  })

  test('the pool that wastes least grows, however many nodes that takes, and ties use the seed', () => {
    const pools = [
      { name: 'large', cpu: '16' },
      { name: 'small', cpu: '2' },
    ]
    for (const seed of SEEDS) expect(scanOnce(pools, makePods(4, '2'), { seed }).log).toEqual(['10s grow small by 4'])
    const orders = SEEDS.flatMap((seed) => scanOnce([EMPTY_POOL, { name: 'b' }], makePods(1, '2'), { seed }).log)
    expect(new Set(orders)).toEqual(new Set(['10s grow a by 1', '10s grow b by 1']))
  })

  test('one pool grows in each scan', () => {
    const pools = ['a', 'b'].map((name, index) => ({ name, cpu: `${2 + index}`, labels: { pool: name } }))
    const pods = ['a', 'b'].map((pool) => makePod(pool, '2', undefined, { spec: { nodeSelector: { pool } } }))
    const world = scanOnce(pools, pods)
    expect(world.findings.pods['default/b']).toMatchObject({
      pools: { a: { kind: 'would-not-fit' }, b: { kind: 'not-chosen' } },
    })
    expect(world.runTo('1m').log).toEqual(['10s grow a by 1', '20s grow b by 1'])
  })

  test('a pod that no pool can help gets an Event that counts the pools, and again every five minutes', () => {
    const tainted = { name: 'c', cpu: '16', taints: [{ key: 'gpu', effect: 'NoSchedule' }] }
    const world = start([EMPTY_POOL, { name: 'b' }, tainted], makePods(1, '5')).runTo('5m')
    expect(world.events).toEqual([expect.stringMatching(/scale-up: 2 Insufficient cpu, 1 node\(s\) had untolerated/)])
    expect(world.runTo('11m').events).toHaveLength(3)
    expect(world.scans).toBe(1)
    expect(world.remove('pods', 'default/web-0').runTo('12m').timers.size).toBe(0)
  })

  test('a spread over zones orders no node on which the next pod may not run', () => {
    const constraint = { maxSkew: 1, topologyKey: ZONE, whenUnsatisfiable: 'DoNotSchedule' }
    const spec = { topologySpreadConstraints: [{ ...constraint, labelSelector: { matchLabels: { app: 'web' } } }] }
    const full = makeNode('full', { cpu: '1', labels: { [ZONE]: 'y' } })
    const world = scanOnce([{ name: 'a', labels: { [ZONE]: 'x' } }], [full, ...makePods(3, '3', { spec })])
    expect(world.log).toEqual(['10s grow a by 1'])
  })

  test('a pool below its minimum does not grow for that reason', () => {
    expect(start([{ name: 'a', minSize: 2 }]).runTo('1h').log).toEqual([])
  })
})

describe('the imagined node', () => {
  const picky = makePod('picky', '3', undefined, { spec: { nodeSelector: { disk: 'ssd' } } })
  const busy = makePod('busy', '4', 'a-1')
  const startLabelled = (since?: string) =>
    start([{ name: 'a', size: 1 }], [makeNode('a-1', { labels: { disk: 'ssd' }, ...(since && { since }) }), busy])

  test.each([
    ['1', {}, true],
    ['1001m', {}, false],
    ['1001m', { nodeSelector: { other: 'pool' } }, true],
  ])("of the cloud has a DaemonSet's pod of %s CPU with %j, and fits 3 CPUs: %s", (cpu, spec, fits) => {
    expect(scanOnce([EMPTY_POOL], [makeDaemonSet(cpu, spec), ...makePods(1, '3')]).log).toHaveLength(Number(fits))
  })

  test('is a copy of a live node once that has been Ready for a minute', () => {
    expect(startLabelled(atSecond(0)).put(picky).runTo('2m').log).toEqual(['60s grow a by 1'])
  })

  test('is not copied from a cordoned node', () => {
    const world = startLabelled()
    const node = world.getNode('a-1')
    expect(
      world.put({ ...node, spec: { ...node.spec, unschedulable: true } } as ApiObject, picky).runTo('2m').log,
    ).toEqual([])
  })

  test('has the DaemonSet pods of the live node, and none of its other pods', () => {
    const agent = makePod('agent', '1', 'a-1', { metadata: ownedBy('DaemonSet') })
    const world = scanOnce([{ name: 'a', size: 1 }], [agent, makePod('busy', '3', 'a-1'), ...makePods(2, '2')])
    expect(world.log).toEqual(['10s grow a by 2'])
  })

  test('is remembered when the pool has become empty', () => {
    const world = startLabelled().remove('pods', 'default/busy').runTo('11m').endRemoval('a-1')
    expect(world.put(picky).runTo('12m').log.at(-1)).toBe('670s grow a by 1')
  })

  test('is copied in its sleep, in case the node is lost', () => {
    const countOrders = (lossTime: string) => {
      const world = startLabelled(atSecond(0)).runTo(lossTime).endRemoval('a-1')
      return world.put(picky).runTo('5m').log.length
    }
    expect(['59s', '60s'].map(countOrders)).toEqual([0, 1])
  })

  test('comes from a zone that helps, but only from one in which the pool has a node', () => {
    const nodes = ['x', 'y'].map((zone, index) => makeNode(`a-${index + 1}`, { labels: { [ZONE]: zone } }))
    const countOrders = (zone: string, seed: number) => {
      const pod = makePod('db', '1', undefined, { spec: { nodeSelector: { [ZONE]: zone } } })
      return scanOnce([{ name: 'a', size: 2 }], [...nodes, busy, makePod('b', '4', 'a-2'), pod], { seed }).log.length
    }
    for (const seed of SEEDS) expect(['x', 'y', 'z'].map((zone) => countOrders(zone, seed))).toEqual([1, 1, 0])
  })

  test('has no startup taint, and a Node with one is still on its way', () => {
    const taints = [{ key: `startup-taint.${PREFIX}agent`, effect: 'NoSchedule' }]
    const world = scanOnce([{ name: 'a', taints }], makePods(1, '3'))
    expect(world.register('a-1', { since: atSecond(10) }).runTo('5m').log).toEqual(['10s grow a by 1'])
  })
})

describe('launches that fail', () => {
  const POOLS = [EMPTY_POOL, { name: 'b', cpu: '8' }]

  test.each([CLOUD_ERROR, LOST])('after the answer $type, the next scan takes another pool', (answer) => {
    const world = start(POOLS, makePods(1, '3'))
    world.intercept = failCall('IncreaseSize', answer)
    expect(world.runTo('10s').findings.pods['default/web-0']).toMatchObject({
      pools: { a: { kind: 'in-backoff', untilMs: START + 310_000 } },
    })
    expect(world.harness.state).toBe('idle')
    world.intercept = () => undefined
    expect(world.runTo('1m').log).toEqual(['10s grow a by 1 (fails)', '20s grow b by 1'])
    expect(world.events[1]).toContain('FailedToScaleUpGroup: Scale-up failed for group a')
  })

  test.each([
    ['just under three hours', 10_780, 1_800],
    ['three hours', 10_790, 300],
  ])('backoff doubles up to 30 minutes, and %s after the last failure', (_, pauseSeconds, nextSeconds) => {
    const world = start([EMPTY_POOL], makePods(1, '3'))
    world.intercept = failCall('IncreaseSize')
    expect(world.runTo('5710s').log.map(Number.parseFloat)).toEqual([10, 310, 910, 2_110, 3_910, 5_710])
    world.remove('pods', 'default/web-0').runTo(`${5_710 + pauseSeconds}s`)
    const [first = 0, second = 0] = world
      .put(...makePods(1, '3'))
      .runTo('6h')
      .log.slice(6)
      .map(Number.parseFloat)
    expect(second - first).toBe(nextSeconds)
  })

  test('instances that have failed are deleted, and another pool grows in the same scan', () => {
    const world = scanOnce(POOLS, makePods(1, '3')).runTo('35s').failInstance('a', 'a-1').runTo('1m')
    expect(world.log).toEqual(['10s grow a by 1', '40s delete a-1', '40s grow b by 1'])
    expect(world.events.join()).toMatch(/ScaleUpFailed: Failed adding 1 nodes to group a .*sold out/)
  })

  test.each([CLOUD_ERROR, LOST])(
    'a deletion that ends with $type is repeated, and the failure counts once',
    (answer) => {
      const world = scanOnce([EMPTY_POOL], makePods(2, '3')).failInstance('a', 'a-1')
      world.intercept = failCall('DeleteNodes', answer)
      expect(world.runTo('30s').log.slice(1)).toEqual(['20s delete a-1 (fails)', '30s delete a-1 (fails)'])
      expect(world.events.filter((event) => event.includes('ScaleUpFailed'))).toHaveLength(1)
    },
  )

  test('instances that never register hold their pods for 15 minutes, and go one scan after the backoff', () => {
    const world = start(POOLS, makePods(1, '3')).runTo('900s')
    expect(world.events.join()).not.toContain('ScaleUpTimedOut')
    expect(world.runTo('910s').events.at(-1)).toContain('Nodes added to group a failed to register within 15m0s')
    expect(world.runTo('20m').log).toEqual(['10s grow a by 1', '920s delete a-1', '920s grow b by 1'])
    expect(world.events.join()).toContain('DeleteUnregistered: Removed unregistered node a-1')
  })

  test('they are not deleted below the minimum, and then leave no timer', () => {
    const world = start([{ name: 'a', minSize: 1 }])
    world.launch('a', 2)
    expect(world.runTo('1h').log).toEqual(['910s delete a-1'])
    expect(world.timers.size).toBe(0)
  })

  test.each([CLOUD_ERROR, LOST])('their deletion is reported and repeated after the answer $type', (answer) => {
    const world = start([EMPTY_POOL])
    world.launch('a', 1)
    world.intercept = failCall('DeleteNodes', answer)
    expect(world.runTo('920s').log).toEqual(['910s delete a-1 (fails)', '920s delete a-1 (fails)'])
    expect(world.events[0]).toContain('DeleteUnregisteredFailed')
  })
})

describe('unneeded nodes', () => {
  const ONE = [{ name: 'a', size: 1 }]
  const findWith = (...objects: readonly ApiObject[]) => scanOnce(ONE, [SPARE, ...objects]).findings.nodes['a-1']

  test.each([
    ['2', '8Gi', 'unneeded'],
    ['2001m', '0', 'utilized'],
    ['0', '8193Mi', 'utilized'],
  ])('requests of %s CPU and %s on 4 CPUs and 16Gi make a node %s', (cpu, memory, kind) => {
    expect(findWith(makePod('web', cpu, 'a-1', { memory }))?.kind).toBe(kind)
  })

  test('DaemonSets count towards the utilization, and expendable pods count for nothing', () => {
    expect(findWith(makeDaemonSet('3'), makePod('agent', '3', 'a-1', { metadata: ownedBy('DaemonSet') }))).toEqual({
      kind: 'utilized',
      utilization: { resource: 'cpu', share: 0.75 },
      threshold: 0.5,
    })
    const runWith = (priority: number) => start(ONE, [makePod('web', '4', 'a-1', { spec: { priority } })]).runTo('1h')
    expect(runWith(-11).log).toEqual(['10s taint a-1', '610s remove a-1'])
    expect(runWith(-10).log).toEqual([])
  })

  test('the minimum, an annotation or a lack of room keeps a node', () => {
    expect(scanOnce([{ name: 'a', size: 1, minSize: 1 }]).findings.nodes['a-1']).toEqual({
      kind: 'at-minimum',
      minSize: 1,
    })
    expect(findWith(makeNode('a-1', annotate('scale-down-disabled', 'true')))?.kind).toBe('scale-down-disabled')
    expect(findWith(makeNode('a-1', annotate('scale-down-disabled', 'false')))?.kind).toBe('unneeded')
    expect(findWith(makeNode('spare', { cpu: '1' }), makePod('web', '1', 'a-1'))?.kind).toBe('unneeded')
    expect(findWith(makeNode('spare', { cpu: '999m' }), makePod('web', '1', 'a-1'))).toEqual({
      kind: 'no-place-for-pod',
      pod: 'default/web',
    })
  })

  const BARE = { ownerReferences: [] }
  const SAFE = annotate('safe-to-evict', 'true')
  const UNSAFE = annotate('safe-to-evict', 'false')
  const SYSTEM = { namespace: 'kube-system' }
  const volumes = (...sources: object[]) => ({ volumes: sources.map((source, i) => ({ name: `v${i}`, ...source })) })
  const DISKS = volumes({ emptyDir: {} }, { hostPath: { path: '/' } })
  test.each<[string, string | undefined, object, object?, ApiObject?]>([
    ['with a controller', undefined, {}],
    ['without one', 'NotReplicated', BARE],
    ['of an unknown kind of controller', 'NotReplicated', ownedBy('Rollout')],
    ['of a StatefulSet of another group', undefined, ownedBy('StatefulSet', 'db', 'apps.kruise.io/v1beta1')],
    [
      'whose controller is gone, though safe to evict',
      'ControllerNotFound',
      { ...ownedBy('Job', 'gone', 'batch/v1'), ...SAFE },
    ],
    ['that mirrors a static pod', undefined, { ...BARE, annotations: { 'kubernetes.io/config.mirror': 'x' } }],
    ['60 s past its deletion time', undefined, { ...BARE, deletionTimestamp: atSecond(-50) }],
    ['59 s past its deletion time', 'NotReplicated', { ...BARE, deletionTimestamp: atSecond(-49) }],
    [
      'of a DaemonSet, though not safe to evict',
      undefined,
      { ...ownedBy('DaemonSet'), ...UNSAFE },
      DISKS,
      makeDaemonSet('0'),
    ],
    ['that is safe to evict, whatever else holds', undefined, { ...BARE, ...SAFE }, DISKS, makeBudget(0)],
    ['that is not safe to evict', 'NotSafeToEvictAnnotation', UNSAFE],
    ['in kube-system, 3,599 s old', 'UnmovableKubeSystemPod', { ...SYSTEM, creationTimestamp: atSecond(-3_589) }],
    [
      'in kube-system, an hour old and not safe to evict',
      undefined,
      { ...SYSTEM, ...UNSAFE, creationTimestamp: atSecond(-3_590) },
    ],
    [
      'in kube-system, new and with a budget',
      undefined,
      { ...SYSTEM, creationTimestamp: atSecond(0) },
      {},
      makeBudget(1, 'kube-system'),
    ],
    ['with an emptyDir on disk', 'LocalStorageRequested', {}, volumes({ emptyDir: {} })],
    ['with an emptyDir in memory', undefined, {}, volumes({ emptyDir: { medium: 'Memory' } })],
    [
      'that lists some of its local volumes',
      'LocalStorageRequested',
      annotate('safe-to-evict-local-volumes', 'v0'),
      DISKS,
    ],
    ['that lists all of them', undefined, annotate('safe-to-evict-local-volumes', 'v0,v1'), DISKS],
    ['whose budget allows no disruption', 'NotEnoughPdb', {}, {}, makeBudget(0)],
    ['whose budget allows one', undefined, {}, {}, makeBudget(1)],
    ['beside the budget of another namespace', undefined, {}, {}, makeBudget(0, 'other')],
  ])('a pod %s blocks with the reason %s', (_, reason, metadata, spec = {}, other = SPARE) => {
    const finding = findWith(
      makeOwner('ReplicaSet', 'kube-system'),
      other,
      makePod('web', '1', 'a-1', { metadata, spec }),
    )
    expect(finding).toMatchObject(reason === undefined ? { kind: 'unneeded' } : { kind: 'blocked-by-pod', reason })
  })

  test.each([
    ['room', [], 'no-place-for-pod'],
    ['a budget', [SPARE, makeBudget(1)], 'blocked-by-pod'],
  ])('two nodes do not count on the same %s', (_, objects, kind) => {
    const pods = [makePod('x', '1', 'a-1'), makePod('y', '1', 'a-2')]
    const { nodes } = scanOnce([{ name: 'a', size: 2 }], [...objects, ...pods]).findings
    expect(
      Object.values(nodes)
        .map((finding) => finding.kind)
        .sort(),
    ).toEqual([kind, 'unneeded'])
  })

  test.each([
    ['5m', 310],
    ['310s', 610],
    ['1h', 3_610],
  ])('a node that a pod blocks until %s is examined again at %d s, and waits from then on', (time, seconds) => {
    const world = start(ONE, [SPARE, makePod('web', '1', 'a-1', { metadata: UNSAFE })]).runTo('1m')
    expect(world.timers.size).toBe(0)
    world.runTo(time).put(makePod('web', '1', 'a-1'))
    expect(world.runTo('2h').log).toEqual([`${seconds}s taint a-1`, `${seconds + 600}s drain a-1`])
    expect(world.events).toEqual([])
  })

  test('the findings say when such a node will be examined', () => {
    const world = scanOnce(ONE, [SPARE, makeBudget(0), makePod('web', '1', 'a-1')])
      .put(makeBudget(1))
      .runTo('1m')
    expect(world.findings.nodes['a-1']).toEqual({ kind: 'recently-unremovable', recheckAtMs: START + 310_000 })
  })

  test('a timer leads to the end of the first hour of a pod in kube-system', () => {
    const pod = makePod('dns', '1', 'a-1', { metadata: { ...SYSTEM, creationTimestamp: atSecond(0) } })
    const world = start(ONE, [SPARE, makeOwner('ReplicaSet', 'kube-system'), pod])
    expect(world.runTo('2h').log).toEqual(['3610s taint a-1', '4210s drain a-1'])
  })
})

describe('removing nodes', () => {
  const ONE = [{ name: 'a', size: 1 }]

  test('a node must be unneeded for ten minutes without a break', () => {
    const world = start(ONE).runTo('5m')
    expect(world.findings.nodes['a-1']).toMatchObject({ sinceMs: START + 10_000, removableAtMs: START + 610_000 })
    world
      .put(makePod('web', '3', 'a-1'))
      .runTo('310s')
      .remove('pods', 'default/web')
      .runTo('20m')
    expect(world.log).toEqual(['10s taint a-1', '310s untaint a-1', '320s taint a-1', '920s remove a-1'])
    expect(world.findings.nodes['a-1']?.kind).toBe('being-removed')
    expect(world.getNode('a-1').spec?.taints).toEqual([
      { key: 'DeletionCandidateOfClusterAutoscaler', value: '86720', effect: 'PreferNoSchedule' },
    ])
    expect(world.endRemoval('a-1').runTo('21m').timers.size).toBe(0)
  })

  test('a node that is not Ready waits twenty minutes, from the age of fifteen', () => {
    const runWith = (since: string) => start(ONE, [makeNode('a-1', { isReady: false, since })]).runTo('1h').log
    expect(runWith(atSecond(-900))).toEqual(['10s taint a-1', '1210s remove a-1'])
    expect(runWith(atSecond(0))).toEqual(['900s taint a-1', '2100s remove a-1'])
  })

  test('an order to any pool starts a cooldown, which runs alongside the wait', () => {
    const world = start([...ONE, { name: 'b', cpu: '8' }])
      .runTo('95s')
      .put(makePod('big', '8'))
      .runTo('100s')
    world
      .register('b-1')
      .put(makePod('big', '8', 'b-1'))
      .runTo('690s')
    expect(world.harness.state).toBe('coolingDown')
    expect(world.findings.nodes['a-1']).toMatchObject({ removableAtMs: START + 700_000 })
    expect(world.runTo('700s').log).toEqual(['10s taint a-1', '100s grow b by 1', '700s remove a-1'])
    expect(world.harness.state).toBe('idle')
  })

  test('empty nodes go together, down to the minimum, and the last one loses its soft taint', () => {
    const world = start([{ name: 'a', size: 3, minSize: 1 }]).runTo('11m')
    expect(listActions(world, /^610s remove/)).toHaveLength(2)
    for (const { node } of world.removals) world.endRemoval(node.metadata.name)
    expect(listActions(world.runTo('1h'), /remove|untaint/)).toHaveLength(3)
  })

  test('an order lifts its pool above the minimum in the same scan', () => {
    const objects = [makeNode('spare', { cpu: '1' }), makePod('small', '1', 'a-1'), makePod('big', '4')]
    expect(scanOnce([{ name: 'a', size: 1, minSize: 1 }], objects).log).toEqual(['10s grow a by 1', '10s taint a-1'])
  })

  test('a removal that ends while a scan waits for the cloud counts towards the minimum', () => {
    const world = start([
      { name: 'a', size: 2, minSize: 1 },
      { name: 'b', cpu: '8' },
    ]).runTo('615s')
    world.intercept = (request) => (request.type === 'cloud.request' ? null : undefined)
    world.put(makePod('big', '8')).runTo('620s')
    world.endRemoval(world.removals[0]?.node.metadata.name ?? '').send(CLOUD_ERROR)
    expect(listActions(world, /remove/)).toHaveLength(1)
  })

  test('a scan taints at most ten nodes, and at most ten go at once', () => {
    const world = scanOnce([{ name: 'a', size: 11 }])
    expect(world.log).toHaveLength(10)
    expect(listActions(world.runTo('1h'), /taint/)).toHaveLength(11)
    expect(world.removals).toHaveLength(10)
  })

  test('one node is drained at a time', () => {
    const world = start([{ name: 'a', size: 2 }], [SPARE, makePod('x', '1', 'a-1'), makePod('y', '1', 'a-2')])
    const [first, ...others] = world.runTo('15m').removals
    expect(others).toEqual([])
    expect(first).toMatchObject({ utilization: { resource: 'cpu', share: 0.25 }, maxPodEvictionTimeMs: 120_000 })
    expect(
      world
        .endRemoval(first?.node.metadata.name ?? '')
        .runTo('16m')
        .log.at(-1),
    ).toMatch(/^910s drain/)
  })

  test('the pods of a node that is being drained keep the node that they will need', () => {
    const world = start([{ name: 'a', size: 2 }], [makePod('x', '1', 'a-1'), makePod('y', '1', 'a-2')]).runTo('11m')
    const drained = world.removals[0]?.node.metadata.name
    world.remove('pods', drained === 'a-1' ? 'default/y' : 'default/x').runTo('1h')
    expect(world.removals).toHaveLength(1)
    expect(world.findings.pods).toEqual({})
  })

  test.each([
    ['failed-to-drain', '630s'],
    ['failed-to-start', '790s'],
  ])('after the result %s, a node with a wait of 20 s goes at %s', (kind, time) => {
    const world = start(ONE, [makePod('web', '3', 'a-1')], { settings: { scaleDownUnneededTime: '20s' } })
    world.runTo('575s').remove('pods', 'default/web').runTo('600s').endRemoval('a-1', kind)
    expect(listActions(world.runTo('1h'), /remove/)).toEqual(['600s remove a-1', `${time} remove a-1`])
  })

  test('a removal learns which pods its node has now', () => {
    const world = scanOnce(ONE)
    const inspect = () => world.send({ type: 'node.inspect', node: 'a-1' }).harness.effectsOfType('respond')[0]?.event
    expect(inspect()).toMatchObject({ pods: [], hasPodsToMove: false, blockingError: undefined })
    world.put(makePod('web', '1', 'a-1'))
    expect(inspect()).toMatchObject({ hasPodsToMove: true, blockingError: undefined })
    world.put(makePod('web', '1', 'a-1', { metadata: annotate('safe-to-evict', 'false') }))
    expect(inspect()).toMatchObject({ blockingError: expect.stringContaining('default/web') })
  })

  test('the next scan repeats a soft taint that was lost, or that got no answer', () => {
    const world = start(ONE)
    world.intercept = failNodeWrites(LOST)
    world.runTo('10s').intercept = failNodeWrites(null)
    world.runTo('20s').timeOut().intercept = () => undefined
    expect(world.runTo('2m').log).toEqual(['10s taint a-1 (fails)', '20s taint a-1 (fails)', '90s taint a-1'])
  })
})

describe('an unhealthy cluster', () => {
  const startWith = (unready: number, total: number, since?: string) => {
    const shapes = Array.from({ length: total }, (_, index) => ({
      cpu: '1',
      isReady: index >= unready,
      ...(since && { since }),
    }))
    return start(
      [EMPTY_POOL],
      shapes.map((shape, index) => makeNode(`node-${index}`, shape)),
    )
  }

  test.each([
    [3, 3, 'growing'],
    [4, 8, 'halted'],
    [9, 20, 'growing'],
    [10, 22, 'halted'],
  ])('with %d of %d nodes unready, a pending pod leaves the autoscaler %s', (unready, total, state) => {
    expect(
      startWith(unready, total)
        .put(...makePods(1, '3'))
        .runTo('10s').harness.state,
    ).toBe(state)
  })

  test('nodes count from the age of fifteen minutes, and the waits start again after a halt', () => {
    const world = startWith(4, 4, atSecond(0)).runTo('8m')
    world.register(world.launch('a', 1)[0] ?? '').runTo('890s')
    expect(world.harness.state).toBe('idle')
    expect(world.runTo('900s').findings).toEqual({ halt: { unreadyNodes: 4, totalNodes: 5 }, pods: {}, nodes: {} })
    expect(world.events).toEqual(['cluster-autoscaler-status ClusterUnhealthy: Cluster is unhealthy'])
    world.runTo('30m').put(makeNode('node-0')).runTo('1h')
    expect(world.log).toEqual(['490s taint a-1', '2410s remove a-1'])
  })
})

describe('a restart', () => {
  const taints = [{ key: 'ToBeDeletedByClusterAutoscaler', value: '86400', effect: 'NoSchedule' }]
  const restart = () => start([{ name: 'a', size: 1 }], [makeNode('a-1', { taints }), makeNode('foreign', { taints })])

  test('frees the nodes of its pools that were being removed', () => {
    expect(restart().runTo('11m').log).toEqual(['10s untaint a-1', '20s taint a-1', '620s remove a-1'])
  })

  test.each([
    [{ type: 'api.response', code: 409, status: { reason: 'Conflict' } }, 2],
    [{ type: 'api.response', code: 500 }, 1],
    [LOST, 1],
  ])('after the answer %j, it tries that %d times in two scans', (answer, attempts) => {
    const world = restart()
    world.intercept = failNodeWrites(answer)
    expect(world.runTo('20s').log).toHaveLength(attempts)
  })

  test('a node whose taint could not be removed is a candidate again after five minutes', () => {
    const world = restart()
    world.intercept = failNodeWrites(null)
    expect(world.runTo('10s').timeOut().runTo('1h').log).toEqual(['10s untaint a-1 (fails)', '900s remove a-1'])
  })
})

describe('sleeping', () => {
  test('heartbeats and the status of containers wake nothing', () => {
    const world = start([{ name: 'a', size: 1 }], [makePod('web', '3', 'a-1')]).runTo('1m')
    const node = world.getNode('a-1')
    const conditions = node.status?.conditions?.map((condition) => ({ ...condition, lastHeartbeatTime: atSecond(60) }))
    world.put({ ...node, status: { ...node.status, conditions } } as ApiObject)
    world.put(makePod('web', '3', 'a-1', { status: { phase: 'Running' } }))
    expect(world.timers.size).toBe(0)
    expect(world.put(makePod('web', '1', 'a-1')).timers.get('scan')?.dueMs).toBe(START + 70_000)
  })

  /** Makes one random change. It also plays the scheduler and the kubelets, carelessly. */
  function disturb(world: World, pick: (count: number) => number, seconds: number): void {
    const { poolStatuses, caches, removals } = world.harness.context
    const choose = <T>(items: readonly T[]): T | undefined => items[pick(items.length)]
    const instance = choose(poolStatuses.values().flatMap(({ instances }) => instances))?.name ?? 'a-0'
    const name = `web-${pick(5)}`
    const metadata = {
      creationTimestamp: atSecond(seconds),
      ...choose([{}, {}, {}, annotate('safe-to-evict', 'false'), { deletionTimestamp: atSecond(seconds) }]),
      ...choose([{}, {}, {}, { namespace: 'kube-system' }]),
    }
    const pod = (node?: string) => makePod(name, `${1 + pick(4)}`, node, { metadata })
    const outcome = choose(['deleted', 'deleted', 'failed-to-start', 'failed-to-drain'])
    for (const node of removals.keys()) world.endRemoval(node, outcome)
    const changes = [
      () => world.put(pod()),
      () => world.put(pod(choose(caches.nodes?.objects.keys() ?? []))),
      () => world.put(pod(choose(caches.nodes?.objects.keys() ?? []))),
      () => world.remove('pods', choose(caches.pods?.objects.keys() ?? []) ?? 'default/none'),
      () =>
        world.register(instance, { since: atSecond(seconds), isReady: pick(4) > 0, labels: { [ZONE]: `z${pick(2)}` } }),
      () => world.put(makeBudget(pick(2))),
      () => world.getNode(instance) ?? world.failInstance(instance.charAt(0), instance),
      () => (world.intercept = pick(2) === 0 ? failCall('IncreaseSize') : () => undefined),
    ]
    choose(changes)?.()
  }

  function play(seed: number, neverSleeps: boolean) {
    const pools = [
      { name: 'a', size: 2, maxSize: 4 },
      { name: 'b', size: 1, minSize: 1, maxSize: 3 },
    ]
    const settings = {
      scaleDownUnneededTime: '95s',
      scaleDownUnreadyTime: '2m',
      scaleDownDelayAfterAdd: '2m',
      unremovableNodeRecheckTimeout: '45s',
      maxNodeProvisionTime: '3m',
      initialNodeGroupBackoffDuration: '1m',
      blockingSystemPodDisruptionTimeout: '4m',
    }
    const world = start(pools, [makeOwner('ReplicaSet', 'kube-system')], { seed, settings, neverSleeps })
    let draws = 0
    const pick = (count: number) => deriveRandom(seed, draws++) % Math.max(1, count)
    const findings = []
    for (let seconds = 0; seconds < 3_600; seconds += 1 + pick(200)) {
      findings.push(world.runTo(`${seconds}s`).findings)
      disturb(world, pick, seconds)
    }
    // The recorder would drop the repeats.
    return { scans: world.scans, outcome: { log: world.log, events: [...new Set(world.events)], findings } }
  }

  test.each(SEEDS)('changes nothing against a scan every ten seconds, in the random history %d', (seed) => {
    const [asleep, awake] = [play(seed, false), play(seed, true)]
    expect(asleep.outcome).toEqual(awake.outcome)
    expect(asleep.outcome.log.length).toBeGreaterThan(3)
    expect(asleep.scans).toBeLessThan(awake.scans / 2)
  })
})

expectFullCoverage(clusterAutoscalerMachine)
