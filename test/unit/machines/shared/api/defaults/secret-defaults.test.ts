import { expect, test } from 'vitest'
import { applySecretDefaults } from '#api/defaults/secret-defaults'

test('merges stringData into data and removes it', () => {
  expect(applySecretDefaults({ data: { a: 'YQ==', c: 'Yw==' }, stringData: { a: 'override' } })).toEqual({
    type: 'Opaque',
    data: { a: 'b3ZlcnJpZGU=', c: 'Yw==' },
  })
})
test('returns a Secret that has a type unchanged', () => {
  const secret = { type: 'x/y', data: {} }
  expect(applySecretDefaults(secret)).toBe(secret)
})
