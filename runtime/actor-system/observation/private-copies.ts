/**
 * Copies what a test receives from actors whose steps other runs share. Their contexts and messages are not frozen,
 * because that would slow every step, so an edit would otherwise reach those runs.
 */
import { isPlainData } from '#actor-model/base/plain-data'
import type { ActorSnapshot } from '../engines/logic.ts'
import type { StepCache } from '../engines/step-cache.ts'

export class PrivateCopies {
  readonly cache: StepCache
  /** A part that a step has not changed keeps its copy, so that it can still be compared with `===`. */
  private readonly copies = new WeakMap<object, object>()

  constructor(cache: StepCache) {
    this.cache = cache
  }

  /** Copies the arrays, maps, sets and plain objects in a value, unless they are frozen. */
  get<T>(value: T): T {
    if (typeof value !== 'object' || value === null) return value
    return (this.copies.get(value) ?? this.copy(value)) as T
  }

  /** Copies only the context. The rest of a snapshot belongs to the machine. */
  getSnapshot(snapshot: ActorSnapshot): ActorSnapshot {
    const known = this.copies.get(snapshot) as ActorSnapshot | undefined
    return known ?? this.remember(snapshot, { ...snapshot, context: this.get(snapshot.context) })
  }

  private copy(value: object): object {
    if (value instanceof Map) {
      const map = this.remember(value, new Map())
      for (const [key, item] of value) map.set(key, this.get(item))
      return map
    }
    if (value instanceof Set) {
      const set = this.remember(value, new Set())
      for (const item of value) set.add(this.get(item))
      return set
    }
    if (!isPlainData(value)) {
      // An instance of a class, such as a `SortedMap`, cannot be copied, but its methods return shared values.
      this.cache.close()
      return value
    }
    if (Object.isFrozen(value)) return value
    const copy = this.remember(value, (Array.isArray(value) ? [...value] : { ...value }) as Record<string, unknown>)
    for (const [key, part] of Object.entries(copy)) copy[key] = this.get(part)
    return copy
  }

  /** A copy is remembered before it is filled, because data may contain itself. */
  private remember<T extends object>(original: object, copy: T): T {
    this.copies.set(original, copy)
    return copy
  }
}
