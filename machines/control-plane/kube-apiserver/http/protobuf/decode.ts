/** Decodes Kubernetes' protobuf into JSON values. Upstream: apimachinery/pkg/runtime/serializer/protobuf. */
import { WireType } from '@bufbuild/protobuf/wire'
import { base64 } from '@scure/base'
import { exceedsNestingDepth, MAX_NESTING_DEPTH } from '#api/meta/request-limits'
import type { ApiProfile, Schema } from '#api/schema/schema'
import { getAllProtobufMessages, getProtobufMessages, type ProtobufField } from '#api/versions/protobuf'
import { setOwnProperty } from '#base/collections/own-property'
import { parseExactJson, toJsonInteger } from '#base/encoding/int64'
import { formatRfc3339, formatRfc3339Micro } from '#base/time/time'
import { findJsonDepthError, findJsonSyntaxError } from '../json-error.ts'
import { findProtobufMessageName, getGoTypeName, getProtobufWireType, PROTOBUF_MAGIC_BYTES } from './messages.ts'
import { decodeUtf8, ProtobufError, type ProtobufWireField, readProtobufFields, unpackVarints } from './wire-reader.ts'

interface TypeMeta {
  readonly apiVersion: string
  readonly kind: string
}
type Fields = Record<string, unknown>

const TOO_DEEP = `proto: exceeded max depth of ${MAX_NESTING_DEPTH}`
const EMPTY: ProtobufWireField = { number: 0, wireType: WireType.LengthDelimited, value: 0n, bytes: new Uint8Array() }

/**
 * @param expected Applies where the body names no kind or version.
 * @returns The object, or Go's error along with the body's type if the envelope was readable.
 */
export function decodeProtobuf(
  profile: ApiProfile,
  body: Uint8Array,
  expected: TypeMeta,
): { readonly value: Readonly<Fields> } | { readonly error: string; readonly type: TypeMeta | undefined } {
  let type: TypeMeta | undefined
  try {
    const [typeMeta = EMPTY, raw = EMPTY] = readDelimited(stripMagic(body), 'Unknown', ['TypeMeta', 'Raw'])
    const [apiVersion = EMPTY, kind = EMPTY] = readDelimited(typeMeta.bytes, 'TypeMeta', ['APIVersion', 'Kind'])
    type = {
      kind: decodeUtf8(kind.bytes) || expected.kind,
      apiVersion: decodeUtf8(apiVersion.bytes) || expected.apiVersion,
    }
    const message = findProtobufMessageName(type.apiVersion, type.kind)
    if (message === undefined)
      throw new ProtobufError(
        `no kind "${type.kind}" is registered for version "${type.apiVersion}" in scheme "pkg/api/legacyscheme/scheme.go:30"`,
      )
    const value = { ...type, ...decodeFields(profile, message, raw.bytes, 0) }
    return exceedsNestingDepth(value) ? { error: TOO_DEEP, type } : { value }
  } catch (error) {
    if (error instanceof ProtobufError) return { error: error.message, type }
    throw error
  }
}

function stripMagic(body: Uint8Array): Uint8Array {
  if (body.length === 0) throw new ProtobufError('empty data')
  if (PROTOBUF_MAGIC_BYTES.some((byte, i) => body[i] !== byte))
    throw new ProtobufError('provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]')
  if (body.length === PROTOBUF_MAGIC_BYTES.length) throw new ProtobufError('empty body')
  return body.subarray(PROTOBUF_MAGIC_BYTES.length)
}

/** Reads the length-delimited fields that are numbered from 1 and have these names. */
function readDelimited(bytes: Uint8Array, goType: string, names: readonly string[]): (ProtobufWireField | undefined)[] {
  const fields = readProtobufFields(bytes, goType)
  return names.map((name, i) => {
    const field = fields.findLast(({ number }) => number === i + 1)
    if (field !== undefined) checkWireType(field, [name, 'bytes'])
    return field
  })
}

function checkWireType({ wireType }: ProtobufWireField, [name, type, form]: ProtobufField): void {
  if (wireType === (form === 'map' ? WireType.LengthDelimited : getProtobufWireType(type))) return
  const goName =
    name === 'metadata' ? getGoTypeName(type) : name.replace(/^(uid|api|.)/, (start) => start.toUpperCase())
  throw new ProtobufError(`proto: wrong wireType = ${wireType} for field ${goName}`)
}

