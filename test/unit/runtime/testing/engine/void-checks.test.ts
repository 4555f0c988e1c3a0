import { expect, test } from 'vitest'
import type { WarningLevels } from '#runtime/cluster/config/warnings'
import {
  addVoidChecks,
  createDiagnostic,
  createRequirement,
  createRunResult,
  createWarning,
  formatDiagnostics,
  judge,
  type RunResult,
} from '#runtime/testing/engine/verdict'

const input = {
  id: 'empty-list:ready',
  property: 'ready',
  message: 'Which.',
  details: ['Evidence.'],
  why: 'Why.',
  fix: 'this.',
} as const
const ordinary = createWarning(input)
const proof = createWarning({ ...input, isVoid: true })
const run = (fields: Partial<RunResult> = {}): RunResult => createRunResult({ conditions: 1, ...fields })
const voidRun = run({ warnings: [proof], checkedProperties: ['ready'] })
const requiring = (isVoid: boolean): RunResult => run({ requirements: [createRequirement('r', { ...input, isVoid })] })

test('the reason says which check was void, why, and what to write, and replaces the warning', () => {
  const verdict = judge([run({ warnings: [ordinary, proof] })])
  expect(verdict).toMatchObject({ status: 'inconclusive', warnings: [], inconclusive: [{ id: input.id }] })
  expect(formatDiagnostics(verdict).split('\n')).toEqual([
    'INCONCLUSIVE  Which. Why. [empty-list:ready]',
    '  Fix: this.',
    '  Evidence.',
    "  If the test is right as it is, set warnings: { 'empty-list': 'warn' }.",
  ])
})

test.each<[string, WarningLevels, string, number]>([
  ['the ID', { 'empty-list': 'warn' }, 'passed', 1],
  ['the ID with its subject', { 'empty-list:ready': 'off' }, 'passed', 0],
  ['every ID', { '*': 'warn' }, 'passed', 1],
  ['the ID, to fail', { 'empty-list': 'fail' }, 'failed', 0],
  ['another subject', { 'empty-list:other': 'warn' }, 'inconclusive', 0],
  ['another ID', { regression: 'off' }, 'inconclusive', 0],
])('a level for %s', (_, warningLevels, status, count) => {
  const verdict = judge([{ ...voidRun, warningLevels }])
  expect(verdict.status).toBe(status)
  expect(verdict.warnings).toEqual(Array(count).fill(ordinary))
})

test.each<[string, RunResult[], string]>([
  [
    'void in both runs, for different pods',
    [voidRun, { ...voidRun, warnings: [{ ...proof, object: 'Pod/a/b' }] }],
    'inconclusive',
  ],
  ['sound in one run', [voidRun, run({ checkedProperties: ['ready'] })], 'passed'],
  ['only doubtful in one run', [voidRun, { ...voidRun, warnings: [ordinary] }], 'passed'],
  ['not made by the other run', [voidRun, run()], 'inconclusive'],
  ['that the other run may have made', [run({ warnings: [proof] }), run()], 'passed'],
  ['sound only in a skipped run', [voidRun, run({ checkedProperties: ['ready'], skipReason: 'x' })], 'inconclusive'],
  ['required, and void wherever it is', [requiring(true), run(), requiring(true)], 'inconclusive'],
  ['required, and only doubtful in one run', [requiring(true), requiring(false)], 'passed'],
  ['required, and met by one run', [requiring(true), run({ requirements: [{ id: 'r' }] })], 'passed'],
])('a check %s', (_, results, status) => {
  expect(judge(results).status).toBe(status)
  expect(judge(results.toReversed()).status).toBe(status)
})

test('a void check stays a warning beside a failure', () => {
  const failures = [createDiagnostic({ kind: 'always', property: 'up', message: 'violated' })]
  expect(judge([{ ...voidRun, failures }])).toMatchObject({ status: 'failed', inconclusive: [], warnings: [ordinary] })
})

test('one run of a test is inconclusive only if the other runs agree', () => {
  const excerpt = judge([voidRun], { isExcerpt: true })
  expect(excerpt.warnings).toEqual([ordinary])
  expect(addVoidChecks(excerpt, voidRun, [voidRun])).toMatchObject({ status: 'inconclusive', warnings: [] })
  expect(addVoidChecks(excerpt, voidRun, [run({ checkedProperties: ['ready'] })]).status).toBe('passed')
  expect(addVoidChecks(judge([run()]), run(), [voidRun]).status).toBe('passed')
})
