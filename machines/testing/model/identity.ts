/** Tells the snapshots and events of a model apart. Two values that merely print alike are different. */
import type { EventObject } from 'xstate'
import { EXACT_FINGERPRINT_RULES, StateFingerprinter } from '#runtime/fingerprint'

const fingerprinter = /* @__PURE__ */ new StateFingerprinter(EXACT_FINGERPRINT_RULES)

/** Equal for equal data. A function or a class instance equals only itself, so it is valid only in this process. */
export const fingerprintValue = (value: unknown): string => fingerprinter.compute([replaceActors(value)], 0)

/** A model starts no actor, so the ID is all there is to a reference, although each `spawn` creates another object. */
function replaceActors(value: unknown, ancestors: readonly unknown[] = []): unknown {
  if (typeof value !== 'object' || value === null || ancestors.includes(value)) return value
  if ('sessionId' in value && 'getSnapshot' in value) return { 'xstate.actor': Reflect.get(value, 'id') }
  const replace = (item: unknown): unknown => replaceActors(item, [...ancestors, value])
  if (Array.isArray(value)) return value.map(replace)
  if (value.constructor === Set) return new Set([...(value as Set<unknown>)].map(replace))
  if (value.constructor === Map)
    return new Map([...(value as Map<unknown, unknown>)].map(([key, item]) => [replace(key), replace(item)]))
  if (!isPlainObject(value)) return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, replace(item)]))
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
