import { expect, test } from 'vitest'
import {
  deduplicateScalars,
  findIndexByMergeKey,
  normalizePatchElementOrder,
  normalizePatchSliceOrder,
  partitionByPresenceInList,
} from '#api/patch/element-order'

test('uses patch order for patched items and server order for the rest', () => {
  expect(normalizePatchElementOrder(['c', 'a'], ['x', 'y'], ['a', 'c'], ['x', 'a', 'y', 'c'], '')).toEqual([
    'x',
    'a',
    'y',
    'c',
  ])
  expect(normalizePatchElementOrder(['n'], ['x'], ['n'], ['x'], '')).toEqual(['n', 'x'])
})
test('deletions go last', () => {
  const list = [{ name: 'b', $patch: 'delete' }, { name: 'a' }]
  expect(normalizePatchSliceOrder(list, [{ name: 'a' }], 'name')).toEqual([
    { name: 'a' },
    { name: 'b', $patch: 'delete' },
  ])
})
test('rejects an item without its merge key', () => {
  expect(() => normalizePatchSliceOrder([{ x: 1 }], [], 'name')).toThrow(
    'map: map[x:1] does not contain declared merge key: name',
  )
  expect(() => partitionByPresenceInList(['x'], [], 'name')).toThrow(
    'expected a map[string]interface {}, but received a string',
  )
})
test('finds and partitions items by merge key', () => {
  expect(findIndexByMergeKey([{ name: 'a' }, { name: 'b' }], { name: 'b' }, 'name')).toBe(1)
  expect(partitionByPresenceInList([1, 2, 3], [2], '')).toEqual([[2], [1, 3]])
})
test('replaces a duplicate with the last item', () => {
  expect(deduplicateScalars(['a', 'b', 'a', 'c'])).toEqual(['a', 'b', 'c'])
})
