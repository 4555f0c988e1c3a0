/** Searches a text for many strings in one pass, as the Rabin-Karp algorithm does. */

/** The number of leading characters by which a string is indexed. Shorter strings are ignored. */
export const MIN_INDEXED_LENGTH = 4
const BITS_PER_CHARACTER = 4
const HASH_COUNT = 1 << (MIN_INDEXED_LENGTH * BITS_PER_CHARACTER)

/** A range of a text, without its end. */
export interface TextRange {
  readonly start: number
  readonly end: number
}

/** Each step shifts the oldest character out, so the hash covers the last `MIN_INDEXED_LENGTH` characters. */
const rollHash = (hash: number, code: number): number => ((hash << BITS_PER_CHARACTER) ^ code) & (HASH_COUNT - 1)

export class SubstringIndex {
  private readonly strings = new Set<string>()
  /** Many strings can share a prefix, as encoded ones do, so a search tries each length instead of each string. */
  private readonly lengthsByPrefix = new Map<string, Set<number>>()
  /** Marks the hashes of the prefixes, which rules out most positions of a text without a lookup. */
  private readonly hashes = new Uint8Array(HASH_COUNT)

  get all(): ReadonlySet<string> {
    return this.strings
  }

  add(string: string): void {
    if (string.length < MIN_INDEXED_LENGTH || this.strings.has(string)) return
    this.strings.add(string)
    const prefix = string.slice(0, MIN_INDEXED_LENGTH)
    const lengths = this.lengthsByPrefix.get(prefix) ?? new Set()
    this.lengthsByPrefix.set(prefix, lengths.add(string.length))
    let hash = 0
    for (let i = 0; i < prefix.length; i++) hash = rollHash(hash, prefix.charCodeAt(i))
    this.hashes[hash] = 1
  }

  /** Returns every occurrence of every string, including those that overlap, in the order of their starts. */
  find(text: string): TextRange[] {
    const ranges: TextRange[] = []
    if (this.strings.size === 0) return ranges
    const { hashes } = this
    let hash = 0
    for (let i = 0; i < text.length; i++) {
      hash = rollHash(hash, text.charCodeAt(i))
      if (hashes[hash] === 0) continue
      const start = i + 1 - MIN_INDEXED_LENGTH
      for (const length of this.lengthsByPrefix.get(text.slice(start, i + 1)) ?? []) {
        const end = start + length
        if (end <= text.length && this.strings.has(text.slice(start, end))) ranges.push({ start, end })
      }
    }
    return ranges
  }
}
