/**
 * Learns from several runs without faults which names and values differ each time, such as passwords. These are masked,
 * that is, replaced with fixed labels, before final states are compared.
 */

import { groupBy } from '#actor-model/base/collections'
import { getOwnProperty } from '#base/collections/own-property'
import { isRecord } from '#base/collections/records'
import type { ApiObject } from '#protocol/objects'
import { compareAsJson, getId, parseObject } from '../normalized-state.ts'
import {
  type GeneratedField,
  isUncompared,
  labelGeneratedValues,
  learnTemplate,
  type ObjectsByVersion,
  relateGeneratedValues,
  WORD,
} from './generated-values.ts'

/** The normalized objects at the end of a run, as JSON. */
type NormalizedState = readonly string[]

/** The final state of one run without faults. */
interface FinalStateSample {
  readonly state: NormalizedState
  /** The entries of `ObjectsByVersion`. */
  readonly versions?: readonly (readonly [string, string])[]
  /** The objects that the run has created, and that are gone at its end. */
  readonly deleted?: readonly ApiObject[]
}

/** What the runs without faults of one script have shown about an external operator, as JSON data. Never print it. */
export interface LearnedVariation {
  readonly script: string
  /** The kinds of object in the samples, separated by commas. */
  readonly kinds: string
  readonly samples: readonly FinalStateSample[]
  /** The value of `ExternalOperator.calibration`. */
  readonly calibration: unknown
}

export interface StateVariation {
  /** The names and fields that vary and are not compared by value, such as `Secret/default/db data.password`. */
  readonly descriptions: readonly string[]
  /** The fields among `descriptions` whose value is not checked at all, except times. */
  readonly uncompared: readonly string[]
  /** The distinct final states without faults, after `mask`. A run with faults may end in any of them. */
  readonly outcomes: readonly NormalizedState[]
  /** Whether the samples differ in more than generated values, so that more runs may reveal further final states. */
  readonly hasAlternatives: boolean
  /** Replaces each generated value with a label that names its source, and sorts unordered lists. */
  mask(state: NormalizedState, versions?: ObjectsByVersion): NormalizedState
}

const isObjectOrArray = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null

/** The fields that identify the entries of a list, by precedence. */
const LIST_KEYS = ['name', 'type', 'port', 'containerPort', 'key', 'ip']

const readListKeys = (entry: unknown): readonly unknown[] =>
  LIST_KEYS.map((key) => (isObjectOrArray(entry) ? getOwnProperty(entry, key) : undefined))

/**
 * A `JSON.parse` reviver that sorts every list whose entries have a key. An operator may build such a list from a Go
 * map, whose iteration order is random but biased, so a few runs cannot show whether the order is stable.
 */
function sortKeyedList(field: string, value: unknown): unknown {
  if (!Array.isArray(value) || field === 'initContainers') return value
  if (field === 'finalizers') return value.toSorted()
  const isKeyed = value.every((entry) => readListKeys(entry).some((key) => key !== undefined))
  return isKeyed ? value.toSorted((a, b) => compareAsJson([readListKeys(a), a], [readListKeys(b), b])) : value
}

const parseSorted = (text: string): ApiObject => JSON.parse(text, sortKeyedList)

/** Sorts finalizers, and the lists whose entries have a key such as `name`. */
const sortKeyedLists = (state: readonly string[]): readonly string[] =>
  state.map((text) => JSON.stringify(parseSorted(text))).sort()

/**
 * Learns the valid final states. If each distinct state has occurred at least twice, each is a valid alternative. A
 * state that occurred only once suggests that others were missed, so every varying field is masked instead.
 */
export function learnVariation(samples: readonly FinalStateSample[]): StateVariation {
  const exact = learnMask(samples, true)
  const hasAlternatives = exact.groups.length > 1
  const isComplete = !hasAlternatives || exact.groups.every(({ length }) => length > 1)
  const { groups, descriptions, uncompared, mask } = isComplete ? exact : learnMask(samples, false)
  return {
    descriptions: [...descriptions, ...(groups.length > 1 ? [`which of ${groups.length} outcomes is reached`] : [])],
    uncompared,
    outcomes: groups.map(([state]) => state),
    hasAlternatives,
    mask,
  }
}

/**
 * Builds a function that replaces the names and values that differ between `samples` with fixed labels.
 *
 * @param keepsAlternatives Whether to keep a name or value that several samples share.
 */
