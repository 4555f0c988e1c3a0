import { expect, test } from 'vitest'
import { BUILD_OUTPUT, isHiddenFromImage, SECRET } from '#cli/programs/hidden-files'

test.each([
  '.idea',
  'src/.cache',
  'redist/.a',
  'builder/.a',
  'Dist/.a',
  'web/.next/cache',
  '.next/.env',
  'dist/.NPMRC.bak',
  'build/.prod.env',
])('%s is hidden', (path) => {
  expect(isHiddenFromImage(path)).toBe(true)
})

test.each(['a.js', '.next', 'web/.output', 'dist/.manifest', 'dist/.environment', '.next/server'])(
  '%s is in the image',
  (path) => {
    expect(isHiddenFromImage(path)).toBe(false)
  },
)

test('paths may have the separator of Windows', () => {
  expect('a\\.git\\config').toMatch(SECRET)
  expect('a\\.next\\b').toMatch(BUILD_OUTPUT)
})

test('the current directory is neither a secret nor build output', () => {
  expect([SECRET.test('./a'), BUILD_OUTPUT.test('./a')]).toEqual([false, false])
})

test('only the last segment counts, so that an entry in a hidden folder keeps its neighbours', () => {
  expect(isHiddenFromImage('.server/routes.js')).toBe(false)
})
