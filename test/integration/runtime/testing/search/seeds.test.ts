import { expect, test, vi } from 'vitest'
import { resolveWait } from '#runtime/cluster/waits/waiting'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { runSearch, type SearchJobResult } from '#runtime/testing/search/search'
import { type CheckScenarioOptions, checkScenario, createSeedStrategy } from '#runtime/testing/search/seeds'

const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } } as const

const check = (body: ScenarioBody, options: CheckScenarioOptions, nodes = 0) =>
  checkScenario(scenario('test', { nodes }, body), {
    stableFor: 0,
    warnings: { 'constant-condition': 'warn' },
    ...options,
  })

test('seeds are consecutive, and the first failure ends the search', () => {
  const seeds = new Set<number>()
  const body: ScenarioBody = ({ cluster }) => {
    seeds.add(cluster.system.seed)
    expect(cluster.system.seed).not.toBe(6)
  }
  expect(check(body, { seed: 5, seeds: 9, faults: 'none' })).toMatchObject({
    failures: [{ seed: 6, runs: 1, recording: { seed: 6 } }],
    coverage: { runs: 2 },
  })
  expect([...seeds]).toEqual([5, 6])
})

test('many seeds are planned in batches, which leave out none', () => {
  const plan = (seeds: number) =>
    createSeedStrategy(
      scenario('test', { nodes: 0 }, () => {}),
      { seed: 5, seeds, faults: 'none' },
    )
  expect(plan(10_000_000).planJobs([])).toHaveLength(10_000)
  const strategy = plan(45_000)
  let results: SearchJobResult[] = []
  for (let jobs = strategy.planJobs([]); jobs.length > 0; jobs = strategy.planJobs(results))
    results = [...results, ...jobs.map((job) => ({ job, result: {} }) as SearchJobResult)]
  expect(results.map(({ job }) => job.seed).join()).toBe(Array.from({ length: 45_000 }, (_, i) => 5 + i).join())
})

test('progress names each run, and each attempt to shrink', () => {
  const lines: string[] = []
  const definition = scenario('test', { nodes: 0, ready: false }, (s) => expect(s.cluster.system.seed).toBe(5))
  runSearch(createSeedStrategy(definition, { seed: 5, faults: 'none' }), (line) => lines.push(line))
  expect(lines).toEqual(['run 1, seed 5', 'run 2, seed 6', 'seed 6 failed; shrinking, run 1'])
})

test('a name or a sometimes needs to match in one run only', () => {
  const body: ScenarioBody = (s) => {
    if (s.cluster.system.seed === 2) s.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } })
    s.sometimes('a exists', (c) => c.get('cm', 'a') !== undefined)
  }
  expect(check(body, { seeds: 2, faults: 'none' }).status).toBe('passed')
  expect(check(body, { seeds: 1, faults: 'none' })).toMatchObject({ failures: [{ kind: 'sometimes', faults: [] }] })
})

test('no random fault starts in the settle period', () => {
  const body: ScenarioBody = (s) => s.eventually('x', (c) => c.now > 0, { stableFor: '1m' })
  expect(check(body, { seeds: 1 })).toMatchObject({ status: 'passed', warnings: [{ property: 'random faults' }] })
  expect(check(body, { seeds: 1, faults: ['reset'] })).toMatchObject({
    status: 'inconclusive',
    coverage: { faults: 0 },
  })
  expect(check(body, { seeds: 1, faults: 'none' })).toMatchObject({ status: 'passed', warnings: [] })
})

test.each<[string, ScenarioBody, string]>([
  ['an always is active', (s) => void [s.always('x', () => true), s.run('20s')], 'passed'],
  ['no always is active yet', (s) => void [s.run('20s'), s.always('x', () => true)], 'inconclusive'],
  ['an always has been ended', (s) => void [s.always('x', () => true).stop(), s.run('20s')], 'inconclusive'],
  ['a command has run', (s) => void [s.apply(CONFIG_MAP), s.run('20s'), s.eventually('x', () => true)], 'passed'],
  ['the last eventually is over', (s) => void [s.eventually('x', () => true), s.run('20s')], 'inconclusive'],
  ['the script has only assertions', (s) => void [s.run('20s'), s.assert(true)], 'passed'],
])('a search whose faults fire while %s', (_, body, status) => {
  const verdict = check(body, { seeds: 1, faults: ['skew'], every: '8s', until: '15s' })
  expect(verdict.coverage.faults).toBeGreaterThan(0)
  expect(verdict.status).toBe(status)
})