export function learnMask(samples: readonly FinalStateSample[], keepsAlternatives: boolean) {
  const names = learnNameMasks(samples, keepsAlternatives)
  const readObjects = (state: NormalizedState) => sortKeyedLists(maskNames(state, names)).map(parseObject)
  const runs = samples.map(({ state }) => readObjects(state))
  const descriptions = [...names.keys()].map((kind) => `${kind} names`)
  const fields: GeneratedField[] = []
  const optional: string[] = []
  const rules = new Map<string, MaskRule | undefined>()
  for (const id of new Set(runs.flat().map(getId))) {
    const values = runs.map((objects) => objects.filter((object) => getId(object) === id))
    rules.set(id, learnMaskRule(values, [], { id, keepsAlternatives, descriptions, fields, optional }))
  }
  const sampleVersions = samples.map(({ versions }) => new Map(versions))
  const generatedValues = relateGeneratedValues(fields, sampleVersions)
  const mask = (state: NormalizedState, versions: ObjectsByVersion = new Map()): NormalizedState => {
    const objects = readObjects(state)
    const visit = (replace: ReplaceField) => objects.map((each) => applyMaskRule(each, rules.get(getId(each)), replace))
    const texts = new Map<GeneratedField, readonly string[]>()
    visit((field, text) => texts.set(field, [...(texts.get(field) ?? []), text]))
    const masked = visit((field, text) => labelGeneratedValues(field, text, generatedValues, { texts, versions }))
    return masked.flatMap((object) => JSON.stringify(object) ?? []).sort()
  }
  const states = samples.map(({ state }, i) => mask(state, sampleVersions[i]))
  const uncompared = [...optional, ...generatedValues.filter(isUncompared).map(({ field }) => field.fieldPath)]
  return { descriptions, uncompared, mask, groups: groupBy(states, String) }
}

/** Returns the names that recur across runs, or undefined if some run has no random name. */
function findStableNames(
  runs: readonly (readonly string[])[],
  keepsAlternatives: boolean,
): ReadonlySet<string> | undefined {
  const minRuns = keepsAlternatives ? Math.min(2, runs.length) : runs.length
  const stable = new Set(runs.flat().filter((name) => runs.filter((names) => names.includes(name)).length >= minRuns))
  // A name counts as random only if every run has such a name. Otherwise it belongs to an optional entry.
  return runs.every((names) => names.some((name) => !stable.has(name))) ? stable : undefined
}

/** For each kind with random names, a function that replaces the random parts of a name with `*`. */
type NameMasks = ReadonlyMap<string, (name: string) => string>

function learnNameMasks(samples: readonly FinalStateSample[], keepsAlternatives: boolean): NameMasks {
  const runs = samples.map(({ state, deleted = [] }) => [...state.map(parseObject), ...deleted])
  const masks = new Map<string, (name: string) => string>()
  for (const kind of new Set(runs.flat().map((object) => object.kind))) {
    const names = runs.map((objects) => objects.flatMap((each) => (each.kind === kind ? each.metadata.name : [])))
    const stable = findStableNames(names, keepsAlternatives)
    if (stable === undefined) continue
    const parts = names.map((list) => new Set(list.flatMap((name) => name.split('-'))))
    const isConstant = (part: string): boolean => WORD.test(part) && parts.every((each) => each.has(part))
    masks.set(kind, (name) => (stable.has(name) ? name : [...name.split('-').filter(isConstant), '*'].join('-')))
  }
  return masks
}

function maskNames(state: NormalizedState, masks: NameMasks): NormalizedState {
  const random = state
    .map(parseObject)
    .map(({ kind, metadata: { name } }) => ({ name, masked: masks.get(kind)?.(name) ?? name }))
    .filter(({ name, masked }) => name !== masked)
    .sort((a, b) => b.name.length - a.name.length)
  const maskText = (_: string, value: unknown): unknown =>
    typeof value === 'string' ? random.reduce((text, { name, masked }) => text.replaceAll(name, masked), value) : value
  return random.length === 0 ? state : state.map((text) => JSON.stringify(JSON.parse(text, maskText)))
}

/**
 * How to hide a field's variation between runs: `optional` drops the field, `generated` replaces its value with a
 * label, and `arranged` puts a list or map in a fixed order and then applies the rules of its children.
 */
type MaskRule =
  | { readonly type: 'optional' }
  | { readonly type: 'generated'; readonly field: GeneratedField }
  | {
      readonly type: 'arranged'
      readonly arrange: ToCanonicalOrder
      readonly children: ReadonlyMap<string, MaskRule | undefined>
    }
type ToCanonicalOrder = (value: unknown) => unknown
type ReplaceField = (field: GeneratedField, text: string) => unknown

/** The values of one field in each run. A run has several values if objects share a `generateName`. */
type ValuesByRun = readonly (readonly unknown[])[]

