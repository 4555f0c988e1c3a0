/**
 * Records what a test's condition reads, so that a failure can show the values and the write that changed them.
 *
 * If `(c) => c.deployment('web').availableReplicas >= 2` turns false, the report has the line
 *
 *     It read:     Deployment default/web: availableReplicas = 1 (was 2)
 *
 * Each condition has a `ReadLog`, and is evaluated through its `record`. Meanwhile, the cluster's queries report what
 * they return to the log's `on…` methods. After a failure, `describeFailure` gives the lines of the report, and
 * `summarize` gives the objects that were read and the write that made the condition false. A "target" is the subject
 * of one line: an object, a list, or something outside the API, such as traffic.
 */

import { groupBy } from '#actor-model/base/collections'
import { formatObjectId } from '#api/assumptions/assumption'
import type { ResourceInfo } from '#api/schema/schema'
import { isPodTerminal } from '#client/controller/pod-utils'
import { type ApiObject, objectKey, type Pod, toNamespacedKey } from '#protocol/objects'
import { ActorReads } from '#runtime/actor-system/handles/actor-reads'
import { withReadListener } from '#runtime/actor-system/handles/reads'
import { describeAutoscalerState, describeMissingRequest, listAutoscaledWorkloads } from '../diagnosis/autoscalers.ts'
import { formatName } from '../diagnosis/blocker.ts'
import { describeNodeScaling } from '../diagnosis/cluster-autoscaler.ts'
import type { Selection } from '../names/selection.ts'
import { isView } from './checked-view.ts'
import { FieldTrace, type TracedFields } from './field-trace.ts'
import { addLabel } from './label.ts'
import { traceList } from './list-trace.ts'
import type { ObjectMirror } from './object-mirror.ts'
import type { ObjectReader } from './object-reader.ts'
import { getId } from './pod-templates.ts'
import {
  type CallRead,
  type FieldRead,
  type ObjectRead,
  type ObjectReadListener,
  POD_LIST_FIELDS,
  RELEASE_RESOURCE,
  reportObjectRead,
  WORKLOADS_RESOURCE,
} from './reads.ts'
import { type FailedRequest, type ListFailedRequests, RequestReads } from './request-reads.ts'

/** What a failed condition has read. Objects are given as `Kind/namespace/name` or `Kind/name`. */
export interface ConditionReads {
  /** The objects that the condition requested by name in its last evaluation, most recent first. */
  readonly objects: readonly string[]
  /** The pod that it read last by name, or picked from a list. Unset if a write has made the condition false. */
  readonly pod?: string
  /** The address of the actor that it read last. If an actor's exception has failed the test, it is that actor. */
  readonly actor?: string
  /** The failed requests behind the traffic or the result that it read last, oldest first. */
  readonly requests?: readonly FailedRequest[]
  /**
   * The write that made the condition false. Otherwise, the last write to a value that it read, preferably to the value
   * that it read last.
   */
  readonly write?: {
    readonly object: string
    /** The field of the view that was read, or `object` for the whole object. */
    readonly field?: string
    /** The write's etcd revision is greater than `afterRevision`, and at most `revision`. */
    readonly afterRevision: number
    readonly revision: number
    /** Whether the condition was true before it. */
    readonly madeFalse: boolean
  }
}

interface LoggedRead extends ObjectRead {
  readonly key: string
  /** The value as it is shown: the length of a list, or whether an object exists. */
  readonly shown: unknown
  /** What was shown before the last change. */
  readonly earlier: { readonly shown: unknown } | undefined
  /** A later read has a greater position. */
  readonly position: number
}
/** A read of something other than an API object, such as the counters of traffic or the output of a command. */
interface OtherRead {
  readonly describe: () => string
  readonly position: number
}
type Write = NonNullable<ConditionReads['write']>

/** The reads of one object or list, or one other read. */
interface TargetReads {
  /** A result of `formatTarget`, or the ID of an other read. */
  readonly target: string
  /** Oldest first. Empty for an other read. */
  readonly reads: readonly LoggedRead[]
}

