/** Compares the Table rows that the API server prints for objects with recorded rows. */
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { buildTableRow } from '#api/printers/rows'
import { findResourceByKind, type ResourceInfo } from '#api/schema/schema'
import { formatRfc3339, formatRfc3339Micro } from '#base/time/time'
import type { ApiObject } from '#protocol/objects'
import { profile } from '#test/support/profile'
import { createCaseFamily } from '../family.ts'
import { readJsonLines } from '../recording-files.ts'

interface Case {
  readonly name: string
  readonly object: ApiObject & { readonly apiVersion: string; readonly kind: string }
  readonly cells: readonly unknown[]
  readonly conditions?: unknown
}
/** The approximate time of the recordings. One case contains an absolute timestamp. */
const NOW = Date.UTC(2026, 10, 21, 7, 30)

export const tableRowFamily = createCaseFamily(
  'api',
  'tables',
  (folder) => readJsonLines<Case>(join(folder, 'api/tables/rows.jsonl')),
  ({ name, object, cells, conditions }) => {
    const resourceInfo = findResourceByKind(profile, object.apiVersion, object.kind) as ResourceInfo
    const row = buildTableRow(resourceInfo, resolveTimePlaceholders(object), NOW)
    const actualCells = row.cells.map((cell, i) => (cells[i] === '<age>' ? '<age>' : cell))
    const diff = (label: string, actual: unknown, expected: unknown): string[] =>
      isDeepStrictEqual(actual, expected)
        ? []
        : [`${label}: expected ${JSON.stringify(expected)}, got ${JSON.stringify(actual)}`]
    return {
      name,
      differences: [
        ...diff('cells', actualCells, resolveTimePlaceholders(cells)),
        ...diff('conditions', row.conditions, conditions),
      ],
    }
  },
)

const resolveTimePlaceholders = <T>(object: T): T =>
  JSON.parse(
    JSON.stringify(object).replace(/<t([+-])(\d+)s(\.micro)?>/g, (_all, sign, seconds, micro) => {
      const at = NOW + (sign === '-' ? -1 : 1) * Number(seconds) * 1_000
      return micro === undefined ? formatRfc3339(at) : formatRfc3339Micro(at)
    }),
  ) as T