test.each<[string, ScenarioBody]>([
  ['command', (s) => s.apply(CONFIG_MAP)],
  ['always', (s) => s.always('x', () => true)],
])('until counts from the first %s', (_, begin) => {
  let startsMs: number[] = []
  const body: ScenarioBody = (s) => {
    s.run('1m')
    const { now } = s.cluster
    begin(s)
    s.run('30s')
    begin(s)
    s.run('30s')
    startsMs = s.faults.list().map(({ startedAtMs = 0 }) => startedAtMs - now)
  }
  check(body, { seeds: 1, faults: ['reset'], every: '2s', until: '20s' })
  expect(Math.max(...startsMs)).toBeGreaterThan(15_000)
  expect(Math.max(...startsMs)).toBeLessThan(20_000)
})

test('the faults that actions cancel neither pile up nor start another early', () => {
  const body: ScenarioBody = (s) => {
    for (let i = 0; i < 20; i++) {
      s.apply(CONFIG_MAP)
      s.run('1s')
    }
    const started = s.faults.list().filter(({ startedAtMs }) => startedAtMs !== undefined)
    expect(s.faults.list()).toHaveLength(started.length + 1)
    for (const { startedAtMs, startsAtMs } of started) expect(startedAtMs).toBe(startsAtMs)
  }
  expect(check(body, { seeds: 1, faults: ['reset'], every: '4s' })).toMatchObject({ status: 'passed', failures: [] })
})

test.each<[string, ScenarioBody, string | undefined]>([
  ['during it', (s) => s.run('1s'), 'was still active'],
  ['soon after it', (s) => s.run('5s'), 'acted until 3.000s before this failure'],
  ['long after it', (s) => s.run('63s'), undefined],
  ['after a later command', (s) => void [s.run('5s'), s.apply(CONFIG_MAP)], undefined],
])('what an assertion says about a generated fault if it fails %s', (_, wait, timing) => {
  const failing = scenario('test', { nodes: 0 }, (s) => void [wait(s), s.assert(false)])
  const { failures } = runScenario(failing, {
    faults: [{ kind: 'pause', process: 'kube-scheduler/cp-1', duration: '2s' }],
  })
  expect(/An injected pause fault (.*?)\. /.exec(failures[0]?.details.join() ?? '')?.[1]).toBe(timing)
})

test('a limit in milliseconds is reported with a unit', () => {
  const { failures } = check((s) => s.eventually('x', () => false), { seeds: 1, faults: 'none', within: 1_500 })
  expect(failures[0]?.message).toBe('eventually: x (not within 1.5s)')
})

test('a limit below a millisecond stays a valid duration', () => {
  const { within } = resolveWait('', { within: 0.5 })
  expect(resolveWait('', { within }).withinMs).toBe(0.5)
})

test('an empty list of faults is an error', () => {
  const idle = scenario('idle', {}, () => undefined)
  expect(() => checkScenario(idle, { faults: [] })).toThrow('faults: must not be empty')
  expect(() => checkScenario({ ...idle, faultProfile: { kinds: [] } })).toThrow('faultProfile.kinds: must not be empty')
})

test('a random fault does not end a scripted one', () => {
  const body: ScenarioBody = (s) => {
    s.faults.powerOff('node-1')
    s.always('node-1 is off', (c) => !c.system.isUp('node-1'))
    s.run('2m')
  }
  const { status, coverage } = check(body, { seeds: 2, faults: ['power'], every: '5s' }, 1)
  expect(status).toBe('passed')
  expect(coverage.faults).toBeGreaterThan(4)
})

