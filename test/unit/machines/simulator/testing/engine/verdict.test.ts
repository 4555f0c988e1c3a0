import { expect, test } from 'vitest'
import {
  createDiagnostic,
  createRunResult,
  type DiagnosticKind,
  formatDiagnostics,
  judge,
  type RunResult,
} from '#testing/engine/verdict'

const diagnostic = (property: string, kind: DiagnosticKind = 'always', seed = 0) =>
  createDiagnostic({ kind, property, message: property, seed })
const run = (fields: Partial<RunResult> = {}) => createRunResult({ conditions: 1, ...fields })
const unmet = (outcome: 'failed' | 'inconclusive' | 'warning', kind?: DiagnosticKind) =>
  run({ requirements: [{ id: 'a', unmet: { outcome, diagnostic: diagnostic('a', kind) } }] })
const met = run({ requirements: [{ id: 'a' }] })
const failed = run({ failures: [diagnostic('f')] })
const undecided = run({ inconclusive: [diagnostic('i')] })

test.each<[string, RunResult[], string]>([
  ['no run', [], 'inconclusive'],
  ['a run without checks', [createRunResult({})], 'inconclusive'],
  ['a run with another sort of check', [createRunResult({ checks: ['waits'] })], 'passed'],
  ['a warning', [run({ warnings: [diagnostic('w')] })], 'passed'],
  ['one undecided run', [run(), undecided], 'inconclusive'],
  ['an undecided and a failed run', [undecided, failed], 'failed'],
  ['a requirement that no run meets', [unmet('inconclusive'), run()], 'inconclusive'],
  ['a requirement that a later run meets', [unmet('inconclusive'), met], 'passed'],
  ['a requirement that an earlier run meets', [met, unmet('failed')], 'passed'],
  ['an unmet requirement that fails', [unmet('failed')], 'failed'],
  ['an unmet requirement that warns', [unmet('warning')], 'passed'],
])('%s', (_, results, status) => {
  expect(judge(results)).toMatchObject({ status, ok: status === 'passed' })
})

test('a sample only warns about a requirement that would fail the whole test', () => {
  expect(judge([unmet('failed')], { isSample: true })).toMatchObject({
    status: 'passed',
    warnings: [{ property: 'a' }],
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
    run({ conditions: 3, checks: ['waits'], faults, warnings: [diagnostic('w', 'always', 1)] }),
    run({ checks: ['waits', 'assertions'], faults, warnings: [diagnostic('w', 'always', 2), diagnostic('v')] }),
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
  const verdict = judge([run()], { failures, inconclusive: [diagnostic('i')], warnings: [diagnostic('w')] })
  expect(formatDiagnostics(verdict)).toBe('FAIL  f\n  why\nINCONCLUSIVE  i\nWARN  w')
})