/** What a failed condition has read from API objects and contexts, by the `target` of `TargetReads`. */
interface Trace {
  readonly fields: ReadonlyMap<string, TracedFields>
  /** The target of the last read, which may be an item of a list. */
  readonly lastTarget: string | undefined
  /** The items that the condition has singled out since its last query. Undefined if it has looked at none. */
  readonly picked?: readonly ApiObject[] | undefined
  /** Whether `picked` is the result of a filter, so that the condition may depend on its length. */
  readonly isFiltered?: boolean
}
const EMPTY_TRACE: Trace = { fields: new Map(), lastTarget: undefined }

const MAX_SEQUENCE_LENGTH = 100
const MAX_TARGETS = 5
const MAX_ITEM_LINES = 3
/** Each failing run of a search traces its condition, and a proxy is about 50 times slower than its object. */
const MAX_TRACES = 500

export class ReadLog implements ObjectReadListener {
  countsAsUnready: NonNullable<ObjectReadListener['countsAsUnready']> = () => false
  failsEmptyEvery = false
  /** On a real cluster, the resources that any evaluation has read, including those behind a view's `pods`. */
  readonly mirroredResources = new Set<string>()
  /** Those of them that the last evaluation has read. */
  lastMirroredResources: readonly string[] = []
  readonly actorReads = new ActorReads()
  private readonly reader: ObjectReader
  private reads = new Map<string, LoggedRead>()
  private previousReads = this.reads
  /** The latest read at each of the first positions. */
  private readonly sequence: LoggedRead[] = []
  private readonly otherReads = new Map<string, OtherRead>()
  private readonly requestReads = new RequestReads()
  private readCount = 0
  private lastActor: string | undefined
  /** Set by `describeFailure`, which sees reads that the evaluation itself does not report. */
  private trace = EMPTY_TRACE
  /** The last evaluation, unless repeating it could advance time or send requests to a real cluster. */
  private lastEvaluation: (() => unknown) | undefined
  private revision = 0
  private isTrue = false
  /** The write that made the condition false, unless it has been true since. */
  private falsifyingWrite: Write | undefined
  /** The last write to each value since the condition was last true, by `getReadKey`. */
  private readonly writes = new Map<string, Write>()

  constructor(reader: ObjectReader) {
    this.reader = reader
  }

  /** Records one evaluation, and returns its result. */
  record(evaluate: () => boolean | undefined): boolean | undefined {
    this.previousReads = this.reads
    this.reads = new Map()
    this.readCount = 0
    this.lastActor = undefined
    if (this.otherReads.size > 0) this.otherReads.clear()
    this.requestReads.clear()
    this.actorReads.beginEvaluation()
    this.trace = EMPTY_TRACE
    const { mirror, nowMs: startMs } = this.reader
    const result = withReadListener(this, mirror ? () => this.recordResources(mirror, evaluate) : evaluate)
    const isRepeatable = mirror === undefined && this.reader.nowMs === startMs
    this.lastEvaluation = isRepeatable ? evaluate : undefined
    const { readRevision: revision } = this.reader
    if (result === true) {
      this.falsifyingWrite = undefined
      if (this.writes.size > 0) this.writes.clear()
    } else if (revision !== this.revision && this.falsifyingWrite === undefined) this.recordWrites(revision)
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
    const { resource, namespace, name, sources } = target
    if (field !== 'object') this.onObjectRead({ resource, namespace, name, field, value, sources })
  }

  onObjectRead(read: ObjectRead): void {
    const { resource, namespace, name, selector, field, value, isExistenceTest = false, sources } = read
    const position = this.readCount++
    // A condition mostly repeats its reads in the same order, and a new key would have to be built and hashed.
    const repeated = this.sequence[position]
    const key = repeated !== undefined && hasSameKey(repeated, read) ? repeated.key : getReadKey(read)
    const previous = this.previousReads.get(key)
    const shown = toShownValue(read)
    const earlier = previous === undefined || previous.shown === shown ? previous?.earlier : { shown: previous.shown }
    // The condition may change the list that it has received.
    const copy = Array.isArray(value) ? [...value] : value
    const logged = {
      key,
      resource,
      namespace,
      name,
      selector,
      field,
      value: copy,
      isExistenceTest,
      sources,
      shown,
      earlier,
      position,
    }
    if (position < MAX_SEQUENCE_LENGTH) this.sequence[position] = logged
    this.reads.set(key, logged)
    this.requestReads.noteOtherRead()
  }

