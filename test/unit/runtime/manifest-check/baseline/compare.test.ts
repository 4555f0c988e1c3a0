import { describe, expect, test } from 'vitest'
import { type CheckSettings, resolveCheckSettings } from '#runtime/cluster/config/check-settings'
import { type BaselineOptions, compareWithBaseline } from '#runtime/manifest-check/baseline/compare'
import { type Baseline, EMPTY_BASELINE } from '#runtime/manifest-check/baseline/entries'
import type { RunOutcome } from '#runtime/manifest-check/change/compare-with-base'
import { confirmNewWarnings } from '#runtime/manifest-check/change/new-warnings'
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
  return { ...comparison, report, status: report.status, repeatCount }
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
