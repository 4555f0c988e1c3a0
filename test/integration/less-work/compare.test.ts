import { expect, test } from 'vitest'
import { assertShortcutsAgree } from './compare.ts'

test.each([1, 7])('the scenario of seed %i agrees with and without shortcuts', (seed) => {
  expect(assertShortcutsAgree(seed), 'probes saved').toBeGreaterThan(0)
})
