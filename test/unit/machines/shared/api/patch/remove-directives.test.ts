import { expect, test } from 'vitest'
import { removePatchDirectives, setOrDeleteProperty } from '#api/patch/remove-directives'

test.each([
  ['removes a map with a directive', { $patch: 'delete', a: 1 }, undefined],
  ['removes a list item with a directive', [{ a: 1 }, { $patch: 'delete' }], [{ a: 1 }]],
  ['removes a nested map with a directive', { a: { $patch: 'replace' }, b: 2 }, { b: 2 }],
  ['removes null map entries', { a: null, b: { c: null } }, { b: {} }],
  ['treats a null directive as a null entry', { $patch: null, a: 1 }, { a: 1 }],
])('%s', (_, value, expected) => {
  expect(removePatchDirectives(value, false)).toEqual(expected)
})
test('keeps nulls when merging two patches', () => {
  expect(removePatchDirectives({ a: null, b: { $patch: 'delete' } }, true)).toEqual({ a: null })
})
test('returns the same value if it has no directives or nulls', () => {
  const value = { a: [{ b: 1 }], c: 'd' }
  expect(removePatchDirectives(value, false)).toBe(value)
})
test('setting a key to undefined deletes it', () => {
  const map: Record<string, unknown> = { a: 1 }
  setOrDeleteProperty(map, 'a', undefined)
  setOrDeleteProperty(map, 'b', 2)
  expect(map).toEqual({ b: 2 })
})
