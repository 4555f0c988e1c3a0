import { expect, test } from 'vitest'
import { printCustomResource } from '#api/printers/custom-resource-row'

const NOW = 1_767_225_600_000
const object = {
  apiVersion: 'g/v1',
  kind: 'W',
  metadata: { name: 'w', creationTimestamp: '2025-12-31T23:59:55Z' },
  spec: { size: 3, on: true, note: 'x', map: { a: 1 }, tags: ['x', 'y'] },
}
const column = (type: string, jsonPath: string) => ({ name: 'X', type, jsonPath })

test('a custom resource shows its name and age by default', () => {
  expect(printCustomResource({} as never, object, NOW)).toEqual(['w', '5s'])
})
test('a custom resource shows the printer columns of its CRD', () => {
  const printerColumns = [
    column('integer', '.spec.size'),
    column('boolean', '.spec.on'),
    column('string', '.spec.note'),
    column('string', '.spec.map'),
    column('date', '.metadata.creationTimestamp'),
    column('integer', '.spec.note'),
    column('boolean', '.spec.note'),
    column('date', '.spec.size'),
    column('string', '.spec.missing'),
    column('string', '.spec.tags[*]'),
    column('date', '.spec.note'),
  ]
  expect(printCustomResource({ printerColumns } as never, object, NOW)).toEqual([
    'w',
    3,
    true,
    'x',
    '{"a":1}',
    '5s',
    null,
    null,
    null,
    null,
    'x',
    '<invalid>',
  ])
})
