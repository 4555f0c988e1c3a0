import { expect, test } from 'vitest'
import { decodeUtf8, readProtobufFields } from '#machines/control-plane/kube-apiserver/http/protobuf/wire-reader'
import {
  concatBytes,
  encodeProtobufBoolField,
  encodeProtobufMessageField,
  encodeProtobufStringField,
} from '#machines/control-plane/kube-apiserver/http/protobuf/wire-writer'

test('encoded fields round-trip through the reader', () => {
  const long = 'x'.repeat(300)
  const [outer, ...others] = readProtobufFields(
    concatBytes([
      encodeProtobufMessageField(31, [encodeProtobufStringField(1, long), encodeProtobufBoolField(2, true)]),
      encodeProtobufStringField(3, 'after'),
    ]),
  )
  const inner = readProtobufFields(outer?.bytes ?? new Uint8Array())
  expect([outer?.number, decodeUtf8(inner[0]?.bytes ?? new Uint8Array()), inner[1]?.value]).toEqual([31, long, 1n])
  expect(others.map(({ number, bytes }) => [number, decodeUtf8(bytes)])).toEqual([[3, 'after']])
})
test('empty scalars are omitted, but empty messages are kept', () => {
  expect(
    concatBytes([
      encodeProtobufStringField(1, ''),
      encodeProtobufStringField(2, undefined),
      encodeProtobufBoolField(3, false),
    ]),
  ).toHaveLength(0)
  expect(readProtobufFields(encodeProtobufMessageField(4, []))).toHaveLength(1)
})
