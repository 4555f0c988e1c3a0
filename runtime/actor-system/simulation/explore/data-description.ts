/** Describes a machine's data as text, for the fingerprints of `exploreStateSpace` and of models. */
/* oxlint-disable no-restricted-globals -- `Date` is only a class of users' data here, and the clock is not read. */
import { SortedMap } from '#actor-model/base/sorted-map'
import { ActorReference } from '../../engines/xstate/actor-reference.ts'

export type Reference = object | symbol

/** Decides which references equal only themselves. */
export interface IdentityRules {
  /** Returns the same number for the same prototype, and another for any other. */
  identify(prototype: object): number
  /** Returns what tells a reference from another with the same contents. */
  getLabel(reference: Reference): string
}

/** The classes that keep nothing out of sight. */
const TRANSPARENT_PROTOTYPES: readonly unknown[] = [
  null,
  ...[Object, Array, Map, Set, Date, RegExp, SortedMap, ActorReference].map(({ prototype }) => prototype),
]

/** A function or a class instance may have hidden state, so its contents do not describe it. */
export const isOpaque = (value: Reference): boolean =>
  typeof value !== 'symbol' &&
  !TRANSPARENT_PROTOTYPES.includes(Object.getPrototypeOf(value)) &&
  !(value instanceof Error)

/** The contents of values, and the places that share an object. */
export class DataDescription {
  readonly tokens: string[] = []
  /** The references in the values, numbered in the order of their first appearance. */
  readonly references = new Map<Reference, number>()
  private readonly rules: IdentityRules

  constructor(rules: IdentityRules) {
    this.rules = rules
  }

  write(value: unknown): void {
    const { tokens, references, rules } = this
    if (!isReference(value)) return void tokens.push(formatPrimitive(value))
    if (references.has(value)) return void tokens.push(`@${references.get(value)}`)
    references.set(value, references.size)
    tokens.push(`{${rules.getLabel(value)}`)
    if (typeof value === 'symbol') tokens.push('symbol', formatPrimitive(value.description))
    else if (!isOpaque(value)) {
      const prototype: object | null = Object.getPrototypeOf(value)
      tokens.push(prototype === null ? 'null' : `${rules.identify(prototype)}`)
      for (const part of listParts(value)) this.write(part)
    }
    tokens.push('}')
  }
}

const isReference = (value: unknown): value is Reference =>
  (typeof value === 'object' && value !== null) || typeof value === 'function' || typeof value === 'symbol'

function formatPrimitive(value: unknown): string {
  if (typeof value === 'string') return `"${value.length} ${value}`
  if (typeof value === 'bigint') return `${value}n`
  return Object.is(value, -0) ? '-0' : String(value)
}

/** Lists the keys and values of an object in their order, without calling its own getters. */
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
  return value instanceof Error ? [...readClassGetters(value, Object.getPrototypeOf(value)), ...parts] : parts
}

function listContents(value: object): readonly unknown[] | undefined {
  if (value instanceof Map) return [...value].flat()
  if (value instanceof Set) return [...value]
  if (value instanceof RegExp) return [value.source, value.flags, value.lastIndex]
  return value instanceof Date ? [value.getTime()] : undefined
}

/** Some errors, such as a DOMException, show their fields only through the getters of their class. */
function readClassGetters(error: Error, prototype: object): readonly unknown[] {
  if (prototype === Error.prototype) return []
  const getters = Object.values(Object.getOwnPropertyDescriptors(prototype)).flatMap(({ get }) => get ?? [])
  return [...getters.map((get) => get.call(error)), ...readClassGetters(error, Object.getPrototypeOf(prototype))]
}