  onOtherRead(id: string, describe: () => string): void {
    this.otherReads.set(id, { describe, position: this.readCount++ })
    this.requestReads.noteOtherRead()
  }

  onActorRead(address: string): void {
    this.lastActor = address
  }

  onRequestsRead(id: string, list: ListFailedRequests): void {
    // A condition is evaluated all the time, so only the last outage is new to it.
    this.requestReads.add(id, () => list(Infinity))
  }

  onCall({ description, describeResult = () => description }: CallRead): void {
    this.onOtherRead(description, describeResult)
  }

  /** Lists the reads of the last evaluation, unless it has also read something that is no API object, such as an actor. */
  listObjectReads(): ObjectRead[] | undefined {
    const readsOnlyObjects = this.otherReads.size === 0 && this.lastActor === undefined
    return readsOnlyObjects ? [...this.reads.values()] : undefined
  }

  /** Returns what the last evaluation has read. Call `describeFailure` first, which finds the pod that the condition picked. */
  summarize(): ConditionReads {
    const named = this.listLatestFirst().filter(({ name }) => name !== undefined)
    const ids = named.flatMap((read) => this.listIds(read))
    // A filter may have kept too many pods or too few, so neither those nor the others are known to be at fault.
    const [pod] = this.falsifyingWrite === undefined && !this.trace.isFiltered ? this.listDecidingPods() : []
    const latest = this.findLastWrite()
    // Other pods that have joined or left a list do not explain why a search has stopped at this one.
    const hasStoppedAtPod = pod !== undefined && this.trace.picked?.length === 1
    const isUnrelated = hasStoppedAtPod && ['items', ...POD_LIST_FIELDS].includes(latest?.field ?? '')
    const write = this.falsifyingWrite ?? (isUnrelated ? undefined : latest)
    return {
      objects: [...new Set(ids)],
      ...(pod && { pod: getId(pod) }),
      ...(this.lastActor && { actor: this.lastActor }),
      ...this.requestReads.summarize(),
      ...(write && { write }),
    }
  }

  /** Lists the pods that the condition has picked from a list, or else the only pod that its last query returned. */
  private listDecidingPods(): ApiObject[] {
    const { reads = [] } = this.listTargets().at(-1) ?? {}
    const received = toObjects(reads.findLast(({ value }) => value instanceof Object)?.value)
    const { picked = [] } = this.trace
    const deciding = picked.length === 0 && received.length === 1 ? received : picked
    return deciding.filter(({ kind }) => kind === 'Pod')
  }

  /**
   * The objects that the last evaluation received, by name or in lists, from the last query to the first. Those of a
   * view's `pods` are left out.
   */
  listObjects(source: 'object' | 'items'): ApiObject[] {
    const objects = this.listLatestFirst().flatMap(({ field, value, sources = [] }) => {
      if (field === source) return toObjects(value)
      return source === 'object' ? sources : []
    })
    // `formatName` gives the same text as `formatTarget`.
    const deciding = objects.filter((object) => formatName(object) === this.trace.lastTarget)
    return [...new Set([...deciding, ...objects])]
  }

  /**
   * Like `describeReads`, with the fields of API objects and of contexts. Only a proxy can see those, and a proxy could
   * change the result, so the condition is called once more after it has failed.
   */
  describeFailure(): string[] {
    const hasReadData =
      this.otherReads.size > 0 || [...this.reads.values()].some(({ value }) => toObjects(value).length > 0)
    if (this.lastEvaluation !== undefined && hasReadData) this.trace = traceFields(this.reader, this.lastEvaluation)
    const scaling = [...this.describeAutoscalers(), ...this.describeClusterAutoscaler()]
    return [...this.describeReads(), ...addLabel('Autoscaler', scaling)]
  }

  /**
   * Repeats the last evaluation for another listener, and returns whether it is true. An exception counts as false.
   * Returns undefined if a repetition could advance time or reach a real cluster.
   */
  protected repeatEvaluation(listener: ObjectReadListener): boolean | undefined {
    try {
      return this.lastEvaluation && withReadListener(listener, this.lastEvaluation) === true
    } catch {
      return false
    }
  }

