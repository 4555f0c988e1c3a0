import { afterEach, describe, expect, test } from 'vitest'
import { formatCounts } from '#cli/check/format'
import { formatJunit } from '#cli/check/junit'
import { formatMarkdown } from '#cli/check/markdown'
import { createRerunFormatter, type GivenFlag } from '#cli/check/rerun'
import { formatSarif } from '#cli/check/sarif'
import { formatFullReport, formatSummary } from '#cli/check/text'
import type { ReportedCheck, ReportedFinding } from '#cli/check/types'
import { registerManifestWithFilter, resetFilter } from '#cli/output/filter'
import { EXPERIMENT_NAMES } from '#cluster/options/check-settings'
import { toSimulatorAssumption } from '#cluster-core/queries/assumptions'
import type { ApiObject } from '#protocol/objects'
import { createDiagnostic, judge } from '#testing/engine/verdict'

afterEach(resetFilter)

const createFinding = (name: string, fields: Partial<ReportedFinding> = {}): ReportedFinding => ({
  object: `Deployment/shop/${name}`,
  severity: 'warning',
  property: 'no-failed-requests',
  cause: 'dropped-requests',
  message: `requests to ${name} failed`,
  evidence: ['the evidence'],
  fix: 'Do something.',
  experiment: 'rollout',
  experiments: ['rollout'],
  job: { experiment: 'rollout' },
  seed: 42,
  verified: false,
  failsCheck: fields.severity === 'error' && fields.status !== 'existing',
  replay: 'orrery replay run.json',
  rerun: 'orrery check k8s',
  ...fields,
})

function createPatched(name: string, fields: object): ReportedFinding {
  const patch = { spec: { template: { spec: { containers: [{ name, ...fields }] } } } }
  return createFinding(name, { verified: true, patch: { object: `Deployment/shop/${name}`, patch, description: '' } })
}

function createReport(findings: readonly ReportedFinding[], fields: Partial<ReportedCheck> = {}): ReportedCheck {
  const verdict = judge([])
  const passed = Object.fromEntries(EXPERIMENT_NAMES.map((name) => [name, 'passed']))
  return {
    ...verdict,
    coverage: { ...verdict.coverage, workloads: findings.length },
    inconclusive: [],
    complete: true,
    changes: [],
    experiments: EXPERIMENT_NAMES.map((name) => ({ name, runs: 1, passed: true })),
    workloads: findings.map(({ object, severity }) => ({ object, results: { ...passed, rollout: severity } })),
    findings,
    suppressed: [],
    fixed: [],
    measurements: [],
    untested: [],
    ...fields,
  }
}

const summarize = (findings: readonly ReportedFinding[]) => formatSummary(createReport(findings)).join('\n')
const createSecret = (value: string) =>
  ({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { value } }) as ApiObject

