/** Numeric keys for `SortedMap`. */

/**
 * Zero-pads an integer so that string order matches numeric order.
 *
 * @throws {Error} When `n` is outside the range 0 to 999,999,999,999.
 */
export function toSortableKey(n: number): string {
  if (!(n >= 0 && n < 1e12)) throw new Error(`Key ${n} is out of range: expected 0 to 999999999999`)
  return String(n).padStart(12, '0')
}
