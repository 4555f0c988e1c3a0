/** Validation of `metav1.Condition` lists (`ValidateConditions` in apimachinery/pkg/apis/meta/v1/validation). */
import type { meta } from '#protocol/objects'
import {
  type ErrorList,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
  validateNonNegativeFields,
} from '../field-errors.ts'
import { validateLabelName } from './labels.ts'

export type Condition = Partial<Omit<meta.Condition, 'lastTransitionTime'>> & {
  readonly lastTransitionTime?: string | null
}
export interface ObjectWithConditions {
  readonly status?: { readonly conditions?: readonly Condition[] | null }
}

const STATUSES = ['False', 'True', 'Unknown']
const REASON = '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?'
const IS_REASON = new RegExp(`^${REASON}$`)
const INVALID_REASON_MESSAGE = `a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is '${REASON}')`
const MAX_REASON_LENGTH = 1_024
const MAX_MESSAGE_LENGTH = 32_768

export function validateConditions(errors: ErrorList, field: string, conditions?: readonly Condition[] | null): void {
  const seen = new Set<string>()
  for (const [i, condition] of (conditions ?? []).entries()) {
    const { type = '', status = '', reason = '', message = '' } = condition
    const childPath = `${field}[${i}]`
    if (seen.has(type)) errors.push(fieldDuplicate(`${childPath}.type`, type))
    seen.add(type)
    validateLabelName(errors, `${childPath}.type`, type)
    if (!STATUSES.includes(status)) errors.push(fieldNotSupported(`${childPath}.status`, status, STATUSES))
    validateNonNegativeFields(errors, childPath, condition, ['observedGeneration'])
    if (!condition.lastTransitionTime) errors.push(fieldRequired(`${childPath}.lastTransitionTime`, 'must be set'))
    if (reason === '') errors.push(fieldRequired(`${childPath}.reason`, 'must be set'))
    else if (!IS_REASON.test(reason)) errors.push(fieldInvalid(`${childPath}.reason`, reason, INVALID_REASON_MESSAGE))
    if (reason.length > MAX_REASON_LENGTH) errors.push(fieldTooLong(`${childPath}.reason`, MAX_REASON_LENGTH))
    if (message.length > MAX_MESSAGE_LENGTH) errors.push(fieldTooLong(`${childPath}.message`, MAX_MESSAGE_LENGTH))
  }
}

export const validateStatusConditions = (errors: ErrorList, { status }: ObjectWithConditions): void =>
  validateConditions(errors, 'status.conditions', status?.conditions)