describe('the terminal', () => {
  test('merges findings only if they have the same patch', () => {
    const text = summarize([
      createPatched('api', { stdin: true }),
      createPatched('web', { tty: true }),
      createPatched('db', { stdin: true }),
    ])
    expect(text.match(/WARNING.*|Patch:.*|Also:.*/g)).toEqual([
      'WARNING  Deployment/shop/api [dropped-requests]',
      'Patch:    spec.template.spec.containers[api].stdin: true',
      'Also:     Deployment/shop/db, with the same patch',
      'WARNING  Deployment/shop/web [dropped-requests]',
      'Patch:    spec.template.spec.containers[web].tty: true',
    ])
  })

  test('marks advice as verified or untried', () => {
    expect(summarize([createPatched('api', { tty: true }), createFinding('web')])).toMatch(/\(verified\).*\(untried\)/s)
  })

  test('fits many warnings on one screen, accounts for each, and lists all with --verbose', () => {
    const findings = Array.from({ length: 50 }, (_, i) =>
      createFinding(`${'long-'.repeat(8)}${i}`, { fix: `${'Many words. '.repeat(15)}${i}` }),
    )
    const lines = formatSummary(createReport(findings))
    expect(lines.length).toBeLessThanOrEqual(38)
    expect(lines.filter(({ length }) => length > 120)).toEqual([])
    expect(lines).toContain(`and ${50 - lines.filter((line) => line.startsWith('WARNING')).length} more warnings`)
    expect(formatFullReport(createReport(findings)).filter((line) => line.includes('the evidence'))).toHaveLength(50)
  })

  test('joins the lines of a message', () => {
    expect(summarize([createFinding('web', { message: 'denied:\n  no owner\n' })])).toContain('\n  denied: no owner\n')
  })

  test('does not list as untested what a remark says', () => {
    const untested = [
      { experiment: 'drain', object: 'Service/shop/dns', reason: 'it uses UDP', requestsOnly: true },
      { experiment: 'drain', object: 'Deployment/shop/web', reason: 'one node' },
    ] as const
    const warnings = [
      createDiagnostic({ kind: 'coverage', property: 'requests', object: 'Service/shop/dns', message: '' }),
    ]
    expect(formatSummary(createReport([], { untested, warnings }))).toEqual([
      'Not tested (?): drain of Deployment/shop/web: one node',
    ])
  })

  test('--verbose lists every assumption', () => {
    const assumptions = [...'abcde'].map((object) =>
      toSimulatorAssumption({ feature: 'operator', object, field: 'spec' }),
    )
    expect(formatFullReport(createReport([], { assumptions }))).toContain('    e spec')
  })

  test('names every error', () => {
    const findings = Array.from({ length: 50 }, (_, i) => createFinding(`w${i}`, { severity: 'error' }))
    expect(summarize(findings).match(/^ERROR/gm)).toHaveLength(50)
  })

  test('does not break a Secret value into lines that the filter would miss', () => {
    registerManifestWithFilter(createSecret('correct horse'))
    expect(summarize([createFinding('web', { message: `${'x'.repeat(108)} correct horse` })])).not.toContain('horse')
  })
})

describe('with a base', () => {
  const findings = [
    createFinding('added', { severity: 'error', status: 'new' }),
    createFinding('known', { severity: 'error', status: 'existing' }),
  ]
  const base = { problems: ['no such chart'], skipped: ['Deployment/shop/idle'] }
  const report = createReport(findings, { base, fixed: [createFinding('gone')] })

  test.each([
    ['the terminal', formatSummary(report).join('\n')],
    ['Markdown', formatMarkdown(report, 'k8s', [])],
  ])('%s shows what is new, fixed and skipped', (_name, text) => {
    expect(text).toMatch(/requests to added failed.*does not install.*no such chart.*Fixed.*gone.*Skipped.*idle/s)
    expect(text).not.toContain('requests to known')
  })

  test.each([
    ['the terminal', (each: ReportedCheck) => formatSummary(each).join('\n')],
    ['Markdown', (each: ReportedCheck) => formatMarkdown(each, 'k8s', [])],
  ])('%s begins with a short list of the changes, untested workloads first', (_name, format) => {
    const change = { action: 'changed', tested: true, reason: 'it ran', needsTest: true, differences: [] } as const
    const changes = Array.from({ length: 200 }, (_, i) => ({ ...change, object: `Job/shop/j${i}`, tested: i < 199 }))
    const text = format({ ...report, changes })
    expect(text).toMatch(/200 objects changed, 199 tested\W+Job\/shop\/j199 \(changed\) was not tested.*added/s)
    expect(text).not.toContain('j20 ')
    expect(format(report)).toContain('Nothing has changed')
  })

  test('existing findings are counted, and shown if they fail the check', () => {
    expect(formatCounts(report)).toContain('1 new error, 0 new warnings, 1 existing, 1 fixed')
    expect(formatSummary(report).join('\n')).toMatch(/added .*FAIL.*\n.*known .*old/)
    expect(summarize(findings.map((each) => ({ ...each, failsCheck: true })))).toContain('requests to known')
  })

  test('SARIF has the state of each finding, and JUnit fails only for the new one', () => {
    const { results } = JSON.parse(formatSarif(report, 'k8s', [])).runs[0]
    expect(results).toMatchObject([{ baselineState: 'new' }, { baselineState: 'unchanged' }])
    expect(formatJunit(report, []).match(/<failure [^>]*/g)).toEqual(['<failure message="requests to added failed"'])
  })
})

