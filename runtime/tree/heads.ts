/**
 * Where a key is in a sorted list, found by reading one of the keys. Neighbours begin alike; the head of a key is the
 * four characters in which they begin to differ, as one number. Numbers lie side by side, keys anywhere: in a map of a
 * million, to read a key is to wait for memory, and a search by halves would read five of a list of thirty-two.
 */
export interface Headed {
  readonly keys: readonly string[]
  /** So many characters all keys begin with. */
  readonly skip: number
  /** None, where nobody asked for them: they cost what they are worth only among hundreds of keys. */
  readonly heads: readonly number[]
}
const NONE: readonly number[] = []

export const headless = (keys: readonly string[]): Headed => ({ keys, skip: 0, heads: NONE })

/** @param near what `keys` were, but for the one at a place, which is new */
export function headed(keys: readonly string[], near?: Headed, at = 0): Headed {
  const isInside = near !== undefined && near.heads.length > 0 && at > 0 && at < keys.length - 1
  const skip = isInside ? near.skip : alike(keys)
  const heads =
    near?.skip === skip && near.heads.length === keys.length - 1
      ? near.heads.toSpliced(at, 0, headOf(keys[at] as string, skip))
      : headsOf(keys, skip)
  return { keys, skip, heads }
}
function headsOf(keys: readonly string[], skip: number): readonly number[] {
  const heads: number[] = []
  for (const key of keys) heads.push(headOf(key, skip))
  return heads.slice()
}

/** The place of the last key not above `key`, or the first; anywhere, when `key` does not begin as all others do. */
export function likelyPlace({ keys, skip, heads }: Headed, key: string): number {
  if (heads.length === 0) return childFor(keys, key)
  const head = headOf(key, skip)
  let low = 0
  let high = heads.length
  while (low < high) {
    const middle = (low + high) >> 1
    if ((heads[middle] as number) <= head) low = middle + 1
    else high = middle
  }
  let first = low
  while (first > 0 && heads[first - 1] === head) first--
  return Math.max(0, placeAmong(keys, key, first, low))
}

/** Of the last key not above `key`, from one place to before another; the place before them when all are above. */
export function placeAmong(keys: readonly string[], key: string, from: number, to: number): number {
  let low = from
  let high = to
  while (low < high) {
    const middle = (low + high) >> 1
    if (key < (keys[middle] as string)) high = middle
    else low = middle + 1
  }
  return low - 1
}

/** The first index whose key is not below `key`. */
export function lowerBound(keys: readonly string[], key: string): number {
  let low = 0
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >> 1
    if ((keys[middle] as string) < key) low = middle + 1
    else high = middle
  }
  return low
}
/** The last child whose least key is not above `key`, or the first. */
export const childFor = (keys: readonly string[], key: string): number => placeAmong(keys, key, 1, keys.length)

/** Sorted keys all begin as the first and the last of them do. */
function alike(keys: readonly string[]): number {
  const [first = '', last = ''] = [keys[0], keys.at(-1)]
  if (keys.length < 2) return 0
  let i = 0
  while (i < first.length && first.charCodeAt(i) === last.charCodeAt(i)) i++
  return i
}

/**
 * Seven bits of each: a small whole number, which an engine keeps as it is. Behind its end a key has the least of characters,
 * from the first that is no ASCII on the greatest: whoever shares a head with another is looked at whole.
 */
function headOf(key: string, skip: number): number {
  let head = 0
  let unit = 0
  for (let at = skip; at < skip + 4; at++) {
    if (unit < 127) unit = at < key.length ? Math.min(key.charCodeAt(at), 127) : 0
    head = (head << 7) | unit
  }
  return head
}
