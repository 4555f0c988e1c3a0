/** A validation error for one field, with upstream's message text (k8s.io/apimachinery/pkg/util/validation/field). */

import { deepEqual } from '#base/collections/equality'
import { listFieldChanges } from '#base/collections/field-changes'
import { getOwnProperty } from '#base/collections/own-property'
import { formatGoSyntax } from '#base/encoding/go-format'
import { roundLargeInteger, stringifyExactJson } from '#base/encoding/int64'

export interface FieldError {
  readonly reason: string
  readonly message: string
  /** The field path, such as `spec.containers[0].image`. */
  readonly field: string
  /** The paths of the immutable fields that an update has changed. Upstream's error does not have them. */
  readonly changedFields?: readonly string[]
}
/** The list that validators append errors to, in the order in which the API server reports them. */
export type ErrorList = FieldError[]

/** A value preformatted in Go syntax, which error messages include verbatim instead of as JSON. */
export class GoLiteral {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
}

const formatValue = (value: unknown): string => {
  if (value instanceof GoLiteral) return value.text
  if (typeof value === 'string') return stringifyExactJson(value)
  if (value === undefined || value === null) return '"null"'
  return typeof value === 'object' ? formatGoSyntax(value) : String(value)
}
const withDetail = (message: string, detail: string): string => (detail === '' ? message : `${message}: ${detail}`)

export const fieldInvalid = (field: string, value: unknown, detail: string): FieldError => ({
  reason: 'FieldValueInvalid',
  message: withDetail(`Invalid value: ${formatValue(value)}`, detail),
  field,
})
export const fieldRequired = (field: string, detail = ''): FieldError => ({
  reason: 'FieldValueRequired',
  message: withDetail('Required value', detail),
  field,
})
export const fieldDuplicate = (field: string, value: unknown, detail = ''): FieldError => ({
  reason: 'FieldValueDuplicate',
  message: withDetail(`Duplicate value: ${formatValue(value)}`, detail),
  field,
})
export const fieldNotFound = (field: string, value: unknown): FieldError => ({
  reason: 'FieldValueNotFound',
  message: `Not found: ${formatValue(value)}`,
  field,
})
export const fieldForbidden = (field: string, detail: string): FieldError => ({
  reason: 'FieldValueForbidden',
  message: withDetail('Forbidden', detail),
  field,
})
export const fieldNotSupported = (field: string, value: unknown, supported: readonly string[]): FieldError => ({
  reason: 'FieldValueNotSupported',
  message: `Unsupported value: ${formatValue(value)}: supported values: ${supported.map((option) => JSON.stringify(option)).join(', ')}`,
  field,
})
export const fieldTooLong = (field: string, max: number): FieldError => ({
  reason: 'FieldValueTooLong',
  message: `Too long: may not be more than ${max} bytes`,
  field,
})
export const fieldTooMany = (field: string, count: number, max: number): FieldError => ({
  reason: 'FieldValueTooMany',
  message: `Too many: ${count}: must have at most ${max} items`,
  field,
})

type FieldValidator<T> = (errors: ErrorList, field: string, value: T) => void
/**
 * Wraps a validator so that it skips frozen values that have already passed, even when they appear in another object.
 */
export function memoizeValidator<T extends object>(validate: FieldValidator<T>): FieldValidator<T | undefined> {
  const validValues = new WeakSet<T>()
  return (errors, field, value) => {
    if (value === undefined || validValues.has(value)) return
    const previousCount = errors.length
    validate(errors, field, value)
    if (errors.length === previousCount && Object.isFrozen(value)) validValues.add(value)
  }
}

/** Appends one `Invalid value` error for each message. */
export function addInvalidFieldErrors(
  errors: ErrorList,
  field: string,
  value: unknown,
  messages: readonly string[],
): void {
  for (const message of messages) errors.push(fieldInvalid(field, value, message))
}

export function validateNonNegativeField(errors: ErrorList, field: string, value: number | undefined): void {
  if (value !== undefined && value < 0) errors.push(fieldInvalid(field, value, 'must be greater than or equal to 0'))
}

/** Reports an error if the value is missing or is not one of `supported`. */
export function validateRequiredEnum(
  errors: ErrorList,
  field: string,
  value: string | undefined,
  supported: readonly string[],
): void {
  if (value === undefined || value === '') errors.push(fieldRequired(field))
  else if (!supported.includes(value)) errors.push(fieldNotSupported(field, value, supported))
}

export const FIELD_IMMUTABLE_MESSAGE = 'field is immutable'

/** Creates an `Invalid value` error that omits the value (`field.OmitValueType`). */
export const fieldInvalidWithoutValue = (field: string, detail: string): FieldError => ({
  reason: 'FieldValueInvalid',
  message: `Invalid value: ${detail}`,
  field,
})

/** Reports an error for each of the named fields that is negative. */
export function validateNonNegativeFields(
  errors: ErrorList,
  field: string,
  object: Readonly<Record<string, unknown>> | undefined,
  names: readonly string[],
): void {
  for (const name of names) {
    const value = getOwnProperty(object, name)
    if (typeof roundLargeInteger(value) === 'number')
      validateNonNegativeField(errors, `${field}.${name}`, value as number)
  }
}

/** Reports an error if the value is set and is not one of `supported`. */
export function validateOptionalEnum(
  errors: ErrorList,
  field: string,
  value: string | undefined,
  supported: readonly string[],
): void {
  if (value !== undefined && !supported.includes(value)) errors.push(fieldNotSupported(field, value, supported))
}

/** Reports an error for each of the named fields that is missing or an empty string or list. */
export function validateRequiredFields<T extends object>(
  errors: ErrorList,
  field: string,
  object: T,
  names: readonly (keyof T & string)[],
): void {
  for (const name of names)
    if (!(object[name] as { readonly length: number } | undefined)?.length)
      errors.push(fieldRequired(`${field}.${name}`))
}

/**
 * Ports `ValidateImmutableField`.
 *
 * @param goType For a struct, the name that stands in for upstream's dump of it.
 */
export function validateImmutableField(
  errors: ErrorList,
  field: string,
  next: unknown,
  previous: unknown,
  goType?: string,
): void {
  if (deepEqual(next ?? null, previous ?? null)) return
  const value = goType === undefined || next === undefined ? next : elideGoStruct(goType)
  errors.push(withChangedFields(fieldInvalid(field, value, FIELD_IMMUTABLE_MESSAGE), next, previous))
}

/** Adds the fields in which the immutable values at `path` differ, unless the error already names the only one. */
export function withChangedFields(error: FieldError, next: unknown, previous: unknown, path = error.field): FieldError {
  const changedFields = listFieldChanges(previous, next, path).map((change) => change.path)
  return changedFields.every((field) => field === error.field) ? error : { ...error, changedFields }
}

/** Stands in for upstream's dump of a struct. */
export const elideGoStruct = (goType: string): GoLiteral => new GoLiteral(`${goType}{...}`)

/** Runs a validator of a whole object on one that is embedded at `field`. */
export function validateNested(errors: ErrorList, field: string, validate: (errors: ErrorList) => void): void {
  const causes: ErrorList = []
  validate(causes)
  for (const cause of causes) errors.push({ ...cause, field: `${field}.${cause.field}` })
}
