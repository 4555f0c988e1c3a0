/**
 * Resource quantities such as `100m`, `1.5Gi` and `2e3` (k8s.io/apimachinery/pkg/api/resource.Quantity). Values are
 * exact to 10^-9, and finer fractions are rounded up. Hot paths use `parseMilliValue` and `parseQuantityValue`, which
 * return memoized plain numbers.
 */

import { memoize } from '#base/collections/memoize'
import { getOwnProperty } from '#base/collections/own-property'

export interface Quantity {
  /** The amount in units of 10^-9. */
  readonly nano: bigint
  /** The notation of the input, which is also used for formatting. */
  readonly format: 'DecimalSI' | 'BinarySI' | 'DecimalExponent'
}

const NANO = 1_000_000_000n
export const SI_EXPONENTS: Readonly<Record<string, number>> = {
  n: -9,
  u: -6,
  m: -3,
  '': 0,
  k: 3,
  M: 6,
  G: 9,
  T: 12,
  P: 15,
  E: 18,
}
const DECIMAL_SUFFIXES = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E']
const BINARY_SUFFIXES = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei']
const QUANTITY_PATTERN = /^([+-]?)(\d*)(?:\.(\d*))?([numkMGTPE]|[KMGTPE]i|[eE][+-]?\d+)?$/
/** Larger quantities are capped at this value. */
const MAX_NANO = ((1n << 63n) - 1n) * NANO

/** Parses a quantity such as `100m` or `1.5Gi`. Returns undefined for invalid input. */
export const parseQuantity: (input: string | number) => Quantity | undefined = memoize(parseQuantityUncached)

function parseQuantityUncached(input: string | number): Quantity | undefined {
  const parts = QUANTITY_PATTERN.exec(String(input))
  if (parts === null) return undefined
  const [, sign, whole = '', fraction = '', suffix = ''] = parts
  if (whole === '' && fraction === '') return undefined
  const digits = BigInt(`${whole}${fraction}`)
  const [scaled, format] = applySuffix(digits, -fraction.length, suffix)
  const nano = scaled > MAX_NANO ? MAX_NANO : scaled
  return { nano: sign === '-' ? -nano : nano, format }
}

function applySuffix(digits: bigint, exponent: number, suffix: string): readonly [bigint, Quantity['format']] {
  const binary = BINARY_SUFFIXES.indexOf(suffix)
  if (binary > 0) return [multiplyByPowerOfTen(digits * 1_024n ** BigInt(binary), exponent + 9), 'BinarySI']
  const siExponent = getOwnProperty(SI_EXPONENTS, suffix)
  if (siExponent !== undefined) return [multiplyByPowerOfTen(digits, exponent + siExponent + 9), 'DecimalSI']
  return [multiplyByPowerOfTen(digits, exponent + Number(suffix.slice(1)) + 9), 'DecimalExponent']
}

/** With a negative exponent, the result is rounded up. */
function multiplyByPowerOfTen(digits: bigint, exponent: number): bigint {
  if (digits === 0n) return 0n
  if (exponent >= 0) return digits * 10n ** BigInt(exponent < 100 ? exponent : 100)
  return exponent < -400 ? 1n : divideRoundingUp(digits, 10n ** BigInt(-exponent))
}

/** Divides and rounds away from zero, as Kubernetes does for quantities. */
function divideRoundingUp(amount: bigint, unit: bigint): bigint {
  const whole = amount / unit
  if (whole * unit === amount) return whole
  return amount > 0n ? whole + 1n : whole - 1n
}

/** Returns the quantity in thousandths, rounded away from zero (`Quantity.MilliValue`). */
export const quantityToMilliValue = ({ nano }: Quantity): bigint => divideRoundingUp(nano, 1_000_000n)
/** Returns the quantity in whole units, rounded away from zero (`Quantity.Value`). */
export const quantityToValue = ({ nano }: Quantity): bigint => divideRoundingUp(nano, NANO)

/** The sum has the format of `a`, or that of `b` if `a` is zero. */
export const addQuantities = (a: Quantity, b: Quantity): Quantity => ({
  nano: a.nano + b.nano,
  format: a.nano === 0n ? b.format : a.format,
})
export const subtractQuantities = (a: Quantity, b: Quantity): Quantity => ({
  nano: a.nano - b.nano,
  format: a.nano === 0n ? b.format : a.format,
})
export const compareQuantities = (a: Quantity, b: Quantity): -1 | 0 | 1 =>
  a.nano < b.nano ? -1 : a.nano > b.nano ? 1 : 0

/** Formats a quantity in canonical form, such as `1500m` or `1536Mi` (`Quantity.String`). */
export function formatQuantity(quantity: Quantity): string {
  const { nano, format } = quantity
  if (nano === 0n) return '0'
  if (format === 'BinarySI' && canFormatAsBinary(nano)) return formatBinary(nano / NANO)
  return formatDecimal(nano, format === 'DecimalExponent')
}

/** BinarySI quantities that are fractional or below 1024 are formatted as DecimalSI (`Quantity.CanonicalizeBytes`). */
const canFormatAsBinary = (nano: bigint): boolean =>
  (nano >= 1_024n * NANO || nano <= -1_024n * NANO) && nano % NANO === 0n

function formatBinary(amount: bigint): string {
  let [rest, power] = [amount, 0]
  while (rest % 1_024n === 0n && power < BINARY_SUFFIXES.length - 1) [rest, power] = [rest / 1_024n, power + 1]
  return `${rest}${BINARY_SUFFIXES[power]}`
}

function formatDecimal(nano: bigint, asExponent: boolean): string {
  let [rest, power] = [nano, 0]
  while (rest % 1_000n === 0n && power < DECIMAL_SUFFIXES.length - 1) [rest, power] = [rest / 1_000n, power + 1]
  const exponent = power * 3 - 9
  return asExponent ? `${rest}${exponent === 0 ? '' : `e${exponent}`}` : `${rest}${DECIMAL_SUFFIXES[power]}`
}

/** Returns the canonical form of a quantity (`1000m` becomes `1`), or undefined for invalid input. */
export const canonicalizeQuantity = memoize((text: string | number): string | undefined => {
  const quantity = parseQuantity(text)
  return quantity === undefined ? undefined : formatQuantity(quantity)
})

/** Parses a quantity into thousandths, such as millicores, rounded up. Returns 0 for missing or invalid input. */
export const parseMilliValue = (input: string | number | undefined): number =>
  input === undefined ? 0 : cachedMilli(input)
/** Parses a quantity into whole units, such as bytes, rounded up. Returns 0 for missing or invalid input. */
export const parseQuantityValue = (input: string | number | undefined): number =>
  input === undefined ? 0 : cachedValue(input)

function parseToNumber(text: string | number, convert: (quantity: Quantity) => bigint): number {
  const quantity = parseQuantity(text)
  return quantity === undefined ? 0 : Number(convert(quantity))
}

const cachedMilli = memoize((text: string | number) => parseToNumber(text, quantityToMilliValue))
const cachedValue = memoize((text: string | number) => parseToNumber(text, quantityToValue))
