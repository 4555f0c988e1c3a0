import crypto from 'node:crypto'
import { promisify } from 'node:util'

const { subtle } = crypto
const data = Buffer.from('data')
const call = (name, ...args) => promisify(crypto[name])(...args)
const describeKey = ({ type, algorithm, usages, extractable }) => console.log(type, algorithm, usages, extractable)

console.log(await call('pbkdf2', 'a', 'b', 2, 8, 'sha1'), await call('scrypt', 'a', 'b', 8, { N: 16 }))
console.log(
  await call('hkdf', 'sha256', 'a', 'b', 'c', 8),
  await call('checkPrime', 7n),
  await subtle.digest('SHA-1', data),
)
const filled = await call('randomFill', new Uint32Array(5).subarray(1), 1, 2)
console.log(Array.from(filled, Boolean), (await call('generateKey', 'aes', { length: 192 })).symmetricKeySize)
const pair = await call('generateKeyPair', 'ed25519', {})
console.log(await call('verify', null, data, pair.publicKey, await call('sign', null, data, pair.privateKey)))

for (const algorithm of [
  { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' },
  { name: 'Ed25519' },
  { name: 'RSA-PSS', modulusLength: 1024, publicExponent: new Uint8Array([1, 0, 1]), hash: 'SHA-256', saltLength: 8 },
  { name: 'HMAC', hash: 'SHA-256' },
]) {
  const key = await subtle.generateKey(algorithm, false, ['sign', 'verify'])
  const { publicKey = key, privateKey = key } = key
  describeKey(publicKey)
  describeKey(privateKey)
  const signature = await subtle.sign(algorithm, privateKey, data)
  for (const signed of [data, data.subarray(1)])
    console.log(await subtle.verify(algorithm, publicKey, signature, signed))
}

const aes = { name: 'AES-GCM', length: 128, iv: new Uint8Array(12) }
const secret = await subtle.generateKey(aes, true, ['encrypt', 'decrypt'])
console.log(await subtle.decrypt(aes, secret, await subtle.encrypt(aes, secret, data)))
await subtle.decrypt(aes, secret, new Uint8Array(20)).catch(({ name, message }) => console.log(name, message))

if (SubtleCrypto.supports('generateKey', 'ML-KEM-768')) {
  const { publicKey, privateKey } = await subtle.generateKey('ML-KEM-768', true, ['encapsulateBits', 'decapsulateBits'])
  const { sharedKey, ciphertext } = await subtle.encapsulateBits('ML-KEM-768', publicKey)
  const received = await subtle.decapsulateBits('ML-KEM-768', privateKey, ciphertext)
  console.log(String(sharedKey), String(received), Buffer.from(sharedKey).equals(Buffer.from(received)))
}
