/**
 * Access to records whose keys come from users. Plain indexing is wrong for them: `labels['constructor']` finds a
 * function inherited from `Object.prototype`, and `data['__proto__'] = value` replaces the prototype.
 */

/** Returns the record's own value for `key`, or undefined if the record or the key is absent. */
export function getOwnProperty<V>(record: Readonly<Record<string, V>> | null | undefined, key: string): V | undefined {
  const value = record?.[key]
  // Everything inherited from Object.prototype is a function, except `__proto__`, so most reads need one lookup.
  if (typeof value !== 'function' && key !== '__proto__') return value
  return record && Object.hasOwn(record, key) ? value : undefined
}

/** Sets an own, enumerable property, even if `key` is `__proto__`. */
export function setOwnProperty<V>(record: Record<string, V>, key: string, value: NoInfer<V>): void {
  if (key !== '__proto__') record[key] = value
  else Object.defineProperty(record, key, { value, enumerable: true, writable: true, configurable: true })
}
