import { expect, test } from 'vitest'
import { alignTableColumns, listTableLines } from '#api/printers/format-table'

const columns = [
  { name: 'Name', type: 'string', format: 'name', priority: 0 },
  { name: 'Up-to-date', type: 'integer', format: '', priority: 0 },
  { name: 'Node', type: 'string', format: '', priority: 1 },
]
const rows = [{ cells: ['web', 3, 'n1'] }, { cells: ['a-long-name', null, 'n2'] }]

const formatKubectlTable = (...table: Parameters<typeof listTableLines>) => alignTableColumns(listTableLines(...table))

test('pads columns with three spaces and hides wide columns', () => {
  expect(formatKubectlTable(columns, rows)).toBe('NAME          UP-TO-DATE\nweb           3\na-long-name   \n')
})
test('wide output includes wide columns', () => {
  expect(formatKubectlTable(columns, rows.slice(0, 1), { wide: true })).toBe(
    'NAME   UP-TO-DATE   NODE\nweb    3            n1\n',
  )
})
test('prepends a namespace column', () => {
  const namespaces = ['default', 'kube-system']
  expect(formatKubectlTable(columns, rows, { namespaces })).toBe(
    'NAMESPACE     NAME          UP-TO-DATE\ndefault       web           3\nkube-system   a-long-name   \n',
  )
})
test('a table without rows is the empty string', () => {
  expect(formatKubectlTable(columns, [])).toBe('')
})
test('truncates a cell at its first line break', () => {
  expect(formatKubectlTable(columns, [{ cells: ['a\nb', 1, ''] }])).toBe('NAME   UP-TO-DATE\na...   1\n')
})
test('the minimum column width is six', () => {
  expect(alignTableColumns([['a', 'b']])).toBe('a     b\n')
})
