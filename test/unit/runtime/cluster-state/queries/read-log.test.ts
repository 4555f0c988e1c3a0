import { expect, test } from 'vitest'
import { reportOtherRead } from '#runtime/actor-system/handles/reads'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { ReadLog } from '#runtime/cluster-state/queries/read-log'
import { toQueryResult } from '#runtime/cluster-state/queries/reads'

const system = {}

/** Returns the lines about the items of a list, after a condition that has called `read` for each item. */
function describeItems<T extends object>(items: readonly T[], read: (item: T) => unknown): string[] {
  const log = new ReadLog({ nowMs: 0, readRevision: 0, list: () => [] } as unknown as ObjectReader)
  log.record(() => {
    reportOtherRead(system, 'list', () => 'a list')
    for (const item of toQueryResult(items)) read(item)
    return false
  })
  const [, ...lines] = log.describeFailure()
  return lines.map((line) => line.trim())
}
const createItems = (...values: number[]) => values.map((n, i) => ({ kind: 'Item', metadata: { name: `i${i}` }, n }))

test('the three rarest values and the last one are shown, and the other items are counted', () => {
  expect(describeItems(createItems(1, 2, 2, 2, 3, 3, 4, 4, 4, 4, 5, 5, 5, 5), ({ n }) => n)).toEqual([
    'Item i1 and 2 more: n = 2',
    'Item i4 and 1 more: n = 3',
    'Item i0: n = 1',
    'Item i10 and 3 more: n = 5',
    '… and 4 more with other values',
  ])
})

test('an item of which only the name was read is shown only if it was read last, or that is true of all', () => {
  const items = createItems(1, 2)
  expect(describeItems(items, (item) => item.metadata.name === 'i1' && item.n)).toEqual(['Item i1: n = 2'])
  expect(describeItems(items, (item) => item.metadata.name === 'i0' && item.n)).toEqual([
    'Item i0: n = 1',
    'Item i1: metadata.name = "i1"',
  ])
  expect(describeItems(items, ({ metadata }) => metadata.name)).toHaveLength(2)
})

const HIDDEN = '(not shown: may be secret)'

test.each([
  ['v1', 'Pod', 'spec.tolerations.key', '"a"'],
  ['apps/v1', 'Deployment', 'spec.secret.defaultMode', '"a"'],
  ['v1', 'Secret', 'type', '"a"'],
  ['v1', 'Secret', 'data.mode', HIDDEN],
  ['v1', 'Secret', 'metadata.annotations.copy', HIDDEN],
  ['v1', 'ConfigMap', 'data.bypassCache', '"a"'],
  ['v1', 'ConfigMap', 'data.apiKey', HIDDEN],
  ['storage.k8s.io/v1', 'StorageClass', 'parameters.restuserkey', HIDDEN],
  ['example.com/v1', 'Database', 'spec.credentials.user', HIDDEN],
])('of a %s %s, the field %s is %s', (apiVersion, kind, path, expected) => {
  const keys = path.split('.')
  const fields = keys.reduceRight<unknown>((value, key) => ({ [key]: value }), 'a')
  const item = { apiVersion, kind, metadata: { name: 'i' }, ...(fields as object) }
  const [line] = describeItems([item], (read) => keys.reduce<object>((value, key) => Reflect.get(value, key), read))
  expect(line).toContain(`: ${path} = ${expected}`)
})

test('only the first 500 objects are traced', () => {
  expect(describeItems(createItems(...Array(501).fill(1)), ({ n }) => n)).toEqual(['Item i0 and 499 more: n = 1'])
})

test('a field that is read twice is the same object', () => {
  const lines = describeItems(createItems(1), (item) => new Set([item.metadata, item.metadata]).size === 1 && item.n)
  expect(lines).toEqual(['Item i0: n = 1'])
})
