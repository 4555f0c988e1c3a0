/** The values that a condition has read from API objects, and the write that changed them. */

import { formatObjectId } from '#api/assumptions/assumption'
import type { ResourceInfo } from '#api/schema/schema'
import { groupBy } from '#base/collections/group-by'
import { type ApiObject, objectKey, toNamespacedKey } from '#protocol/objects'
import { ActorReads } from '#runtime/actor-reads'
import { withReadListener } from '#runtime/reads'
import { FieldTrace } from './field-trace.ts'
import type { ObjectMirror } from './object-mirror.ts'
import type { ObjectReader } from './object-reader.ts'
import { type CallRead, type FieldRead, type ObjectRead, type ObjectReadListener, reportObjectRead } from './reads.ts'

/** What a failed condition has read. Objects are given as `Kind/namespace/name` or `Kind/name`. */
export interface ConditionReads {
  /** The objects that the condition requested by name in its last evaluation, most recent first. */
  readonly objects: readonly string[]
  /** The write that made the condition false or, if it was never true, the last write to a value that it read. */
  readonly write?: {
    readonly object: string
    /** The write's etcd revision is greater than `afterRevision`, and at most `revision`. */
    readonly afterRevision: number
    readonly revision: number
    /** Whether the condition was true before it. */
    readonly madeFalse: boolean
  }
}

interface LoggedRead extends ObjectRead {
  /** The value as it is shown: the length of a list, or whether an object exists. */
  readonly shown: unknown
  /** What was shown before the last change. */
  readonly earlier: { readonly shown: unknown } | undefined
}

const MAX_TARGETS = 5
const MAX_ITEM_LINES = 3
/** Each failing run of a search traces its condition, and a proxy is about 50 times slower than its object. */
const MAX_TRACES = 500

/** Tells the running condition or script, if any, what a query has returned. `name` is undefined for a list. */
export function reportQuery(
  system: object,
  info: ResourceInfo,
  scope: string | undefined,
  name: string | undefined,
  value: unknown,
) {
  const field = name === undefined ? 'items' : 'object'
  reportObjectRead(system, { resource: info.name, namespace: info.namespaced ? scope : undefined, name, field, value })
}

/** Returns the length of a list, whether an object exists, or else the value itself. */
export function toShownValue({ field, value }: Pick<ObjectRead, 'field' | 'value'>): unknown {
  if (Array.isArray(value)) return value.length
  return field === 'object' ? value !== undefined : value
}

/** Names the result of `toShownValue`. */
export function formatField({ field, value }: Pick<ObjectRead, 'field' | 'value'>): string {
  if (Array.isArray(value)) return `${field}.length`
  return field === 'object' ? 'exists' : field
}

export function formatTarget(
  reader: ObjectReader,
  { resource, namespace, name }: Omit<ObjectRead, 'field' | 'value'>,
): string {
  if (name === undefined) return `the whole list of ${resource}${namespace === undefined ? '' : ` in ${namespace}`}`
  return `${reader.resolve(resource).kind} ${toNamespacedKey(namespace, name)}`
}

export class ReadLog implements ObjectReadListener {
  /** On a real cluster, the resources that any evaluation has read, including those behind a view's `pods`. */
  readonly mirroredResources = new Set<string>()
  /** Those of them that the last evaluation has read. */
  lastMirroredResources: readonly string[] = []
  readonly actorReads = new ActorReads()
  private readonly reader: ObjectReader
  private reads = new Map<string, LoggedRead>()
  private previousReads = this.reads
  private readonly otherReads = new Map<string, () => string>()
  /** The last evaluation, unless repeating it could advance time or send requests to a real cluster. */
  private lastEvaluation: (() => unknown) | undefined
  private revision = 0
  private isTrue = false
  private write: ConditionReads['write']

  constructor(reader: ObjectReader) {
    this.reader = reader
  }

  /** Records one evaluation, and returns its result. */
  record(evaluate: () => boolean | undefined): boolean | undefined {
    this.previousReads = this.reads
    this.reads = new Map()
    this.otherReads.clear()
    this.actorReads.beginEvaluation()
    const { mirror, nowMs: startMs } = this.reader
    const result = withReadListener(this, mirror ? () => this.recordResources(mirror, evaluate) : evaluate)
    const isRepeatable = mirror === undefined && this.reader.nowMs === startMs
    this.lastEvaluation = isRepeatable ? evaluate : undefined
    const { readRevision: revision } = this.reader
    if (result === true) this.write = undefined
    else if (revision !== this.revision && !this.write?.madeFalse) {
      const object = this.findChangedObject()
      if (object !== undefined) this.write = { object, afterRevision: this.revision, revision, madeFalse: this.isTrue }
    }
    this.isTrue = result === true
    this.revision = revision
    return result
  }

