import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type CheckSettings, resolveCheckSettings } from '#runtime/cluster/config/check-settings'
import { type BaselineOptions, compareWithBaseline } from '#runtime/manifest-check/baseline/compare'
import { type Baseline, EMPTY_BASELINE } from '#runtime/manifest-check/baseline/entries'
import type { RunOutcome } from '#runtime/manifest-check/change/compare-with-base'
import { confirmNewWarnings } from '#runtime/manifest-check/change/new-warnings'
import type { Downtime } from '#runtime/manifest-check/downtime/types'
import { buildManifestReport } from '#runtime/manifest-check/report'
import type { CheckHandlers } from '#runtime/manifest-check/steps'
import type { Violation } from '#runtime/manifest-check/types'
import { createLocalBatch } from '#runtime/testing/engine/jobs'
import { runTaskSync, toTaskFunction } from '#runtime/testing/engine/task'
import { createDiagnostic } from '#runtime/testing/engine/verdict'

const WEB = 'Deployment/default/web'

const violation = (fields: Partial<Violation> = {}): Violation => ({
  object: WEB,
  cause: 'no-budget',
  property: 'available',
  severity: 'warning',
  message: 'is down',
  evidence: [],
  fix: 'Fix it.',
  ...fields,
})

const RESULT = {
  seed: 1,
  failures: [],
  inconclusive: [],
  warnings: [],
  requirements: [],
  conditions: 1,
  checks: [],
  faults: [],
  hasTestedFault: false,
  assumptions: [],
}

const run = (experiment: string, fields: Partial<RunOutcome> = {}): RunOutcome => ({
  job: { experiment },
  violations: [],
  harms: [],
  measurements: [],
  untested: [],
  workloads: [WEB],
  series: [],
  requests: [],
  downtime: [],
  result: RESULT,
  endMs: 0,
  customObjects: [],
  ...fields,
})
const drain = (...violations: Violation[]) => run('drain', { violations })
const down = (seconds: number) =>
  run('drain', { downtime: [{ object: WEB, total: seconds, own: seconds, isUnavoidable: false }] })

const ACCEPTED = { object: WEB, cause: 'no-budget', experiments: ['drain'] }
const STORED: Baseline = { ...EMPTY_BASELINE, experiments: ['deploy', 'drain'] }

interface Setup extends Partial<Omit<BaselineOptions, 'stored'>> {
  readonly stored?: Partial<Baseline>
  readonly deploy?: RunOutcome
  readonly settings?: CheckSettings
  /** The runs with the two other seeds. Default: the same as the first. */
  readonly repeats?: readonly RunOutcome[]
}

function judge(first: RunOutcome, { stored, deploy = run('deploy'), settings, repeats, ...options }: Setup = {}) {
  let repeatCount = 0
  const batch = createLocalBatch<CheckHandlers>({
    plan: toTaskFunction(() => ({ jobs: [first.job], omitted: [] })),
    run: toTaskFunction(() => (repeats ?? [first, first])[repeatCount++] as RunOutcome),
    explain: toTaskFunction(() => []),
  })
  const resolved = resolveCheckSettings(settings ?? {})
  const comparison = runTaskSync(
    compareWithBaseline(batch, [deploy, first], resolved, {
      stored: { ...STORED, ...stored },
      experiments: STORED.experiments,
      isUpdate: false,
      objects: [],
      redact: (text) => text.replace('hunter2', '<redacted>'),
      ...options,
    }),
  )
  const report = buildManifestReport(comparison.results, resolved, { baseline: comparison })
  const updated = comparison.update?.({ ...STORED, ...stored })
  return { ...comparison, updated, report, status: report.status, repeatCount }
}

