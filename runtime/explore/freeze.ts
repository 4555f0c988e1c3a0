/** Makes the mutation of a context an error. The states of a search share contexts, so it would corrupt them all. */
import type { ActorSystem } from '../actor-system.ts'
import { isXStateSnapshot } from '../xstate/step.ts'

const COLLECTION_MUTATORS = ['add', 'set', 'delete', 'clear']

/** Freezes the plain objects, arrays, maps and sets in the contexts of users' machines. */
export function freezeContexts(system: ActorSystem, frozen: WeakSet<object>): void {
  for (const { snapshot } of system.internals.actors.values())
    if (isXStateSnapshot(snapshot)) freezeDeeply(snapshot.context, frozen)
}

/** Freezes data that a test hands to an actor. The recording keeps it, so a later change would alter the past. */
export function freezePayload<T>(payload: T): T {
  freezeDeeply(payload, new WeakSet())
  return payload
}

function freezeDeeply(value: unknown, frozen: WeakSet<object>): void {
  if (typeof value !== 'object' || value === null || frozen.has(value)) return
  frozen.add(value)
  const isCollection = value instanceof Map || value instanceof Set
  if (!isCollection && !Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return
  if (isCollection)
    for (const name of COLLECTION_MUTATORS) Reflect.defineProperty(value, name, { value: rejectMutation })
  Object.freeze(value)
  for (const item of isCollection ? value.values() : Object.values(value)) freezeDeeply(item, frozen)
}

function rejectMutation(): never {
  throw new TypeError('a Map or Set in a context is read-only; assign a changed copy')
}
