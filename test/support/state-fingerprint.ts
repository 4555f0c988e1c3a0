/**
 * Hashes simulation state so that equivalent states get the same fingerprint. Random names (UIDs, generated names, call
 * IDs) are compared up to consistent renaming, revisions by their order, and timestamps by their age.
 *
 * Each large immutable object is traversed once. Its shape is cached as a hash with placeholders, and only the placeholders
 * are evaluated again.
 */

import { hashTwice, MachineData, toHex } from '#actor-model/base/fingerprint'
import { hasPlainPrototype } from '#actor-model/base/plain-data'
import { SortedMap } from '#actor-model/base/sorted-map'
import { hashString, mixHashes } from '#actor-model/contract'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { normalizeSystem } from '#runtime/actor-system/simulation/explore/system-fingerprint'

/** Defines which values are normalized before state is fingerprinted. */
export interface StateFingerprintRules {
  /** Matches randomly generated names inside a string. Must have the `g` flag. */
  readonly names: RegExp | undefined
  /**
   * Classifies a field as a revision (compared by order), a timestamp in ms (compared by age), a random name or a plain
   * value.
   */
  classifyField(field: string, value: unknown): 'revision' | 'timestamp' | 'name' | 'plain'
}

/** The rules for the runtime's fields: call and stream IDs are names, and `at` and `…At` are timestamps. */
export const DEFAULT_STATE_FINGERPRINT_RULES: StateFingerprintRules = {
  names: undefined,
  classifyField: (field, value) => {
    if (typeof value !== 'number') return 'plain'
    if (field === 'call' || field === 'stream' || field === 'number') return 'name'
    return field === 'at' || field.endsWith('At') ? 'timestamp' : 'plain'
  },
}

interface Placeholder {
  readonly kind: 'revision' | 'timestamp' | 'name'
  readonly value: string | number
}
interface Shape {
  readonly hash: number
  readonly check: number
  /** The number of values in the object, at all depths. */
  readonly size: number
  readonly placeholders: readonly Placeholder[]
}

/** Caching a smaller object costs more than hashing it again, because most are temporary. */
const MIN_CACHED_SIZE = 24

/** Computes state fingerprints under one set of rules, caching the shape of each large object. */
export class StateFingerprinter {
  private readonly rules: StateFingerprintRules
  private readonly shapeCache = new WeakMap<object, Shape>()
  /** The objects that are being traversed. */
  private readonly ancestors: object[] = []
  private identityCount = 0

  constructor(rules: StateFingerprintRules = DEFAULT_STATE_FINGERPRINT_RULES) {
    this.rules = rules
  }

  /**
   * Returns the fingerprint of `values` as 16 hexadecimal digits.
   *
   * @param now The time in ms from which the ages of timestamps are measured.
   */
  compute(values: readonly unknown[], now: number): string {
    const shapes = values.map((value) => this.shape('', value))
    const normalized = normalizePlaceholders(
      shapes.flatMap(({ placeholders }) => placeholders),
      now,
    )
    const hash = shapes.reduce((sum, shape) => mixHashes(sum, shape.hash), 1)
    const check = shapes.reduce((sum, shape) => mixHashes(sum ^ 0x5bd1e995, shape.check), 2)
    return toHex(mixHashes(hash, hashString(normalized))) + toHex(mixHashes(check, hashString(`~${normalized}`)))
  }

  private shape(field: string, value: unknown): Shape {
    if (value instanceof MachineData) return this.shape(field, value.value)
    if ((typeof value === 'object' && value !== null) || typeof value === 'function') return this.cachedShape(value)
    const kind = this.rules.classifyField(field, value)
    if (kind !== 'plain' && (typeof value === 'string' || typeof value === 'number'))
      return { hash: 11, check: 12, size: 1, placeholders: [{ kind, value }] }
    if (typeof value === 'string') return this.stringShape(value)
    return leafShape(String(value), typeof value)
  }

  private stringShape(value: string): Shape {
    const { names } = this.rules
    if (names === undefined) return leafShape(value)
    const matches = value.match(names)
    if (matches === null) return leafShape(value)
    const { hash, check } = leafShape(value.replace(names, '\u0000'))
    return { hash, check, size: 1, placeholders: matches.map((name) => ({ kind: 'name', value: name })) }
  }

