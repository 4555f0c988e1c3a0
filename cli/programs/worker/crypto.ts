/**
 * Cryptography without the thread pool: each job runs in its synchronous form, and completes in the next poll phase.
 * Random bytes and secret keys follow the seed. OpenSSL's own generator cannot be seeded, so using it is an assumption.
 */
import { getBinding, type Method, replace, replaceIfPresent, requireBuiltin, wrap } from './internals.ts'
import { assumeRepeatable, queueIo } from './kernel.ts'
import { fillRandomly } from './random.ts'

type JobResult = [error: unknown, value?: unknown]
type JobClass = new (mode: unknown, ...args: unknown[]) => { run(): JobResult }

interface CryptoBinding
  extends Record<'ECDH' | 'DiffieHellman' | 'DiffieHellmanGroup', new (...args: unknown[]) => object> {
  readonly kCryptoJobSync: number
  readonly kCryptoJobAsync: number
  readonly kSignJobModeSign: number
  readonly kWebCryptoCipherEncrypt: number
  readonly kKeyTypeSecret: number
  readonly KeyObjectHandle: new () => { init: Method }
  readonly Sign: new () => { init: Method; sign: Method }
}

const UNSEEDED_JOBS = /(KeyPairGen|RandomPrime|KEMEncapsulate)Job$/

const binding = getBinding<CryptoBinding>('crypto')
const checkedSignatureKinds = new Set<string>()

const assumeUnseeded = (action: string): void =>
  assumeRepeatable(`${action} with randomness that does not follow the seed`)

export function installCrypto(): void {
  for (const [name, Job] of Object.entries(binding))
    if (name.endsWith('Job')) replace(binding, { [name]: createJobClass(name, Job) })
  // Later releases of Node 26 make no job for a synchronous call.
  replaceIfPresent(binding, { randomFillSync: fillBuffer })
  for (const { prototype } of [binding.ECDH, binding.DiffieHellman, binding.DiffieHellmanGroup])
    wrap(prototype, 'generateKeys', (generateKeys, args) => {
      assumeUnseeded('generates a key')
      return generateKeys(...args)
    })
  replace(binding, {
    DiffieHellman: new Proxy(binding.DiffieHellman, {
      construct(DiffieHellman, [primeOrBitCount, ...args]) {
        if (typeof primeOrBitCount === 'number') assumeUnseeded('generates a prime')
        return new DiffieHellman(primeOrBitCount, ...args)
      },
    }),
  })
  wrap(binding.KeyObjectHandle.prototype, 'export', (exportKey, args) => {
    const [_format, _type, cipher] = args
    if (typeof cipher === 'string') assumeUnseeded('encrypts a key')
    return exportKey(...args)
  })
  wrap(binding, 'publicEncrypt', (encrypt, args) => {
    assumeUnseeded('encrypts')
    return encrypt(...args)
  })
  const { sign } = binding.Sign.prototype
  wrap(binding.Sign.prototype, 'sign', (signData, args) => {
    const signature = signData(...args)
    checkSignature(signature, args, () => {
      const signer = new binding.Sign()
      signer.init('sha256')
      return sign.apply(signer, args)
    })
    return signature
  })
}

/** Whether a signature is random depends on the key and the padding, so each kind is made twice and compared. */
function checkSignature(signature: unknown, args: readonly unknown[], sign: () => unknown): void {
  const kind = [(signature as ArrayBuffer).byteLength, ...args.filter((each) => typeof each !== 'object')].join()
  if (checkedSignatureKinds.has(kind)) return
  checkedSignatureKinds.add(kind)
  try {
    if (Buffer.from(sign() as ArrayBuffer).equals(Buffer.from(sign() as ArrayBuffer))) return
  } catch {
    // Only RSA-PSS, which is random, can be tied to another digest.
  }
  assumeUnseeded('signs')
}

