/** Type-checks an apply configuration, with the error messages of structured-merge-diff (typed/validate.go). */

import type { Schema } from '#api/schema/schema'
import { isEnabled } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import { isRecord } from '#base/collections/records'
import { formatGoSyntax, formatGoValue, getGoTypeName } from '#base/encoding/go-format'
import { roundLargeInteger } from '#base/encoding/int64'
import { formatPathElement } from './field-set.ts'

type Json = Readonly<Record<string, unknown>>

/** Returns the errors, each prefixed with its path: `.data.a: expected string, got …`. */
export const validateApplyConfiguration = (schema: Schema, value: unknown): readonly string[] =>
  validateValue(schema, schema, value, '')

function validateValue(root: Schema, declared: Schema, value: unknown, path: string): readonly string[] {
  const schema = declared['x-kubernetes-embedded-resource'] === true ? withResourceFields(declared, root) : declared
  if (value === null || value === undefined) return []
  if (acceptsAnyValue(schema)) return []
  if (schema.type === 'object')
    return isRecord(value)
      ? validateFields(root, schema, value, path)
      : errorAt(path, `expected map, ${formatActual(value)}`)
  if (schema.type === 'array')
    return Array.isArray(value)
      ? validateItems(root, schema, value, path)
      : errorAt(path, `expected list, ${formatActual(value)}`)
  const reason = validateScalar(schema, roundLargeInteger(value))
  return reason === undefined ? [] : errorAt(path, reason)
}

/** An embedded resource has the type and object metadata of the root, whatever its schema declares. */
function withResourceFields(schema: Schema, root: Schema): Schema {
  const { apiVersion = {}, kind = {}, metadata = {} } = root.properties ?? {}
  return { ...schema, properties: { ...schema.properties, apiVersion, kind, metadata } }
}

const errorAt = (path: string, reason: string): readonly string[] => [path === '' ? reason : `${path}: ${reason}`]
/** Formats a value as Go prints its wrapper struct. */
const formatActual = (value: unknown): string => `got &{${formatGoValue(value)}}`

/** A schema without a type, or an object schema without properties, accepts any value. */
const acceptsAnyValue = ({ type, properties, additionalProperties }: Schema): boolean =>
  type === undefined || (type === 'object' && properties === undefined && additionalProperties === undefined)

const ANY_SCALAR_FORMATS = ['quantity', 'int-or-string']
function validateScalar(schema: Schema, value: unknown): string | undefined {
  const { type, format = '', 'x-kubernetes-int-or-string': isIntOrString } = schema
  if (ANY_SCALAR_FORMATS.includes(format) || isIntOrString === true)
    return typeof value === 'object' ? `expected any scalar, ${formatActual(value)}` : undefined
  if (type === 'string')
    return typeof value === 'string'
      ? undefined
      : `expected string, got &value.valueUnstructured{Value:${formatGoSyntax(value)}}`
  if (type === 'boolean') return typeof value === 'boolean' ? undefined : `expected boolean, ${formatActual(value)}`
  return typeof value === 'number' ? undefined : `expected numeric (int or float), got ${getGoTypeName(value)}`
}

function validateFields(root: Schema, schema: Schema, value: Json, path: string): readonly string[] {
  const { properties, additionalProperties, 'x-kubernetes-preserve-unknown-fields': preserves } = schema
  return Object.entries(value).flatMap(([name, field]) => {
    const fieldSchema = getOwnProperty(properties, name) ?? additionalProperties
    if (fieldSchema !== undefined) return validateValue(root, fieldSchema, field, `${path}.${name}`)
    return preserves === true ? [] : errorAt(`${path}.${name}`, 'field not declared in schema')
  })
}

/** Items of map and set lists must be unique. Validation of a list stops at the first item without a valid key. */
function validateItems(root: Schema, schema: Schema, list: readonly unknown[], path: string): readonly string[] {
  const { items = {}, 'x-kubernetes-list-type': type } = schema
  const errors: string[] = []
  const seen = new Set<string>()
  for (const [i, item] of list.entries()) {
    const reason =
      type === 'map' ? validateListMapItem(schema, item) : type === 'set' ? validateSetItem(item) : undefined
    if (reason !== undefined) return [...errors, ...errorAt(path, `element ${i}: ${reason}`)]
    const element = type === 'map' || type === 'set' ? formatPathElement(toPathElement(schema, item)) : `[${i}]`
    if (seen.has(element)) errors.push(...errorAt(path, `duplicate entries for key ${element}`))
    seen.add(element)
    errors.push(...validateValue(root, items, item, path + element))
  }
  return errors
}

const getListMapKeys = ({ 'x-kubernetes-list-map-keys': keys = [] }: Schema): readonly string[] => [...keys].sort()
const getKeyValue = ({ items }: Schema, item: unknown, key: string): unknown =>
  getOwnProperty(item as Json, key) === undefined
    ? getOwnProperty(items?.properties, key)?.default
    : (item as Json)[key]

const toPathElement = (schema: Schema, item: unknown): string =>
  schema['x-kubernetes-list-type'] === 'set'
    ? `v:${JSON.stringify(item)}`
    : `k:${JSON.stringify(Object.fromEntries(getListMapKeys(schema).map((key) => [key, getKeyValue(schema, item, key)])))}`

function validateListMapItem(schema: Schema, item: unknown): string | undefined {
  if (item === null) return 'associative list with keys may not have a null element'
  if (!isRecord(item)) return 'associative list with keys may not have non-map elements'
  const { 'x-kubernetes-list-map-keys': keys = [] } = schema
  const missing = keys.find((key) => getKeyValue(schema, item, key) === undefined)
  if (missing === undefined) return undefined
  const { features } = schema.items ?? {}
  const hasSomeKey = keys.some((key) => getKeyValue(schema, item, key) !== undefined)
  if (hasSomeKey && features !== undefined && isEnabled(features, 'OptionalListKeys')) return undefined
  return `associative list with keys has an element that omits key field ${JSON.stringify(missing)} (and doesn't have default value)`
}

function validateSetItem(item: unknown): string | undefined {
  if (item === null) return "associative list without keys has an element that's an explicit null"
  if (Array.isArray(item)) return 'not supported: associative list with lists as elements'
  return isRecord(item) ? "associative list without keys has an element that's a map type" : undefined
}