  /** Nothing in a Node shows why it still exists, and nothing at all why another is missing. */
  private describeClusterAutoscaler(): string[] {
    const { reader } = this
    const reads = [...this.reads.values()].filter(({ resource }) => resource === 'nodes')
    if (reads.length === 0 || this.falsifyingWrite !== undefined) return []
    const autoscaler = reader.readAutoscaler()
    if (autoscaler === undefined) return []
    const isRead = ({ metadata }: ApiObject): boolean =>
      reads.some(
        ({ name, value }) =>
          name === metadata.name || toObjects(value).some((each) => each.metadata.uid === metadata.uid),
      )
    return describeNodeScaling(autoscaler, reader.list('nodes').filter(isRead), reader.list('pods') as Pod[])
  }

  /** A workload looks healthy at whatever size its autoscaler holds it, so no diagnosis of its status finds that. */
  private describeAutoscalers(): string[] {
    const { reader } = this
    // On a real cluster, listing another resource would send requests.
    if (reader.mirror !== undefined) return []
    const workloads = listAutoscaledWorkloads(reader)
    if (workloads.length === 0) return []
    // A flag such as `ready` does not depend on the number of replicas.
    const lastReads = this.listTargets().flatMap(({ reads }) => reads.slice(-1))
    const dataReads = lastReads.filter(({ value }) => typeof value !== 'boolean')
    const ids = new Set(dataReads.flatMap((read) => [...this.listIds(read), ...toObjects(read.value).map(getId)]))
    const decidingIds = new Set(this.listDecidingPods().map(getId))
    return workloads.flatMap((workload) => {
      const { autoscaler, target, pods } = workload
      const isRead = ids.has(getId(autoscaler)) || ids.has(getId(target))
      const hasReadPods = pods.some((pod) => ids.has(getId(pod)))
      const message = describeMissingRequest(workload)
      if (message === undefined) {
        const isExplained = this.falsifyingWrite !== undefined
        const mayHaveDecided = decidingIds.size === 0 || pods.some((pod) => decidingIds.has(getId(pod)))
        const isRelevant = isRead || (hasReadPods && mayHaveDecided)
        return isRelevant && !isExplained ? describeAutoscalerState(workload) : []
      }
      if (isRead) return message
      const mayDependOnLoad = this.otherReads.size > 0 || hasReadPods
      if (!mayDependOnLoad || !pods.some((pod) => reader.hasWaitedForCpu(pod))) return []
      return `requests to ${formatName(target)} have waited for CPU, and ${message}`
    })
  }

  /** Describes the last evaluation, one line for each object or list. A condition decides on what it reads last. */
  describeReads(): string[] {
    const { fields, lastTarget } = this.trace
    const targets = this.listTargets()
    if (targets.length === 0) return this.addHeading(['no API object, so the simulator cannot tell the cause'])
    const lines = this.selectShownTargets(targets).map((each) => this.formatLine(each))
    if (targets.length > MAX_TARGETS) lines.unshift(`… ${targets.length - MAX_TARGETS} more`)
    const listed = new Set(targets.map(({ target }) => target))
    const items = [...fields].filter(([target]) => !listed.has(target))
    const itemLines = formatItems(items, lastTarget)
    if (lastTarget !== undefined && listed.has(lastTarget)) return this.addHeading(lines.toSpliced(-1, 0, ...itemLines))
    return this.addHeading([...lines, ...itemLines])
  }

  /** Groups the reads of the last evaluation by target, in the order in which the targets were last read. */
  private listTargets(): TargetReads[] {
    const reads = [...this.reads.values()].sort((a, b) => a.position - b.position)
    const objects = groupBy(reads, (read) => formatTarget(this.reader, read)).map((group) => {
      const last = group.at(-1) as LoggedRead
      return { target: formatTarget(this.reader, last), reads: group, position: last.position }
    })
    const others = [...this.otherReads].map(([target, { position }]) => ({ target, reads: [], position }))
    const getPosition = ({ target, position }: { target: string; position: number }): number =>
      target === this.trace.lastTarget ? this.readCount : position
    return [...objects, ...others].sort((a, b) => getPosition(a) - getPosition(b))
  }

