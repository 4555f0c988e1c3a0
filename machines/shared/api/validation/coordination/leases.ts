/** Validation of Leases. */
import type { Lease } from '#protocol/objects'
import { type ErrorList, fieldForbidden, fieldInvalid, validateOptionalEnum } from '../field-errors.ts'

export function validateLease(errors: ErrorList, { spec }: Lease): void {
  const { leaseDurationSeconds, leaseTransitions, strategy, preferredHolder } = (spec ?? {}) as NonNullable<
    Lease['spec']
  > & {
    strategy?: string
    preferredHolder?: string
  }
  if (leaseDurationSeconds !== undefined && leaseDurationSeconds <= 0) {
    errors.push(fieldInvalid('spec.leaseDurationSeconds', leaseDurationSeconds, 'must be greater than 0'))
  }
  if (leaseTransitions !== undefined && leaseTransitions < 0) {
    errors.push(fieldInvalid('spec.leaseTransitions', leaseTransitions, 'must be greater than or equal to 0'))
  }
  if (strategy !== undefined && !strategy.includes('/'))
    validateOptionalEnum(errors, 'spec.strategy', strategy, ['OldestEmulationVersion'])
  if (preferredHolder && !strategy) {
    errors.push(fieldForbidden('spec.preferredHolder', 'may only be specified if `strategy` is defined'))
  }
}
