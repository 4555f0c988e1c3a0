/**
 * Validation of `x-kubernetes-list-type` and `x-kubernetes-list-map-keys` in a CRD schema (part of
 * `ValidateCustomResourceDefinitionOpenAPISchema`).
 */

import { getOwnProperty } from '#base/collections/own-property'
import { type ErrorList, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../field-errors.ts'
import { toGoStringSlice } from '../go-values.ts'
import type { JsonSchemaProps } from './json-schema-props.ts'

const LIST_TYPES = ['atomic', 'set', 'map']

export function validateCrdListType(errors: ErrorList, field: string, schema: JsonSchemaProps): void {
  const listType = schema['x-kubernetes-list-type']
  const [childPath, keys] = [`${field}.x-kubernetes-list-type`, schema['x-kubernetes-list-map-keys'] ?? []]
  if (listType !== undefined) validateItems(errors, field, schema, listType)
  if (listType !== undefined && !LIST_TYPES.includes(listType))
    errors.push(fieldNotSupported(childPath, listType, LIST_TYPES))
  if (keys.length > 0 && listType !== 'map') {
    const detail = 'must be map if x-kubernetes-list-map-keys is non-empty'
    errors.push(listType === undefined ? fieldRequired(childPath, detail) : fieldInvalid(childPath, listType, detail))
  }
  if (listType === 'map') validateMapKeys(errors, field, schema, keys)
  if (listType !== 'map' && listType !== 'set') return
  if (schema.items?.nullable === true)
    errors.push(
      fieldForbidden(`${field}.items.nullable`, `cannot be nullable when x-kubernetes-list-type is ${listType}`),
    )
  if (listType === 'map') validateMapKeysRequired(errors, `${field}.items`, schema.items ?? {}, keys)
}

function validateItems(errors: ErrorList, field: string, { type, items }: JsonSchemaProps, listType: string): void {
  const detail = 'must be array if x-kubernetes-list-type is specified'
  if (type !== 'array')
    errors.push(type ? fieldInvalid(`${field}.type`, type, detail) : fieldRequired(`${field}.type`, detail))
  else if (listType === 'set') {
    const atomicMessage = 'must be atomic as item of a list with x-kubernetes-list-type=set'
    const itemListType = items?.['x-kubernetes-list-type']
    if (items?.type === 'array' && (itemListType ?? 'atomic') !== 'atomic')
      errors.push(fieldInvalid(`${field}.items.x-kubernetes-list-type`, itemListType, atomicMessage))
    if (items?.type === 'object' && items['x-kubernetes-map-type'] !== 'atomic')
      errors.push(fieldInvalid(`${field}.items.x-kubernetes-map-type`, itemListType, atomicMessage))
  }
}

/** List map keys must be scalar properties of the list's items. */
function validateMapKeys(errors: ErrorList, field: string, { items }: JsonSchemaProps, keys: readonly string[]): void {
  const childPath = `${field}.x-kubernetes-list-map-keys`
  const messageSuffix = 'if x-kubernetes-list-type is map'
  if (keys.length === 0) errors.push(fieldRequired(childPath, `must not be empty ${messageSuffix}`))
  if (items === undefined) errors.push(fieldRequired(`${field}.items`, `must have a schema ${messageSuffix}`))
  else if (items.type !== 'object') {
    const detail = "must be object if parent array's x-kubernetes-list-type is map"
    errors.push(fieldInvalid(`${field}.items.type`, items.type ?? '', detail))
  } else
    for (const [i, key] of keys.entries()) {
      const type = getOwnProperty(items.properties, key)?.type
      if (getOwnProperty(items.properties, key) === undefined)
        errors.push(fieldInvalid(childPath, toGoStringSlice(keys), 'entries must all be names of item properties'))
      else if (type === 'array' || type === 'object') {
        const detail = "must be a scalar type if parent array's x-kubernetes-list-type is map"
        errors.push(fieldInvalid(`${field}.items.properties[${key}].type`, items.type, detail))
      }
      if (keys.indexOf(key) < i)
        errors.push(fieldInvalid(childPath, toGoStringSlice(keys), 'must not contain duplicate entries'))
    }
}

/** List map keys must be required or have a default, and cannot be nullable (`validateMapListKeysMapSet`). */
function validateMapKeysRequired(
  errors: ErrorList,
  field: string,
  items: JsonSchemaProps,
  keys: readonly string[],
): void {
  for (const key of keys) {
    const [property, childPath] = [getOwnProperty(items.properties, key), `${field}.properties[${key}]`]
    if (property === undefined) continue
    const messagePrefix = 'this property is in x-kubernetes-list-map-keys, so it'
    if (items.required?.includes(key) !== true && property.default === undefined)
      errors.push(
        fieldRequired(`${childPath}.default`, `${messagePrefix} must have a default or be a required property`),
      )
    if (property.nullable === true)
      errors.push(fieldForbidden(`${childPath}.nullable`, `${messagePrefix} cannot be nullable`))
  }
}
