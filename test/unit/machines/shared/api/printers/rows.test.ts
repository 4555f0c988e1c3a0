import { describe, expect, test } from 'vitest'
import { buildTableRow } from '#api/printers/rows'
import { findResourceByKind, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { formatRfc3339, formatRfc3339Micro } from '#base/time/time'
import { profile } from '#test/support/profile'
import { type Json, loadRecordings, RECORDINGS_HINT } from '../recordings.ts'

/** Roughly the time of the recordings, one of which contains an absolute timestamp. */
const NOW = Date.UTC(2026, 10, 21, 7, 30)
const getResourceInfo = (name: string): ResourceInfo => findResourceByName(profile, name) as ResourceInfo

test('a terminated Pod has the Completed row condition', () => {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p' },
    spec: { containers: [{ name: 'c' }] },
    status: { phase: 'Succeeded' },
  }
  expect(buildTableRow(getResourceInfo('pods'), pod, NOW).conditions).toEqual([
    { type: 'Completed', status: 'True', reason: 'Succeeded', message: 'The pod has completed successfully.' },
  ])
})
test('a kind without a printer shows its name', () => {
  const object = {
    apiVersion: 'v1',
    kind: 'Foo',
    metadata: { name: 'x', creationTimestamp: formatRfc3339(NOW - 5_000) },
  }
  const { columns: _columns, ...withoutColumns } = getResourceInfo('limitranges')
  expect(buildTableRow(withoutColumns, object, NOW).cells).toEqual(['x', formatRfc3339(NOW - 5_000)])
})

interface Case {
  readonly name: string
  readonly category: string
  readonly object: Json
  readonly cells: readonly Json[]
  readonly conditions?: Json
}
/** Recorded rows of these API groups are not compared. */
const SKIPPED_CATEGORIES = /^(flowcontrol|apiregistration)/
const cases = (loadRecordings<Case>('api/tables/rows.jsonl') ?? []).filter(
  ({ category }) => !SKIPPED_CATEGORIES.test(category),
)
describe.skipIf(cases.length === 0)(`the API server's tables (${RECORDINGS_HINT})`, () => {
  test.each(cases.map((testCase) => [testCase.name, testCase] as const))(
    '%s',
    (_name, { object, cells, conditions }) => {
      const resolvedObject = JSON.parse(
        JSON.stringify(object).replace(/<t([+-])(\d+)s(\.micro)?>/g, (_all, sign, seconds, micro) =>
          toTimestamp(sign, seconds, micro),
        ),
      )
      const row = buildTableRow(
        findResourceByKind(profile, object.apiVersion, object.kind) as ResourceInfo,
        resolvedObject,
        NOW,
      )
      expect(row.cells.map((cell, i) => (cells[i] === '<age>' ? '<age>' : cell))).toEqual(cells)
      expect(row.conditions).toEqual(conditions)
    },
  )
})

const toTimestamp = (sign: string, seconds: string, micro: string | undefined): string => {
  const timeMs = NOW + (sign === '-' ? -1 : 1) * Number(seconds) * 1_000
  return micro === undefined ? formatRfc3339(timeMs) : formatRfc3339Micro(timeMs)
}
