import { expect, test } from 'vitest'
import { deepFreeze } from '#base/collections/deep-freeze'
import { withoutResourceVersion, withResourceVersion } from '#machines/control-plane/kube-apiserver/storage/versioner'
import type { ApiObject } from '#protocol/objects'

const value: ApiObject = deepFreeze({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n', labels: { a: 'b' } } })

test('freezes recursively and shares frozen subtrees', () => {
  expect(Object.isFrozen(value.metadata.labels)).toBe(true)
  const extended = deepFreeze({ ...value, spec: {} })
  expect(extended.metadata).toBe(value.metadata)
})

test('returns the same object for the same value and revision', () => {
  expect(withResourceVersion(value, 5)).toBe(withResourceVersion(value, 5))
  expect(withResourceVersion(value, 6).metadata.resourceVersion).toBe('6')
  expect(withResourceVersion(value, 5).metadata.resourceVersion).toBe('5')
})

test('stored objects have no resourceVersion', () => {
  expect(withoutResourceVersion(withResourceVersion(value, 5))).toEqual(value)
  expect(withoutResourceVersion(value)).toBe(value)
})

test('readers share one object regardless of intervening writes by other clusters', () => {
  const stored = withoutResourceVersion(withResourceVersion(value, 6))
  const read = withResourceVersion(stored, 7)
  for (let revision = 0; revision < 5_000; revision++) withResourceVersion(deepFreeze({ ...value }), revision)
  expect(withResourceVersion(stored, 7)).toBe(read)
  expect([stored, withoutResourceVersion(read)]).toStrictEqual([value, value])
})
