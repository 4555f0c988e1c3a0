import { expect, test } from 'vitest'
import { assertSleepingChangesNothing } from './sleeping-probes.ts'

test.each([1, 7])('the scenario of seed %i agrees with and without sleeping probes', (seed) => {
  expect(assertSleepingChangesNothing(seed), 'probes saved').toBeGreaterThan(0)
})
