import { expect, test } from 'vitest'
import { sampleRows } from '#test/support/soak'
import { assertSleepingChangesNothing } from './sleeping-probes.ts'

test.each(sampleRows([1, 7], 1))('the scenario of seed %i agrees with and without sleeping probes', (seed) => {
  expect(assertSleepingChangesNothing(seed), 'probes saved').toBeGreaterThan(0)
})
