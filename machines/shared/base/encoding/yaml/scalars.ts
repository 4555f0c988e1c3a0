/** Gives scalars the types that go-yaml v2 (`resolve.go`) and sigs.k8s.io/yaml (`YAMLToJSON`) give them. */
import type { ScalarTag } from 'yaml'
import { decodeBase64 } from '../base64.ts'
import { isLargeInteger, toJsonInteger } from '../int64.ts'

const withValue = (words: string, value: unknown) => words.split(' ').map((word) => [word, value] as const)
const WORDS: ReadonlyMap<string, unknown> = new Map([
  ['', null],
  ...withValue('~ null Null NULL', null),
  ...withValue('y Y yes Yes YES true True TRUE on On ON', true),
  ...withValue('n N no No NO false False FALSE off Off OFF', false),
  ...withValue('.nan .NaN .NAN', Number.NaN),
  ...withValue('.inf .Inf .INF +.inf +.Inf +.INF', Infinity),
  ...withValue('-.inf -.Inf -.INF', -Infinity),
])

const INTEGER = /^([-+]?)(0x[\da-f]+|0b[01]+|0o?[0-7]+|0|[1-9]\d*)$/i
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i
/** Text that starts with a dot goes to Go's `ParseFloat` as it is, which allows an underscore only between digits. */
const FRACTION = /^\.\d+(?:_\d+)*(?:e[-+]?\d+(?:_\d+)*)?$/i

/** Returns undefined unless the text is an `int64`, or a `uint64` without a sign. */
function parseInteger(text: string): bigint | undefined {
  // go-yaml also accepts the sign of a binary number after its prefix.
  const [, sign, digits] = INTEGER.exec(text.replaceAll('_', '').replace(/^0b([-+])/, '$10b')) ?? []
  if (digits === undefined) return undefined
  const literal = digits.replace(/^0(?=\d)/, '0o')
  // Converting very many digits to a bigint is slow.
  if (Number(literal) > 2 ** 64) return undefined
  const value = sign === '-' ? -BigInt(literal) : BigInt(literal)
  const fitted = sign === '' ? BigInt.asUintN(64, value) : BigInt.asIntN(64, value)
  return fitted === value ? value : undefined
}

function resolvePlainScalar(text: string): unknown {
  if (WORDS.has(text)) return WORDS.get(text)
  if (!/^[-+\d]/.test(text) && !FRACTION.test(text)) return text
  const integer = parseInteger(text)
  if (integer !== undefined) return toJsonInteger(integer)
  const digits = text.replaceAll('_', '')
  const float = Number(digits)
  // A float that overflows, such as the commit hash 1234e567, stays a string.
  if (!FLOAT.test(digits) || !Number.isFinite(float)) return text
  // JSON has a whole float as its shortest digits, which the next reader takes for an integer.
  return /^-?\d+$/.test(String(float)) ? toJsonInteger(BigInt(String(float))) : float
}

const createCheckedTag = (name: string, accepts: (value: unknown, text: string) => boolean): ScalarTag => ({
  tag: `tag:yaml.org,2002:${name}`,
  resolve(text, onError) {
    const value = resolvePlainScalar(text)
    if (!accepts(value, text)) onError(`the value is no !!${name}`)
    return value
  },
})
const isNumber = (value: unknown): boolean => typeof value === 'number' || isLargeInteger(value)

const BINARY_TAG: ScalarTag = {
  tag: 'tag:yaml.org,2002:binary',
  resolve(text, onError) {
    const { bytes, errorOffset } = decodeBase64(text)
    if (errorOffset !== undefined) onError('!!binary value contains invalid base64 data')
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)
  },
}

/** Additions to the failsafe schema. Any other tag, such as `!!timestamp`, leaves a string. */
export const GO_SCALAR_TAGS: readonly ScalarTag[] = [
  { tag: '?', default: true, test: /^(?:[-+.\d]|[~a-z]{0,5}$)/i, resolve: resolvePlainScalar },
  createCheckedTag('null', (value) => value === null),
  createCheckedTag('bool', (value) => typeof value === 'boolean'),
  createCheckedTag('int', (value, text) => isNumber(value) && parseInteger(text) !== undefined),
  createCheckedTag('float', isNumber),
  BINARY_TAG,
]

/** Keeps a commit hash such as 1234e567 a string in YAML 1.2, where it would be infinity. */
export const LARGE_EXPONENT_TAG: ScalarTag = {
  tag: '?',
  default: true,
  test: /^\d+e\d+$/i,
  resolve: (text) => (Number.isFinite(Number(text)) ? Number(text) : text),
}

/** Returns the JSON key for a scalar that is not null. `source` is its text. */
export function formatGoKey(value: unknown, source: string): string {
  if (!isNumber(value)) return String(value)
  return parseInteger(source)?.toString() ?? formatFloat32(Math.fround(Number(value)))
}

/** Go's `FormatFloat(value, 'g', -1, 32)`, with YAML's names for what is not finite. */
function formatFloat32(value: number): string {
  if (Number.isNaN(value)) return '.nan'
  if (!Number.isFinite(value)) return value > 0 ? '.inf' : '-.inf'
  let decimals = 0
  while (Math.fround(Number(value.toExponential(decimals))) !== value) decimals++
  const shortest = value.toExponential(decimals)
  const exponent = Number(shortest.split('e')[1])
  return exponent < -4 || exponent >= 6 ? shortest.replace(/(?<=e[-+])\d$/, '0$&') : String(Number(shortest))
}
