/** Validation of a Job's `podFailurePolicy` (pkg/apis/batch/validation). */

import { validateLabelName } from '../common/labels.ts'
import {
  type ErrorList,
  fieldDuplicate,
  fieldInvalid,
  fieldInvalidWithoutValue,
  fieldNotSupported,
  fieldRequired,
  fieldTooMany,
  GoLiteral,
} from '../field-errors.ts'

export interface PodFailurePolicy {
  /** Go serializes a missing required list as null. */
  readonly rules?: readonly Rule[] | null
}
interface Rule {
  readonly action?: string
  readonly onExitCodes?: ExitCodes
  readonly onPodConditions?: readonly { readonly type?: string; readonly status?: string }[] | null
}
interface ExitCodes {
  readonly containerName?: string
  readonly operator?: string
  readonly values?: readonly number[] | null
}

const ACTIONS = ['Count', 'FailIndex', 'FailJob', 'Ignore']
const OPERATORS = ['In', 'NotIn']
const STATUSES = ['False', 'True', 'Unknown']
const MAX_RULES = 20
const MAX_EXIT_CODES = 255

/** @param containers The names of the containers in the Job's Pod template. */
export function validatePodFailurePolicy(
  errors: ErrorList,
  field: string,
  policy: PodFailurePolicy,
  containers: ReadonlySet<string>,
  hasBackoffLimitPerIndex: boolean,
): void {
  const rules = policy.rules ?? []
  if (rules.length > MAX_RULES) errors.push(fieldTooMany(`${field}.rules`, rules.length, MAX_RULES))
  for (const [i, rule] of rules.entries()) {
    const childPath = `${field}.rules[${i}]`
    if (rule.action === 'FailIndex' && !hasBackoffLimitPerIndex)
      errors.push(fieldInvalid(`${childPath}.action`, rule.action, 'requires the backoffLimitPerIndex to be set'))
    else validateEnum(errors, `${childPath}.action`, rule.action, ACTIONS)
    if (rule.onExitCodes !== undefined)
      validateExitCodes(errors, `${childPath}.onExitCodes`, rule.onExitCodes, containers)
    validateConditions(errors, `${childPath}.onPodConditions`, rule.onPodConditions ?? [])
    validateExactlyOneMatcher(errors, childPath, rule)
  }
}

function validateExactlyOneMatcher(errors: ErrorList, field: string, { onExitCodes, onPodConditions }: Rule): void {
  const [hasExitCodes, hasConditions] = [onExitCodes !== undefined, (onPodConditions ?? []).length > 0]
  if (hasExitCodes && hasConditions)
    errors.push(fieldInvalidWithoutValue(field, 'specifying both OnExitCodes and OnPodConditions is not supported'))
  if (!hasExitCodes && !hasConditions)
    errors.push(fieldInvalidWithoutValue(field, 'specifying one of OnExitCodes and OnPodConditions is required'))
}

function validateExitCodes(errors: ErrorList, field: string, codes: ExitCodes, containers: ReadonlySet<string>): void {
  const { containerName, operator } = codes
  const values = codes.values ?? []
  validateEnum(errors, `${field}.operator`, operator, OPERATORS)
  if (containerName !== undefined && !containers.has(containerName)) {
    const detail = 'must be one of the container or initContainer names in the pod template'
    errors.push(fieldInvalid(`${field}.containerName`, containerName, detail))
  }
  const goValue = new GoLiteral(values.length === 0 ? '[]int32(nil)' : `[]int32{${values.join(', ')}}`)
  if (values.length === 0) errors.push(fieldInvalid(`${field}.values`, goValue, 'at least one value is required'))
  else if (values.length > MAX_EXIT_CODES) errors.push(fieldTooMany(`${field}.values`, values.length, MAX_EXIT_CODES))
  for (const [i, value] of values.entries()) {
    if (operator === 'In' && value === 0)
      errors.push(fieldInvalid(`${field}.values[${i}]`, value, 'must not be 0 for the In operator'))
    if (values.indexOf(value) < i) errors.push(fieldDuplicate(`${field}.values[${i}]`, value))
  }
  if (values.some((value, i) => value < (values[i - 1] ?? value)))
    errors.push(fieldInvalid(`${field}.values`, goValue, 'must be ordered'))
}

function validateConditions(errors: ErrorList, field: string, conditions: NonNullable<Rule['onPodConditions']>): void {
  for (const [i, { type = '', status }] of conditions.entries()) {
    validateLabelName(errors, `${field}[${i}].type`, type)
    validateEnum(errors, `${field}[${i}].status`, status, STATUSES)
  }
}

/** Requires one of the supported values. The error for a missing value lists them. */
function validateEnum(errors: ErrorList, field: string, value: string | undefined, supported: readonly string[]): void {
  if (!value)
    errors.push(fieldRequired(field, `valid values: [${supported.map((option) => JSON.stringify(option)).join(' ')}]`))
  else if (!supported.includes(value)) errors.push(fieldNotSupported(field, value, supported))
}