  private listLatestFirst(): LoggedRead[] {
    return this.listTargets()
      .flatMap(({ reads }) => reads)
      .reverse()
  }

  /** Prefers the last read, then the object whose write made the condition false, and then other changed values. */
  private selectShownTargets(targets: readonly TargetReads[]): TargetReads[] {
    const isFalsified = (read: LoggedRead): boolean =>
      read.name !== undefined && this.listIds(read).some((id) => id === this.falsifyingWrite?.object)
    const changed = targets.filter(({ reads }) => reads.some(({ earlier }) => earlier !== undefined))
    const falsified = targets.filter(({ reads }) => reads.some(isFalsified))
    const byPriority = new Set([...targets, ...changed, ...falsified, ...targets.slice(-1)].reverse())
    const shown = [...byPriority].slice(0, MAX_TARGETS)
    return targets.filter((each) => shown.includes(each))
  }

  private formatLine({ target, reads }: TargetReads): string {
    const fields = this.trace.fields.get(target)
    const other = this.otherReads.get(target)
    if (other === undefined) return `${target}: ${formatValues(reads, fields)}`
    return fields === undefined ? other.describe() : `${other.describe()}, ${fields.text}`
  }

  protected addHeading(lines: readonly string[]): string[] {
    return addLabel('It read', lines)
  }

  /** Compares this evaluation's reads with those of the previous one, and notes which object has changed each value. */
  private recordWrites(revision: number): void {
    for (const read of [...this.reads.values()].sort((a, b) => b.position - a.position)) {
      const { key } = read
      const object = this.findChangedObject(this.previousReads.get(key), read)
      if (object === undefined) continue
      const write = { object, field: read.field, afterRevision: this.revision, revision, madeFalse: this.isTrue }
      if (this.isTrue) this.falsifyingWrite ??= write
      else this.writes.set(key, write)
    }
  }

  /** Any new version of an object may have made a true condition false. Otherwise only a shown value counts. */
  private findChangedObject(previous: LoggedRead | undefined, read: LoggedRead): string | undefined {
    if (previous === undefined || (!this.isTrue && previous.shown === read.shown)) return undefined
    const [before, after] = [toObjects(previous.value), toObjects(read.value)]
    const changed = findDifference(before, after, objectKey) ?? findDifference(before, after, getVersion)
    if (changed !== undefined) return getId(changed)
    if (previous.shown === read.shown) return undefined
    if (read.sources === undefined) return this.getId(read)
    const written = read.sources.find((object) => Number(getVersion(object)) > this.revision)
    return written && getId(written)
  }

  private findLastWrite(): Write | undefined {
    const deciding = this.listTargets().at(-1)?.reads ?? []
    // The condition has gone on past the flags of other objects, but their counts may be part of a sum or a comparison.
    const relevant = this.listLatestFirst().filter((read) => deciding.includes(read) || typeof read.shown !== 'boolean')
    return relevant.map((read) => this.writes.get(getReadKey(read))).find((write) => write !== undefined)
  }

  private listIds(read: ObjectRead): string[] {
    return read.sources?.map(getId) ?? [this.getId(read)]
  }

  private getId({ resource, namespace, name = '' }: ObjectRead): string {
    return formatObjectId(this.reader.resolve(resource).kind, namespace === undefined ? { name } : { name, namespace })
  }
}

/** Tells the running condition or script, if any, what the query of one object has returned. */
export function reportQuery(
  system: object,
  info: ResourceInfo,
  scope: string | undefined,
  name: string,
  value: unknown,
  isExistenceTest = false,
) {
  const namespace = info.namespaced ? scope : undefined
  reportObjectRead(system, { resource: info.name, namespace, name, field: 'object', value, isExistenceTest })
}

