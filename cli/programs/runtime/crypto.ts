/** `node:crypto` and Web Crypto: hashes, HMAC, key derivation, and random values that follow the seed. */
import { Transform } from 'node:stream'
import { hmac } from '@noble/hashes/hmac.js'
import { md5, sha1 } from '@noble/hashes/legacy.js'
import { pbkdf2 } from '@noble/hashes/pbkdf2.js'
import { scrypt } from '@noble/hashes/scrypt.js'
import { sha224, sha256, sha384, sha512 } from '@noble/hashes/sha2.js'
import type { CHash } from '@noble/hashes/utils.js'
import { random } from './clock.ts'
import { queueIo } from './event-loop.ts'
import { throwUnsupported, withStandIns } from './unsupported.ts'

type Data = string | ArrayBuffer | ArrayBufferView | KeyObject
type Algorithm = string | { readonly name: string; readonly hash?: Algorithm; salt?: Data; iterations?: number }
type WebKey = { readonly algorithm: Algorithm; readonly bytes: Buffer }

const HASHES: Readonly<Record<string, CHash>> = { md5, sha1, sha224, sha256, sha384, sha512 }

const createError = (Class: ErrorConstructor, code: string, message: string) =>
  Object.assign(new Class(message), { code })
const getName = (algorithm: Algorithm = ''): string => (typeof algorithm === 'string' ? algorithm : algorithm.name)
const findHash = (name: string): CHash =>
  HASHES[name.toLowerCase().replace('-', '')] ?? throwUnsupported(`The hash ${name}`)
const encode = (bytes: Uint8Array, encoding?: BufferEncoding | 'buffer') =>
  encoding === undefined || encoding === 'buffer' ? Buffer.from(bytes) : Buffer.from(bytes).toString(encoding)

/** The result shares its memory with binary `data`. */
function toBytes(data: Data, encoding?: BufferEncoding): Buffer {
  if (typeof data === 'string') return Buffer.from(data, encoding)
  if (data instanceof KeyObject) return data.export()
  if (data instanceof ArrayBuffer) return Buffer.from(data)
  if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength)
  throw createError(TypeError, 'ERR_INVALID_ARG_TYPE', 'The "data" argument must be a string or binary data.')
}

class KeyObject {
  readonly type = 'secret'
  readonly #bytes: Buffer

  constructor(bytes: Buffer) {
    this.#bytes = Buffer.from(bytes)
  }

  export(): Buffer {
    return Buffer.from(this.#bytes)
  }
}

class Hash extends Transform {
  #state: { update(bytes: Uint8Array): unknown; digest(): Uint8Array } | undefined

  constructor(state: { update(bytes: Uint8Array): unknown; digest(): Uint8Array }) {
    super()
    this.#state = state
  }

  #getState() {
    if (this.#state === undefined) throw createError(Error, 'ERR_CRYPTO_HASH_FINALIZED', 'Digest already called')
    return this.#state
  }

  update(data: Data, encoding?: BufferEncoding): this {
    this.#getState().update(toBytes(data, encoding))
    return this
  }

  digest(encoding?: BufferEncoding): Buffer | string {
    const digest = this.#getState().digest()
    this.#state = undefined
    return encode(digest, encoding)
  }

  override _transform(chunk: Buffer, _: string, done: () => void): void {
    this.update(chunk)
    done()
  }

