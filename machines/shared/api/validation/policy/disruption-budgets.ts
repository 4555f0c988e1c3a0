/** Validation of PodDisruptionBudgets (pkg/apis/policy/validation). */

import type { ApiObject, policy } from '#protocol/objects'
import { getIntOrPercentValue, validatePositiveIntOrPercent } from '../apps/deployments.ts'
import { validateStatusConditions } from '../common/conditions.ts'
import { validateLabelSelector } from '../common/labels.ts'
import {
  type ErrorList,
  fieldInvalid,
  fieldNotSupported,
  GoLiteral,
  validateNonNegativeFields,
} from '../field-errors.ts'
import { toGoIntOrString } from '../go-values.ts'

type Spec = policy.PodDisruptionBudgetSpec
export interface PodDisruptionBudget extends ApiObject {
  readonly spec?: Spec
  readonly status?: Readonly<Record<string, unknown>>
}

const EVICTION_POLICIES = ['AlwaysAllow', 'IfHealthyBudget']

export function validatePodDisruptionBudget(errors: ErrorList, { spec = {} }: PodDisruptionBudget): void {
  const { minAvailable, maxUnavailable, unhealthyPodEvictionPolicy: policy } = spec
  if (minAvailable !== undefined && maxUnavailable !== undefined)
    errors.push(fieldInvalid('spec', toGoPdbSpec(spec), 'minAvailable and maxUnavailable cannot be both set'))
  for (const [name, limit] of Object.entries({ minAvailable, maxUnavailable })) {
    if (limit === undefined) continue
    validatePositiveIntOrPercent(errors, `spec.${name}`, limit)
    if (typeof limit === 'string' && getIntOrPercentValue(limit) > 100)
      errors.push(fieldInvalid(`spec.${name}`, toGoIntOrString(limit), 'must not be greater than 100%'))
  }
  validateLabelSelector(errors, 'spec.selector', spec.selector)
  if (policy !== undefined && !EVICTION_POLICIES.includes(policy))
    errors.push(fieldNotSupported('spec.unhealthyPodEvictionPolicy', policy, EVICTION_POLICIES))
}

const STATUS_COUNT_FIELDS = ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods']
export function validatePodDisruptionBudgetStatus(errors: ErrorList, budget: PodDisruptionBudget): void {
  validateStatusConditions(errors, budget)
  validateNonNegativeFields(errors, 'status', budget.status, STATUS_COUNT_FIELDS)
}

/** Formats the spec in Go syntax. Go prints pointers as memory addresses, so a fixed placeholder is used. */
function toGoPdbSpec({ minAvailable, maxUnavailable, selector, unhealthyPodEvictionPolicy: policy }: Spec): GoLiteral {
  const pointer = (type: string, value: unknown): string =>
    `(*${type})(${value === undefined ? 'nil' : '0xc000000000'})`
  const parts = [
    `MinAvailable:${pointer('intstr.IntOrString', minAvailable)}`,
    `Selector:${pointer('v1.LabelSelector', selector)}`,
    `MaxUnavailable:${pointer('intstr.IntOrString', maxUnavailable)}`,
    `UnhealthyPodEvictionPolicy:${pointer('policy.UnhealthyPodEvictionPolicyType', policy)}`,
  ]
  return new GoLiteral(`policy.PodDisruptionBudgetSpec{${parts.join(', ')}}`)
}
