/**
 * Tracks values that the API server has already decoded, defaulted and frozen. When such a value appears in another
 * object, as a template's spec does in its pods, decoding and defaulting skip it.
 */
import type { Schema } from './schema.ts'

type Properties = NonNullable<Schema['properties']>

/** Maps each value to its type, identified by the `properties` object that all uses of the type share. */
const normalizedTypes = new WeakMap<object, Properties>()

export const isFlaggedSchemaNormalized = (properties: Properties | undefined, value: object): boolean =>
  properties !== undefined && normalizedTypes.get(value) === properties

/** Marks `derived`, a defaulted copy of `value`, as normalized if `value` is. Returns whether it was marked. */
export function propagateSchemaNormalizedFlag(value: object, derived: object): boolean {
  const properties = normalizedTypes.get(value)
  if (properties !== undefined) normalizedTypes.set(derived, properties)
  return properties !== undefined
}

/**
 * Marks a stored value and its nested structs as normalized, except those inside lists or maps.
 *
 * @param value Must be decoded, defaulted and frozen.
 */
export function flagSchemaNormalized({ properties }: Schema, value: unknown): void {
  if (
    properties === undefined ||
    typeof value !== 'object' ||
    value === null ||
    isFlaggedSchemaNormalized(properties, value)
  )
    return
  normalizedTypes.set(value, properties)
  const fields = value as Readonly<Record<string, unknown>>
  for (const key in fields) {
    const field = fields[key]
    const property = typeof field === 'object' ? properties[key] : undefined
    if (property !== undefined) flagSchemaNormalized(property, field)
  }
}