  private recordResources<T>(mirror: ObjectMirror, evaluate: () => T): T {
    const { result, resources } = mirror.trackReads(evaluate)
    this.lastMirroredResources = resources
    for (const resource of resources) this.mirroredResources.add(resource)
    return result
  }

  onSystemRead(_system: object): void {}

  onFieldRead({ target, field, value }: FieldRead): void {
    const { resource, namespace, name } = target
    if (field !== 'object') this.onObjectRead({ resource, namespace, name, field, value })
  }

  onObjectRead(read: ObjectRead): void {
    const { resource, namespace, name, field, value } = read
    const key = `${resource}/${namespace}/${name}/${field}`
    const previous = this.previousReads.get(key)
    const shown = toShownValue(read)
    const earlier = previous === undefined || previous.shown === shown ? previous?.earlier : { shown: previous.shown }
    // The condition may change the list that it has received.
    this.reads.set(key, { ...read, value: Array.isArray(value) ? [...value] : value, shown, earlier })
  }

  onOtherRead(id: string, describe: () => string): void {
    this.otherReads.set(id, describe)
  }

  onCall({ description, describeResult = () => description }: CallRead): void {
    this.onOtherRead(description, describeResult)
  }

  summarize(): ConditionReads {
    const named = [...this.reads.values()].filter(({ name }) => name !== undefined).map((read) => this.getId(read))
    return { objects: [...new Set(named)].reverse(), ...(this.write && { write: this.write }) }
  }

  /** The objects that the last evaluation received, by name or in lists. Those of a view's `pods` are left out. */
  listObjects(source: 'object' | 'items'): ApiObject[] {
    const queries = [...this.reads.values()].filter(({ field }) => field === source)
    return queries.flatMap(({ value }) => (value as ApiObject | ApiObject[] | undefined) ?? [])
  }

  /**
   * Like `describeReads`, with the fields of API objects and of contexts. Only a proxy can see those, and a proxy could
   * change the result, so the condition is called once more after it has failed.
   */
  describeFailure(): string[] {
    const hasReadData =
      this.otherReads.size > 0 || [...this.reads.values()].some(({ value }) => toObjects(value).length > 0)
    if (this.lastEvaluation === undefined || !hasReadData) return this.describeReads()
    return this.formatReads(traceFields(this.lastEvaluation))
  }

  /** Describes the last evaluation, one line for each object or list. A condition decides on what it reads last. */
  describeReads(): string[] {
    return this.formatReads(new Map())
  }

  private groupByTarget(): Map<string, LoggedRead[]> {
    const byTarget = new Map<string, LoggedRead[]>()
    for (const read of this.reads.values()) {
      const target = formatTarget(this.reader, read)
      byTarget.set(target, [...(byTarget.get(target) ?? []), read])
    }
    return byTarget
  }

  /** @param fields See `traceFields`. */
  private formatReads(fields: ReadonlyMap<string, string>): string[] {
    const readsByTarget = this.groupByTarget()
    const lines = [...readsByTarget].map(([target, reads]) => `${target}: ${formatValues(reads, fields.get(target))}`)
    for (const [id, describe] of this.otherReads)
      lines.push(fields.has(id) ? `${describe()}, ${fields.get(id)}` : describe())
    if (lines.length === 0) return this.addHeading(['no API object, so the cause is unknown'])
    const omitted = lines.length > MAX_TARGETS ? [`… ${lines.length - MAX_TARGETS} more`] : []
    const items = [...fields].filter(([target]) => !readsByTarget.has(target) && !this.otherReads.has(target))
    return this.addHeading([...omitted, ...lines.slice(-MAX_TARGETS), ...formatItems(items)])
  }

  protected addHeading(lines: readonly string[]): string[] {
    return addLabel('It read', lines)
  }

  /** Any new version of an object may have made a true condition false. Otherwise only a shown value counts. */
  private findChangedObject(): string | undefined {
    for (const [key, read] of this.reads) {
      const previous = this.previousReads.get(key)
      if (previous === undefined || (!this.isTrue && previous.shown === read.shown)) continue
      const [before, after] = [toObjects(previous.value), toObjects(read.value)]
      const changed = findDifference(before, after, objectKey) ?? findDifference(before, after, getVersion)
      if (changed !== undefined) return formatObjectId(changed.kind ?? '', changed.metadata)
      if (previous.shown !== read.shown) return this.getId(read)
    }
    return undefined
  }

