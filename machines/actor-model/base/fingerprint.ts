/** Hashes the descriptions of states, so that a search can recognize those that it has visited. */

/** Marks a value that a machine can read, as opposed to the runtime's own records. */
export class MachineData {
  readonly value: unknown
  constructor(value: unknown) {
    this.value = value
  }
}

/** Hashes a string twice in one pass: with FNV-1a, and with another multiplier. */
export function hashTwice(text: string): { readonly hash: number; readonly check: number } {
  let hash = 0x811c9dc5
  let check = 0x1b873593
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    hash = Math.imul(hash ^ code, 0x01000193)
    check = Math.imul(check ^ (check >>> 15) ^ code, 0x5bd1e995)
  }
  return { hash, check }
}

/** Hashes text into 16 hexadecimal digits. */
export function fingerprintText(text: string): string {
  const { hash, check } = hashTwice(` ${text}`)
  return toHex(hash) + toHex(check)
}

export const toHex = (n: number): string => (n >>> 0).toString(16).padStart(8, '0')