describe('Markdown', () => {
  const format = (fields: Partial<ReportedFinding>) =>
    formatMarkdown(createReport([createFinding('web', fields)]), 'k8s', [])

  test('has no markup, mention or link from the input', () => {
    const text = format({
      message: '@team #1 <img src=x> [a](https://b.example) `c`\n# PASS',
      evidence: ['```\n@team'],
    })
    const [before = '', _code, after = '', ...rest] = text.split(/^ {0,3}```$/m)
    expect(rest).toEqual([])
    expect(before + after).not.toMatch(/@team|#1|<img|[^\\][[`]|https:\/\/|^# /m)
  })

  test('has no Secret value, even one that escaping would change', () => {
    registerManifestWithFilter(createSecret('p@ss_<word>'))
    expect(format({ message: 'login p@ss_<word>', evidence: ['p@ss_<word>'] })).not.toContain('word')
  })

  test('stays within the size of a comment', () => {
    const findings = Array.from({ length: 500 }, (_, i) => createFinding(`w${i}`, { message: '@é'.repeat(50_000) }))
    const text = formatMarkdown(createReport(findings), 'k8s', [])
    expect(Buffer.byteLength(text)).toBeLessThan(65_536)
    expect(text).toContain(`${500 - (text.match(/<\/details>/g)?.length ?? 0)} more findings`)
  })
})

describe('the command that repeats a finding', () => {
  const format = (given: readonly GivenFlag[], objects: readonly ApiObject[] = []) =>
    createRerunFormatter(["it's here"], given, objects, ['eq .Values.mode "cluster"', 'redis://:pw@db'])({
      experiment: 'drain',
      seed: 7,
    })

  test('keeps the flags that affect the result, and quotes them', () => {
    const given: GivenFlag[] = [
      ['--nodes', '5'],
      ['--queue', 'redis://:pw@host'],
      ['--fix'],
      ['--seed', '1'],
      ['--values', '$(a) b'],
    ]
    expect(format(given)).toBe(`orrery check 'it'\\''s here' --nodes 5 --values '$(a) b' --experiment drain --seed 7`)
  })

  test.each([
    ['copies=2,debug=true,mode=cluster', 'copies=2,debug=true,mode=cluster'],
    ['pin=123,copies=1', "'pin=<redacted>,copies=1'"],
    ['hashed=a\\,b,list={cluster,other}', "'hashed=<redacted>,list=<redacted>'"],
    ['secrets.db=cluster', "'secrets.db=<redacted>'"],
    ['db=redis://:pw@db', "'db=<redacted>'"],
    ['db.password=cluster', "'db.password=<redacted>'"],
  ])('shows --set %s as %s', (value, expected) => {
    expect(format([['--set', value]], [createSecret('123')])).toContain(`--set ${expected} --experiment`)
  })
})

test('Markdown lists the outages and notes that are no findings', () => {
  const object = 'Deployment/shop/web'
  const measurements = [
    { object, message: 'was down', outageMs: 5 },
    { object, message: 'a note' },
  ]
  const report = createReport([], { measurements: measurements.map((each) => ({ ...each, experiment: 'rollout' })) })
  expect(formatMarkdown(report, 'k8s', [])).toMatch(/Measured outages.*was down.*Notes.*a note/s)
})

test('a warning that is not a finding is counted', () => {
  const warnings = [createDiagnostic({ kind: 'coverage', property: 'late exit', message: 'it exits' })]
  expect(formatCounts(createReport([createFinding('web')], { warnings }))).toContain('0 errors, 2 warnings')
})

test('JUnit says how far the check has looked ahead', () => {
  const report = createReport([])
  const coverage = { ...report.coverage, heldUntilMs: 60_000 }
  expect(formatJunit({ ...report, coverage }, [])).toContain('held until 1m; no timer is left')
})
