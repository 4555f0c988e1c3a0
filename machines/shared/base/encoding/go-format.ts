import { compareKeys } from '../collections/compare.ts'
import { isLargeInteger } from './int64.ts'

/** Formats a value as Go's `%v` does, for API error messages: `map[a:b c:[1 2]]`. */
export function formatGoValue(value: unknown): string {
  if (value === null || value === undefined) return '<nil>'
  if (isLargeInteger(value)) return String(BigInt(value))
  if (Array.isArray(value)) return `[${value.map(formatGoValue).join(' ')}]`
  if (typeof value !== 'object') return String(value)
  const entries = Object.entries(value).sort(compareKeys)
  return `map[${entries.map(([key, item]) => `${key}:${formatGoValue(item)}`).join(' ')}]`
}

/** Formats an untyped value as Go's `%#v` does: `map[string]interface {}{"a":1}`. */
export function formatGoSyntax(value: unknown): string {
  if (value === null || value === undefined) return 'interface {}(nil)'
  if (Array.isArray(value)) return `[]interface {}{${value.map(formatGoSyntax).join(', ')}}`
  if (typeof value !== 'object') return JSON.stringify(value)
  const entries = Object.entries(value).sort(compareKeys)
  return `map[string]interface {}{${entries.map(([key, item]) => `${JSON.stringify(key)}:${formatGoSyntax(item)}`).join(', ')}}`
}

/** Serializes a value as Go's `json.Marshal` does, with map keys sorted and HTML characters escaped. */
export const marshalGoJson = (value: unknown): string => escapeHtmlInJson(JSON.stringify(sortKeysDeep(value)))
export const escapeHtmlInJson = (json: string): string =>
  json.replace(/[<>&\u2028\u2029]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)

export function sortKeysDeep(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeysDeep)
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).sort(compareKeys)
  return Object.fromEntries(entries.map(([key, item]) => [key, sortKeysDeep(item)]))
}

/** Quotes a string as Go's `%q` does. */
export const quoteGoString = (text: string): string => JSON.stringify(text)

/** Returns the name of the Go type that a JSON value decodes to. */
export function getGoTypeName(value: unknown): string {
  if (value === null || value === undefined) return '%!s(<nil>)'
  if (Array.isArray(value)) return '[]interface {}'
  if (typeof value === 'object') return 'map[string]interface {}'
  if (typeof value === 'boolean') return 'bool'
  if (typeof value === 'number') return Number.isInteger(value) ? 'int64' : 'float64'
  return 'string'
}

/** Reads a field of an undecoded body as the accessors of Unstructured do: anything but a string is empty. */
export const stringOrEmpty = (value: unknown): string => (typeof value === 'string' ? value : '')