describe('a warning', () => {
  test('passes if it is accepted, without a run with another seed', () => {
    const judged = judge(drain(violation()), { stored: { warnings: [ACCEPTED] } })
    expect(judged).toMatchObject({ status: 'passed', repeatCount: 0, report: { findings: [{ status: 'existing' }] } })
  })

  test.each([
    ['object', { object: 'Deployment/default/api' }],
    ['cause', { cause: 'single-replica' }],
    ['detail', { detail: 'db:5432' }],
    ['severity', { severity: 'error' }],
  ] as const)('fails if its %s differs from the accepted one', (_, fields) => {
    expect(judge(drain(violation(fields)), { stored: { warnings: [ACCEPTED] } }).status).toBe('failed')
  })

  test('is accepted in every experiment, unless its cause is unknown', () => {
    const statuses = (['no-budget', 'unexplained'] as const).map((cause) => {
      const warnings = [{ object: WEB, cause, experiments: ['rollout'] }]
      return judge(drain(violation({ cause })), { stored: { warnings } }).status
    })
    expect(statuses).toEqual(['passed', 'failed'])
  })

  test('is not new if the third seed does not show it', () => {
    const judged = judge(drain(violation()), { repeats: [drain(violation()), drain()] })
    expect(judged).toMatchObject({ status: 'passed', report: { findings: [] } })
  })

  test('fails at once in an experiment that the baseline lacks', () => {
    expect(judge(drain(violation()), { stored: { experiments: [] } })).toMatchObject({
      status: 'failed',
      repeatCount: 0,
    })
  })

  test('passes in an experiment that is not held to the baseline', () => {
    expect(judge(drain(violation()), { experiments: ['deploy'] }).status).toBe('passed')
  })

  test.each([
    [10, 'passed'],
    [0, 'failed'],
  ])('about downtime, after %i seconds of it in the baseline, has %s', (seconds, status) => {
    const stored = { downtime: { [WEB]: { drain: seconds } } }
    expect(judge(drain(violation({ harm: 'downtime' })), { stored }).status).toBe(status)
  })

  test('that is gone is obsolete, unless its misconfiguration remains', () => {
    const stored = { warnings: [ACCEPTED] }
    expect(judge(drain(), { stored })).toMatchObject({ status: 'passed', obsolete: [ACCEPTED] })
    const deploy = run('deploy', { risks: [ACCEPTED] })
    expect(judge(drain(), { stored, deploy, isUpdate: true })).toMatchObject({ obsolete: [], updated: stored })
  })
})

test('the weaknesses of a workload without a Service are not new once it has one', () => {
  const deploy = run('deploy', { risks: [{ object: WEB, cause: 'no-budget', isDormant: true }] })
  const stored = judge(drain(), { deploy, isUpdate: true }).updated ?? {}
  expect(stored).toMatchObject({ warnings: [], unserved: { [WEB]: ['no-budget'] } })
  expect(judge(drain(violation()), { stored }).status).toBe('passed')
  expect(judge(drain(violation({ cause: 'dropped-requests' })), { stored }).status).toBe('failed')
  expect(judge(drain(violation()), { stored, isUpdate: true }).updated).not.toHaveProperty('unserved')
})

test.each([
  ['warning', [drain(violation()), drain(violation())], 1],
  ['warning', [drain(violation()), drain()], 0],
  ['error', [], 1],
] as const)(
  'with a base and failOn %s, other seeds decide whether a new warning stays (%#)',
  (failOn, repeats, count) => {
    const remaining = [...repeats]
    const batch = createLocalBatch<CheckHandlers>({
      plan: toTaskFunction(() => ({ jobs: [drain().job], omitted: [] })),
      run: toTaskFunction(() => remaining.shift() as RunOutcome),
      explain: toTaskFunction(() => []),
    })
    const base = { summary: { problems: [], skipped: [] }, omitted: [], removed: [], results: [drain()], downtime: {} }
    const results = runTaskSync(confirmNewWarnings(batch, [drain(violation())], resolveCheckSettings({ failOn }), base))
    expect(results[0]?.violations).toHaveLength(count)
  },
)

describe('downtime', () => {
  const stored = { downtime: { [WEB]: { drain: 62 } } }

  test('fails if it has grown with all seeds', () => {
    expect(judge(down(352), { stored }).report.failures).toMatchObject([
      { message: expect.stringContaining('62s → 352s') },
    ])
    expect(judge(down(352), { stored, repeats: [down(70)] }).status).toBe('passed')
  })

  test('is accepted by an update', () => {
    const updated = { downtime: { [WEB]: { drain: 352 } } }
    expect(judge(down(352), { stored, isUpdate: true })).toMatchObject({ status: 'passed', updated })
  })
})

type Figures = Readonly<Record<string, Downtime>>

const toId = (name: string): string => (name.includes('/') ? name : `Deployment/default/${name}`)
const toTable = (figures: Figures, experiment = 'drain') =>
  Object.fromEntries(Object.entries(figures).map(([name, downtime]) => [toId(name), { [experiment]: downtime }]))

