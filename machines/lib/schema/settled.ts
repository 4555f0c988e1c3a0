/**
 * What needs no second look: what an API server has written is read as its type, has all its defaults, and is frozen. A
 * pod's spec is its template's: whoever meets such a part again, in whatever object, takes it as it is.
 */
import type { Schema } from '../schema.ts'

type Properties = NonNullable<Schema['properties']>

/** By what they were written as: the properties are one object for a type, wherever it stands. */
const writtenAs = new WeakMap<object, Properties>()

export const isSettled = (properties: Properties | undefined, value: object): boolean =>
  properties !== undefined && writtenAs.get(value) === properties

/** Notes what was made of a value by adding defaults, if that value needed no second look. @returns whether it did not */
export function settledAs(value: object, made: object): boolean {
  const properties = writtenAs.get(value)
  if (properties !== undefined) writtenAs.set(made, properties)
  return properties !== undefined
}

/** Notes a value that was written, and the structs in it that are not in lists or maps. @param value decoded, defaulted, frozen */
export function settle({ properties }: Schema, value: unknown): void {
  if (properties === undefined || typeof value !== 'object' || value === null || isSettled(properties, value)) return
  writtenAs.set(value, properties)
  const fields = value as Readonly<Record<string, unknown>>
  for (const key in fields) {
    const field = fields[key]
    const property = typeof field === 'object' ? properties[key] : undefined
    if (property !== undefined) settle(property, field)
  }
}
