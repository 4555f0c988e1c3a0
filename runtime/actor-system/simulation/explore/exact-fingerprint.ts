/**
 * Fingerprints states so that two are equal only if no machine or property can tell them apart, even with `===`.
 *
 * An object that a step created is known only through the state, so it is described by its contents and by the places
 * that share it. Any other object may also be held by the test or by a closure, so it equals only itself. To find
 * out which is which, a step is performed twice: only an object that existed before is in both results.
 */

import { fingerprintText, MachineData } from '#actor-model/base/fingerprint'
import type { ActorSystem } from '../../actor-system.ts'
import { DataDescription, isOpaque, type Reference } from './data-description.ts'
import { normalizeSystem } from './system-fingerprint.ts'

export interface SearchFingerprinter {
  /** @param repeat Performs the step that led to `system` again, and returns the result. */
  compute(system: ActorSystem, repeat: () => ActorSystem): string
  /** The class of an instance whose fields changed during the search. */
  readonly changedClass?: string | undefined
}

export class ExactFingerprinter implements SearchFingerprinter {
  changedClass: string | undefined
  /** Numbers the references that equal only themselves. */
  private readonly identities = new Map<Reference, number>()
  private readonly createdObjects = new WeakSet<object>()
  private readonly createdSymbols = new Set<symbol>()
  /** The fields of each class instance when it was first seen. An instance cannot be frozen safely. */
  private readonly instanceFields = new Map<Reference, readonly unknown[]>()

  compute(system: ActorSystem, repeat: () => ActorSystem): string {
    const first = this.describe(system)
    const references = [...first.references.keys()]
    for (const reference of references) if (isOpaque(reference)) this.detectChange(reference)
    const unseen = references.filter((reference) => !this.isKnown(reference))
    if (unseen.length === 0) return fingerprintText(first.tokens.join())
    const { size } = this.identities
    // A new closure or instance may hold any object of the state.
    if (unseen.some(isOpaque)) for (const reference of references) this.identify(reference)
    else this.classify(unseen, this.describe(repeat()))
    const { tokens } = this.identities.size === size ? first : this.describe(system)
    return fingerprintText(tokens.join())
  }

  private isKnown(reference: Reference): boolean {
    if (this.identities.has(reference)) return true
    return typeof reference === 'symbol' ? this.createdSymbols.has(reference) : this.createdObjects.has(reference)
  }

  private classify(unseen: readonly Reference[], repeated: DataDescription): void {
    for (const reference of unseen) {
      if (repeated.references.has(reference)) this.identify(reference)
      else if (typeof reference === 'symbol') this.createdSymbols.add(reference)
      else this.createdObjects.add(reference)
    }
  }

  private identify(reference: Reference): number {
    return this.identities.getOrInsert(reference, this.identities.size)
  }

  private describe(system: ActorSystem): DataDescription {
    const description = new DataDescription({
      identify: (prototype) => this.identify(prototype),
      getLabel: (reference) => `${this.identities.get(reference) ?? ''}`,
    })
    writeRecord(normalizeSystem(system), description)
    return description
  }

  private detectChange(instance: Reference): void {
    const fields = Object.values(instance)
    const original = this.instanceFields.getOrInsert(instance, fields)
    if (fields.length !== original.length || fields.some((field, i) => !Object.is(field, original[i])))
      this.changedClass ??= instance.constructor?.name ?? 'a class'
  }
}

/** Writes the runtime's own data, whose identity no machine sees. */
function writeRecord(value: unknown, description: DataDescription): void {
  if (value instanceof MachineData) description.write(value.value)
  else if (typeof value !== 'object' || value === null) description.write(value)
  else {
    description.tokens.push('[')
    for (const item of Array.isArray(value) ? value : Object.entries(value)) writeRecord(item, description)
    description.tokens.push(']')
  }
}
