/**
 * Fingerprints states so that two are equal only if no machine or property can tell them apart, even with `===`.
 *
 * An object that a step created is known only through the state, so it is described by its contents and by the places
 * that share it. Any other object may also be held by the test or by a closure, so it equals only itself. To find
 * out which is which, a step is performed twice: only an object that existed before is in both results.
 */
/* oxlint-disable no-restricted-globals -- `Date` is only a class of users' data here, and the clock is not read. */
import type { ActorSystem } from '../actor-system.ts'
import { fingerprintText, MachineData } from '../fingerprint.ts'
import { SortedMap } from '../sorted-map.ts'
import { ActorReference } from '../xstate/actor-reference.ts'
import type { ExplorationTiming } from './choices.ts'
import { normalizeSystem } from './system-fingerprint.ts'

export interface SearchFingerprinter {
  /** @param repeat Performs the step that led to `system` again, and returns the result. */
  compute(system: ActorSystem, timing: ExplorationTiming, repeat: () => ActorSystem): string
  /** The class of an instance whose fields changed during the search. */
  readonly changedClass?: string | undefined
}

type Reference = object | symbol

interface Description {
  readonly tokens: string[]
  /** The references in the machines' data, numbered in the order of their first appearance. */
  readonly references: Map<Reference, number>
}

/** The classes that keep nothing out of sight. */
const TRANSPARENT_PROTOTYPES: readonly unknown[] = [
  null,
  ...[Object, Array, Map, Set, Date, SortedMap, ActorReference].map(({ prototype }) => prototype),
]

/** A function or a class instance may have hidden state, so it equals only itself. */
const isOpaque = (value: Reference): value is object =>
  typeof value !== 'symbol' &&
  !TRANSPARENT_PROTOTYPES.includes(Object.getPrototypeOf(value)) &&
  !(value instanceof Error)

export class ExactFingerprinter implements SearchFingerprinter {
  changedClass: string | undefined
  /** Numbers the references that equal only themselves. */
  private readonly identities = new Map<Reference, number>()
  private readonly createdObjects = new WeakSet<object>()
  private readonly createdSymbols = new Set<symbol>()
  /** The fields of each class instance when it was first seen. An instance cannot be frozen safely. */
  private readonly instanceFields = new Map<object, readonly unknown[]>()

  compute(system: ActorSystem, timing: ExplorationTiming, repeat: () => ActorSystem): string {
    const first = this.describe(system, timing)
    const references = [...first.references.keys()]
    const unseen = references.filter((reference) => !this.isKnown(reference))
    if (unseen.length === 0) return fingerprintText(first.tokens.join())
    const { size } = this.identities
    // A new closure or instance may hold any object of the state.
    if (unseen.some(isOpaque)) for (const reference of references) this.identify(reference)
    else this.classify(unseen, this.describe(repeat(), timing))
    const { tokens } = this.identities.size === size ? first : this.describe(system, timing)
    return fingerprintText(tokens.join())
  }

  private isKnown(reference: Reference): boolean {
    if (this.identities.has(reference)) return true
    return typeof reference === 'symbol' ? this.createdSymbols.has(reference) : this.createdObjects.has(reference)
  }

  private classify(unseen: readonly Reference[], repeated: Description): void {
    for (const reference of unseen) {
      if (repeated.references.has(reference)) this.identify(reference)
      else if (typeof reference === 'symbol') this.createdSymbols.add(reference)
      else this.createdObjects.add(reference)
    }
  }

  private identify(reference: Reference): number {
    const identity = this.identities.get(reference) ?? this.identities.size
    this.identities.set(reference, identity)
    return identity
  }

  private describe(system: ActorSystem, timing: ExplorationTiming): Description {
    const description = { tokens: [], references: new Map() }
    this.writeRecord(normalizeSystem(system, timing), description)
    return description
  }

  /** Writes the runtime's own data, whose identity no machine sees. */
  private writeRecord(value: unknown, description: Description): void {
    const { tokens } = description
    if (value instanceof MachineData) this.writeData(value.value, description)
    else if (typeof value !== 'object' || value === null) tokens.push(formatPrimitive(value))
    else {
      tokens.push('[')
      for (const item of Array.isArray(value) ? value : Object.entries(value)) this.writeRecord(item, description)
      tokens.push(']')
    }
  }

  private writeData(value: unknown, description: Description): void {
    const { tokens, references } = description
    if (!isReference(value)) return void tokens.push(formatPrimitive(value))
    if (references.has(value)) return void tokens.push(`@${references.get(value)}`)
    references.set(value, references.size)
    tokens.push(`{${this.identities.get(value) ?? ''}`)
    if (typeof value === 'symbol') tokens.push('symbol', formatPrimitive(value.description))
    else if (isOpaque(value)) this.detectChange(value)
    else {
      const prototype: object | null = Object.getPrototypeOf(value)
      tokens.push(prototype === null ? 'null' : `${this.identify(prototype)}`)
      for (const part of listParts(value)) this.writeData(part, description)
    }
    tokens.push('}')
  }

  private detectChange(instance: object): void {
    const fields = Object.values(instance)
    const original = this.instanceFields.get(instance) ?? fields
    this.instanceFields.set(instance, original)
    if (fields.length !== original.length || fields.some((field, i) => !Object.is(field, original[i])))
      this.changedClass ??= instance.constructor?.name ?? 'a class'
  }
}

const isReference = (value: unknown): value is Reference =>
  (typeof value === 'object' && value !== null) || typeof value === 'function' || typeof value === 'symbol'

function formatPrimitive(value: unknown): string {
  if (typeof value === 'string') return `"${value.length} ${value}`
  if (typeof value === 'bigint') return `${value}n`
  return Object.is(value, -0) ? '-0' : String(value)
}

/** Lists the keys and values of an object in their order, without calling its getters. */
function listParts(value: object): readonly unknown[] {
  if (value instanceof SortedMap) return value.entries().flat()
  const contents = listContents(value)
  // Freezing adds hidden methods to a Map, Set or Date. An error's stack depends on the search.
  const keys = contents === undefined ? Reflect.ownKeys(value) : Object.keys(value)
  const parts: unknown[] = contents === undefined ? [] : [contents.length, ...contents]
  for (const key of keys) {
    if (key === 'stack' && value instanceof Error) continue
    const { enumerable, get, value: field } = Reflect.getOwnPropertyDescriptor(value, key) ?? {}
    parts.push(key, enumerable, get ?? field)
  }
  return parts
}

function listContents(value: object): readonly unknown[] | undefined {
  if (value instanceof Map) return [...value].flat()
  if (value instanceof Set) return [...value]
  return value instanceof Date ? [value.getTime()] : undefined
}
