/** Deterministic, stateless pseudo-random numbers, derived by hashing a seed with labels. */

/**
 * Derives an unsigned 32-bit pseudo-random number. The same seed and labels always give the same number.
 *
 * @example
 * const jitterMs = deriveRandom(delivery.seed, 'jitter', attempt) % 100
 */
export function deriveRandom(seed: number, ...labels: readonly (string | number)[]): number {
  let hash = seed | 0
  for (const label of labels)
    hash = typeof label === 'number' ? mixHashes(hash, label) : mixHashes(hash, hashString(label))
  return hash >>> 0
}

/** Computes the 32-bit FNV-1a hash of a string's UTF-16 code units. */
export function hashString(text: string): number {
  let hash = 0x811c9dc5
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return hash >>> 0
}

/** Mixes two 32-bit numbers into one, with the finalizer of MurmurHash3. */
export function mixHashes(a: number, b: number): number {
  let hash = Math.imul(a ^ Math.imul(b + 0x9e3779b9, 0x85ebca6b), 0xc2b2ae35)
  hash ^= hash >>> 15
  hash = Math.imul(hash, 0x2c1b3c6d)
  return (hash ^ (hash >>> 13)) >>> 0
}

/** The seed of a run for which none is chosen, whatever starts it. */
export const DEFAULT_SEED = 42
