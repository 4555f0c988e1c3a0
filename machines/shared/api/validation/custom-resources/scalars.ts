/**
 * Validates strings and numbers against a schema. A string gets only its first length or pattern error; a number gets
 * all errors.
 */
import { compileRegexp, findRegexpError } from '#base/encoding/go-regexp'
import { isLargeInteger, type LargeInteger } from '#base/encoding/int64'
import type { Schema } from '../../schema/schema.ts'
import { type ErrorList, fieldInvalid, fieldTooLong } from '../field-errors.ts'
import { matchesOpenApiFormat } from './string-formats.ts'
import { fieldTypeInvalid } from './target.ts'

export function validateStringAgainstSchema(errors: ErrorList, path: string, schema: Schema, text: string): void {
  const { pattern, minLength, maxLength, format } = schema
  const length = [...text].length
  if (maxLength !== undefined && length > maxLength) errors.push(fieldTooLong(path, maxLength))
  else if (minLength !== undefined && length < minLength)
    errors.push(fieldInvalid(path, text, `${path} in body should be at least ${minLength} chars long`))
  else if (pattern !== undefined && pattern !== '') validatePattern(errors, path, pattern, text)
  if (format !== undefined && !matchesOpenApiFormat(format, text)) errors.push(fieldTypeInvalid(path, format, text))
}

function validatePattern(errors: ErrorList, path: string, pattern: string, text: string): void {
  const error = findRegexpError(pattern)
  if (error === undefined && compileRegexp(pattern).test(text)) return
  const expected = error === undefined ? pattern : `${pattern}, but pattern is invalid: ${error}`
  errors.push(fieldInvalid(path, text, `${path} in body should match '${expected}'`))
}

export function validateNumberAgainstSchema(
  errors: ErrorList,
  path: string,
  schema: Schema,
  value: number | LargeInteger,
): void {
  const exact = isLargeInteger(value) ? BigInt(value) : value
  const { minimum, maximum, exclusiveMinimum, exclusiveMaximum, multipleOf } = schema
  if (multipleOf !== undefined) validateMultipleOf(errors, path, value, multipleOf)
  const minComparison = exclusiveMinimum === true ? 'greater than' : 'greater than or equal to'
  if (minimum !== undefined && (exclusiveMinimum === true ? exact <= minimum : exact < minimum))
    errors.push(fieldInvalid(path, value, `${path} in body should be ${minComparison} ${minimum}`))
  const maxComparison = exclusiveMaximum === true ? 'less than' : 'less than or equal to'
  if (maximum !== undefined && (exclusiveMaximum === true ? exact >= maximum : exact > maximum))
    errors.push(fieldInvalid(path, value, `${path} in body should be ${maxComparison} ${maximum}`))
}

/** For an integer value, upstream truncates the factor to an integer (`MultipleOfNativeType`). */
function validateMultipleOf(errors: ErrorList, path: string, value: number | LargeInteger, multipleOf: number): void {
  const factor = Number.isInteger(Number(value)) ? Math.trunc(multipleOf) : multipleOf
  if (factor <= 0)
    errors.push(fieldInvalid(path, factor, `factor MultipleOf declared for ${path} must be positive: ${factor}`))
  else if (!isMultipleOf(value, factor))
    errors.push(fieldInvalid(path, value, `${path} in body should be a multiple of ${factor}`))
}

const RELATIVE_TOLERANCE = 1e-9

/**
 * Upstream compares a quotient with its unsigned integer part (`IsFloat64AJSONInteger`), so it tolerates only a positive
 * quotient that was rounded up: 0.07 is a multiple of 0.01, but 0.29 and -0.07 are not.
 */
function isMultipleOf(value: number | LargeInteger, factor: number): boolean {
  if (isLargeInteger(value)) return BigInt(value) % BigInt(factor) === 0n
  if (Number.isInteger(value)) return value % factor === 0
  const quotient = factor < 1 ? (1 / factor) * value : value / factor
  if (Number.isInteger(quotient)) return true
  const whole = Math.trunc(quotient)
  return whole > 0 && (quotient - whole) / (quotient + whole) < RELATIVE_TOLERANCE
}