function decodeFields(profile: ApiProfile, message: string, bytes: Uint8Array, depth: number): Fields {
  if (depth > MAX_NESTING_DEPTH) throw new ProtobufError(TOO_DEEP)
  const schema = profile.definitions[`io.k8s.${message.slice('k8s.io.'.length).replace('_', '-')}`]
  const known = getProtobufMessages(profile.features.release)[message]
  const object: Fields = {}
  for (const field of readProtobufFields(bytes, getGoTypeName(message))) {
    const definition = known?.[field.number]
    if (definition === undefined) {
      // As in JSON, the registry drops a field of another release and reports it. Its content does not matter.
      const [name] = getAllProtobufMessages()[message]?.[field.number] ?? []
      if (name !== undefined && (field.value !== 0n || field.bytes.length > 0)) object[name] = true
      continue
    }
    const [name, type, form] = definition
    const isPacked =
      form === 'many' && getProtobufWireType(type) === WireType.Varint && field.wireType === WireType.LengthDelimited
    if (!isPacked) checkWireType(field, definition)
    const decode = (item: ProtobufWireField): unknown => decodeValue(profile, type, item, depth + 1)
    if (form === 'map') {
      const [key = EMPTY, value = EMPTY] = readDelimited(field.bytes, getGoTypeName(message), ['Key', 'Value'])
      setOwnProperty((object[name] ??= {}) as Fields, decodeUtf8(key.bytes), decode(value))
    } else if (form === 'many') {
      const items = (object[name] ??= []) as unknown[]
      for (const item of isPacked ? unpackVarints(field) : [field]) items.push(decode(item))
    } else {
      const value = decode(field)
      if (form === 'inline') Object.assign(object, value)
      else if (!isUnset(value, schema?.properties?.[name])) object[name] = value
    }
  }
  return object
}

/** Go encodes the zero values of non-pointer fields, which JSON omits if they are `omitempty`. */
const isUnset = (value: unknown, property: Schema | undefined): boolean =>
  value === null || (property?.omitZero === true && (value === '' || value === 0 || value === false))

function decodeValue(profile: ApiProfile, type: string, { bytes, value }: ProtobufWireField, depth: number): unknown {
  switch (type) {
    case 'string':
      return decodeUtf8(bytes)
    case 'bytes':
      return base64.encode(bytes)
    case 'bool':
      return value !== 0n
    case 'int32':
      return Number(BigInt.asIntN(32, value))
    case 'int64':
      return toJsonInteger(value)
    case 'double':
      return new DataView(bytes.buffer, bytes.byteOffset, 8).getFloat64(0, true)
    default: {
      const fields = decodeFields(profile, type, bytes, depth)
      const toJson = TO_JSON[getGoTypeName(type)]
      return toJson === undefined ? fields : toJson(fields)
    }
  }
}

/** The Go types that have their own `MarshalJSON`. */
const TO_JSON: Readonly<Record<string, (fields: Fields) => unknown>> = {
  Time: (fields) => formatTime(fields, formatRfc3339),
  MicroTime: (fields) => formatTime(fields, formatRfc3339Micro),
  FieldsV1: ({ Raw }) => parseEmbeddedJson(Raw),
  RawExtension: ({ raw }) => parseEmbeddedJson(raw),
  JSON: ({ raw }) => parseEmbeddedJson(raw),
  Quantity: ({ string = '0' }) => string,
  IntOrString: ({ type, intVal = 0, strVal = '' }) => (type === 1 ? strVal : intVal),
  ExtraValue: ({ items = [] }) => items,
  Verbs: ({ items = [] }) => items,
  JSONSchemaPropsOrArray: ({ schema = null, jSONSchemas }) => jSONSchemas ?? schema,
  JSONSchemaPropsOrBool: ({ schema, allows = false }) => schema ?? allows,
  JSONSchemaPropsOrStringArray: ({ schema = null, property }) => property ?? schema,
}

function formatTime({ seconds, nanos }: Fields, format: (ms: number) => string): string | null {
  if (seconds === undefined && nanos === undefined) return null
  // Formatting truncates, so half a microsecond keeps a rounding error from changing the last digit.
  return format(Number(seconds ?? 0) * 1_000 + (Math.floor(Number(nanos ?? 0) / 1_000) + 0.5) / 1_000)
}

function parseEmbeddedJson(encoded: unknown = ''): unknown {
  const text = decodeUtf8(base64.decode(encoded as string)) || 'null'
  const error = findJsonDepthError(text) ?? findJsonSyntaxError(text)
  if (error !== undefined) throw new ProtobufError(error)
  return parseExactJson(text)
}
