/** Learns from several runs without faults what an operator outside the simulation does differently each time. */
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject } from '#protocol/objects'
import { compareAsJson, getId, parseObject } from '../normalized-state.ts'

/** The normalized objects at the end of a run, as JSON. */
type State = readonly string[]
type Path = readonly string[]

const isContainer = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null

/** The fields that identify the entries of a list, by precedence. */
const LIST_KEYS = ['name', 'type', 'port', 'containerPort', 'key', 'ip']

const readListKeys = (entry: unknown): readonly unknown[] =>
  LIST_KEYS.map((key) => (isContainer(entry) ? getOwnProperty(entry, key) : undefined))

/**
 * A reviver for `JSON.parse`. Go iterates over a map in a random order that favours one, so a few runs cannot show which
 * keyed lists depend on it.
 */
function sortKeyedList(field: string, value: unknown): unknown {
  if (!Array.isArray(value) || field === 'initContainers') return value
  if (field === 'finalizers') return value.toSorted()
  const isKeyed = value.every((entry) => readListKeys(entry).some((key) => key !== undefined))
  return isKeyed ? value.toSorted((a, b) => compareAsJson([readListKeys(a), a], [readListKeys(b), b])) : value
}

const parseSorted = (text: string): ApiObject => JSON.parse(text, sortKeyedList)

export class StateVariation {
  /** The names that each kind has in every run, for the kinds that also have others. */
  private readonly stableNames = new Map<string, ReadonlySet<string>>()
  /** By object ID. An empty path stands for the whole object. */
  private readonly paths = new Map<string, readonly Path[]>()

  /** @param created The objects that each run has created, including those that are gone at its end. */
  constructor(states: readonly State[], created: readonly (readonly ApiObject[])[] = []) {
    const named = states.map((state, i) => [...state.map(parseObject), ...(created[i] ?? [])])
    for (const kind of new Set(named.flat().map((object) => object.kind))) {
      const names = named.map((objects) => objects.flatMap((each) => (each.kind === kind ? each.metadata.name : [])))
      const isStable = (name: string): boolean => names.every((list) => list.includes(name))
      // A name that some runs lack, without having another instead, is not random: its object is optional.
      const hasRandomNames = names.every((list) => !list.every(isStable))
      if (hasRandomNames) this.stableNames.set(kind, new Set(names.flat().filter(isStable)))
    }
    const runs = states.map((state) => this.maskNames(state).map(parseSorted))
    for (const id of new Set(runs.flat().map(getId))) {
      const paths = findVaryingPaths(runs.map((objects) => objects.filter((object) => getId(object) === id)))
      if (paths.length > 0) this.paths.set(id, paths)
    }
  }

  /** Names what varies, such as `Secret/default/db data.password`. */
  get descriptions(): readonly string[] {
    return [
      ...[...this.stableNames.keys()].map((kind) => `${kind} names`),
      ...[...this.paths].flatMap(([id, paths]) =>
        paths.map((path) =>
          `${id} ${path.filter((key) => key !== ANY_VALUE).join('.')}`.replace(`.${ANY_ORDER}`, ` ${ANY_ORDER}`).trim(),
        ),
      ),
    ]
  }

  /** Replaces what varies with `*`, and sorts unordered lists. A varying field must still be present, unless some run lacks it. */
  mask(state: State): State {
    return this.maskNames(state)
      .flatMap((text) => {
        const object = parseSorted(text)
        return JSON.stringify(maskPaths(object, this.paths.get(getId(object)) ?? [])) ?? []
      })
      .sort()
  }

  private maskNames(state: State): State {
    const random = state
      .map(parseObject)
      .filter(({ kind, metadata }) => this.stableNames.get(kind)?.has(metadata.name) === false)
      .map(({ metadata }) => metadata.name)
      .sort((a, b) => b.length - a.length)
    const maskText = (_: string, value: unknown): unknown =>
      typeof value === 'string' ? random.reduce((text, name) => text.replaceAll(name, '*'), value) : value
    return random.length === 0 ? state : state.map((text) => JSON.stringify(JSON.parse(text, maskText)))
  }
}

/** Marks a path whose value varies, but is always there. */
const ANY_VALUE = '*'
/** Marks a list whose order varies. The indexes of other paths refer to the sorted list. */
const ANY_ORDER = '(order)'

/** Whether the entries that all lists have are in different orders. */
function isReordered(lists: readonly (readonly unknown[])[]): boolean {
  const texts = lists.map((list) => list.map((entry) => JSON.stringify(entry)))
  const shared = texts.map((list) => list.filter((entry) => texts.every((other) => other.includes(entry))))
  return new Set(shared.map(String)).size > new Set(shared.map((list) => String(list.toSorted()))).size
}

/** @param runs The values at one path, by run. A run has several if objects share a generated name. */
function findVaryingPaths(runs: readonly (readonly unknown[])[], path: Path = []): readonly Path[] {
  const texts = runs.map((values) => String(values.map((value) => JSON.stringify(value)).sort()))
  if (new Set(texts).size === 1) return []
  if (new Set(runs.map(({ length }) => length)).size > 1) return [path]
  const all = runs.flat()
  if (all.every(Array.isArray) && isReordered(all)) {
    const sorted = runs.map((lists) => lists.map((list) => (list as readonly unknown[]).toSorted(compareAsJson)))
    return [[...path, ANY_ORDER], ...findVaryingPaths(sorted, path)]
  }
  if (!all.every(isContainer)) return [[...path, ANY_VALUE]]
  return [...new Set(all.flatMap((value) => Object.keys(value)))].flatMap((key) => {
    const readKey = (value: unknown) => (isContainer(value) ? [getOwnProperty(value, key)] : [])
    const children = runs.map((values) => values.flatMap(readKey).filter((child) => child !== undefined))
    return findVaryingPaths(children, [...path, key])
  })
}

function maskPaths(value: unknown, paths: readonly Path[]): unknown {
  if (paths.length === 0) return value
  if (paths.some(({ length }) => length === 0)) return undefined
  const isMarked = (mark: string): boolean => paths.some((path) => path.length === 1 && path[0] === mark)
  if (isMarked(ANY_VALUE)) return ANY_VALUE
  if (!isContainer(value)) return value
  const ordered = isMarked(ANY_ORDER) && Array.isArray(value) ? value.toSorted(compareAsJson) : value
  const entries = Object.entries(ordered).flatMap(([key, child]) => {
    const masked = maskPaths(
      child,
      paths.filter(([first]) => first === key).map((path) => path.slice(1)),
    )
    return masked === undefined ? [] : [[key, masked] as const]
  })
  if (entries.length === 0) return undefined
  return Array.isArray(value) ? entries.map(([, child]) => child) : Object.fromEntries(entries)
}