function measure(figures: Figures, violations: Violation[] = [], experiment = 'drain'): RunOutcome {
  const downtime = Object.entries(figures).map(([name, own]) => ({
    object: toId(name),
    total: own,
    own,
    isUnavoidable: false,
  }))
  return run(experiment, { workloads: downtime.map(({ object }) => object), downtime, violations })
}

/** Holds a run to a baseline with these figures for its experiment. */
function judgeFigures(before: Figures, outcome: RunOutcome, { stored, ...setup }: Setup = {}) {
  const { experiment } = outcome.job
  const experiments = ['deploy', experiment]
  return judge(outcome, {
    deploy: run('deploy', { workloads: outcome.workloads }),
    experiments,
    stored: { experiments, downtime: toTable(before, experiment), ...stored },
    ...setup,
  })
}

const anyDowntime = fc.oneof(fc.constantFrom<Downtime>(0, 'until-node-returns'), fc.nat(400))
const anyFigures = (...names: string[]) => fc.dictionary(fc.constantFrom(...names), anyDowntime, { minKeys: 1 })
const SEEDED = { seed: 1, numRuns: 200 }

describe('an update of the figures', () => {
  const error = (name: string) => violation({ object: toId(name), cause: 'update-strategy', severity: 'error' })

  test('keeps those of the workloads with an error, and takes the others', async () => {
    const row = fc.record({ before: fc.option(anyDowntime), after: anyDowntime, hasError: fc.boolean() })
    const property = fc.property(fc.dictionary(fc.constantFrom('a', 'b', 'c'), row, { minKeys: 1 }), (rows) => {
      const entries = Object.entries(rows)
      const select = (pick: (each: (typeof entries)[number][1]) => Downtime | null): Figures =>
        Object.fromEntries(entries.map(([name, each]) => [name, pick(each)]).filter(([, value]) => value !== null))
      const errors = entries.filter(([, { hasError }]) => hasError).map(([name]) => error(name))
      const outcome = measure(
        select(({ after }) => after),
        errors,
      )
      const { updated } = judgeFigures(
        select(({ before }) => before),
        outcome,
        { isUpdate: true },
      )
      expect(updated?.downtime).toEqual(toTable(select(({ before, after, hasError }) => (hasError ? before : after))))
    })
    await fc.assert(property, SEEDED)
  })

  test('notes each figure that it raises or withholds', () => {
    const outcome = measure({ a: 16, b: 15, c: 5, d: 205, e: 9 }, [error('d')])
    expect(judgeFigures({ a: 15, b: 15, c: 255, d: 0 }, outcome, { isUpdate: true }).notes).toEqual([
      { kind: 'raised', object: toId('a'), experiment: 'drain', before: 15, after: 16 },
      { kind: 'withheld', object: toId('d'), experiment: 'drain', before: 0, after: 205 },
    ])
  })

  test.each([
    ['suppressed', {}, 205],
    ['suppressed by an entry that excuses nothing', { excuses: [] }, 0],
  ])('with an error that is %s', (_, options, drain) => {
    const setup = { ...options, isUpdate: true, settings: { suppress: [{ cause: 'update-strategy' }] } }
    const { updated } = judgeFigures({ web: 0 }, measure({ web: 205 }, [error('web')]), setup)
    expect(updated?.downtime).toEqual({ [WEB]: { drain } })
  })

  test.each([
    ['has an error', measure({ store: 255 }, [error('store')])],
    ['cannot be measured', run('drain', { workloads: [toId('store')] })],
  ])('gives the old figure to a renamed workload that %s', (_, outcome) => {
    expect(judgeFigures({ db: 15 }, outcome, { isUpdate: true }).updated?.downtime).toEqual(toTable({ store: 15 }))
  })

  test('can be applied to a newer state of the file', () => {
    const { update } = judgeFigures({ web: 5 }, measure({ web: 9 }), { isUpdate: true })
    const newer = { ...EMPTY_BASELINE, experiments: ['rollout'], downtime: { [WEB]: { rollout: 3 } } }
    expect(update?.(newer).downtime).toEqual({ [WEB]: { drain: 9, rollout: 3 } })
  })
})