  private cachedShape(value: object): Shape {
    const cached = this.shapeCache.get(value)
    if (cached !== undefined) return cached
    // An object that refers to itself, or whose state cannot be read, equals only itself.
    const needsIdentity = this.ancestors.includes(value) || isOpaque(value)
    const shape = needsIdentity ? leafShape(`${this.identityCount++}`, 'identity') : this.objectShape(value)
    if (needsIdentity || shape.size >= MIN_CACHED_SIZE) this.shapeCache.set(value, shape)
    return shape
  }

  private objectShape(value: object): Shape {
    const placeholders: Placeholder[] = []
    let hash = Array.isArray(value) ? 21 : 22
    let check = hash
    let size = 1
    this.ancestors.push(value)
    for (const [field, item] of canonicalEntries(value)) {
      const key = this.stringShape(field)
      const part = this.shape(field, item)
      hash = mixHashes(mixHashes(hash, key.hash), part.hash)
      check = mixHashes(mixHashes(check ^ 0x9e3779b1, key.check), part.check)
      size += part.size
      for (const placeholder of key.placeholders) placeholders.push(placeholder)
      for (const placeholder of part.placeholders) placeholders.push(placeholder)
    }
    this.ancestors.pop()
    return { hash, check, size, placeholders }
  }
}

type Entries = readonly (readonly [string, unknown])[]

function canonicalEntries(value: object): Entries {
  if (value instanceof SortedMap) return value.entries()
  if (isDate(value)) return [['', value.getTime()]]
  if (isCollection(value)) return [...value].map((part) => ['', part])
  const keys = value instanceof Error ? [...Object.keys(value), 'message'] : Object.keys(value)
  const entries: [string, unknown][] = []
  for (const key of keys.sort()) {
    const part: unknown = Reflect.get(value, key)
    if ((part instanceof MachineData ? part.value : part) !== undefined) entries.push([key, part])
  }
  return entries
}

const isDate = (value: object): value is { getTime(): number } =>
  Object.prototype.toString.call(value) === '[object Date]'

const isCollection = (value: object): value is Iterable<unknown> =>
  Array.isArray(value) || value instanceof Map || value instanceof Set

const isBuiltIn = (value: object): boolean => isCollection(value) || isDate(value) || value instanceof Error

/** Closures, and class instances without public fields, keep their state out of sight. */
function isOpaque(value: object): boolean {
  if (typeof value === 'function') return true
  return !hasPlainPrototype(value) && !isBuiltIn(value) && Object.keys(value).length === 0
}

const NO_PLACEHOLDERS: readonly Placeholder[] = []

function leafShape(value: string, type = ''): Shape {
  const { hash, check } = hashTwice(`${type} ${value}`)
  return { hash, check, size: 1, placeholders: NO_PLACEHOLDERS }
}

/** Replaces names with their order of first appearance, revisions with their rank, and timestamps with their age. */
function normalizePlaceholders(placeholders: readonly Placeholder[], now: number): string {
  const names = new Map<string | number, number>()
  const revisions = new Set(placeholders.filter(({ kind }) => kind === 'revision').map(({ value }) => Number(value)))
  const ranks = new Map([...revisions].sort((a, b) => a - b).map((revision, i) => [revision, i]))
  const tokens = placeholders.map(({ kind, value }) => {
    if (kind === 'revision') return `r${ranks.get(Number(value))}`
    // A non-numeric timestamp has no known age, so it is used verbatim.
    if (kind === 'timestamp') return Number.isNaN(Number(value)) ? `t${value}` : `t${now - Number(value)}`
    if (!names.has(value)) names.set(value, names.size)
    return `n${names.get(value)}`
  })
  return tokens.join(' ')
}

const DEFAULT_FINGERPRINTER = new StateFingerprinter()

/** Hashes the state of an actor system into 16 hexadecimal digits, to detect states that were already explored. */
export function fingerprintSystem(
  system: ActorSystem,
  fingerprinter: StateFingerprinter = DEFAULT_FINGERPRINTER,
): string {
  return fingerprinter.compute(normalizeSystem(system), system.internals.options.epochMs + system.now)
}
