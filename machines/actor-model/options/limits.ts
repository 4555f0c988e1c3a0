/** The limits on input. docs/reference/limits.md has the same table, and a test compares the two. */

interface Limit {
  /** The first column of the table in the docs. A refusal names the limit by it. */
  readonly name: string
  readonly max: number
  /** Set if `max` counts bytes. */
  readonly isSize?: true
}

const MIB = 2 ** 20

export const LIMITS = {
  fileSize: { name: 'size of a file', max: 50 * MIB, isSize: true },
  // The YAML parser needs up to 2 kB for each entry of a document, and the heap of Node.js has 4 GB.
  fileEntries: { name: 'entries in a file', max: 2_000_000 },
  totalSize: { name: 'size of all manifests', max: 200 * MIB, isSize: true },
  totalEntries: { name: 'entries in all manifests', max: 5_000_000 },
  totalObjects: { name: 'objects in all manifests', max: 50_000 },
  storedObjects: { name: 'objects of one kind in a cluster', max: 50_000 },
  nesting: { name: 'levels of nesting', max: 256 },
  // go-yaml limits each document alone, and counts no characters.
  aliasedValues: { name: 'values that aliases repeat', max: 2_000_000 },
  aliasedSize: { name: 'size of the text that aliases repeat', max: 30 * MIB, isSize: true },
  // A string of V8 holds just under 512 MiB, so no release can have written a larger file.
  recordingSize: { name: 'size of a recording', max: 512 * MIB, isSize: true },
  tokenSize: { name: 'size of an unpacked token', max: 256 * MIB, isSize: true },
  tokenEntries: { name: 'entries in a token', max: 20_000_000 },
  seeds: { name: 'seeds of a search', max: 10_000_000 },
  arrows: { name: 'arrows in a drawing', max: 400 },
} as const satisfies Record<string, Limit>

/** Returns the value of a limit as the docs write it, such as `50 MiB` or `2,000,000`. */
const formatLimit = ({ max, isSize }: Limit): string =>
  isSize ? `${max / MIB} MiB` : String(max).replace(/\B(?=(\d{3})+$)/g, ',')

/**
 * Returns the text of a refusal, which follows the name of the input.
 *
 * @param advice What to do, as a sentence.
 */
export const describeExceededLimit = (limit: Limit, advice: string): string =>
  `exceeds the limit on the ${limit.isSize ? '' : 'number of '}${limit.name}, which is ${formatLimit(limit)}. ${advice} See docs/reference/limits.md.`
