/** Splits a protobuf message into fields, with the errors of Kubernetes' generated `Unmarshal` methods. */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'

export interface ProtobufWireField {
  readonly number: number
  readonly wireType: WireType
  /** The signed value of a varint; otherwise 0. */
  readonly value: bigint
  /** The payload of every other wire type. */
  readonly bytes: Uint8Array
}

/** Thrown when bytes are not a valid protobuf message. */
export class ProtobufError extends Error {
  override name = 'ProtobufError'
}

const EMPTY = new Uint8Array()

/**
 * @param goType The name of the message in errors.
 * @throws {ProtobufError} When the message is truncated or malformed.
 */
export function readProtobufFields(bytes: Uint8Array, goType = 'message'): readonly ProtobufWireField[] {
  return readAll(bytes, (reader) => readField(reader, goType))
}

/** The items of a packed repeated field. @throws {ProtobufError} When one is truncated or too long. */
export const unpackVarints = ({ number, bytes }: ProtobufWireField): readonly ProtobufWireField[] =>
  readAll(bytes, (reader) => ({ number, wireType: WireType.Varint, value: BigInt(reader.int64()), bytes: EMPTY }))

function readAll(bytes: Uint8Array, read: (reader: BinaryReader) => ProtobufWireField): readonly ProtobufWireField[] {
  const reader = new BinaryReader(bytes)
  const fields: ProtobufWireField[] = []
  try {
    while (reader.pos < reader.len) fields.push(read(reader))
  } catch (error) {
    if (reader.pos > reader.len) throw new ProtobufError('unexpected EOF')
    throw new ProtobufError(`proto: ${(error as Error).message.replace('invalid varint', 'integer overflow')}`)
  }
  return fields
}

function readField(reader: BinaryReader, goType: string): ProtobufWireField {
  const tag = reader.uint32()
  const number = tag >>> 3
  const wireType: WireType = tag & 7
  if (wireType === WireType.EndGroup) throw new Error(`${goType}: wiretype end group for non-group`)
  if (number === 0) throw new Error(`${goType}: illegal tag 0 (wire type ${wireType})`)
  if (wireType > WireType.Bit32) throw new Error(`illegal wireType ${wireType}`)
  if (wireType === WireType.Varint) return { number, wireType, value: BigInt(reader.int64()), bytes: EMPTY }
  const bytes = wireType === WireType.LengthDelimited ? readBytes(reader) : reader.skip(wireType)
  return { number, wireType, value: 0n, bytes }
}

/** Go reads a length as 64 bits, where the library would ignore the upper half. */
function readBytes(reader: BinaryReader): Uint8Array {
  const start = reader.pos
  const length = Number(reader.int64())
  if (length < 0) throw new Error('negative length found during unmarshaling')
  reader.pos += length
  if (reader.pos > reader.len) throw new Error('unexpected EOF')
  reader.pos = start
  return reader.bytes()
}

const decoder = new TextDecoder()
export const decodeUtf8 = (bytes: Uint8Array): string => decoder.decode(bytes)
