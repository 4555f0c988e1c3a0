/** Tells the snapshots and events of a model apart. Two values that merely print alike are different. */
import type { EventObject } from 'xstate'
import { DataDescription, isOpaque, type Reference } from '#runtime/explore/data-description'
import { fingerprintText } from '#runtime/fingerprint'
import { hasPlainPrototype } from '#runtime/plain-data'
import { isMachine } from '#runtime/xstate/actor-kind'

/**
 * Equal for equal data. A function, symbol or class instance equals only itself, so the result is valid only in this
 * process. Unlike in `exploreStateSpace`, a constant equals its copy, because sample events may be created anew.
 */
export function fingerprintValue(value: unknown): string {
  const description = new DataDescription({ identify, getLabel })
  description.write(value)
  // An action may have changed an instance in place. The loop also visits the references that it adds.
  for (const reference of description.references.keys())
    if (isUserInstance(reference)) description.write(Object.entries(reference))
  return fingerprintText(description.tokens.join())
}

function getLabel(reference: Reference): string {
  if (typeof reference !== 'symbol' && !isOpaque(reference)) return ''
  // A model starts no actor, so a reference is only its ID, although each `spawn` creates another object.
  return isActor(reference) ? `actor ${JSON.stringify(Reflect.get(reference, 'id'))}` : `${identify(reference)}`
}

const isActor = (reference: Reference): reference is object =>
  typeof reference === 'object' && 'sessionId' in reference && 'getSnapshot' in reference

const isUserInstance = (reference: Reference): reference is object =>
  typeof reference === 'object' && isOpaque(reference) && !isMachine(reference) && !isActor(reference)

const objectIds = new WeakMap<object, number>()
const symbolIds = new Map<symbol, number>()
let idCount = 0

function identify(reference: Reference): number {
  const ids: { get(key: unknown): number | undefined; set(key: unknown, id: number): unknown } =
    typeof reference === 'symbol' ? symbolIds : objectIds
  const id = ids.get(reference) ?? idCount++
  ids.set(reference, id)
  return id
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
  const fieldCount = Reflect.ownKeys(value).length
  if (Array.isArray(value)) return fieldCount === value.length + 1 && [...value].every(isJsonData)
  const values = Object.values(value)
  return hasPlainPrototype(value) && values.length === fieldCount && values.every(isJsonData)
}
