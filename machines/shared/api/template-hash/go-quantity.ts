/**
 * Dumps a parsed `resource.Quantity` including its private Go fields, on which the pod template hash depends. Go stores
 * a quantity as a scaled int64, or as a big decimal if it does not fit.
 */
import { parseQuantity, SI_EXPONENTS } from '../meta/quantity.ts'

const QUANTITY_PATTERN = /^([+-]?)(\d*)(?:\.(\d*))?([numkMGTPE]|[KMGTPE]i|[eE][+-]?\d+)?$/
const BINARY_EXPONENTS: Readonly<Record<string, number>> = { Ki: 10, Mi: 20, Gi: 30, Ti: 40, Pi: 50, Ei: 60 }
/** Any number with this many decimal digits fits in an int64. */
const MAX_INT64_DIGITS = 18
const MAX_INT64 = (1n << 63n) - 1n

interface Int64Quantity {
  readonly value: bigint
  readonly scale: number
  /** The input string if it is canonical, and empty otherwise. */
  readonly text: string
  readonly format: string
}

export function dumpGoQuantity(input: string | number | undefined): string {
  if (input === undefined) return dumpStruct({ value: 0n, scale: 0, text: '', format: '' }, '<nil>')
  const quantity = parseInt64Quantity(String(input))
  return quantity === undefined ? dumpBigQuantity(String(input)) : dumpStruct(quantity, '<nil>')
}

const dumpStruct = ({ value, scale, text, format }: Int64Quantity, dec: string): string =>
  `{i:(resource.int64Amount){value:(int64)${value} scale:(resource.Scale)${scale}} d:(resource.infDecAmount){Dec:(*inf.Dec)${dec}} s:(string)${text} Format:(resource.Format)${format}}`

/** The fast path of resource.ParseQuantity; undefined when Go takes the slow one. */
function parseInt64Quantity(input: string): Int64Quantity | undefined {
  if (input === '0') return { value: 0n, scale: 0, text: '0', format: 'DecimalSI' }
  const [, sign = '', whole = '', fraction = '', suffix = ''] = QUANTITY_PATTERN.exec(input) ?? []
  const number = whole.replace(/^0+(?=\d)/, '')
  const power = BINARY_EXPONENTS[suffix]
  const parsed = power === undefined ? parseDecimal(number, fraction, suffix) : parseBinary(number, fraction, power)
  if (parsed === undefined) return undefined
  return { ...parsed, value: sign === '-' ? -parsed.value : parsed.value, text: parsed.text === '' ? '' : input }
}

function parseDecimal(number: string, fraction: string, suffix: string): Int64Quantity | undefined {
  const isExponent = /^[eE]./.test(suffix)
  const scale = (isExponent ? Number(suffix.slice(1)) : (SI_EXPONENTS[suffix] ?? 0)) - fraction.length
  const digits = `${number}${fraction}`
  if (digits.length > MAX_INT64_DIGITS || scale < -9) return undefined
  const canonical = scale % 3 === 0 && !digits.endsWith('000') && !digits.startsWith('0')
  return {
    value: BigInt(digits),
    scale,
    text: canonical ? 'canonical' : '',
    format: isExponent ? 'DecimalExponent' : 'DecimalSI',
  }
}

function parseBinary(number: string, fraction: string, power: number): Int64Quantity | undefined {
  const precision = 15 - number.length - Math.trunc((power * 3) / 10) - 1
  if (fraction !== '' || precision < 0) return undefined
  const mantissa = BigInt(number)
  const value = mantissa << BigInt(power)
  if (value > MAX_INT64) return undefined
  return { value, scale: 0, text: (mantissa & 7n) === 0n ? '' : 'canonical', format: 'BinarySI' }
}

/** Dumps a big decimal: an unscaled integer in little-endian 64-bit limbs, and a decimal scale. */
function dumpBigQuantity(input: string): string {
  const quantity = parseQuantity(input)
  if (quantity === undefined) return dumpStruct({ value: 0n, scale: 0, text: '', format: '' }, '<nil>')
  const [, , whole = '', fraction = '', suffix = ''] = QUANTITY_PATTERN.exec(input) ?? []
  const power = BINARY_EXPONENTS[suffix] ?? 0
  const decimals = fraction.length - (power > 0 ? 0 : (SI_EXPONENTS[suffix] ?? (Number(suffix.slice(1)) || 0)))
  const [unscaled, scale] = roundToNano(BigInt(`${whole}${fraction}`) << BigInt(power), decimals)
  const big = `{unscaled:(big.Int){neg:(bool)${quantity.nano < 0n} abs:(big.nat)${dumpBigNat(unscaled)}} scale:(inf.Scale)${scale}}`
  return dumpStruct({ value: 0n, scale: 0, text: '', format: quantity.format }, big)
}

/** Rounds up to at most nine decimal places. */
function roundToNano(unscaled: bigint, decimals: number): readonly [bigint, number] {
  if (decimals <= 9) return [unscaled, decimals]
  const unit = 10n ** BigInt(decimals - 9)
  return [(unscaled + unit - 1n) / unit, 9]
}

function dumpBigNat(unscaled: bigint): string {
  const limbs: bigint[] = []
  for (let rest = unscaled; rest > 0n; rest >>= 64n) limbs.push(rest & ((1n << 64n) - 1n))
  return unscaled === 0n ? '<nil>' : `[${limbs.join(' ')}]`
}
