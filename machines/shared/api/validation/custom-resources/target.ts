/** Types and helpers shared by the custom resource schema validators. */
import type { FieldError } from '../field-errors.ts'

/** A value to validate, with its field path and its value before the update. */
export interface SchemaValidationTarget {
  readonly path: string
  readonly value: unknown
  readonly oldValue: unknown
}
export const joinFieldPath = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`)

export const fieldTypeInvalid = (path: string, type: string, actual: string): FieldError => ({
  reason: 'FieldValueTypeInvalid',
  message: `Invalid value: ${JSON.stringify(actual)}: ${path} in body must be of type ${type}: ${JSON.stringify(actual)}`,
  field: path,
})
