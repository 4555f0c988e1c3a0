import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  removeCachedPod,
  type SchedulerCache,
  upsertCachedPod,
} from '#machines/control-plane/kube-scheduler/cache/cache'
import { type PodInfo, toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { runFilterPluginsWithNominatedPods } from '#machines/control-plane/kube-scheduler/framework/filtering'
import {
  findNodesThatFitPod,
  getActiveFilterPlugins,
  runPreFilterPlugins,
} from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import { DEFAULT_SCHEDULER_PROFILE } from '#machines/control-plane/kube-scheduler/framework/profile'
import {
  calculateNumPreemptionCandidates,
  checkPreemptionEligibility,
  comparePodImportance,
  dryRunPreemption,
  findNodesWherePreemptionMightHelp,
  getLowerPriorityNominatedPods,
  getPodStartTime,
  type PreemptionCandidate,
  pickNodesForPreemption,
} from '#machines/control-plane/kube-scheduler/preemption/dry-run'
import { addNominatedPod } from '#machines/control-plane/kube-scheduler/queue/nominations'
import { getNodeInfo, makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const cpu = (amount: string) => ({ containers: [{ name: 'c', resources: { requests: { cpu: amount } } }] })
const runningPod = (name: string, priority: number, startTime = '2026-01-01T00:00:00Z', amount = '1', nodeName = 'a') =>
  makePodWithRequests(name, {
    metadata: { labels: { app: name } },
    spec: { ...cpu(amount), nodeName, priority },
    status: { startTime },
  } as object)
const preemptor = (amount: string, overrides: object = {}) =>
  toPodInfo(makePodWithRequests('high', { spec: { ...cpu(amount), priority: 100 }, ...overrides } as object))

function makePreemptionInput(pod: PodInfo, snapshot: SchedulerCache) {
  const pre = runPreFilterPlugins(pod, snapshot)
  return {
    pod,
    snapshot,
    preFiltered: pre,
    filtered: findNodesThatFitPod(pod, snapshot, pre, 0),
    profile: DEFAULT_SCHEDULER_PROFILE,
  }
}
const formatVictims = (candidates: readonly PreemptionCandidate[]) =>
  candidates.map(({ node, victims: victimPods }) => `${node}: ${victimPods.map(({ key }) => key.slice(8)).join(' ')}`)
const run = (pod: PodInfo, cache: SchedulerCache) => {
  const input = makePreemptionInput(pod, cache)
  return dryRunPreemption(input, findNodesWherePreemptionMightHelp(input), 0)
}
const budget = {
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'b', namespace: 'default' },
  spec: { selector: { matchLabels: { app: 'p' } } },
}

describe('preemption eligibility', () => {
  const terminatingVictim = {
    ...runningPod('p', 0),
    metadata: { name: 'p', namespace: 'default', uid: 'uid-p', deletionTimestamp: '2026-01-01T00:00:00Z' },
    status: { conditions: [{ type: 'DisruptionTarget', status: 'True', reason: 'PreemptionByScheduler' }] },
  }
  const waiting = preemptor('4', { status: { nominatedNodeName: 'a' } })
  test('a pod is ineligible while a victim is terminating on its nominated node', () => {
    expect(
      checkPreemptionEligibility(
        makePreemptionInput(waiting, makeSchedulerCache([makeNode('a')], [terminatingVictim as never])),
      ),
    ).toBe('not eligible due to a terminating pod on the nominated node.')
    expect(
      checkPreemptionEligibility(
        makePreemptionInput(waiting, makeSchedulerCache([makeNode('a')], [runningPod('p', 0)])),
      ),
    ).toBeUndefined()
  })
  test('a pod is eligible again if its nominated node became unresolvable', () => {
    const cordoned = { ...makeNode('a'), spec: { unschedulable: true } }
    expect(
      checkPreemptionEligibility(
        makePreemptionInput(waiting, makeSchedulerCache([cordoned], [terminatingVictim as never])),
      ),
    ).toBeUndefined()
    expect(
      checkPreemptionEligibility({
        ...makePreemptionInput(waiting, makeSchedulerCache([cordoned])),
        filtered: undefined,
      }),
    ).toBeUndefined()
  })
})

test('victim selection uses the latest start time after a status-only update', () => {
  const [early, late] = ['2026-01-01T00:00:00Z', '2026-01-01T01:00:00Z']
  const cache = makeSchedulerCache([makeNode('a')], [runningPod('p', 0, late, '2'), runningPod('q', 0, late, '2')])
  const findVictims = (snapshot: SchedulerCache) => formatVictims(run(preemptor('2'), snapshot).candidates)
  expect(findVictims(upsertCachedPod(cache, runningPod('p', 0, early, '2')))).toEqual(['a: q'])
  expect(findVictims(upsertCachedPod(cache, runningPod('q', 0, early, '2')))).toEqual(['a: p'])
})

describe('nodes where preemption might help', () => {
  test('are those with status Unschedulable from Filter or PreFilter', () => {
    const input = makePreemptionInput(
      preemptor('4'),
      makeSchedulerCache([makeNode('a'), { ...makeNode('b'), spec: { unschedulable: true } }], [runningPod('p', 0)]),
    )
    expect(findNodesWherePreemptionMightHelp(input).map(({ name }) => name)).toEqual(['a'])
    const rejected = (code: 'Unschedulable' | 'UnschedulableAndUnresolvable') => ({
      ...input,
      filtered: undefined,
      preFiltered: { ...input.preFiltered, rejection: { plugin: 'x', code, reasons: [] } },
    })
    expect(findNodesWherePreemptionMightHelp(rejected('Unschedulable'))).toHaveLength(2)
    expect(findNodesWherePreemptionMightHelp(rejected('UnschedulableAndUnresolvable'))).toHaveLength(0)
  })
})

describe('the victims on a node', () => {
  test('are the least important pods that make room', () => {
    const pods = [runningPod('p', 1), runningPod('q', 2), runningPod('r', 0), runningPod('s', 200)]
    expect(formatVictims(run(preemptor('2'), makeSchedulerCache([makeNode('a')], pods)).candidates)).toEqual(['a: p r'])
  })
  test('are the most recently started among pods of equal priority', () => {
    const pods = [
      runningPod('p', 0, '2026-01-01T00:00:02Z'),
      runningPod('q', 0),
      runningPod('r', 0, '2026-01-01T00:00:01Z'),
    ]
    expect(formatVictims(run(preemptor('2'), makeSchedulerCache([makeNode('a')], pods)).candidates)).toEqual(['a: p'])
  })
  test('are reprieved in reverse order if none has started', () => {
    const pods = ['p', 'q', 'r'].map((name) => ({ ...runningPod(name, 0), status: {} }))
    expect(formatVictims(run(preemptor('3'), makeSchedulerCache([makeNode('a')], pods)).candidates)).toEqual(['a: q p'])
  })
  test('exclude pods protected by a PodDisruptionBudget where possible', () => {
    const pods = [runningPod('p', 0), runningPod('q', 10), runningPod('r', 100), runningPod('s', 100)]
    const cache = makeSchedulerCache([makeNode('a')], pods)
    const withBudget = { ...cache, budgets: cache.budgets.set('default/b', budget) }
    expect(run(preemptor('1'), withBudget).candidates).toMatchObject([
      { violations: 0, victims: [{ key: 'default/q' }] },
    ])
    expect(run(preemptor('2'), withBudget).candidates).toMatchObject([{ violations: 1 }])
  })
  test('are replaced by a rejection reason if evicting them would not help', () => {
    expect(
      run(preemptor('8'), makeSchedulerCache([makeNode('a')], [runningPod('p', 0)])).rejected['a']?.reasons,
    ).toEqual(['Insufficient cpu'])
  })
})

test('the dry run stops at enough candidates once one violates no budget', () => {
  const args = DEFAULT_SCHEDULER_PROFILE.args.DefaultPreemption
  expect([
    calculateNumPreemptionCandidates(5, args),
    calculateNumPreemptionCandidates(500, args),
    calculateNumPreemptionCandidates(5_000, args),
  ]).toEqual([5, 100, 500])
  const few = { minCandidateNodesPercentage: 1, minCandidateNodesAbsolute: 1 }
  const nodes = ['a', 'b', 'c'].map((name) => makeNode(name))
  const pods = ['a', 'b', 'c'].map((name) => runningPod(name === 'a' ? 'p' : `p${name}`, 0, undefined, '4', name))
  const cache = makeSchedulerCache(nodes, pods)
  const withBudget = { ...cache, budgets: cache.budgets.set('default/b', budget) }
  const input = makePreemptionInput(preemptor('4'), withBudget)
  const profile = { ...DEFAULT_SCHEDULER_PROFILE, args: { ...DEFAULT_SCHEDULER_PROFILE.args, DefaultPreemption: few } }
  expect(
    formatVictims(dryRunPreemption({ ...input, profile }, findNodesWherePreemptionMightHelp(input), 0).candidates),
  ).toEqual(['b: pb', 'a: p'])
  expect(
    formatVictims(dryRunPreemption({ ...input, profile }, findNodesWherePreemptionMightHelp(input), 2).candidates),
  ).toEqual(['c: pc'])
})

describe('candidate ranking', () => {
  const candidate = (violations: number, ...pods: readonly (readonly [number, string?])[]): PreemptionCandidate => ({
    node: `${violations}`,
    violations,
    victims: pods.map(([priority, start], i) => toPodInfo(runningPod(`v${i}`, priority, start))),
  })
  const best = (...candidates: readonly PreemptionCandidate[]) =>
    pickNodesForPreemption(candidates).map((item) => candidates.indexOf(item))
  test.each([
    ['prefers fewer budget violations', [candidate(1, [0]), candidate(0, [9])], [1]],
    ['prefers the lowest maximum victim priority', [candidate(0, [9]), candidate(0, [8], [8])], [1]],
    ['prefers the smallest sum of priorities', [candidate(0, [9], [5]), candidate(0, [9], [4])], [1]],
    ['prefers fewer victims, even of negative priority', [candidate(0, [-1], [-5]), candidate(0, [-1])], [1]],
    [
      'compares only the earliest start among the highest-priority victims',
      [candidate(0, [9], [9, '2026-01-02T00:00:00Z']), candidate(0, [9, '2026-01-01T00:00:01Z'], [9])],
      [0, 1],
    ],
    ['prefers the later start', [candidate(0, [9]), candidate(0, [9, '2026-01-01T00:00:01Z'])], [1]],
    ['returns all tied candidates', [candidate(0, [9]), candidate(0, [9])], [0, 1]],
  ] as const)('%s', (_, candidates, chosen) => {
    expect(best(...candidates)).toEqual(chosen)
  })
  test('treats a pod that has not started as the newest', () => {
    const [late, early] = [toPodInfo(makePodWithRequests('x')), toPodInfo(runningPod('y', 0))]
    expect(getPodStartTime(late)).toBe(Number.POSITIVE_INFINITY)
    expect([late, early].sort(comparePodImportance)).toEqual([early, late])
    expect(comparePodImportance(late, toPodInfo(makePodWithRequests('z')))).toBe(0)
  })
})

test('only lower-priority pods lose their nomination', () => {
  const cache = makeSchedulerCache([makeNode('a')])
  const nominations = [
    makePodWithRequests('low', { spec: { priority: 1 } }),
    makePodWithRequests('even', { spec: { priority: 100 } }),
  ].reduce((result, item) => addNominatedPod(result, item, 'a'), cache.nominations)
  expect(getLowerPriorityNominatedPods(preemptor('1'), 'a', { ...cache, nominations }).map(({ key }) => key)).toEqual([
    'default/low',
  ])
})

test('victims always have lower priority and form a minimal set', async () => {
  const others = fc.array(
    fc.record({ priority: fc.integer({ min: 0, max: 5 }), cpu: fc.integer({ min: 1, max: 3 }) }),
    {
      minLength: 1,
      maxLength: 6,
    },
  )
  await fc.assert(
    fc.property(others, fc.integer({ min: 1, max: 8 }), (list, requestedCpu) => {
      const pods = list.map((item, i) => runningPod(`p${i}`, item.priority, undefined, `${item.cpu}`))
      const cache = makeSchedulerCache(
        [makeNode('a', { status: { allocatable: { cpu: '8', pods: '9' } } } as object)],
        pods,
      )
      const high = toPodInfo(
        makePodWithRequests('high', { spec: { ...cpu(`${requestedCpu}`), priority: 3 } } as object),
      )
      const fits = (snapshot: SchedulerCache) => {
        const pre = runPreFilterPlugins(high, snapshot)
        return (
          runFilterPluginsWithNominatedPods(
            getActiveFilterPlugins(pre),
            high,
            { node: getNodeInfo(snapshot, 'a'), states: pre.states },
            snapshot,
          ) === undefined
        )
      }
      for (const { victims: victimPods } of run(high, cache).candidates) {
        expect(victimPods.every(({ priority }) => priority < 3)).toBe(true)
        const without = victimPods.reduce((snapshot, { key }) => removeCachedPod(snapshot, key), cache)
        expect(fits(without)).toBe(true)
        for (const spared of victimPods) {
          const rest = victimPods
            .filter((item) => item !== spared)
            .reduce((snapshot, { key }) => removeCachedPod(snapshot, key), cache)
          expect(fits(rest)).toBe(false)
        }
      }
    }),
    { numRuns: 100 },
  )
})
