import { expect, test } from 'vitest'
import { formatFieldPaths, listFieldChanges } from '#base/collections/field-changes'

test('reports the fields that were replaced, added and removed', () => {
  expect(listFieldChanges({ spec: { a: 1, b: 2, same: [1] } }, { spec: { a: 0, c: { d: null }, same: [1] } })).toEqual([
    { path: 'spec.a', before: 1, after: 0 },
    { path: 'spec.b', before: 2, after: undefined },
    { path: 'spec.c', before: undefined, after: { d: null } },
  ])
})

test('matches the items of a list by a merge key only if it is unique', () => {
  const [ready, other] = [{ type: 'Ready', status: 'True' }, { type: 'Other' }]
  expect(listFieldChanges([other, ready], [{ ...ready, status: 'False' }, other], 'conditions')).toEqual([
    { path: 'conditions[Ready].status', before: 'True', after: 'False' },
  ])
  expect(listFieldChanges([ready], [ready, ready], 'queue')).toEqual([
    { path: 'queue[1]', before: undefined, after: ready },
  ])
})

test('reports a list whose order alone has changed', () => {
  const before = [{ name: 'a' }, { name: 'b' }]
  expect(listFieldChanges(before, before.toReversed(), 'env')).toEqual([
    { path: 'env', before, after: before.toReversed() },
  ])
})

test('names at most three paths', () => {
  expect(formatFieldPaths(['a', 'b', 'c'])).toBe('a, b, c')
  expect(formatFieldPaths(['a', 'b', 'c', 'd'])).toBe('a, b, c and other fields')
})

test.each([
  ['ab', 'bac', ['env[c]', 'env']],
  ['abc', 'dac', ['env[b]', 'env[d]']],
])('reports the order of the items that %s and %s share', (before, after, paths) => {
  const toList = (names: string) => [...names].map((name) => ({ name }))
  expect(listFieldChanges(toList(before), toList(after), 'env').map(({ path }) => path)).toEqual(paths)
})

test.each([
  ['spec.apiKeys', { key: 'a' }, '0'],
  ['spec.apiKeys', { name: 'a' }, 'a'],
  ['secret.items', { key: 'a' }, 'a'],
])('in %s, the item %j is called %s', (path, item, name) => {
  expect(listFieldChanges([], [item], path)[0]?.path).toBe(`${path}[${name}]`)
})
