/** Implements CEL's `'%s is %d'.format([name, 3])` (cel-go/ext/formatting.go). */
import { celValueToString } from './conversions.ts'

const CLAUSE = /%(?:\.(\d+))?(.?)/gs

export function formatCelString(pattern: string, args: readonly unknown[]): string {
  let next = 0
  return pattern.replace(CLAUSE, (_, precision: string | undefined, verb: string) => {
    if (verb === '%') return '%'
    const format = CLAUSES[verb]
    if (format === undefined)
      throw createError(`could not parse formatting clause: unrecognized formatting clause "${verb}"`)
    if (next >= args.length) throw new Error(`index ${next} out of range`)
    return format(args[next++], precision === undefined ? 6 : Number(precision))
  })
}
const createError = (reason: string): Error => new Error(reason)

type ClauseFormatter = (value: unknown, precision: number) => string
const CLAUSES: Readonly<Record<string, ClauseFormatter>> = {
  s: formatValue,
  d: (value) => {
    if (typeof value === 'bigint') return String(value)
    throw typeMismatchError('decimal clause can only be used on integers', value)
  },
  f: (value, precision) => toNumber(value, 'fixed-point').toFixed(precision),
  e: (value) => formatScientific(toNumber(value, 'scientific notation')),
  b: (value) => {
    if (typeof value === 'boolean') return value ? '1' : '0'
    return formatInBase(value, 2, 'only integers and bools can be formatted as binary')
  },
  o: (value) => formatInBase(value, 8, 'octal clause can only be used on integers'),
  x: (value) => formatHex(value),
  X: (value) => formatHex(value).toUpperCase(),
}

/** Formats a value as a CEL literal, except that a top-level string is not quoted. */
function formatValue(value: unknown): string {
  if (typeof value === 'string') return value
  if (Array.isArray(value)) return `[${value.map(formatElement).join(', ')}]`
  if (typeof value !== 'object' || value === null || value.constructor !== Object) return celValueToString(value)
  const entries = Object.entries(value).map(([key, item]) => `${formatElement(key)}:${formatElement(item)}`)
  return `{${entries.sort().join(', ')}}`
}
const formatElement = (value: unknown): string =>
  typeof value === 'string' ? JSON.stringify(value) : formatValue(value)

const typeMismatchError = (reason: string, value: unknown): Error =>
  createError(`error during formatting: ${reason}, was given ${typeof value === 'number' ? 'double' : typeof value}`)

function toNumber(value: unknown, clause: string): number {
  if (typeof value === 'number' || typeof value === 'bigint') return Number(value)
  throw typeMismatchError(`${clause} clause can only be used on doubles`, value)
}

/** cel-go uses locale-specific scientific notation: `1.500000 × 10⁰⁰`. */
function formatScientific(value: number): string {
  const [mantissa = '', exponent = '0'] = value.toExponential(6).split('e')
  const exponentDigits = String(Math.abs(Number(exponent))).padStart(2, '0')
  const sign = exponent.startsWith('-') ? '⁻' : ''
  return `${mantissa}\u202f×\u202f10${sign}${[...exponentDigits].map((digit) => '⁰¹²³⁴⁵⁶⁷⁸⁹'[Number(digit)]).join('')}`
}

function formatInBase(value: unknown, base: number, reason: string): string {
  if (typeof value === 'bigint') return value.toString(base)
  throw typeMismatchError(reason, value)
}

function formatHex(value: unknown): string {
  const bytes = typeof value === 'string' ? new TextEncoder().encode(value) : value
  if (!(bytes instanceof Uint8Array)) {
    return formatInBase(value, 16, 'only integers, byte buffers, and strings can be formatted as hex')
  }
  return [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')
}
