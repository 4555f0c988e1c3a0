/** Encodes responses in Kubernetes' protobuf; the inverse of `decode.ts`. */

import { BinaryWriter, base64Decode, WireType } from '@bufbuild/protobuf/wire'
import { getAllProtobufMessages } from '#api/versions/protobuf'
import { memoize } from '#base/collections/memoize'
import { stringifyExactJson } from '#base/encoding/int64'
import { parseTime } from '#base/time/time'
import { findProtobufMessageName, getGoTypeName, getProtobufWireType, PROTOBUF_MAGIC_BYTES } from './messages.ts'
import {
  concatBytes,
  encodeProtobufFieldHeader,
  encodeProtobufMessageField,
  encodeProtobufStringField,
} from './wire-writer.ts'

type Fields = Readonly<Record<string, unknown>>

/** @throws When the kind has no protobuf message, which content negotiation rules out. */
function requireMessageName(apiVersion: string, kind: string): string {
  const type = findProtobufMessageName(apiVersion, kind)
  if (type === undefined) throw new Error(`${apiVersion} ${kind} has no protobuf encoding`)
  return type
}

/** Returns a function that encodes an object as one `items` field of a list. `encodeProtobuf` copies such items as is. */
export function createProtobufItemEncoder(apiVersion: string, listKind: string): (object: unknown) => Uint8Array {
  const items = getMessageLayout(requireMessageName(apiVersion, listKind)).members.find(({ name }) => name === 'items')
  if (items === undefined) throw new Error(`${apiVersion} ${listKind} is not a list`)
  return (object) => writeField(new BinaryWriter(), items.number, items.type, object).finish()
}

export function encodeProtobuf(object: unknown): Uint8Array {
  const { apiVersion = 'v1', kind } = object as { readonly apiVersion?: string; readonly kind: string }
  const { items, ...withoutItems } = object as Fields
  const encodedItems: readonly Uint8Array[] = Array.isArray(items) && items[0] instanceof Uint8Array ? items : []
  const writer = new BinaryWriter()
  writeFields(writer, requireMessageName(apiVersion, kind), encodedItems.length > 0 ? withoutItems : object)
  const message = [writer.finish(), ...encodedItems]
  return concatBytes([
    PROTOBUF_MAGIC_BYTES,
    encodeProtobufMessageField(1, [encodeProtobufStringField(1, apiVersion), encodeProtobufStringField(2, kind)]),
    encodeProtobufFieldHeader(2, message),
    ...message,
  ])
}

/** A `metav1.WatchEvent`, prefixed with its length. */
export function encodeProtobufWatchEvent(type: string, object: unknown): Uint8Array {
  const frame = concatBytes([
    new Uint8Array(4),
    encodeProtobufStringField(1, type),
    encodeProtobufMessageField(2, [encodeProtobufMessageField(1, [encodeProtobuf(object)])]),
  ])
  new DataView(frame.buffer, frame.byteOffset).setUint32(0, frame.length - 4)
  return frame
}

function writeField(writer: BinaryWriter, number: number, type: string, value: unknown): BinaryWriter {
  if (value === undefined || value === null) return writer
  writer.tag(number, getProtobufWireType(type))
  switch (type) {
    case 'string':
      return writer.string(value as string)
    case 'bytes':
      return writer.bytes(value instanceof Uint8Array ? value : base64Decode(value as string))
    case 'bool':
      return writer.bool(value as boolean)
    case 'int32':
    case 'int64':
      // As a JavaScript number, the largest int64 is rounded up out of range.
      return writer.int64(value === 2 ** 63 ? 2n ** 63n - 1n : BigInt(value as number))
    case 'double':
      return writer.double(value as number)
    default:
      writeFields(writer.fork(), type, value)
      return writer.join()
  }
}

const getMessageLayout = memoize((messageName: string) => ({
  fromJson: FROM_JSON[getGoTypeName(messageName)],
  members: Object.entries(getAllProtobufMessages()[messageName] ?? {}).map(([key, [name, type, form]]) => ({
    number: Number(key),
    name,
    type,
    form,
  })),
}))

function writeFields(writer: BinaryWriter, messageName: string, json: unknown): void {
  const { fromJson, members } = getMessageLayout(messageName)
  const fields = fromJson?.(json) ?? (json as Fields)
  for (const { number, name, type, form } of members) {
    const value = form === 'inline' ? fields : fields[name]
    if (value === undefined || value === null) continue
    if (form === 'many') for (const item of value as unknown[]) writeField(writer, number, type, item)
    else if (form === 'map') writeMap(writer, number, type, value as Fields)
    else writeField(writer, number, type, value)
  }
}

function writeMap(writer: BinaryWriter, number: number, type: string, map: Fields): void {
  for (const [key, value] of Object.entries(map)) {
    writer.tag(number, WireType.LengthDelimited).fork()
    writeField(writer, 1, 'string', key)
    writeField(writer, 2, type, value).join()
  }
}

const encoder = new TextEncoder()
const toJsonBytes = (value: unknown): Uint8Array => encoder.encode(stringifyExactJson(value))

function toTimestamp(value: unknown): Fields {
  const ms = parseTime(value as string)
  const seconds = Math.floor(ms / 1_000)
  return { seconds, nanos: Math.round((ms - seconds * 1_000) * 1_000) * 1_000 }
}

/** The Go types that have their own `UnmarshalJSON`. */
const FROM_JSON: Readonly<Record<string, (value: unknown) => Fields>> = {
  Time: toTimestamp,
  MicroTime: toTimestamp,
  FieldsV1: (value) => ({ Raw: toJsonBytes(value) }),
  RawExtension: (value) => ({ raw: toJsonBytes(value) }),
  JSON: (value) => ({ raw: toJsonBytes(value) }),
  Quantity: (value) => ({ string: String(value) }),
  IntOrString: (value) => (typeof value === 'string' ? { type: 1, strVal: value } : { type: 0, intVal: value }),
  ExtraValue: (items) => ({ items }),
  Verbs: (items) => ({ items }),
  JSONSchemaPropsOrArray: (value) => (Array.isArray(value) ? { jSONSchemas: value } : { schema: value }),
  JSONSchemaPropsOrBool: (value) => (typeof value === 'boolean' ? { allows: value } : { allows: true, schema: value }),
  JSONSchemaPropsOrStringArray: (value) => (Array.isArray(value) ? { property: value } : { schema: value }),
}