test('shrinking keeps the script, and the faults that the failure needs', () => {
  const definition = scenario('premise', { nodes: 1 }, (s) => {
    s.faults.powerOff('node-1')
    s.run('90s')
    s.always('node-1 is NotReady', (c) => !c.node('node-1').ready)
  })
  const [failure] = checkScenario(definition, { faults: ['power'], every: '10s' }).failures
  expect(failure?.faults.length).toBeLessThan(failure?.originalFaultCount ?? 0)
  expect(failure?.faults).toContainEqual(expect.objectContaining({ kind: 'power', host: 'cp-1' }))
  const repeated = runScenario(definition, { seed: failure?.seed, faults: failure?.faults })
  expect(repeated.failures).toMatchObject([{ property: 'node-1 is NotReady', atMs: failure?.atMs }])
  expect(repeated.cluster.system.isUp('node-1')).toBe(false)
})

test.each<[string, ScenarioBody]>([
  ['an assertion', ({ assert }) => assert.equal(1, 2)],
  ['a sometimes', ({ sometimes }) => sometimes('never', () => false)],
])('one seed without faults runs once when %s fails', (_, failingBody) => {
  const body = vi.fn(failingBody)
  expect(check(body, { seeds: 1, faults: 'none', lookAhead: 0 }).status).toBe('failed')
  expect(body).toHaveBeenCalledOnce()
})

test('one seed runs once if no fault has fired', () => {
  const body = vi.fn<ScenarioBody>(({ assert }) => assert.equal(1, 2))
  expect(check(body, { seeds: 1 }).status).toBe('failed')
  expect(body).toHaveBeenCalledOnce()
})

test('a repeated run prints nothing', () => {
  const log = vi.spyOn(console, 'log').mockImplementation(() => undefined)
  const body = vi.fn<ScenarioBody>(({ assert }) => {
    console.log('running')
    assert.equal(1, 2)
  })
  check(body, { seeds: 2, faults: 'none' })
  console.log('done')
  expect(body).toHaveBeenCalledTimes(2)
  expect(log.mock.calls).toEqual([['running'], ['done']])
  log.mockRestore()
})

test('a failure that does not recur is reported as it was found', () => {
  let runs = 0
  const body: ScenarioBody = ({ run }) => {
    run(++runs * 1_000)
    expect(runs).toBeGreaterThan(1)
  }
  const { failures } = check(body, { seeds: 2, faults: 'none' })
  expect(failures[0]?.recording.end.at).toBe(failures[0]?.atMs)
  expect(failures[0]?.details.at(-1)).toContain('did not recur')
})

test.each([{ seeds: 0 }, { seed: 1.5 }, { fault: 'all' }, { faults: ['crahs'] }, { every: 'often' }])(
  'the options %o are rejected',
  (options) => {
    expect(() => check(() => {}, options as CheckScenarioOptions)).toThrow(Object.keys(options)[0])
  },
)

test('a fault follows its action, and is left out if the next action or an eventually comes first', () => {
  const actionsMs: number[] = []
  const definition = scenario('test', { nodes: 0 }, (s) => {
    for (const name of ['a', 'b']) {
      actionsMs.push(Math.ceil(s.cluster.now))
      s.kubectl(`create configmap ${name}`)
      s.run('2s')
    }
    s.eventually('x', () => true, { stableFor: '2s' })
    s.run('5s')
  })
  const faults = [1, 2].flatMap((action) =>
    [1_000, 3_000, 6_000].map(
      (offsetMs) =>
        ({ kind: 'skew', host: 'cp-1', offset: 1, duration: 1, anchor: { action, offset: offsetMs } }) as const,
    ),
  )
  const startsMs = runScenario(definition, { faults }).result.faults.map(({ start }) => start)
  const [firstMs = 0, secondMs = 0] = actionsMs
  expect(startsMs).toEqual([firstMs + 1_000, secondMs + 1_000, secondMs + 6_000])
})
