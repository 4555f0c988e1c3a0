/** JSON Web Tokens (RFC 7519) signed with HMAC-SHA-256. The algorithm that a token's header names is never consulted. */
import { equalBytes } from '@noble/curves/utils.js'
import { hmac } from '@noble/hashes/hmac.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { utf8ToBytes } from '@noble/hashes/utils.js'
import { base64urlnopad } from '@scure/base'
import { tryCall } from '#actor-model/base/try-call'

export type JwtClaims = Readonly<Record<string, unknown>>

const encodeJson = (value: unknown): string => base64urlnopad.encode(utf8ToBytes(JSON.stringify(value)))
const appendSignature = (content: string, key: Uint8Array): string =>
  `${content}.${base64urlnopad.encode(hmac(sha256, key, utf8ToBytes(content)))}`

/** Returns the header and payload of a token, without its signature. */
export const getJwtSignedContent = (token: string): string => token.split('.', 2).join('.')

export const signJwt = (claims: JwtClaims, key: Uint8Array): string =>
  appendSignature(`${encodeJson({ alg: 'HS256', kid: 'orrery' })}.${encodeJson(claims)}`, key)

/** Signs a token's content with another key. It does not verify the existing signature. */
export const replaceJwtSignature = (token: string, key: Uint8Array): string =>
  appendSignature(getJwtSignedContent(token), key)

/** Checks the signature in constant time. */
export const isJwtSignedWith = (token: string, key: Uint8Array): boolean =>
  equalBytes(utf8ToBytes(token), utf8ToBytes(replaceJwtSignature(token, key)))

/** Returns the claims without verifying them, or undefined when the token is malformed. */
export function decodeJwtClaims(token: string): JwtClaims | undefined {
  const payload = token.split('.')[1] ?? ''
  const claims: unknown = tryCall(() => JSON.parse(new TextDecoder().decode(base64urlnopad.decode(payload))))
  return typeof claims === 'object' && claims !== null ? (claims as JwtClaims) : undefined
}
