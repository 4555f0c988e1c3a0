/**
 * Keeps 64-bit integers exact. One that a JavaScript number would round is held as a string of a marker and its digits,
 * which, unlike a bigint, survives recording and storage as JSON. The marker consists of invisible characters that
 * JavaScript counts as white space, so `Number()`, `BigInt()` and comparisons with a number see the value.
 */

const MARKER = '\ufeff\u200a'
export type LargeInteger = `${typeof MARKER}${string}`

export const isLargeInteger = (value: unknown): value is LargeInteger =>
  typeof value === 'string' && value.startsWith(MARKER) && /^..-?[1-9]\d{15,18}$/.test(value)

/** As in Go's decoding of untyped JSON, a value beyond 64 bits becomes a float. */
export const toJsonInteger = (value: bigint): number | LargeInteger =>
  Number.isSafeInteger(Number(value)) || BigInt.asIntN(64, value) !== value ? Number(value) : `${MARKER}${value}`

/** Converts a large integer to the nearest number, and returns any other value unchanged. */
export const roundLargeInteger = (value: unknown): unknown => (isLargeInteger(value) ? Number(value) : value)

const JSON_STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g
const LONG_INTEGER = /^-?[1-9]\d{15,18}$/

/** `JSON.parse` with exact integers. */
export function parseExactJson(text: string): unknown {
  // Parsing first ensures that the scan below sees only valid JSON.
  const value: unknown = JSON.parse(text)
  if (!/[\s:,[-]\d{16}/.test(text)) return value
  return JSON.parse(
    text.replace(JSON_STRING_OR_NUMBER, (token) =>
      LONG_INTEGER.test(token) ? JSON.stringify(toJsonInteger(BigInt(token))) : token,
    ),
  )
}

/** Also matches inside strings: error messages, annotations and managedFields keys can contain JSON. */
const MARKED_INTEGER = new RegExp(String.raw`(\\{0,7}")${MARKER}(-?[1-9]\d{15,18})\1|${MARKER}(?=-?\d{16})`, 'g')

/** `JSON.stringify` with large integers written as numbers. */
export function stringifyExactJson(value: unknown, indent?: number): string {
  const text = JSON.stringify(value, undefined, indent)
  return text.includes(MARKER) ? text.replace(MARKED_INTEGER, '$2') : text
}
