/** Finds the Helm values that have the same effect as a patch. Each candidate is tested by rendering the chart. */
import type { ApiProfile } from '#api/schema/schema'
import { deepEqual } from '#base/collections/equality'
import { getOwnProperty } from '#base/collections/own-property'
import { isRecord } from '#base/collections/records'
import type { ApiObject } from '#protocol/objects'
import { applyPatch } from '#runtime/manifest-check/apply-patch'
import { InvalidInputError } from '../../common/errors.ts'
import { readTextFile } from '../../common/text-file.ts'
import { readChartFiles } from '../../helm/chart-files.ts'
import { type HelmOptions, renderChart } from '../../helm/render.ts'
import type { HelmValues } from '../types.ts'
import { type ChartValue, listChartValues, parseLeniently, scoreValue } from './chart-values.ts'

/** A field of an object. A number is the index of a list item. */
type FieldPath = readonly (string | number)[]

/** Limits the candidate values per field, because each one costs a run of `helm template`. */
const MAX_TRIALS_PER_FIELD = 16
/** Fields that a chart is not expected to fill from a single value. */
const STRUCTURAL_KEYS = new Set(['spec', 'template', 'jobTemplate', 'metadata', 'containers'])

const getChild = (value: unknown, key: string | number): unknown =>
  typeof value === 'object' && value !== null
    ? (getOwnProperty(value as Record<string, unknown>, String(key)) ?? undefined)
    : undefined
const getField = (value: unknown, path: FieldPath): unknown => path.reduce(getChild, value)
const startsWith = (path: FieldPath, prefix: FieldPath): boolean => prefix.every((key, i) => path[i] === key)

/** Lists the scalars that differ. Null counts as absent, and a block that `to` lacks is one difference. */
function listDifferences(from: unknown, to: unknown, path: FieldPath = []): FieldPath[] {
  if (typeof to !== 'object' || to === null) return deepEqual(from ?? undefined, to ?? undefined) ? [] : [path]
  const keys = new Set([...Object.keys(to), ...(typeof from === 'object' ? Object.keys(from ?? {}) : [])])
  return [...keys].flatMap((key) =>
    listDifferences(getChild(from, key), getChild(to, key), [...path, Array.isArray(to) ? Number(key) : key]),
  )
}

const escapeForSet = (text: string, special: RegExp): string => text.replaceAll(special, '\\$&')

const formatPath = (path: FieldPath): string =>
  path
    .map((key) => (typeof key === 'number' ? `[${key}]` : `.${escapeForSet(key, /[\\.,=[]/g)}`))
    .join('')
    .slice(1)

const formatAssignment = (path: FieldPath, value: unknown): string =>
  `${formatPath(path)}=${escapeForSet(String(value ?? null), /[\\,{]/g)}`

const listObjectAndContainerNames = (value: unknown): string[] =>
  Object.entries(isRecord(value) || Array.isArray(value) ? value : {}).flatMap(([key, child]) => {
    if (key === 'name' && typeof child === 'string') return child
    return STRUCTURAL_KEYS.has(key) || Array.isArray(value) ? listObjectAndContainerNames(child) : []
  })

export class HelmValueFinder {
  private readonly values: readonly ChartValue[]
  private readonly renderings = new Map<string, readonly ApiObject[] | undefined>()
  private readonly documents = new Map<string, readonly ApiObject[]>()
  private readonly renderTexts: (set: readonly string[]) => readonly string[]
  private readonly profile: ApiProfile
  /** A second rendering with the same values. Fields that differ between the two are random, and are ignored. */
  private readonly control: readonly ApiObject[]

  /** @param root The folder that the user named. */
  constructor(chart: string, root: string, profile: ApiProfile, options: HelmOptions) {
    this.profile = profile
    this.values = listChartValues(
      readChartFiles(chart, root),
      (options.values ?? []).map((file) => readTextFile(file)),
    )
    this.renderTexts = (set) =>
      renderChart(chart, root, profile, { ...options, set: [...(options.set ?? []), ...set] }, { quiet: true }).map(
        ({ text }) => text,
      )
    this.control = this.renderTexts([]).flatMap((text) => this.parse(text))
  }

  /** Finds the `--set` arguments that reproduce `patch`. Returns undefined if the chart does not render the object. */
  find(object: ApiObject, patch: object): HelmValues | undefined {
    const select = (objects: readonly ApiObject[] | undefined) => objects?.find((each) => isSameObject(each, object))
    const original = select(this.render([]))
    const wanted = original && applyPatch(original, patch, this.profile)
    if (original === undefined || wanted === undefined) return undefined
    const random = listDifferences(original, select(this.control))
    const compare = (from: unknown, to: unknown) =>
      listDifferences(from, to).filter((path) => !random.some((each) => startsWith(path, each)))
    const result = { set: [] as string[], missing: [] as FieldPath[], related: [] as string[] }
    for (;;) {
      const current = select(this.render(result.set))
      const remaining = compare(current, wanted)
      const field = remaining.find((path) => !result.missing.some((block) => startsWith(path, block)))
      if (field === undefined) break
      // The outermost part of the field that the object lacks, such as `lifecycle`.
      const absentAt = field.findIndex((_, i) => getField(current, field.slice(0, i + 1)) === undefined)
      const block = absentAt < 0 ? field : field.slice(0, absentAt + 1)
      const renderWith = (trial: readonly string[]) => select(this.render([...result.set, ...trial]))
      const setsField = (trial: readonly string[]): boolean => {
        const rendered = renderWith(trial)
        const left = compare(rendered, wanted)
        return (
          rendered !== undefined &&
          left.every((path) => !startsWith(path, field) && remaining.some((each) => startsWith(path, each)))
        )
      }
      const trials = this.listTrials(field, remaining, current, wanted)
      const isExact = (trial: readonly string[]) =>
        setsField(trial) && this.listOtherChanges(result.set, trial, object).length === 0
      const trial = trials.find(isExact) ?? trials.find(setsField)
      if (trial !== undefined) {
        result.set.push(...trial)
        continue
      }
      const changesBlock = (each: readonly string[]) =>
        renderWith(each) !== undefined && compare(current, renderWith(each)).some((path) => startsWith(path, block))
      result.missing.push(block)
      result.related.push(...(trials.find(changesBlock) ?? []))
    }
    const missing = result.missing.map(formatPath)
    return { ...result, missing, alsoChanges: this.listOtherChanges([], result.set, object) }
  }

