import type { Bytes } from '#protocol/program'
import { createError } from './errors.ts'

const isAscii = (text: string): boolean => !/[^\0-\x7f]/.test(text)

export function toBytes(chunk: string | Uint8Array, encoding: BufferEncoding = 'utf8'): Bytes {
  if (typeof chunk === 'string') {
    const isUnchanged = encoding === 'latin1' || (encoding === 'utf8' && isAscii(chunk))
    return isUnchanged ? chunk : Buffer.from(chunk, encoding).toString('latin1')
  }
  if (chunk instanceof Uint8Array) return Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length).toString('latin1')
  const message = 'The "chunk" argument must be of type string or an instance of Buffer or Uint8Array.'
  throw createError('ERR_INVALID_ARG_TYPE', message, TypeError)
}

export const toBuffer = (bytes: Bytes): Buffer => Buffer.from(bytes, 'latin1')

export const toText = (bytes: Bytes): string => (isAscii(bytes) ? bytes : toBuffer(bytes).toString())

export const formatChunk = (bytes: Bytes): Bytes => `${bytes.length.toString(16)}\r\n${bytes}\r\n`

export function formatHeader(name: string, value: unknown): Bytes {
  return Array.isArray(value) ? value.map((item) => formatHeader(name, item)).join('') : `${name}: ${value}\r\n`
}
