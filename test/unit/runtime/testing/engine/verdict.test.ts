import { describe, expect, test } from 'vitest'
import type { WarningLevels } from '#runtime/cluster/config/warnings'
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import {
  addWarnings,
  createDiagnostic,
  createRequirement,
  createRunResult,
  createWarning,
  type DiagnosticKind,
  formatDiagnostics,
  judge,
  type RunResult,
} from '#runtime/testing/engine/verdict'
import { ADVICE } from '#test/support/warning-text'

const diagnostic = (property: string, kind: DiagnosticKind = 'always', seed = 0) =>
  createDiagnostic({ kind, property, message: property, seed })
const warning = (property: string, seed = 0) =>
  createWarning({ ...ADVICE, id: `regression:${property}`, property, message: property, seed })
const run = (fields: Partial<RunResult> = {}) => createRunResult({ conditions: 1, ...fields })
const unmet = (outcome: 'failed' | 'inconclusive', kind?: DiagnosticKind) =>
  run({ requirements: [{ id: 'a', unmet: { outcome, diagnostic: diagnostic('a', kind) } }] })
const unmetWarning = run({
  requirements: [createRequirement('a', { ...ADVICE, id: 'regression:a', property: 'a', message: 'a' })],
})
const met = run({ requirements: [{ id: 'a' }] })
const failed = run({ failures: [diagnostic('f')] })
const undecided = run({ inconclusive: [diagnostic('i')] })

test.each<[string, RunResult[], string]>([
  ['no run', [], 'inconclusive'],
  ['a run without checks', [createRunResult({})], 'inconclusive'],
  ['a run with another sort of check', [createRunResult({ checks: ['waits'] })], 'passed'],
  ['a warning', [run({ warnings: [warning('w')] })], 'passed'],
  ['one undecided run', [run(), undecided], 'inconclusive'],
  ['an undecided and a failed run', [undecided, failed], 'failed'],
  ['a requirement that no run meets', [unmet('inconclusive'), run()], 'inconclusive'],
  ['a requirement that a later run meets', [unmet('inconclusive'), met], 'passed'],
  ['a requirement that an earlier run meets', [met, unmet('failed')], 'passed'],
  ['an unmet requirement that fails', [unmet('failed')], 'failed'],
  ['an unmet requirement that warns', [unmetWarning], 'passed'],
])('%s', (_, results, status) => {
  expect(judge(results)).toMatchObject({ status, ok: status === 'passed' })
})

test('a sample only warns about a requirement that would fail the whole test', () => {
  expect(judge([{ ...unmet('failed', 'sometimes'), conditions: 2 }], { isSample: true })).toMatchObject({
    status: 'passed',
    warnings: [{ id: 'unreached-sometimes:a' }],
  })
  expect(judge([unmet('inconclusive')], { isSample: true }).status).toBe('inconclusive')
})

test('of what a run that ended early has missed, only names are reported', () => {
  expect(judge([unmet('failed'), undecided])).toMatchObject({ status: 'inconclusive', failures: [] })
  expect(judge([unmet('inconclusive'), failed]).inconclusive).toEqual([])
  expect(judge([unmet('inconclusive', 'name'), failed]).inconclusive).toHaveLength(1)
  expect(judge([createRunResult({ failures: [diagnostic('f')] })]).inconclusive).toEqual([])
})

test('coverage adds up, and a repeated remark is listed once, with its first seed', () => {
  const faults = [{ kind: 'power', host: 'node-1' }] as const
  const verdict = judge([
    run({ conditions: 3, checks: ['waits'], faults, warnings: [warning('w', 1)] }),
    run({ checks: ['waits', 'assertions'], faults, warnings: [warning('w', 2), warning('v')] }),
  ])
  expect(verdict.coverage).toEqual({
    runs: 2,
    conditions: 3,
    checks: ['waits', 'assertions'],
    faults: 2,
    heldUntilMs: null,
    pending: [],
  })
  expect(verdict.warnings).toMatchObject([{ property: 'w', seed: 1 }, { property: 'v' }])
})

test('the diagnostics of the test as a whole count, and can be printed', () => {
  const failures = [{ ...diagnostic('f'), details: ['why'] }]
  const verdict = judge([run()], { failures, inconclusive: [diagnostic('i')], warnings: [warning('w')] })
  expect(formatDiagnostics(verdict)).toBe(
    'FAIL  f\n  why\nINCONCLUSIVE  i\nWARN  w [regression:w]\n  It matters.\n  Fix: change it.',
  )
})

