/** Validation of PriorityClasses (pkg/apis/scheduling/validation). */

import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, scheduling } from '#protocol/objects'
import {
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
} from '../field-errors.ts'

type PriorityClass = ApiObject & Partial<scheduling.PriorityClass>

const HIGHEST_USER_PRIORITY = 1_000_000_000
export const SYSTEM_PRIORITIES: Readonly<Record<string, number>> = {
  'system-node-critical': 2_000_001_000,
  'system-cluster-critical': 2_000_000_000,
}
const PREEMPTION_POLICIES = ['PreemptLowerPriority', 'Never']

export function validatePriorityClass(
  errors: ErrorList,
  { metadata, value = 0, preemptionPolicy }: PriorityClass,
): void {
  const { name } = metadata
  if (name.startsWith('system-')) {
    const error = findSystemPriorityError(name, value)
    if (error !== undefined) errors.push(fieldForbidden('metadata.name', `${RESERVED_PREFIX_MESSAGE}. error: ${error}`))
  } else if (value > HIGHEST_USER_PRIORITY) {
    errors.push(fieldForbidden('value', `maximum allowed value of a user defined priority is ${HIGHEST_USER_PRIORITY}`))
  }
  if (preemptionPolicy !== undefined && !PREEMPTION_POLICIES.includes(preemptionPolicy))
    errors.push(fieldNotSupported('preemptionPolicy', preemptionPolicy, PREEMPTION_POLICIES))
}
const RESERVED_PREFIX_MESSAGE = "priority class names with 'system-' prefix are reserved for system use only"

function findSystemPriorityError(name: string, value: number): string | undefined {
  const expectedValue = getOwnProperty(SYSTEM_PRIORITIES, name)
  if (expectedValue === undefined) return `${name} is not a known system priority class`
  return expectedValue === value ? undefined : `value of ${name} PriorityClass must be ${expectedValue}`
}

/** Checks only that `value` and `preemptionPolicy` are unchanged. The caller validates ObjectMeta first. */
export function validatePriorityClassUpdate(errors: ErrorList, next: PriorityClass, previous: PriorityClass): void {
  if (next.value !== previous.value) errors.push(fieldForbidden('value', 'may not be changed in an update.'))
  if (next.preemptionPolicy !== previous.preemptionPolicy)
    errors.push(fieldInvalid('preemptionPolicy', next.preemptionPolicy, FIELD_IMMUTABLE_MESSAGE))
}
