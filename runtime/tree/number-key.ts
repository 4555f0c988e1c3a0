/** Keys of what is counted. */

/**
 * A number as a key of a tree: keys sort as the numbers count. A dozen digits is what an engine still keeps in one piece
 * of memory when it adds texts, and six what it writes without counting in floating point.
 * @param n a whole number from 0 to 999,999,999,999
 * @throws when there is no key of it
 */
export function numberKey(n: number): string {
  if (!(n >= 0 && n < 1e12)) throw new Error(`${n} is no number from 0 to 999999999999: it has no key`)
  if (n < 1e6) return padded(n, 12)
  const high = Math.floor(n / 1e6)
  return padded(high, 6) + padded(n - high * 1e6, 6)
}

function padded(n: number, width: number): string {
  const digits = `${n}`
  return (ZEROS[width - digits.length] as string) + digits
}
const ZEROS = Array.from({ length: 12 }, (_, length) => '0'.repeat(length))
