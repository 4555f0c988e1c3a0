/** Converts JSON to a CEL value without a schema. Whole numbers become CEL integers (bigint). */

import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { getOwnProperty, setOwnProperty } from '#base/collections/own-property'
import { isLargeInteger } from '#base/encoding/int64'
import { alignItems } from './unordered-lists.ts'

export const toCelValue = (json: unknown): unknown =>
  typeof json === 'object' && json !== null ? convertMemoized(json) : convert(json)
const convertMemoized = memoizeByIdentity((json: object) => convert(json))

function convert(json: unknown): unknown {
  if (isLargeInteger(json)) return BigInt(json)
  if (typeof json === 'number') return Number.isInteger(json) ? BigInt(json) : json
  if (typeof json !== 'object' || json === null) return json ?? null
  if (Array.isArray(json)) return json.map(convert)
  const value: Record<string, unknown> = {}
  for (const [key, child] of Object.entries(json)) if (child !== undefined) setOwnProperty(value, key, convert(child))
  return value
}

/** Implements CEL equality: integers and doubles compare numerically, and other values must have the same type. */
export function areCelValuesEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (isNumber(a) && isNumber(b)) return a == b
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (Array.isArray(a)) return Array.isArray(b) && areListsEqual(a, b)
  if (a.constructor !== b.constructor) return false
  if ('equals' in a && typeof a.equals === 'function') return a.equals(b) === true
  if (a.constructor !== Object) return a.valueOf() === b.valueOf()
  const [left, right] = [Object.entries(a), b as Record<string, unknown>]
  return (
    left.length === Object.keys(b).length &&
    left.every(([key, item]) => Object.hasOwn(right, key) && areCelValuesEqual(item, getOwnProperty(right, key)))
  )
}
const isNumber = (value: unknown): value is number | bigint => typeof value === 'number' || typeof value === 'bigint'

const areListsEqual = (a: readonly unknown[], b: readonly unknown[]): boolean =>
  a.length === b.length && alignItems(a, b).every((item, i) => areCelValuesEqual(a[i], item))
