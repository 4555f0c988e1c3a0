/**
 * Computes the same pod-template-hash as a real cluster (`ComputeHash` in pkg/controller): FNV-1a over the go-spew dump
 * of the template with sorted keys, encoded with name-safe characters.
 */

import { compareKeys } from '#base/collections/compare'
import { memoize } from '#base/collections/memoize'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { encodeUtf8 } from '#base/encoding/base64'
import { stringifyExactJson } from '#base/encoding/int64'
import { safeEncodeString } from '../meta/names.ts'
import type { KubernetesVersion } from '../versions/releases.ts'
import { type GoStructs, getTemplateStructs } from '../versions/template-structs.ts'
import { dumpGoQuantity } from './go-quantity.ts'

type Json = Readonly<Record<string, unknown>>

/**
 * Returns the value of the `pod-template-hash` label for a template and collision count. The template must not contain
 * that label. The dump names every field of the Go types, so a release that adds one changes all hashes.
 */
export function computePodTemplateHash(release: KubernetesVersion, template: object, collisionCount?: number): string {
  const sum = getTemplateHasher(release)(template)
  return safeEncodeString(String(collisionCount === undefined ? sum : hashCollisionCount(sum, collisionCount)))
}

/** The hash is memoized because templates are immutable and hashed repeatedly. */
const getTemplateHasher = memoize((release: KubernetesVersion) =>
  memoizeByIdentity((template: object): number => fnv1a32(dumpPodTemplate(release, template))),
)

/** Computes the 32-bit FNV-1a hash of the UTF-8 bytes, with a fast path for ASCII. */
function fnv1a32(text: string): number {
  let hash = 0x811c9dc5 | 0
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    if (unit < 0x80) hash = Math.imul(hash ^ unit, FNV_PRIME)
    else {
      const code = text.codePointAt(i) as number
      for (const byte of encodeUtf8(String.fromCodePoint(code))) hash = hashByte(hash, byte)
      if (code > 0xffff) i++
    }
  }
  return hash >>> 0
}
const FNV_PRIME = 0x01000193
const hashByte = (hash: number, byte: number): number => Math.imul(hash ^ byte, FNV_PRIME)

/** Adds the collision count to the hash as 8 little-endian bytes. */
function hashCollisionCount(sum: number, count: number): number {
  let hash = sum
  let rest = count
  for (let i = 0; i < 8; i++) {
    hash = hashByte(hash, rest % 256)
    rest = Math.floor(rest / 256)
  }
  return hash >>> 0
}

/** Returns the go-spew dump of a pod template, which is the input of the hash. */
export const dumpPodTemplate = (release: KubernetesVersion, template: unknown): string =>
  getTypedPrinter(getPrinters(release), 'v1.PodTemplateSpec').print(template)

/** Prints values of one Go type. Most template fields are unset, so the output for an absent value is precomputed. */
interface Printer {
  readonly print: (value: unknown) => string
  readonly absent: string
}
const createPrinter = (print: (value: unknown) => string): Printer => ({ print, absent: print(undefined) })

/** The structs of one release, and the printers built from them so far by Go type name. */
interface Printers {
  readonly structs: GoStructs
  readonly byType: Map<string, Printer>
}
const getPrinters = memoize(
  (release: KubernetesVersion): Printers => ({ structs: getTemplateStructs(release), byType: new Map() }),
)

function getPrinter(printers: Printers, type: string): Printer {
  return printers.byType.getOrInsertComputed(type, () => buildPrinter(printers, type))
}

/** Returns a printer that prefixes the Go type: `(type)value`. */
function getTypedPrinter(printers: Printers, type: string): Printer {
  const { print, absent } = getPrinter(printers, type)
  return { print: (value) => `(${type})${print(value)}`, absent: `(${type})${absent}` }
}

function buildPrinter(printers: Printers, type: string): Printer {
  if (type.startsWith('*')) return createNilablePrinter(printers, type.slice(1), (value, { print }) => print(value))
  if (type === 'v1.ResourceList') return createNilablePrinter(printers, 'resource.Quantity', dumpMap)
  if (type.startsWith('map[string]')) return createNilablePrinter(printers, type.slice('map[string]'.length), dumpMap)
  if (type.startsWith('[]')) return createNilablePrinter(printers, type.slice(2), dumpList)
  if (type === 'resource.Quantity')
    return createPrinter((value) => dumpGoQuantity(value as string | number | undefined))
  if (type === 'intstr.IntOrString') return createPrinter(dumpIntOrString)
  if (type === 'v1.Time') return createPrinter(() => ZERO_TIME_DUMP)
  const struct = printers.structs[type]
  if (struct !== undefined) return createStructPrinter(printers, struct)
  return createPrinter((value) => dumpScalar(type, value))
}
const ZERO_TIME_DUMP = '{Time:(time.Time){wall:(uint64)0 ext:(int64)0 loc:(*time.Location)<nil>}}'

/** Creates a printer for a pointer, map or slice. The element's printer is looked up only for a non-nil value. */
const createNilablePrinter = (
  printers: Printers,
  type: string,
  format: (value: NonNullable<unknown>, elementPrinter: Printer) => string,
): Printer =>
  createPrinter((value) =>
    value === undefined || value === null ? '<nil>' : format(value, getPrinter(printers, type)),
  )

function createStructPrinter(printers: Printers, struct: GoStructs[string]): Printer {
  const fields = Object.entries(struct).map(([name, [type, json]]) => {
    const { print, absent } = getTypedPrinter(printers, type)
    return {
      json,
      absent: `${name}:${absent}`,
      of: (value: unknown) => `${name}:${print(value)}`,
    }
  })
  // Fields that are set are spliced into the precomputed dump of the empty struct.
  const emptyDump = fields.map(({ absent }) => absent).join(' ')
  const starts = [0]
  for (const { absent } of fields) starts.push((starts.at(-1) as number) + absent.length + 1)
  const dumpStruct = (value: Json): string => {
    let text = '{'
    let from = 0
    for (const [index, { json, of }] of fields.entries()) {
      const fieldValue = json === '' ? value : value[json]
      if (fieldValue === undefined) continue
      text += emptyDump.slice(from, starts[index]) + of(fieldValue)
      from = (starts[index + 1] as number) - 1
    }
    return `${text}${emptyDump.slice(from)}}`
  }
  return createPrinter((value) => dumpStruct((value ?? {}) as Json))
}

const dumpList = (value: unknown, { print }: Printer): string =>
  Array.isArray(value) ? `[${value.map(print).join(' ')}]` : '<nil>'

function dumpMap(value: unknown, { print }: Printer): string {
  const entries = Object.entries(value as Json).sort(compareKeys)
  return `map[${entries.map(([key, item]) => `${key}:${print(item)}`).join(' ')}]`
}

const INTEGER_TYPES: ReadonlySet<string> = new Set(['int', 'int32', 'int64', 'uint8', 'uint64'])
function dumpScalar(type: string, value: unknown): string {
  if (type === 'bool') return String(value ?? false)
  return INTEGER_TYPES.has(type) ? stringifyExactJson(value ?? 0) : String(value ?? '')
}

function dumpIntOrString(value: unknown): string {
  const isString = typeof value === 'string'
  const number = isString ? 0 : (value ?? 0)
  return `{Type:(intstr.Type)${isString ? 1 : 0} IntVal:(int32)${number} StrVal:(string)${isString ? value : ''}}`
}
