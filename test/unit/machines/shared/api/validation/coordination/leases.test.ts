import { expect, test } from 'vitest'
import { validateLease } from '#api/validation/coordination/leases'
import { collectValidationErrors } from '../collect-errors.ts'

test('validates the duration, transitions and preferred holder of a Lease', () => {
  expect(
    collectValidationErrors((errors) => validateLease(errors, { spec: { leaseDurationSeconds: 15 } } as never)),
  ).toEqual([])
  const spec = { leaseDurationSeconds: 0, leaseTransitions: -1, preferredHolder: 'x' }
  expect(collectValidationErrors((errors) => validateLease(errors, { spec } as never))).toHaveLength(3)
})