/** Tells the running condition or script, if any, what the query of a list has returned. */
export function reportList(
  system: object,
  info: ResourceInfo,
  { namespace: scope, selector }: Selection,
  value: readonly ApiObject[],
  isExistenceTest = false,
) {
  const namespace = info.namespaced ? scope : undefined
  const resource = info.name
  reportObjectRead(system, { resource, namespace, name: undefined, selector, field: 'items', value, isExistenceTest })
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
  { resource, namespace, name, selector }: Omit<ObjectRead, 'field' | 'value'>,
): string {
  if (name === undefined) {
    const scope = namespace === undefined ? '' : ` in ${namespace}`
    if (selector === undefined) return `the whole list of ${resource}${scope}`
    return `the ${resource}${scope} that match ${selector.text}`
  }
  if (resource === WORKLOADS_RESOURCE) return `the workloads in ${namespace ?? 'all namespaces'}`
  const kind = resource === RELEASE_RESOURCE ? resource : reader.resolve(resource).kind
  return `${kind} ${toNamespacedKey(namespace, name)}`
}

/** Identifies what was read, whatever its value is. */
export const getReadKey = ({ resource, namespace, name, selector, field }: ObjectRead): string =>
  `${resource}/${namespace}/${name ?? selector?.text}/${field}`
const hasSameKey = (a: ObjectRead, b: ObjectRead): boolean =>
  a.name === b.name &&
  a.field === b.field &&
  a.resource === b.resource &&
  a.namespace === b.namespace &&
  a.selector === b.selector
/** A view also has lists of other things, such as `endpoints` and `taints`. */
const toObjects = (value: unknown): ApiObject[] =>
  typeof value === 'object' ? [value as ApiObject].flat().filter((item) => item.metadata !== undefined) : []
const getVersion = ({ metadata }: ApiObject): string | undefined => metadata.resourceVersion

function findDifference(before: ApiObject[], after: ApiObject[], identify: (object: ApiObject) => string | undefined) {
  const findExtra = (objects: ApiObject[], others: ApiObject[]): ApiObject | undefined => {
    const known = new Set(others.map(identify))
    return objects.find((object) => !known.has(identify(object)))
  }
  return findExtra(after, before) ?? findExtra(before, after)
}

/** Calls a failed condition, and describes the fields that it reads from each API object or context. */
function traceFields(reader: ObjectReader, evaluate: () => unknown): Trace {
  const traces = new Map<object, { readonly target: string; readonly trace: FieldTrace }>()
  let lastRead: string | Omit<ObjectRead, 'field' | 'value'> | undefined
  const originals = new Map<object, object>()
  let isFiltered = false
  let hasSearched = false
  let picked: readonly object[] | undefined
  const setLastRead = (read: typeof lastRead): void => {
    lastRead = read
    picked = undefined
    isFiltered = false
  }
  const noteFieldRead = (data: object, target: string): void => {
    lastRead = target
    // Reading one item, as in `pods[0].spec`, singles it out. Going on to another, as `map` does, undoes that.
    picked = picked === undefined || picked.includes(data) ? [data] : []
  }
  const pick = (items: readonly object[], byFilter: boolean): void => {
    isFiltered = byFilter
    hasSearched = true
    picked = items.map((item) => originals.get(item) ?? item)
  }
  const findTrace = (data: object, otherReadId?: string): FieldTrace | undefined => {
    const known = traces.get(data)
    if (known !== undefined || traces.size === MAX_TRACES) return known?.trace
    const target = otherReadId ?? formatName(data as ApiObject)
    const trace = new FieldTrace(data, otherReadId === undefined ? '' : 'context', () => noteFieldRead(data, target))
    traces.set(data, { target, trace })
    return trace
  }
  const listener: ObjectReadListener = {
    onObjectRead: setLastRead,
    onOtherRead: setLastRead,
    onFieldRead: ({ target }) => setLastRead(target),
    replaceList(items, objects) {
      for (const [i, object] of objects.entries()) {
        findTrace(object)
        originals.set(items[i] as object, object)
      }
      // In `nodes().every((node) => node.pods.every(…))`, the outer search must not undo the pick of the inner one.
      const mayHavePodLists = isView(items[0]) && 'pods' in (items[0] as object)
      return mayHavePodLists ? items : traceList(items, pick)
    },
    replaceData: (data, otherReadId) => findTrace(data, otherReadId)?.proxy ?? data,
    replaceField(object, field, value) {
      const trace = findTrace(object)
      return trace === undefined ? value : trace.readSummaryField(field, value)
    },
  }
  try {
    // The condition has taken another branch, for example because it compares objects by identity.
    if (withReadListener(listener, evaluate) === true) return EMPTY_TRACE
  } catch {
    // The failure is already known, and the fields that were read before the exception still explain it.
  }
  const fields = new Map<string, TracedFields>()
  for (const { target, trace } of traces.values()) {
    const described = trace.describe()
    if (described === undefined) continue
    // A program's actor has a new copy of its context in each snapshot.
    const earlier = fields.get(target)
    fields.set(target, earlier ? { text: `${earlier.text}, ${described.text}`, isOnlyName: false } : described)
  }
  const lastTarget = typeof lastRead === 'object' ? formatTarget(reader, lastRead) : lastRead
  // A loop that has left the next item unread has stopped at the one that it read last.
  const items = [...traces].map(([data, { target }]) => ({ data, target }))
  const [last, next] = items.slice(items.findIndex(({ target }) => target === lastTarget))
  const hasLeftLoop = picked?.length === 0 && !hasSearched && next !== undefined && !fields.has(next.target)
  if (hasLeftLoop && last !== undefined) picked = [last.data]
  return { fields, lastTarget, isFiltered, picked: picked?.filter((data): data is ApiObject => 'metadata' in data) }
}

