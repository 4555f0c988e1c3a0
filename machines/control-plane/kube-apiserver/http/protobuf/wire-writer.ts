/** Encodes individual protobuf fields. As in proto3, empty strings and `false` are omitted. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire'

const EMPTY_BYTES = new Uint8Array()
const encoder = new TextEncoder()

const countBytes = (parts: readonly Uint8Array[]): number => parts.reduce((sum, { length }) => sum + length, 0)

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(countBytes(parts))
  let offset = 0
  for (const part of parts) {
    bytes.set(part, offset)
    offset += part.length
  }
  return bytes
}

/** Encodes the tag and the length that precede `parts` in a field. */
export const encodeProtobufFieldHeader = (number: number, parts: readonly Uint8Array[]): Uint8Array =>
  new BinaryWriter().tag(number, WireType.LengthDelimited).uint32(countBytes(parts)).finish()

/** Encodes an embedded protobuf message. The field is written even if the message is empty. */
export const encodeProtobufMessageField = (number: number, parts: readonly Uint8Array[]): Uint8Array =>
  concatBytes([encodeProtobufFieldHeader(number, parts), ...parts])

export const encodeProtobufStringField = (number: number, value: unknown): Uint8Array =>
  typeof value !== 'string' || value === '' ? EMPTY_BYTES : encodeProtobufMessageField(number, [encoder.encode(value)])

export const encodeProtobufBoolField = (number: number, value: unknown): Uint8Array =>
  value === true ? new BinaryWriter().tag(number, WireType.Varint).bool(true).finish() : EMPTY_BYTES
