import { describe, expect, test } from 'vitest'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { type Cluster, createCluster, defineController, scenario } from '#runtime/public-api/index'
import {
  type ExploreFaultsOptions,
  exploreFaults,
  formatDiagnostics,
  formatFaultCoverage,
} from '#runtime/public-api/testing'
import { runTaskSync } from '#runtime/testing/engine/task'
import { combineSearches } from '#runtime/testing/model/running/path-faults'
import { concludeSearch, runSearchJob } from '#runtime/testing/search/search'
import type { WriteResult } from '#runtime/testing/search/systematic/coverage'
import { createSystematicStrategy } from '#runtime/testing/search/systematic/explore-faults'

/** Gives up after two attempts, so only a pair of faults prevents the result. */
const controller = defineController({
  for: { group: 'example.com', kind: 'Task' },
  reconcile(_, { client }) {
    const attempt = ['first', 'second'].find((name) => client.get('configmaps', name) === undefined)
    if (attempt === undefined || client.get('secrets', 'result') !== undefined) return
    client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: attempt } })
    client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'result' } })
  },
})
const task = scenario('task', { nodes: 1, controllers: [controller] }, ({ apply, eventually, sometimes }) => {
  sometimes('it retries', (c) => c.exists('configmaps', 'second'))
  apply({ apiVersion: 'example.com/v1', kind: 'Task', metadata: { name: 't' } })
  eventually('it finishes', (c) => c.get('secrets', 'result') !== undefined, { within: '20s' })
})
const options = { faults: ['lose-response'], compareFinalState: false, stableFor: 0 } as const

describe('a bug that needs a second fault during recovery', () => {
  const report = exploreFaults(task, options)

  test('passes all single faults', () => {
    expect(exploreFaults(task, { ...options, depth: 1 })).toMatchObject({
      ok: true,
      coverage: { writes: { task: 2 }, singles: { run: 2, total: 2 }, pairs: undefined, exhausted: true },
    })
  })

  test('is found by a pair', () => {
    expect(report.coverage.pairs).toEqual({ run: 2, total: 2 })
    const at = (name: string) => ({ start: { controller: 'task', request: { verb: 'create', name }, nth: 1 } })
    expect(report.failures).toMatchObject([{ property: 'it finishes', faults: [at('first'), at('second')] }])
  })

  test('is not searched for once a single fault has failed', () => {
    const body: typeof task.body = (context) => {
      context.always('one attempt', (c) => !c.exists('configmaps', 'second'))
      task.body(context)
    }
    const strategy = createSystematicStrategy({ ...task, body }, options)
    const reference = runTaskSync(runSearchJob(strategy, { seed: 1, faults: [] }))
    // Every single fault offers a second one, so that there are pairs to leave out.
    const found = { nextFaults: reference.found?.nextFaults ?? [], firstFaultAtMs: 0 }
    const singles = strategy
      .planJobs([reference])
      .map((job) => ({ ...runTaskSync(runSearchJob(strategy, job)), found }))
    expect(strategy.planJobs([reference, ...singles])).toEqual([])
    expect(strategy.summarize([reference, ...singles]).coverage.skipped.join()).toContain('pairs of faults, because')
  })

  test('replays from its recording', () => {
    const cluster = createCluster({ ...task.options, seed: 1 })
    for (const { recording } of report.failures) replayRecording(cluster.system, recording)
    expect(cluster.get('configmaps', 'second')).toBeDefined()
    expect(cluster.get('secrets', 'result')).toBeUndefined()
  })

  test('gives the same report when another instance runs the serialized jobs in reverse', () => {
    const copy = <T>(value: T): T => JSON.parse(JSON.stringify(value))
    const [search, worker] = [createSystematicStrategy(task, options), createSystematicStrategy(task, options)]
    const results: WriteResult[] = []
    for (let jobs = search.planJobs(results); jobs.length > 0; jobs = search.planJobs(results))
      for (const job of copy(jobs).toReversed()) results.unshift(copy(runTaskSync(runSearchJob(worker, job))))
    const { failures, ...verdict } = runTaskSync(concludeSearch(search, results, ({ cluster }) => cluster.recording))
    const recorded = failures.map(({ run, ...failure }) => ({ ...failure, recording: run }))
    expect(copy({ ...verdict, failures: recorded })).toEqual(copy(report))
    const unfired = results.map((each) => ({ ...each, result: { ...each.result, faults: [], failures: [] } }))
    expect(runTaskSync(concludeSearch(search, unfired, () => undefined))).toMatchObject({
      status: 'inconclusive',
      inconclusive: [{ message: 'no fault was injected: 4 runs in which a fault did not fire' }],
      coverage: { exhausted: false },
    })
  })

  test.each([
    [1, 1, 0],
    [3, 2, 1],
  ])('a budget of %i runs %i single faults and %i pairs', (budget, singles, pairs) => {
    expect(exploreFaults(task, { ...options, budget }).coverage).toMatchObject({
      singles: { run: singles, total: 2 },
      pairs: { run: pairs, total: 2 },
      exhausted: false,
    })
  })
})

