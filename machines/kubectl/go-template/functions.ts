/** The functions of Go templates (text/template/funcs.go, and kubectl's `base64decode`). */
import { getOwnProperty } from '#base/collections/own-property'
import { decodeBase64, encodeUtf8 } from '#base/encoding/base64'
import { formatGoValue, quoteGoString } from '#base/encoding/go-format'
import { refuse } from './parse.ts'

export const isMap = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** An empty list or map is false. */
export const isTrue = (value: unknown): boolean =>
  typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value)

export function callFunction(name: string, args: readonly unknown[]): unknown {
  const [first, ...rest] = args
  if (args.length === 0) return name === 'println' ? '\n' : refuse(name)
  if (name === 'index') return rest.reduce(getItem, first)
  if (name === 'and') return args.reduce((result, next) => (isTrue(result) ? next : result))
  if (name === 'or') return args.reduce((result, next) => (isTrue(result) ? result : next))
  if (name === 'eq' && args.length > 1) return rest.some((other) => isEqual(first, other))
  if (name === 'ne' && args.length === 2) return !isEqual(first, rest[0])
  if (name === 'not' && args.length === 1) return !isTrue(first)
  if (name === 'len' && args.length === 1) return getLength(first)
  if (name === 'println') return `${args.map(formatGoValue).join(' ')}\n`
  if (name === 'printf' && typeof first === 'string') return formatText(first, rest)
  if (name === 'base64decode' && args.length === 1) return decodeText(first)
  return refuse(`this call of ${name}`)
}

function getItem(container: unknown, key: unknown): unknown {
  if (isMap(container) && typeof key === 'string') return getOwnProperty(container, key)
  if (Array.isArray(container) && typeof key === 'number' && key in container) return container[key]
  return refuse(`the index ${formatGoValue(key)}`)
}

function isEqual(a: unknown, b: unknown): boolean {
  const isMissing = a === undefined || b === undefined
  const isComparable = isMissing || (typeof a === typeof b && typeof a !== 'object')
  return isComparable ? a === b : refuse('a comparison of these types')
}

function getLength(value: unknown): number {
  if (typeof value === 'string') return encodeUtf8(value).length
  return isMap(value) || Array.isArray(value) ? Object.keys(value).length : refuse('len of a value without items')
}

function decodeText(value: unknown): string {
  const { bytes, errorOffset } = decodeBase64(String(value))
  if (typeof value !== 'string' || errorOffset !== undefined)
    return refuse('base64decode of a value that is not base64')
  return new TextDecoder().decode(bytes)
}

function formatText(format: string, args: readonly unknown[]): string {
  const unused = [...args]
  const text = format.replace(/%(-?)([1-9]\d{0,3})?(.?)/gs, (directive, left: string, width, verb: string) => {
    if (verb === '%') return '%'
    if (unused.length === 0) refuse(`${directive} without an argument`)
    const value = unused.shift() ?? undefined
    if (value === undefined && /[sdqt]/.test(verb)) return `%!${verb}(<nil>)`
    // Go pads each item of a list or map.
    if (width !== undefined && typeof value === 'object') refuse(`${directive} for a list or map`)
    const formatted = formatArgument(verb, value)
    return left ? formatted.padEnd(Number(width)) : formatted.padStart(Number(width))
  })
  return unused.length === 0 ? text : refuse('an extra argument of printf')
}

function formatArgument(verb: string, value: unknown): string {
  if (verb === 'q' && typeof value === 'string') return quoteGoString(value)
  const fits = { v: true, s: typeof value === 'string', d: Number.isInteger(value), t: typeof value === 'boolean' }
  return getOwnProperty(fits, verb) ? formatGoValue(value) : refuse(`%${verb} for this value`)
}
