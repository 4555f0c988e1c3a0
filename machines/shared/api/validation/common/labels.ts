/** Validation of labels, annotations and label selectors (apimachinery/pkg/apis/meta/v1/validation). */
import type { LabelSelector } from '#protocol/objects'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
  fieldTooLong,
  memoizeValidator,
} from '../field-errors.ts'
import { validateLabelValue, validateQualifiedName } from './formats.ts'

type Labels = Readonly<Record<string, string>>

export const validateLabelName = (errors: ErrorList, field: string, name: string): void =>
  addInvalidFieldErrors(errors, field, name, validateQualifiedName(name))

export const validateLabels = memoizeValidator<Labels>((errors, field, labels) => {
  for (const key in labels) {
    validateLabelName(errors, field, key)
    addInvalidFieldErrors(errors, field, labels[key], validateLabelValue(labels[key] as string))
  }
})

const MAX_ANNOTATIONS_BYTES = 256 * 1_024
export const validateAnnotations = memoizeValidator<Labels>((errors, field, annotations) => {
  let size = 0
  for (const key in annotations) {
    addInvalidFieldErrors(errors, field, key, validateQualifiedName(key.toLowerCase()))
    size += key.length + (annotations[key] as string).length
  }
  if (size > MAX_ANNOTATIONS_BYTES) errors.push(fieldTooLong(field, MAX_ANNOTATIONS_BYTES))
})

export function validateLabelSelector(errors: ErrorList, field: string, selector: LabelSelector | undefined): void {
  if (selector === undefined) return
  validateLabels(errors, `${field}.matchLabels`, selector.matchLabels)
  for (const [i, requirement] of (selector.matchExpressions ?? []).entries()) {
    validateSelectorRequirement(errors, `${field}.matchExpressions[${i}]`, requirement)
  }
}

/** Validates one selector requirement. Node selectors also allow the `Gt` and `Lt` operators and arbitrary values. */
export function validateSelectorRequirement(
  errors: ErrorList,
  field: string,
  {
    key,
    operator,
    values = [],
  }: { readonly key: string; readonly operator: string; readonly values?: readonly string[] },
  isNodeSelector = false,
): void {
  if (operator === 'In' || operator === 'NotIn') {
    if (values.length === 0)
      errors.push(fieldRequired(`${field}.values`, "must be specified when `operator` is 'In' or 'NotIn'"))
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    if (values.length > 0) {
      errors.push(
        fieldForbidden(`${field}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"),
      )
    }
  } else if (isNodeSelector && (operator === 'Gt' || operator === 'Lt')) {
    if (values.length !== 1) {
      errors.push(fieldRequired(`${field}.values`, "must be specified single value when `operator` is 'Lt' or 'Gt'"))
    }
  } else errors.push(fieldInvalid(`${field}.operator`, operator, 'not a valid selector operator'))
  validateLabelName(errors, `${field}.key`, key)
  if (!isNodeSelector)
    for (const [i, value] of values.entries())
      addInvalidFieldErrors(errors, `${field}.values[${i}]`, value, validateLabelValue(value))
}

/** Returns whether upstream's `LabelSelectorAsSelector` would accept the selector. */
export const isValidLabelSelector = (selector: LabelSelector | undefined): boolean => {
  const errors: ErrorList = []
  for (const requirement of selector?.matchExpressions ?? []) validateSelectorRequirement(errors, '', requirement)
  validateLabels(errors, '', selector?.matchLabels)
  return errors.length === 0
}
