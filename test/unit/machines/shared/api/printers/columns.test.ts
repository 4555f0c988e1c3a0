import { expect, test } from 'vitest'
import { getTableColumns } from '#api/printers/columns'

const names = (resourceInfo: object) => getTableColumns(resourceInfo as never).map(({ name }) => name)
test('uses built-in columns, CRD printer columns or the default columns', () => {
  expect(names({ columns: [{ name: 'A', type: 'string', format: '', priority: 0 }] })).toEqual(['A'])
  expect(names({ custom: true, printerColumns: [{ name: 'Size', type: 'integer', jsonPath: '.x' }] })).toEqual([
    'Name',
    'Size',
  ])
  expect(names({ custom: true })).toEqual(['Name', 'Age'])
  expect(names({})).toEqual(['Name', 'Created At'])
})
