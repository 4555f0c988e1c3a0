/** Formats a table like kubectl: uppercase headers, a minimum column width of six and three spaces of padding. */

import type { TableRow } from './rows.ts'
import type { TableCell, TableColumnDefinition } from './table.ts'

export interface TablePrintOptions {
  readonly wide?: boolean
  /** The namespace of each row, for the first column of `-A`. */
  readonly namespaces?: readonly string[] | undefined
}
const MIN_WIDTH = 6
const PADDING = 3

/** Returns the visible cells of each line, before they are aligned. */
export function listTableLines(
  columns: readonly TableColumnDefinition[],
  rows: readonly TableRow[],
  { wide = false, namespaces }: TablePrintOptions = {},
): string[][] {
  if (rows.length === 0) return []
  const visibleColumns = columns.flatMap(({ priority }, i) => (wide || priority === 0 ? [i] : []))
  const headers = visibleColumns.map((i) => (columns[i] as TableColumnDefinition).name.toUpperCase())
  const lines = rows.map(({ cells }) => visibleColumns.map((i) => formatCell(cells[i])))
  const allLines = [headers, ...lines]
  if (namespaces === undefined) return allLines
  return prependColumn(allLines, ['NAMESPACE', ...namespaces])
}

const prependColumn = (lines: readonly (readonly string[])[], first: readonly string[]) =>
  lines.map((line, i) => [first[i] ?? '', ...line])

/**
 * Aligns columns as Go's tabwriter does with kubectl's settings. The last cell of a line is not padded.
 *
 * @param widths The widths of earlier lines of the same table, which this call updates (`RememberWidths`).
 */
export function alignTableColumns(lines: readonly (readonly string[])[], widths: number[] = []): string {
  for (const line of lines) {
    for (const [i, cell] of line.slice(0, -1).entries()) {
      widths[i] = Math.max(widths[i] ?? MIN_WIDTH, [...cell].length + PADDING)
    }
  }
  return lines
    .map(
      (line) =>
        `${line.map((cell, i) => (i === line.length - 1 ? cell : padCell(cell, widths[i] as number))).join('')}\n`,
    )
    .join('')
}
const padCell = (cell: string, width: number): string => cell + ' '.repeat(width - [...cell].length)

/** Truncates a cell at its first line break and replaces escape characters with `^[`. */
function formatCell(cell: TableCell | undefined): string {
  if (cell === null || cell === undefined) return ''
  const text = String(cell)
  const breakIndex = text.search(/[\f\n\r]/)
  return (breakIndex < 0 ? text : `${text.slice(0, breakIndex)}...`).replaceAll('\x1b', '^[')
}
