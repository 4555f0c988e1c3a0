/**
 * What is worked out of an object once, as long as it lives: objects are frozen, so it would come out the same again.
 * Mostly the same one is asked about several times in a row: the last is not even looked for.
 */
export function oncePer<K extends object, V>(work: (object: K) => V): (object: K) => V {
  const known = new WeakMap<K, V>()
  let last: K | undefined
  let made: V | undefined
  return (object) => {
    if (object === last) return made as V
    const before = known.get(object)
    made = before === undefined ? work(object) : before
    if (before === undefined) known.set(object, made)
    last = object
    return made
  }
}