describe('a fault that fires after an eventually has completed its window', () => {
  /** Replaces a Secret after ten seconds, and does not go on after an interruption unless `recovers` is set. */
  function search(recovers: boolean, isLasting = true) {
    const rotator = defineController({
      for: { group: 'example.com', kind: 'Task' },
      reconcile({ metadata }, { client, nowMs }) {
        const key = client.get('secrets', 'key')
        const isDue = nowMs >= Date.parse(metadata.creationTimestamp ?? '') + 10_000
        if (key?.metadata.labels !== undefined || (isDue && key === undefined && !recovers)) return undefined
        if (isDue && key !== undefined) client.delete(key)
        const labels = isDue ? { labels: { rotated: 'true' } } : {}
        if (isDue || key === undefined)
          client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key', ...labels } })
        return isDue ? undefined : { requeueAfter: '11s' }
      },
    })
    const systemUnderTest = scenario('rotation', { nodes: 0, controllers: [rotator] }, ({ apply, eventually, run }) => {
      apply({ apiVersion: 'example.com/v1', kind: 'Task', metadata: { name: 't' } })
      eventually('the key exists', (c) => c.exists('secret', 'key') && (isLasting || !isRotated(c)))
      run('20s')
    })
    return exploreFaults(systemUnderTest, { ...options, depth: 1, within: '20s' })
  }
  const isRotated = (c: Cluster): boolean => c.get('secrets', 'key')?.metadata.labels !== undefined

  test('fails if the condition stays false', () => {
    expect(search(false).failures).toMatchObject([
      { property: 'the key exists', faults: [{ start: { request: { verb: 'delete' } } }] },
    ])
  })

  test('passes if the condition is true again', () => {
    expect(search(true).status).toBe('passed')
  })

  test('passes if the condition turns false without faults too', () => {
    expect(search(true, false).status).toBe('passed')
  })
})

describe('a search that its budget cuts short', () => {
  const search = createSystematicStrategy(task, options)
  const referenceRun = runTaskSync(runSearchJob(search, { seed: 1, faults: [] }))
  const singles = search.planJobs([referenceRun]).map((job) => runTaskSync(runSearchJob(search, job)))
  const oneSingle = [referenceRun, ...singles.slice(1)]
  const untried = (text: string) => [{ property: 'untried faults', message: expect.stringContaining(text) }]

  test('is inconclusive if it leaves out single faults, also on one path of a model', () => {
    const cutShort = { ...search.summarize(oneSingle), results: oneSingle.map(({ result }) => result), failed: [] }
    expect(cutShort.inconclusive).toMatchObject(untried('1 of 2 single faults'))
    expect(combineSearches([{ ...cutShort, inconclusive: [] }, cutShort]).inconclusive).toEqual(cutShort.inconclusive)
  })

  test('warns instead if the user has set the budget', () => {
    const summary = createSystematicStrategy(task, { ...options, budget: 1 }).summarize(oneSingle)
    expect(summary).toMatchObject({ inconclusive: [], warnings: untried('1 of 2 single faults') })
  })

  test.each([
    [undefined, 500, 500],
    [100, 50, 50],
  ])('shares a budget of %s between %i single faults of one kind and %i of another', (budget, races, others) => {
    const nextFaults = ['conflict', 'lose-response'].flatMap((kind) => Array<unknown>(600).fill({ kind }))
    const large = { ...referenceRun, found: { ...referenceRun.found, nextFaults } } as WriteResult
    const jobs = createSystematicStrategy(task, { ...options, budget }).planJobs([large])
    const count = (kind: string): number => jobs.filter(({ faults }) => faults?.[0]?.kind === kind).length
    expect([count('conflict'), count('lose-response')]).toEqual([races, others])
  })

  test('warns if it leaves out only pairs', () => {
    const summary = search.summarize([referenceRun, ...singles])
    expect(summary).toMatchObject({ inconclusive: [], warnings: untried('0 of 2 pairs') })
  })
})

test('reports a different final state and the faults that it could not inject', () => {
  const verdict = exploreFaults(task, { faults: ['lose-response', 'stale-restart'], depth: 1, within: '10s' })
  expect(verdict.failures).toMatchObject([{ object: 'ConfigMap/default/second' }])
  expect(formatDiagnostics(verdict)).toMatch(/unexpected ConfigMap default\/second\n {2}Fault: lose the response/)
  expect(formatFaultCoverage(verdict.coverage)).toMatch(/Skipped: +stale-restart needs a second API server/)
})

test('searches each seed with its own budget', () => {
  expect(exploreFaults(task, { ...options, seed: 5, seeds: 2, budget: 1 }).coverage).toMatchObject({
    seeds: [5, 6],
    singles: { run: 2, total: 4 },
  })
})

test('reports a scenario that fails without faults', () => {
  const failing = scenario('fails', { nodes: 1 }, ({ eventually }) =>
    eventually('never', () => false, { within: '1s' }),
  )
  expect(exploreFaults(failing)).toMatchObject({
    ok: false,
    failures: [{ faults: [] }],
    coverage: { exhausted: false },
  })
})

test.each<[ExploreFaultsOptions, RegExp]>([
  [{ controllers: ['tsak'] }, /no controller "tsak" .* Did you mean task\?/],
  [{ controllers: ['task', 'job'], ...options, depth: 1 }, /no controller "job"/],
  [{ faults: ['stale-restart'] }, /no fault was injected: .*controlPlanes: 3/],
])('is inconclusive with %j', (untestable, message) => {
  expect(exploreFaults(task, untestable)).toMatchObject({
    status: 'inconclusive',
    inconclusive: [{ message: expect.stringMatching(message) }],
  })
})

test.each([
  [{ faults: ['power'] }, /faults.*crash.*lose-response/],
  [{ faults: [] }, /faults: must not be empty/],
  [{ budget: 0 }, /budget: .*from 1/],
  [{ depth: 3 }, /depth: .*1.*2/],
  [{ faultDuration: 0 }, /greater than zero/],
  [{ runs: 3 }, /runs/],
])('rejects %j', (invalid, message) => {
  expect(() => exploreFaults(task, invalid as ExploreFaultsOptions)).toThrow(message)
})