test.each([
  ['drain', 255, 5, true],
  ['drain', 'until-node-returns', 5, true],
  ['drain', 1, 0, true],
  ['drain', 36, 5, true],
  ['drain', 35, 5, false],
  ['drain', 150, 100, false],
  ['node-loss', 70, 0, false],
  ['node-loss', 350, 0, true],
] as const)('whether a figure of %s is far too high: %s → %s is %s', (experiment, before, after, isNoted) => {
  expect(judgeFigures({ web: before }, measure({ web: after }, [], experiment))).toMatchObject({
    status: 'passed',
    notes: isNoted ? [{ kind: 'too-high', before, after }] : [],
  })
})

describe('an unknown workload', () => {
  test('is held to the figure of a vanished one, which its failure names', () => {
    expect(judgeFigures({ db: 15 }, measure({ store: 255 })).report.findings).toMatchObject([
      { object: toId('store'), message: expect.stringMatching(/15s → 255s, .* Deployment\/default\/db$/) },
    ])
  })

  test('passes if all workloads have only been renamed', async () => {
    const names = fc.shuffledSubarray(['w', 'x', 'y', 'z'], { minLength: 4 })
    const property = fc.property(anyFigures('a', 'b', 'c', 'd'), names, (before, newNames) => {
      const after = Object.fromEntries(Object.values(before).map((downtime, i) => [newNames[i], downtime]))
      expect(judgeFigures(before, measure(after))).toMatchObject({ status: 'passed', notes: [] })
    })
    await fc.assert(property, SEEDED)
  })

  test('cannot hide a long outage behind other new workloads', async () => {
    const short = (...names: string[]) => fc.dictionary(fc.constantFrom(...names), fc.nat(100), { minKeys: 1 })
    const property = fc.property(short('a', 'b', 'c'), short('w', 'y', 'z'), (before, others) => {
      const { findings } = judgeFigures(before, measure({ ...others, x: 255 })).report
      expect(findings.map(({ object }) => object)).toContain(toId('x'))
    })
    await fc.assert(property, SEEDED)
  })

  test.each<[string, Figures, Setup]>([
    ['nothing has vanished', {}, {}],
    ['the vanished one is of another kind', { 'StatefulSet/default/db': 15 }, {}],
    ['the other one is still in the manifests', { db: 15 }, { objects: [toId('db')] }],
    ['an earlier change has removed the other one', { db: 15 }, { change: { removed: [], added: [toId('store')] } }],
    ['an earlier change has added it', { db: 15 }, { change: { removed: [toId('db')], added: [] } }],
  ])('passes with a note if %s', (_, before, setup) => {
    expect(judgeFigures(before, measure({ store: 255 }), setup)).toMatchObject({
      status: 'passed',
      notes: [{ kind: 'missing', object: toId('store'), after: 255 }],
    })
  })

  test('is paired with one that the same change removes', () => {
    const change = { removed: [toId('db')], added: [toId('store')] }
    expect(judgeFigures({ db: 15, old: 300 }, measure({ store: 255 }), { change }).status).toBe('failed')
  })

  test('is paired only once', () => {
    const { notes } = judgeFigures({ db: 60 }, measure({ cache: 20, store: 60 }))
    expect(notes).toMatchObject([{ kind: 'missing', object: toId('cache') }])
  })

  test('inherits no warning', () => {
    expect(judgeFigures({ db: 15 }, measure({ web: 15 }, [violation()])).status).toBe('failed')
  })
})

test.each([
  ['multi-attach', 'rollout', 'rollout', 'passed'],
  ['manual-update', 'rollout', 'rollout', 'passed'],
  ['dropped-requests', 'rollout', 'rollout', 'failed'],
  ['multi-attach', 'drain', 'rollout', 'failed'],
  ['multi-attach', 'drain', 'drain', 'failed'],
])('with %s accepted in %s, new downtime in %s has %s', (cause, accepted, experiment, status) => {
  const stored = { warnings: [{ object: WEB, cause, experiments: [accepted] }] }
  const outcome = measure({ web: 10 }, [violation({ cause: 'single-replica' })], experiment)
  expect(judgeFigures({ web: 0 }, outcome, { stored })).toMatchObject({
    status,
    notes: status === 'passed' ? [{ kind: 'open-ended', before: 0, after: 10 }] : [],
  })
})