  private getId({ resource, namespace, name = '' }: ObjectRead): string {
    return formatObjectId(this.reader.resolve(resource).kind, namespace === undefined ? { name } : { name, namespace })
  }
}

const toObjects = (value: unknown): ApiObject[] => (typeof value === 'object' ? [value as ApiObject].flat() : [])
const getVersion = ({ metadata }: ApiObject): string | undefined => metadata.resourceVersion

function findDifference(before: ApiObject[], after: ApiObject[], identify: (object: ApiObject) => string | undefined) {
  const findExtra = (objects: ApiObject[], others: ApiObject[]): ApiObject | undefined => {
    const known = new Set(others.map(identify))
    return objects.find((object) => !known.has(identify(object)))
  }
  return findExtra(after, before) ?? findExtra(before, after)
}

/**
 * Calls a failed condition, and describes the fields that it reads from each API object or context. The keys are the
 * results of `formatTarget`, and the IDs of other reads.
 */
function traceFields(evaluate: () => unknown): Map<string, string> {
  const traces = new Map<object, { readonly target: string; readonly trace: FieldTrace }>()
  const replaceData = (data: object, otherReadId?: string): object => {
    const known = traces.get(data)
    if (known !== undefined) return known.trace.proxy
    if (traces.size === MAX_TRACES) return data
    const target = otherReadId ?? `${(data as ApiObject).kind} ${objectKey(data as ApiObject)}`
    const trace = new FieldTrace(data, otherReadId === undefined ? '' : 'context')
    traces.set(data, { target, trace })
    return trace.proxy
  }
  try {
    const result = withReadListener({ replaceData }, evaluate)
    // The condition has taken another branch, for example because it compares objects by identity.
    if (result === true) return new Map()
  } catch {
    // The failure is already known, and the fields that were read before the exception still explain it.
  }
  const described = [...traces.values()]
    .map(({ target, trace }) => ({ target, fields: trace.describe() }))
    .filter(({ fields }) => fields !== '')
  // A program's actor has a new copy of its context in each snapshot.
  const groups = groupBy(described, ({ target }) => target)
  return new Map(groups.map((group) => [group[0].target, group.map(({ fields }) => fields).join(', ')]))
}

/** A trace describes a name or a namespace only if nothing else was read. */
const isOnlyName = (fields: string): boolean => fields.startsWith('metadata.name')

/** Gives one line to the items of lists whose fields are equal. */
function formatItems(all: readonly (readonly [target: string, fields: string])[]): string[] {
  // An item of which only the name was read has been filtered out, unless that is true of all.
  const selected = all.filter(([, fields]) => !isOnlyName(fields))
  const items = selected.length > 0 ? selected : all
  const groups = groupBy(items, ([, fields]) => fields)
  // A filter is most likely decided by the unusual items, and `every` or `find` by the last one.
  const shown = groups.toSorted((a, b) => b.length - a.length).slice(-MAX_ITEM_LINES)
  const lines = shown.map(([[target, fields], ...others]) => {
    const subject = others.length === 0 ? target : `${target} and ${others.length} more`
    return `${subject}: ${fields}`
  })
  const omittedCount = items.length - shown.flat().length
  return omittedCount === 0 ? lines : [...lines, `… and ${omittedCount} more with other values`]
}

/** Of the contents of an object, which may be secret, only `fields` are shown. */
function formatValues(reads: readonly LoggedRead[], fields: string | undefined): string {
  const formatValue = ({ field, value, shown, earlier }: LoggedRead): string => {
    const name = formatField({ field, value })
    return `${name} = ${String(shown)}${earlier === undefined ? '' : ` (was ${String(earlier.shown)})`}`
  }
  const shownFields = fields === undefined || isOnlyName(fields) ? [] : [fields]
  const hasDetails = reads.length > 1 || shownFields.length > 0
  const isImplied = ({ field, shown }: LoggedRead): boolean => field === 'object' && shown === true && hasDetails
  const values = reads.filter((read) => !isImplied(read)).map(formatValue)
  return [...values, ...shownFields].join(', ')
}

const LABEL_WIDTH = 13

/** Puts a label before the first line, and aligns the others with it. */
export const addLabel = (label: string, lines: readonly string[]): string[] =>
  lines.map((line, i) => `${(i === 0 ? `${label}:` : '').padEnd(LABEL_WIDTH)}${line}`)