type Item = readonly [target: string, fields: TracedFields]

/** Gives one line to the items of lists whose fields are equal. The item that was read last always has a line. */
function formatItems(all: readonly Item[], lastTarget: string | undefined): string[] {
  // An item of which only the name was read has been filtered out, unless that is true of all.
  const selected = all.filter(([, fields]) => !fields.isOnlyName)
  const items = selected.length > 0 ? selected : all
  const groups = groupBy(items, ([, fields]) => fields.text)
  // A filter is most likely decided by the unusual items.
  const shown = groups.toSorted((a, b) => b.length - a.length).slice(-MAX_ITEM_LINES)
  const last = all.find(([target]) => target === lastTarget)
  if (last !== undefined && !shown.flat().includes(last))
    shown.push(groups.find((group) => group.includes(last)) ?? [last])
  const lines = shown.map(([[target, fields], ...others]) => {
    const subject = others.length === 0 ? target : `${target} and ${others.length} more`
    return `${subject}: ${fields.text}`
  })
  const omittedCount = new Set([...items, ...shown.flat()]).size - shown.flat().length
  return omittedCount === 0 ? lines : [...lines, `… and ${omittedCount} more with other values`]
}

/** Of the contents of an object, which may be secret, only `fields` are shown. */
function formatValues(reads: readonly LoggedRead[], fields: TracedFields | undefined): string {
  const formatValue = ({ resource, field, value, shown, earlier }: LoggedRead): string => {
    const name = formatField({ field, value })
    const notes = earlier === undefined ? [] : [`was ${String(earlier.shown)}`]
    const finishedCount = field === 'pods' ? (value as Pod[]).filter(isPodTerminal).length : 0
    if (finishedCount > 0) notes.push(`${finishedCount} of them finished`)
    // The summary of a Service has no `activePods`.
    if (finishedCount > 0 && resource !== 'services') notes.push('to leave out finished pods, read activePods')
    return `${name} = ${String(shown)}${notes.length === 0 ? '' : ` (${notes.join('; ')})`}`
  }
  const shownFields = fields === undefined || fields.isOnlyName ? [] : [fields.text]
  // Every query of an object finds out whether it exists, which is worth showing only if nothing was read from it then.
  const isImplied = (read: LoggedRead): boolean => {
    if (read.field !== 'object' || read.shown === false) return false
    return read !== reads.at(-1) || (shownFields.length > 0 && !read.isExistenceTest)
  }
  const values = reads.filter((read) => !isImplied(read)).map(formatValue)
  // The length of a node's `taints` is both logged and traced.
  const untraced = values.filter((value) => !fields?.text.split(', ').includes(value))
  return [...untraced, ...shownFields].join(', ')
}
