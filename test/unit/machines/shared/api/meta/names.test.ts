import { expect, test } from 'vitest'
import { generateNameSuffix, generateObjectName, generateUid, safeEncodeString } from '#api/meta/names'

test('a suffix has five characters from the safe alphabet', () => {
  for (const random of [0, 1, 4_294_967_295, 123_456_789]) {
    expect(generateNameSuffix(random)).toMatch(/^[bcdfghjklmnpqrstvwxz2456789]{5}$/)
  }
  expect(generateNameSuffix(1)).not.toBe(generateNameSuffix(2))
})
test('truncates the base name so that the suffix fits', () => {
  expect(generateObjectName('web-', 7)).toBe(`web-${generateNameSuffix(7)}`)
  expect(generateObjectName('x'.repeat(80), 7)).toHaveLength(63)
})
test('a UID is a version 4 UUID determined by the seed and labels', () => {
  const uid = generateUid(42, 'pods', 'default', 'web')
  expect(uid).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/)
  expect(generateUid(42, 'pods', 'default', 'web')).toBe(uid)
  expect(generateUid(42, 'pods', 'default', 'web2')).not.toBe(uid)
})
test('encodes digits as name-safe characters', () => {
  expect(safeEncodeString('1234567890')).toBe('56789bcdf4')
})