/** The settings and collected results while one object is searched for fields that vary between runs. */
interface MaskRuleContext {
  /** The object, as `Kind/namespace/name`. */
  readonly id: string
  /** Whether a value that several runs share is a valid outcome, rather than a random value. */
  readonly keepsAlternatives: boolean
  /** Collects the paths of the varying fields, for the coverage report. */
  readonly descriptions: string[]
  /** Collects the fields that hold generated values, such as passwords. */
  readonly fields: GeneratedField[]
  /** Collects the paths of the fields that only some runs have. */
  readonly optional: string[]
}

const toText = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value))

function learnMaskRule(runs: ValuesByRun, path: readonly string[], context: MaskRuleContext): MaskRule | undefined {
  const { id, keepsAlternatives, descriptions, fields } = context
  const fieldPath = `${id} ${path.join('.')}`.trim()
  if (!keepsAlternatives && new Set(runs.map(({ length }) => length)).size > 1) {
    descriptions.push(fieldPath)
    context.optional.push(fieldPath)
    return { type: 'optional' }
  }
  const present = runs.filter(({ length }) => length > 0)
  const distinct = new Set(present.map((values) => String(values.map(toText).sort())))
  if (distinct.size <= 1) return undefined
  if (!runs.flat().every(isObjectOrArray)) {
    const texts = runs.map((values) => values.map(toText))
    // Numbers are always masked, because a few runs cannot show all values of a counter or a clock.
    const isAlternative = distinct.size < present.length && !texts.flat().every((text) => /^[\d.:]+$/.test(text))
    if (keepsAlternatives && isAlternative) return undefined
    const field = { fieldPath, template: learnTemplate(texts.flat()), runs: texts }
    descriptions.push(fieldPath)
    fields.push(field)
    return { type: 'generated', field }
  }
  const arrange = learnCanonicalOrder(present, fieldPath, context)
  const arranged = runs.map((values) => values.map(arrange).filter(isObjectOrArray))
  const children = new Map<string, MaskRule | undefined>()
  for (const key of new Set(arranged.flat().flatMap((value) => Object.keys(value)))) {
    const values = arranged.map((parents) =>
      parents.filter((each) => Object.hasOwn(each, key)).map((each) => each[key]),
    )
    children.set(key, learnMaskRule(values, [...path, key], context))
  }
  return { type: 'arranged', arrange, children }
}

/**
 * Returns a function that gives a list or map the same layout in every run. It sorts a list whose order varies. In a
 * map, it moves the entries with random keys to a sorted list under the key `*`.
 */
function learnCanonicalOrder(runs: ValuesByRun, fieldPath: string, context: MaskRuleContext): ToCanonicalOrder {
  const all = runs.flat()
  if (all.every(Array.isArray) && isReordered(all)) {
    context.descriptions.push(`${fieldPath} (order)`)
    return (value) => (Array.isArray(value) ? value.toSorted(compareAsJson) : value)
  }
  const keys = runs.map((values) => values.filter(isRecord).flatMap((value) => Object.keys(value)))
  const stable = findStableNames(keys, context.keepsAlternatives)
  return (record) => {
    if (stable === undefined || !isRecord(record)) return record
    const entries = Object.entries(record)
    const random = entries.filter(([key]) => !stable.has(key)).map(([key, value]) => ({ value, key }))
    return { ...Object.fromEntries(entries.filter(([key]) => stable.has(key))), '*': random.sort(compareAsJson) }
  }
}

/** Whether the entries common to all lists appear in different orders. */
function isReordered(lists: readonly (readonly unknown[])[]): boolean {
  const texts = lists.map((list) => list.map((entry) => JSON.stringify(entry)))
  const shared = texts.map((list) => list.filter((entry) => texts.every((other) => other.includes(entry))))
  return new Set(shared.map(String)).size > new Set(shared.map((list) => String(list.toSorted()))).size
}

function applyMaskRule(value: unknown, rule: MaskRule | undefined, replace: ReplaceField): unknown {
  if (rule === undefined) return value
  if (rule.type === 'optional') return undefined
  if (rule.type === 'generated') return replace(rule.field, toText(value))
  const arranged = rule.arrange(value)
  if (!isObjectOrArray(arranged)) return arranged
  const entries = Object.entries(arranged)
    .map(([key, child]) => [key, applyMaskRule(child, rule.children.get(key), replace)] as const)
    .filter(([, child]) => child !== undefined)
  if (entries.length === 0) return undefined
  return Array.isArray(arranged) ? entries.map(([, child]) => child) : Object.fromEntries(entries)
}
