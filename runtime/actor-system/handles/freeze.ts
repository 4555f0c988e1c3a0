/** Makes the mutation of a context an error. Forks and the states of a search share contexts, so it would corrupt them all. */
/* oxlint-disable no-restricted-globals -- `Date` is only a class of users' data here, and the clock is not read. */

import { hasPlainPrototype } from '#actor-model/base/plain-data'
import type { ActorSystem } from '../actor-system.ts'
import { mapNestedObjects } from '../engines/xstate/actor-reference.ts'
import { isXStateSnapshot } from '../engines/xstate/snapshot.ts'

const COLLECTION_MUTATORS = ['add', 'set', 'delete', 'clear']
const DATE_MUTATORS = Object.getOwnPropertyNames(Date.prototype).filter((name) => name.startsWith('set'))

/** Freezes the plain objects, arrays, maps, sets and dates in the contexts of users' machines. */
export function freezeContexts(system: ActorSystem, frozen = new WeakSet<object>()): void {
  for (const { snapshot } of system.internals.actors.values())
    if (isXStateSnapshot(snapshot)) freezeDeeply(snapshot.context, frozen)
}

/**
 * Freezes data that a test hands to an actor. The recording keeps it, so a later change would alter the past. Binary
 * data cannot be frozen, and is copied. A nested object with methods, such as a fake, is no data, and is left as it is.
 */
export function freezePayload<T>(payload: T): T {
  const copy = mapNestedObjects(payload, copyBinaryData)
  freezeDeeply(copy, new WeakSet(), (value) => value !== copy && hasMethods(value))
  return copy
}

const hasMethods = (value: object): boolean => Object.values(value).some((field) => typeof field === 'function')

function copyBinaryData(value: object): object | undefined {
  if (value instanceof ArrayBuffer) return value.slice(0)
  if (value instanceof DataView) return new DataView(value.buffer.slice(0), value.byteOffset, value.byteLength)
  // The `slice` of all typed arrays copies, but a Buffer overrides it with one that does not.
  return ArrayBuffer.isView(value) ? Uint8Array.prototype.slice.call(value) : undefined
}

/** @param frozen The objects to skip. Each visited object is added. */
export function freezeDeeply(value: unknown, frozen: WeakSet<object>, isExempt?: (value: object) => boolean): void {
  if (typeof value !== 'object' || value === null || frozen.has(value) || isExempt?.(value)) return
  frozen.add(value)
  const isCollection = value instanceof Map || value instanceof Set
  const mutators = isCollection ? COLLECTION_MUTATORS : value instanceof Date ? DATE_MUTATORS : []
  const isPlain = Array.isArray(value) || hasPlainPrototype(value)
  if (!isPlain && mutators.length === 0) return
  for (const name of mutators) Reflect.defineProperty(value, name, { value: rejectMutation })
  Object.freeze(value)
  for (const item of isCollection ? value : Object.values(value)) freezeDeeply(item, frozen, isExempt)
}

function rejectMutation(): never {
  throw new TypeError('a Map, Set or Date that an actor holds is read-only; make a copy, and change the copy')
}