  /**
   * Lists the `--set` arguments to try, most likely first. They set the field or an enclosing block, or enable a block.
   */
  private listTrials(
    field: FieldPath,
    differences: readonly FieldPath[],
    current: unknown,
    wanted: unknown,
  ): string[][] {
    const names = listObjectAndContainerNames(current)
    const switches = this.values
      .filter(({ path, values }) => path.length > 1 && path.at(-1) === 'enabled' && values.at(-1) === false)
      .toSorted((a, b) => b.path.length - a.path.length)
    const trials = field.flatMap((key, i) => {
      if (typeof key === 'number' || STRUCTURAL_KEYS.has(key)) return []
      const level = field.slice(0, i + 1)
      const parents = field
        .slice(0, i)
        .filter((each): each is string => typeof each === 'string' && !STRUCTURAL_KEYS.has(each))
      const fieldInfo = { key, parents, names, current: getField(current, level) }
      const changed = differences.filter((path) => startsWith(path, level))
      // Some values replace a whole default block of the template, so setting every field of the block is tried too.
      const complete = listDifferences(undefined, getField(wanted, level), level)
      return this.values.flatMap((value) => {
        const score = scoreValue(value, fieldInfo)
        const assign = (paths: readonly FieldPath[]) =>
          paths.map((path) => formatAssignment([...value.path, ...path.slice(level.length)], getField(wanted, path)))
        const isSwitch = value.values.includes(false)
        const toggle = switches.find(({ path }) => startsWith(value.path, path.slice(0, -1)))
        const enable = toggle === undefined ? [] : [formatAssignment(toggle.path, true)]
        const variants = isSwitch
          ? [[formatAssignment(value.path, true)]]
          : [assign(changed), enable, [...enable, ...assign(changed)], [...enable, ...assign(complete)]]
        return score > 0 ? variants.filter((set) => set.length > 0).map((set) => ({ set, score })) : []
      })
    })
    const unique = new Map(trials.toSorted((a, b) => b.score - a.score).map(({ set }) => [set.join(), set]))
    return [...unique.values()].slice(0, MAX_TRIALS_PER_FIELD)
  }

  /** The objects besides `object` that `added` changes, adds or removes. */
  private listOtherChanges(set: readonly string[], added: readonly string[], object: ApiObject): string[] {
    const before = this.render(set) ?? []
    const after = this.render([...set, ...added]) ?? []
    const hasChanged = (each: ApiObject): boolean => {
      const [first, second, from, to] = [this.render([]) ?? [], this.control, before, after].map((objects) =>
        objects.find((other) => isSameObject(other, each)),
      )
      const random = listDifferences(first, second)
      return listDifferences(from, to).some((path) => !random.some((other) => startsWith(path, other)))
    }
    const changed = [...before, ...after].filter((each) => !isSameObject(each, object) && hasChanged(each))
    return [...new Set(changed.map(({ kind, metadata }) => `${kind}/${metadata.name}`))]
  }

  /** Returns undefined if the chart rejects the values. */
  private render(set: readonly string[]): readonly ApiObject[] | undefined {
    const key = JSON.stringify(set)
    if (this.renderings.has(key)) return this.renderings.get(key)
    try {
      this.renderings.set(
        key,
        this.renderTexts(set).flatMap((text) => this.parse(text)),
      )
    } catch (error) {
      if (!(error instanceof InvalidInputError)) throw error
      this.renderings.set(key, undefined)
    }
    return this.renderings.get(key)
  }

  private parse(text: string): readonly ApiObject[] {
    return this.documents.getOrInsertComputed(text, () => listObjects(parseLeniently(text)))
  }
}

function listObjects(value: unknown): ApiObject[] {
  const items = getChild(value, 'items')
  if (Array.isArray(items)) return items.flatMap(listObjects)
  return isRecord(getChild(value, 'metadata')) ? [value as ApiObject] : []
}

/** Compares kind, name and namespace. A missing namespace matches any, because templates may omit it. */
const isSameObject = ({ kind, metadata: a }: ApiObject, { kind: otherKind, metadata: b }: ApiObject): boolean =>
  kind === otherKind && a.name === b.name && (!a.namespace || !b.namespace || a.namespace === b.namespace)
