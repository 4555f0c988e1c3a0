/** Rejects duplicates in lists whose `x-kubernetes-list-type` is `set` or `map` (pkg/apiserver/schema/listtype). */

import { getOwnProperty } from '#base/collections/own-property'
import { isRecord } from '#base/collections/records'
import type { Schema } from '../../schema/schema.ts'
import { type ErrorList, fieldDuplicate, fieldInvalid, GoLiteral } from '../field-errors.ts'
import { joinFieldPath } from './target.ts'

type Json = Readonly<Record<string, unknown>>

export function validateListSetsAndMaps(errors: ErrorList, schema: Schema, path: string, value: unknown): void {
  if (Array.isArray(value)) {
    if (schema['x-kubernetes-list-type'] === 'set') validateUnique(errors, path, value)
    if (schema['x-kubernetes-list-type'] === 'map') validateKeys(errors, schema, path, value)
    for (const [i, item] of value.entries())
      if (schema.items) validateListSetsAndMaps(errors, schema.items, `${path}[${i}]`, item)
  } else if (typeof value === 'object' && value !== null) {
    for (const [key, child] of Object.entries(value)) {
      const childSchema = getOwnProperty(schema.properties, key) ?? schema.additionalProperties
      if (childSchema !== undefined) validateListSetsAndMaps(errors, childSchema, joinFieldPath(path, key), child)
    }
  }
}

/** Each item of a map list must have a unique combination of key values. */
function validateKeys(errors: ErrorList, schema: Schema, path: string, list: readonly unknown[]): void {
  const nonObjectIndex = list.findIndex((item) => item !== null && (typeof item !== 'object' || Array.isArray(item)))
  if (nonObjectIndex >= 0) {
    errors.push(
      fieldInvalid(
        `${path}[${nonObjectIndex}]`,
        list[nonObjectIndex],
        'must be an object for an array of list-type map',
      ),
    )
    return
  }
  const keys = schema['x-kubernetes-list-map-keys'] ?? []
  const pickKeys = (item: Json | null): Json =>
    Object.fromEntries(
      keys.flatMap((key) => (getOwnProperty(item, key) === undefined ? [] : [[key, getOwnProperty(item, key)]])),
    )
  validateUnique(errors, path, (list as readonly (Json | null)[]).map(pickKeys))
}

/** Reports each duplicated value once, at its second occurrence. */
function validateUnique(errors: ErrorList, path: string, list: readonly unknown[]): void {
  const counts = new Map<string, number>()
  for (const [i, item] of list.entries()) {
    const text = JSON.stringify(item)
    const count = counts.get(text) ?? 0
    if (count === 1) errors.push(fieldDuplicate(`${path}[${i}]`, toGoValue(item)))
    counts.set(text, count + 1)
  }
}

/** Formats an object like Go's `%#v`: `map[string]interface {}{"p":1}`. */
const toGoValue = (item: unknown): unknown =>
  isRecord(item) ? new GoLiteral(`map[string]interface {}${JSON.stringify(item)}`) : item
