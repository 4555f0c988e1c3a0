/** Generates name suffixes, UIDs and name-safe hashes as Kubernetes does. */
import { deriveRandom } from '#actor-model/contract'

/**
 * The alphabet omits vowels and digits that resemble them, so that names cannot spell words
 * (k8s.io/apimachinery/pkg/util/rand).
 */
const SAFE_ALPHANUMS = 'bcdfghjklmnpqrstvwxz2456789'

/** Derives the five-character `generateName` suffix from a random 32-bit number (`rand.String`). */
export function generateNameSuffix(random: number): string {
  let rest = random >>> 0
  let text = ''
  for (let i = 0; i < 5; i++) {
    text += SAFE_ALPHANUMS[rest % SAFE_ALPHANUMS.length]
    rest = Math.floor(rest / SAFE_ALPHANUMS.length)
  }
  return text
}

/** A longer `generateName` prefix is truncated to leave room for the suffix (`names.SimpleNameGenerator`). */
const MAX_BASE_LENGTH = 63 - 5
export const generateObjectName = (base: string, random: number): string =>
  [base.slice(0, MAX_BASE_LENGTH), generateNameSuffix(random)].join('')

/** Derives a version 4 UUID deterministically from the seed and labels. */
export function generateUid(seed: number, ...labels: readonly (string | number)[]): string {
  const random = deriveRandom(seed, ...labels, 'uid')
  const [a, b, c, d] = [
    deriveRandom(random, 0),
    deriveRandom(random, 1),
    deriveRandom(random, 2),
    deriveRandom(random, 3),
  ]
  const versioned = (b & 0xffff0fff) | 0x4000
  const variant = (c & 0x3fffffff) | 0x80000000
  // `join` produces a flat string, which saves memory because every object has a UID.
  return [
    toHex16(a >>> 16) + toHex16(a),
    toHex16(versioned >>> 16),
    toHex16(versioned),
    toHex16(variant >>> 16),
    toHex16(variant) + toHex16(d >>> 16) + toHex16(d),
  ].join('-')
}
const toHex16 = (n: number): string => `${HEX[(n >>> 8) & 0xff]}${HEX[n & 0xff]}`
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'))

/** Maps each character to one that is safe in an object name (`rand.SafeEncodeString`). */
export function safeEncodeString(text: string): string {
  let encoded = ''
  for (let i = 0; i < text.length; i++) encoded += SAFE_ALPHANUMS[text.charCodeAt(i) % SAFE_ALPHANUMS.length]
  return encoded
}