/** Checks the arguments as Node does, and returns a function that does the work. */
function prepareJob(name: string, Job: JobClass, args: unknown[]): () => JobResult {
  const createJob = () => new Job(binding.kCryptoJobSync, ...args)
  if (name === 'RandomBytesJob') return () => fillBuffer(...(args as Parameters<typeof fillBuffer>))
  if (name === 'SecretKeyGenJob') return () => generateSecretKey(args[0] as number)
  if (UNSEEDED_JOBS.test(name)) assumeUnseeded('generates a key')
  if (name === 'RSACipherJob' && args[0] === binding.kWebCryptoCipherEncrypt) assumeUnseeded('encrypts')
  const job = createJob()
  return () => {
    const result = job.run()
    const hasSigned = name === 'SignJob' && args[0] === binding.kSignJobModeSign && result[0] === undefined
    if (hasSigned) checkSignature(result[1], args, () => createJob().run()[1])
    return result
  }
}

function fillBuffer(target: ArrayBuffer | ArrayBufferView, offset: number, size: number): JobResult {
  const view = ArrayBuffer.isView(target) ? target : new Uint8Array(target)
  fillRandomly(new Uint8Array(view.buffer, view.byteOffset + offset, size))
  return [undefined]
}

function generateSecretKey(bitCount: number): JobResult {
  const handle = new binding.KeyObjectHandle()
  handle.init(binding.kKeyTypeSecret, fillRandomly(new Uint8Array(Math.floor(bitCount / 8))))
  return [undefined, handle]
}

function catchError(run: () => JobResult): JobResult {
  try {
    return run()
  } catch (error) {
    return [error]
  }
}

function createJobClass(name: string, Job: JobClass): object {
  return function SimulatedJob(this: { run: Method; ondone: Method }, mode: number, ...args: unknown[]) {
    if (mode === binding.kCryptoJobSync) {
      this.run = prepareJob(name, Job, args)
    } else if (mode === binding.kCryptoJobAsync) {
      const result = catchError(prepareJob(name, Job, args))
      this.run = () => queueIo(() => this.ondone(...result))
    } else {
      this.run = () => runWebCryptoJob(name, Job, args)
    }
  }
}

/** Later releases of Node 26 have a third mode, in which C++ returns a promise, and builds the result that Web Crypto specifies. */
async function runWebCryptoJob(name: string, Job: JobClass, args: unknown[]): Promise<unknown> {
  const isKeyPair = name.endsWith('KeyPairGenJob')
  // The last arguments describe the `CryptoKey`s, where the synchronous form expects encodings.
  const jobArgs = isKeyPair ? args.slice(0, -4) : args
  // The synchronous form knows Web Crypto's `Ed25519` only as `ed25519`.
  if (name === 'NamedKeyPairGenJob') jobArgs[0] = String(jobArgs[0]).toLowerCase()
  const [cause, value] = catchError(() => prepareJob(name, Job, jobArgs)())
  await new Promise<void>(queueIo)
  if (cause !== undefined)
    throw new DOMException('The operation failed for an operation-specific reason', { name: 'OperationError', cause })
  const { InternalCryptoKey } = requireBuiltin<{ InternalCryptoKey: new (...args: unknown[]) => object }>(
    'internal/crypto/keys',
  )
  if (name === 'SecretKeyGenJob') return new InternalCryptoKey(value, ...args.slice(1))
  if (name === 'KEMDecapsulateJob') return new Uint8Array(value as Buffer).buffer
  if (name === 'KEMEncapsulateJob') {
    const [sharedKey, ciphertext] = (value as Buffer[]).map((bytes) => new Uint8Array(bytes).buffer)
    return { sharedKey, ciphertext }
  }
  if (!isKeyPair) return value
  const [publicHandle, privateHandle] = value as unknown[]
  const [algorithm, publicUsages, privateUsages, isExtractable] = args.slice(-4)
  return {
    publicKey: new InternalCryptoKey(publicHandle, algorithm, publicUsages, true),
    privateKey: new InternalCryptoKey(privateHandle, algorithm, privateUsages, isExtractable),
  }
}
