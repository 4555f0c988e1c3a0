/** `node:buffer`: the package `buffer`, with the encoding `base64url`, and the host's faster codec for UTF-8. */
import { defineLazily } from './lazy.ts'

const MAX_STRING_LENGTH = 2 ** 29 - 24

const library = require('buffer/')
const { Buffer } = library
const { from, byteLength, isEncoding } = Buffer
const { toString: decode, write } = Buffer.prototype
const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

const isUtf8 = (encoding: unknown): boolean => encoding === undefined || encoding === 'utf8' || encoding === 'utf-8'
/** The library's decoder for base64 accepts both alphabets. */
const toKnownEncoding = (encoding: unknown): unknown => (encoding === 'base64url' ? 'base64' : encoding)

Object.assign(Buffer, {
  from: (value: unknown, encoding?: unknown, length?: number) =>
    typeof value === 'string' && isUtf8(encoding)
      ? Object.setPrototypeOf(encoder.encode(value), Buffer.prototype)
      : from(value, toKnownEncoding(encoding), length),
  byteLength: (value: unknown, encoding?: string) =>
    typeof value === 'string' && isUtf8(encoding)
      ? encoder.encode(value).length
      : byteLength(value, toKnownEncoding(encoding)),
  isEncoding: (encoding: string) => isEncoding(toKnownEncoding(encoding)),
})

Object.assign(Buffer.prototype, {
  toString(this: Uint8Array, encoding?: string, start = 0, end = this.length): string {
    if (isUtf8(encoding)) return decoder.decode(this.subarray(Math.max(start, 0), Math.max(end, 0)))
    const text = decode.call(this, toKnownEncoding(encoding), start, end)
    return encoding === 'base64url' ? text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '') : text
  },
  write(text: string, ...args: unknown[]): number {
    return write.call(this, text, ...args.map(toKnownEncoding))
  },
})

// Node does not document these methods, but busboy, which parses uploads, calls them.
for (const encoding of ['utf8', 'latin1', 'ascii', 'ucs2', 'hex', 'base64'])
  Buffer.prototype[`${encoding}Slice`] = function (start?: number, end?: number): string {
    return this.toString(encoding, start, end)
  }

export const buffer = defineLazily(
  {
    ...library,
    atob,
    btoa,
    constants: { MAX_LENGTH: library.kMaxLength, MAX_STRING_LENGTH },
    kStringMaxLength: MAX_STRING_LENGTH,
    isUtf8: (bytes: Uint8Array) => Buffer.from(decoder.decode(bytes)).equals(Buffer.from(bytes)),
    isAscii: (bytes: Uint8Array) => bytes.every((byte) => byte < 0x80),
  },
  { Blob: () => Reflect.get(globalThis, 'Blob'), File: () => Reflect.get(globalThis, 'File') },
)