test('an untested object needs an entry for its experiment', () => {
  const untested = run('drain', { untested: [{ experiment: 'drain', object: WEB, reason: 'there is one node' }] })
  const statuses = ['drain', 'rollout'].map(
    (name) =>
      judge(untested, {
        stored: { untested: [{ object: WEB, experiments: [name] }] },
        settings: { experiments: ['drain'] },
      }).status,
  )
  expect(statuses).toEqual(['passed', 'inconclusive'])
})

describe('an update', () => {
  test('accepts the warnings, but no error and nothing that is suppressed', () => {
    const violations = [
      violation(),
      violation({ cause: 'no-disruptions', severity: 'error' }),
      violation({ cause: 'single-replica' }),
    ]
    const settings = { suppress: [{ cause: 'single-replica' }] }
    expect(judge(drain(...violations), { isUpdate: true, settings })).toMatchObject({
      status: 'failed',
      updated: { warnings: [ACCEPTED] },
    })
  })

  test('stores no Secret value, and the entry still matches', () => {
    const judged = judge(drain(violation({ detail: 'hunter2:80' })), { isUpdate: true })
    expect(judged).toMatchObject({ status: 'passed', updated: { warnings: [{ detail: '<redacted>:80' }] } })
  })

  test('matches an entry that has one value redacted, and another that has become secret since', () => {
    const stored = { warnings: [{ ...ACCEPTED, detail: '<redacted>/?token=walrus' }] }
    const redact = (text: string) => text.replaceAll(/hunter2|walrus/g, '<redacted>')
    const judged = judge(drain(violation({ detail: 'hunter2/?token=walrus' })), { stored, redact })
    expect(judged).toMatchObject({ status: 'passed', obsolete: [] })
  })

  test('writes nothing if a workload does not start, even with only a warning', () => {
    const deploy = run('deploy', {
      violations: [violation({ property: 'ready', cause: 'capacity' })],
      untested: [{ experiment: 'deploy', object: WEB, reason: 'it did not become ready' }],
    })
    expect(judge(drain(), { deploy, isUpdate: true })).toMatchObject({ status: 'failed', updated: undefined })
  })

  test('keeps the entries of an experiment whose run broke off', () => {
    const failures = [createDiagnostic({ kind: 'invariant', property: 'crash', message: 'a controller crashed' })]
    const stored = { warnings: [ACCEPTED] }
    expect(judge(run('drain', { result: { ...RESULT, failures } }), { stored, isUpdate: true }).updated).toMatchObject(
      stored,
    )
  })
})

describe('an object with a generated name', () => {
  const job = (name: string) => `Job/default/${name}`
  const judgeNames = (accepted: string, names: readonly string[]) => {
    const stored = { warnings: [{ ...ACCEPTED, object: job(accepted) }] }
    return judge(drain(...names.map((name) => violation({ object: job(name) }))), { stored }).status
  }

  test.each([
    ['migrate-1-4-2', 'migrate-1-5-0'],
    ['migrate-v1.4', 'migrate-v2.0.1'],
    ['migrate-3fa9c1d-db', 'migrate-b07e442-db'],
    ['settings-7kg2mt9bhf', 'settings-dm58t4c6gk'],
  ])('keeps its accepted warning from %s to %s', (before, after) => {
    expect(judgeNames(before, [after])).toBe('passed')
  })

  test.each([
    ['the old object still exists', 'migrate-v1', ['migrate-v1', 'migrate-v2']],
    ['two objects may be its successor', 'migrate-v1', ['migrate-v2', 'migrate-v3']],
    ['another word differs', 'migrate-v1', ['seed-v2']],
  ])('inherits nothing if %s', (_, accepted, names) => {
    expect(judgeNames(accepted, names)).toBe('failed')
  })

  test('inherits nothing from an object that is still in the manifests, and has been fixed', () => {
    const stored = { warnings: [{ ...ACCEPTED, object: job('migrate-v1') }] }
    const outcome = drain(violation({ object: job('migrate-v2') }))
    expect(judge(outcome, { stored, objects: [job('migrate-v1')] }).status).toBe('failed')
  })

  test('is held to the downtime of its predecessor', () => {
    const stored = { downtime: { [`${WEB}-v1`]: { drain: 0 } } }
    expect(judge(down(40), { stored })).toMatchObject({ status: 'failed', vanished: [] })
  })
})
