/** Tells the snapshots and events of a model apart. Two values that merely print alike are different. */
import type { EventObject } from 'xstate'
import { fingerprintText } from '#runtime/fingerprint'
import { SortedMap } from '#runtime/sorted-map'

/**
 * Equal for equal data. A function, symbol or class instance equals only itself, so the result is valid only in this
 * process. The fingerprint of `exploreStateSpace` does not apply: it needs an actor system, and tells copies apart.
 */
export const fingerprintValue = (value: unknown): string => fingerprintText(describeValue(value, []))

function describeValue(value: unknown, ancestors: readonly unknown[]): string {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'function' || typeof value === 'symbol') return identify(value)
  if (typeof value !== 'object' || value === null) return `${typeof value} ${Object.is(value, -0) ? '-0' : value}`
  if (ancestors.includes(value)) return `ancestor ${ancestors.indexOf(value)}`
  // A model starts no actor, so a reference is only its ID, although each `spawn` creates another object.
  if ('sessionId' in value && 'getSnapshot' in value) return `actor ${JSON.stringify(Reflect.get(value, 'id'))}`
  const path = [...ancestors, value]
  const describe = (items: readonly unknown[]): string => `[${items.map((item) => describeValue(item, path))}]`
  const contents = listContents(value)
  const type = identify(contents === undefined ? value : (Object.getPrototypeOf(value) ?? Object.prototype))
  const fields = value instanceof SortedMap ? [] : Object.entries(value).flat()
  return type + describe(contents ?? []) + describe(fields)
}

/** Lists what an object holds besides its fields. Returns undefined if that may be hidden. */
function listContents(value: object): readonly unknown[] | undefined {
  if (isPlainObject(value)) return []
  if (Array.isArray(value)) return [value.length]
  if (value instanceof Map || value instanceof Set) return [...value]
  if (value instanceof SortedMap) return value.entries()
  if (value instanceof RegExp) return [String(value)]
  if (value instanceof Error) return [value.message, value.cause]
  return Object.prototype.toString.call(value) === '[object Date]' ? [Number(value)] : undefined
}

const objectIds = new WeakMap<object, number>()
const symbolIds = new Map<symbol, number>()
let idCount = 0

function identify(reference: object | symbol): string {
  const ids: { get(key: unknown): number | undefined; set(key: unknown, id: number): unknown } =
    typeof reference === 'symbol' ? symbolIds : objectIds
  if (ids.get(reference) === undefined) ids.set(reference, idCount++)
  return `#${ids.get(reference)}`
}

/** Like `JSON.stringify`, but it also shows Maps, Sets, regular expressions, bigints, infinities and NaN. */
export const formatValue = (value: unknown): string =>
  JSON.stringify(value, (_, item: unknown) => {
    if (item instanceof Map) return { Map: [...item] }
    if (item instanceof Set) return { Set: [...item] }
    if (typeof item === 'bigint') return `${item}n`
    return item instanceof RegExp || (typeof item === 'number' && !Number.isFinite(item)) ? String(item) : item
  })

/**
 * Returns a function that gives each distinct event a key that a recording can store: its JSON. If JSON cannot express
 * the event, its number among those that print alike follows.
 */
export function createEventKeys(): (event: EventObject) => string {
  const fingerprintsByText = new Map<string, string[]>()
  return (event) => {
    const text = formatValue(event)
    if (isJsonData(event)) return text
    const fingerprint = fingerprintValue(event)
    const known = fingerprintsByText.get(text) ?? []
    fingerprintsByText.set(text, known)
    if (!known.includes(fingerprint)) known.push(fingerprint)
    return `${text} #${known.indexOf(fingerprint) + 1}`
  }
}

export function isJsonData(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0)
  if (typeof value !== 'object' || value === null) return value === null || ['string', 'boolean'].includes(typeof value)
  if (Array.isArray(value)) return [...value].every(isJsonData)
  return isPlainObject(value) && Object.values(value).every(isJsonData)
}

const isPlainObject = (value: object): boolean => [null, Object.prototype].includes(Object.getPrototypeOf(value))