describe('the option warnings', () => {
  const judgeWith = (warningLevels: WarningLevels, ...others: RunResult[]) =>
    judge([run({ warningLevels, warnings: [warning('v'), warning('w')] }), ...others])
  const listIds = (diagnostics: readonly Diagnostic[]) => diagnostics.map(({ id }) => id)

  test.each<[WarningLevels, string[], string[]]>([
    [{}, [], ['regression:v', 'regression:w']],
    [{ '*': 'off' }, [], []],
    [{ '*': 'fail', 'regression:v': 'off' }, ['regression:w'], []],
    [{ '*': 'off', regression: 'fail', 'regression:w': 'warn' }, ['regression:v'], ['regression:w']],
    [{ 'late-crash': 'fail' }, [], ['regression:v', 'regression:w']],
  ])('%j', (levels, failures, warnings) => {
    const verdict = judgeWith(levels)
    expect([listIds(verdict.failures), listIds(verdict.warnings)]).toEqual([failures, warnings])
    expect(verdict.status).toBe(failures.length > 0 ? 'failed' : 'passed')
  })

  test('a failing warning says why it fails', () => {
    const [failure] = judgeWith({ '*': 'fail' }).failures
    expect(failure?.details).toEqual([
      'It matters.',
      'Fix: change it.',
      'The option "warnings" makes regression:v fail the test.',
    ])
  })

  test('a warning that is off does not hide another about the same property', () => {
    const warnings = [warning('v'), { ...warning('v'), id: 'stale-status:v' } as const]
    const { failures } = judge([run({ warnings, warningLevels: { '*': 'fail', regression: 'off' } })])
    expect(listIds(failures)).toEqual(['stale-status:v'])
  })

  test('a part of a test fails on its own warnings, but not on what another run might have met', () => {
    const judgePart = (result: RunResult, warningLevels: WarningLevels) =>
      judge([{ ...result, warningLevels }], { isExcerpt: true })
    expect(judgePart(unmetWarning, { '*': 'fail' })).toMatchObject({ ok: true, warnings: [{ id: 'regression:a' }] })
    expect(judgePart(unmetWarning, { '*': 'off' })).toMatchObject({ ok: true, warnings: [] })
    expect(judgePart(run({ warnings: [warning('w')] }), { '*': 'fail' }).status).toBe('failed')
    expect(judge([{ ...unmetWarning, warningLevels: { '*': 'fail' } }]).status).toBe('failed')
  })

  test('later warnings are added to the earlier ones, and can fail beside a failing warning', () => {
    const verdict = addWarnings(judgeWith({ 'regression:v': 'fail' }), [warning('x')], { '*': 'fail' })
    expect(verdict).toMatchObject({ failures: [{ property: 'v' }, { property: 'x' }], warnings: [{ property: 'w' }] })
  })

  test('a warning stays one beside a real failure', () => {
    const verdict = judgeWith({ '*': 'fail' }, failed)
    expect(verdict).toMatchObject({ failures: [{ property: 'f' }], warnings: [{ property: 'v' }, { property: 'w' }] })
  })

  test('turning a warning off does not make a test pass that checks nothing', () => {
    const result = { ...unmet('failed'), warningLevels: { '*': 'off' } } as const
    expect(judge([result], { isSample: true })).toMatchObject({ status: 'inconclusive', warnings: [] })
  })
})

test('a requirement is met without a problem, and a problem without an ID is inconclusive', () => {
  expect(createRequirement('a', undefined)).toEqual({ id: 'a' })
  expect(createRequirement('a', { kind: 'name', property: 'a', message: 'a' }, { seed: 3 })).toEqual({
    id: 'a',
    unmet: { outcome: 'inconclusive', diagnostic: diagnostic('a', 'name', 3) },
  })
})

test('a look-ahead that was cut short gets a warning, and counts in the coverage unless the test has failed', () => {
  const short = run({ lookAhead: { endMs: 5, pending: [], isOutOfSteps: true, isCutShort: true } })
  expect(judge([short])).toMatchObject({ warnings: [{ id: 'short-look-ahead' }], coverage: { heldUntilMs: 5 } })
  expect(judge([short, failed]).coverage.heldUntilMs).toBeNull()
})