  override _flush(done: (error: null, digest: unknown) => void): void {
    done(null, this.digest())
  }
}

function randomFillSync<T extends ArrayBufferView>(target: T, offset = 0, size = target.byteLength - offset): T {
  const bytes = toBytes(target)
  for (let i = offset; i < offset + size; i++) bytes[i] = random() * 256
  return target
}

function randomUUID(): string {
  const hex = randomFillSync(Buffer.alloc(16)).toString('hex')
  const variant = '89ab'[Number.parseInt(hex.charAt(16), 16) % 4]
  return hex.replace(/(.{8})(.{4}).(.{3}).(.{3})/, `$1-$2-4$3-${variant}$4-`)
}

function randomInt(first: number, second?: number): number {
  const [min, max] = second === undefined ? [0, first] : [first, second]
  if (!(max > min)) throw createError(RangeError, 'ERR_OUT_OF_RANGE', 'The value of "max" is out of range.')
  return min + Math.floor((random() + Math.floor(random() * 2 ** 16)) * 2 ** -16 * (max - min))
}

function timingSafeEqual(a: Data, b: Data): boolean {
  if (toBytes(a).length === toBytes(b).length) return toBytes(a).equals(toBytes(b))
  throw createError(RangeError, 'ERR_CRYPTO_TIMING_SAFE_EQUAL_LENGTH', 'Input buffers must have the same byte length')
}

const pbkdf2Sync = (password: Data, salt: Data, c: number, dkLen: number, hash: string): Buffer =>
  Buffer.from(pbkdf2(findHash(hash), toBytes(password), toBytes(salt), { c, dkLen }))

function scryptSync(password: Data, salt: Data, dkLen: number, options: Record<string, number> = {}): Buffer {
  const { N = options.cost ?? 16384, r = options.blockSize ?? 8, p = options.parallelization ?? 1 } = options
  return Buffer.from(scrypt(toBytes(password), toBytes(salt), { N, r, p, dkLen }))
}

/** If the last argument is a callback, it gets the result in a later turn, as from Node's thread pool. */
const withCallback =
  (compute: (...args: never[]) => unknown) =>
  (...args: unknown[]): unknown => {
    const callback = args.at(-1)
    if (typeof callback !== 'function') return compute(...(args as never[]))
    const result = compute(...(args.slice(0, -1) as never[]))
    return queueIo(() => callback(null, result))
  }

/** jsonwebtoken tries every secret as an asymmetric key first, and expects an ordinary error. */
const parseAsymmetricKey = (name: string) => (key: unknown) => {
  if ((typeof key !== 'string' && !Buffer.isBuffer(key)) || key.includes('-----BEGIN'))
    throwUnsupported(`crypto.${name}`)
  throw createError(Error, 'ERR_OSSL_UNSUPPORTED', 'error:1E08010C:DECODER routines::unsupported')
}

function signWithHmac(algorithm: Algorithm, key: WebKey, data: Data): Uint8Array {
  if (getName(algorithm) !== 'HMAC' || typeof key.algorithm === 'string')
    throwUnsupported(`Signing with ${getName(algorithm)}`)
  return hmac(findHash(getName(key.algorithm.hash)), key.bytes, toBytes(data))
}

const subtle = withStandIns('crypto.subtle', {
  digest: async (algorithm: Algorithm, data: Data) => findHash(getName(algorithm))(toBytes(data)).buffer,
  sign: async (algorithm: Algorithm, key: WebKey, data: Data) => signWithHmac(algorithm, key, data).buffer,
  verify: async (algorithm: Algorithm, key: WebKey, signature: Data, data: Data) =>
    toBytes(signature).equals(toBytes(signWithHmac(algorithm, key, data))),
  async importKey(format: string, data: Data, algorithm: Algorithm, extractable: boolean, usages: string[]) {
    if (format !== 'raw') throwUnsupported(`Importing a key in the format ${format}`)
    return { type: 'secret', algorithm, extractable, usages, bytes: Buffer.from(toBytes(data)) }
  },
  async deriveBits({ name, salt = '', iterations = 0, hash }: Exclude<Algorithm, string>, key: WebKey, bits: number) {
    if (name !== 'PBKDF2') throwUnsupported(`Deriving a key with ${name}`)
    return pbkdf2Sync(key.bytes, salt, iterations, bits / 8, getName(hash)).buffer
  },
})

const webcrypto = { subtle, randomUUID, getRandomValues: (target: ArrayBufferView) => randomFillSync(target) }

export const crypto = withStandIns('crypto', {
  ...webcrypto,
  webcrypto,
  Hash,
  KeyObject,
  createHash: (name: string) => new Hash(findHash(name).create()),
  createHmac: (name: string, key: Data) => new Hash(hmac.create(findHash(name), toBytes(key))),
  hash: (name: string, data: Data, encoding: BufferEncoding = 'hex') => encode(findHash(name)(toBytes(data)), encoding),
  getHashes: () => Object.keys(HASHES),
  getFips: () => 0,
  createSecretKey: (key: Data, encoding?: BufferEncoding) => new KeyObject(toBytes(key, encoding)),
  createPrivateKey: parseAsymmetricKey('createPrivateKey'),
  createPublicKey: parseAsymmetricKey('createPublicKey'),
  randomBytes: withCallback((size: number) => randomFillSync(Buffer.alloc(size))),
  randomFill: withCallback(randomFillSync),
  randomFillSync,
  randomInt: withCallback(randomInt),
  timingSafeEqual,
  pbkdf2: withCallback(pbkdf2Sync),
  pbkdf2Sync,
  scrypt: withCallback(scryptSync),
  scryptSync,
})
