/** Computes identities for a model's snapshots and events, and distinguishes values that have the same JSON. */
import type { EventObject } from 'xstate'
import { fingerprintText } from '#actor-model/base/fingerprint'
import { isJsonData } from '#actor-model/base/plain-data'
import { isMachine } from '#runtime/actor-system/engines/xstate/actor-kind'
import { DataDescription, isOpaque, type Reference } from '#runtime/actor-system/simulation/explore/data-description'

/**
 * Returns a hash that is equal for equal data. Functions, symbols and class instances are compared by identity, so the
 * hash is valid only in this process. Plain objects are compared by value, because sample events may be recreated.
 */
export function fingerprintValue(value: unknown): string {
  const description = new DataDescription({ identify, getLabel: getReferenceLabel })
  description.write(value)
  // Include the fields of class instances, which an action may have mutated. The loop also visits nested instances.
  for (const reference of description.references.keys())
    if (isUserClassInstance(reference)) description.write(Object.entries(reference))
  return fingerprintText(description.tokens.join())
}

function getReferenceLabel(reference: Reference): string {
  if (typeof reference !== 'symbol' && !isOpaque(reference)) return ''
  // Actor references are compared by ID, because a model starts no actor and each `spawn` returns a new object.
  return isActor(reference) ? `actor ${JSON.stringify(Reflect.get(reference, 'id'))}` : `${identify(reference)}`
}

const isActor = (reference: Reference): reference is object =>
  typeof reference === 'object' && 'sessionId' in reference && 'getSnapshot' in reference

const isUserClassInstance = (reference: Reference): reference is object =>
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
 * Returns a function that gives each distinct event a key for recordings. The key is the event's JSON. For an event
 * that JSON cannot represent, a sequence number is appended.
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
