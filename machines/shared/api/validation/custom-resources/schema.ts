/** Validates a value against an OpenAPI schema (`SchemaValidator` in k8s.io/kube-openapi pkg/validation/validate). */

import { deepEqual, semanticEqual } from '#base/collections/equality'
import { getOwnProperty } from '#base/collections/own-property'
import { isRecord } from '#base/collections/records'
import { isLargeInteger } from '#base/encoding/int64'
import type { Schema } from '../../schema/schema.ts'
import { type ErrorList, fieldInvalid, fieldNotSupported, fieldRequired, fieldTooMany } from '../field-errors.ts'
import { validateSchemaCombinators } from './combinators.ts'
import { validateNumberAgainstSchema, validateStringAgainstSchema } from './scalars.ts'
import { isOpenApiFormat } from './string-formats.ts'
import { fieldTypeInvalid, joinFieldPath, type SchemaValidationTarget } from './target.ts'

type Json = Readonly<Record<string, unknown>>

export function validateAgainstSchema(errors: ErrorList, schema: Schema, target: SchemaValidationTarget): void {
  const { path, value, oldValue } = target
  // Unchanged values are skipped (ratcheting). The root is never skipped, because its metadata always differs upstream.
  if (path !== '' && oldValue !== undefined && deepEqual(value, oldValue)) return
  validateType(errors, schema, path, value)
  if (value !== null) {
    validateSchemaCombinators(errors, schema, target, validateAgainstSchema)
    if (typeof value === 'number' || isLargeInteger(value)) validateNumberAgainstSchema(errors, path, schema, value)
    else if (typeof value === 'string') validateStringAgainstSchema(errors, path, schema, value)
    else if (Array.isArray(value)) validateList(errors, schema, target, value)
  }
  if (schema.enum !== undefined && !schema.enum.some((candidate) => semanticEqual(candidate, value)))
    errors.push(
      fieldNotSupported(
        path,
        value,
        schema.enum.map((candidate) => (typeof candidate === 'string' ? candidate : JSON.stringify(candidate))),
      ),
    )
  if (isRecord(value)) validateObject(errors, schema, target, value as Json)
}

/** Returns the JSON Schema type name of a value. */
function getJsonType(value: unknown): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  const fitsInt64 = Number.isInteger(value) && Math.abs(value as number) <= 2 ** 63
  return fitsInt64 || isLargeInteger(value) ? 'integer' : typeof value
}

function validateType(errors: ErrorList, schema: Schema, path: string, value: unknown): void {
  const types = schema['x-kubernetes-int-or-string'] === true ? ['integer', 'string'] : schema.type ? [schema.type] : []
  const actualType = getJsonType(value)
  const matches =
    types.length === 0 || types.includes(actualType as never) || (actualType === 'integer' && types.includes('number'))
  if (matches || (value === null && schema.nullable === true)) return
  // Upstream leaves a list to the validator of the string format, which ignores it.
  if (actualType === 'array' && schema.type === 'string' && isOpenApiFormat(schema.format ?? '')) return
  errors.push(fieldTypeInvalid(path, types.join(','), actualType))
}

function validateList(
  errors: ErrorList,
  schema: Schema,
  { path, oldValue }: SchemaValidationTarget,
  list: readonly unknown[],
): void {
  const { items, minItems, maxItems, uniqueItems } = schema
  if (items !== undefined)
    for (const [i, value] of list.entries())
      validateAgainstSchema(errors, items, {
        path: `${path}[${i}]`,
        value,
        oldValue: findCorrelatedItem(schema, value, oldValue),
      })
  if (minItems !== undefined && list.length < minItems)
    errors.push(fieldInvalid(path, list.length, `${path} in body should have at least ${minItems} items`))
  if (maxItems !== undefined && list.length > maxItems) errors.push(fieldTooMany(path, list.length, maxItems))
  if (uniqueItems === true && new Set(list.map((candidate) => JSON.stringify(candidate))).size < list.length)
    errors.push(fieldInvalid(path, '', `${path} in body shouldn't contain duplicates`))
}

/** Finds the old version of a list item by its map keys. Items of other list types cannot be correlated. */
function findCorrelatedItem(schema: Schema, item: unknown, oldValue: unknown): unknown {
  const keys = schema['x-kubernetes-list-map-keys']
  if (schema['x-kubernetes-list-type'] !== 'map' || keys === undefined || !Array.isArray(oldValue)) return undefined
  return oldValue.find((candidate) =>
    keys.every((key) => semanticEqual(getOwnProperty(candidate as Json, key), getOwnProperty(item as Json, key))),
  )
}

function validateObject(
  errors: ErrorList,
  schema: Schema,
  { path, oldValue }: SchemaValidationTarget,
  object: Json,
): void {
  const { properties = {}, additionalProperties, minProperties, maxProperties } = schema
  const count = Object.keys(object).length
  if (minProperties !== undefined && count < minProperties)
    errors.push(fieldInvalid(path, count, `${path} in body should have at least ${minProperties} properties`))
  if (maxProperties !== undefined && count > maxProperties) errors.push(fieldTooMany(path, count, maxProperties))
  const validateProperty = (key: string, childSchema: Schema | undefined): void => {
    if (childSchema !== undefined)
      validateAgainstSchema(errors, childSchema, {
        path: joinFieldPath(path, key),
        value: getOwnProperty(object, key),
        oldValue: getOwnProperty(oldValue as Json | undefined, key),
      })
  }
  if (additionalProperties !== undefined)
    for (const key in object)
      if (getOwnProperty(properties, key) === undefined) validateProperty(key, additionalProperties)
  for (const key in properties) if (getOwnProperty(object, key) !== undefined) validateProperty(key, properties[key])
  for (const key of schema.required ?? [])
    if (getOwnProperty(object, key) === undefined) errors.push(fieldRequired(joinFieldPath(path, key)))
}
