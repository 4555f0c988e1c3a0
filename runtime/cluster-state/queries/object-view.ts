/** What the views of single objects share: their names, their queries, their lists, and the reports of their reads. */

import type { AnyStateMachine } from 'xstate'
import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { UsageError } from '#actor-model/options/usage-error'
import type { ResourceInfo } from '#api/schema/schema'
import type { ApiObject, Deployment } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { ActorHandle } from '#runtime/actor-system/handles/actor-handle'
import { getEvaluation } from '#runtime/actor-system/handles/reads'
import { getDefaultNamespace } from '../names/default-namespace.ts'
import { FULL_NAME, type NamedSummary } from '../names/object-name.ts'
import { parseNamedQuery } from '../names/query-arguments.ts'
import {
  createCheckedView,
  findViewOfSameObject,
  type ViewDefinition,
  type ViewFields,
  type ViewSource,
} from './checked-view.ts'
import { createUnexpectedlyEmptyList, getListKey } from './empty-lists.ts'
import { listExamplePods } from './example-pods.ts'
import type { ObjectMirror } from './object-mirror.ts'
import {
  findObjectListener,
  POD_STATUS_FIELDS,
  reportFieldRead,
  toQueryResult,
  toSummaryList,
  toWatchedResult,
  traceSummaryField,
} from './reads.ts'

/**
 * A summary of an object. A missing object has counts of 0, empty lists, and flags that are false. Every call that takes
 * the name of an object also takes its summary.
 *
 * A summary does not update. Reading a field whose value has changed since the summary was made throws a `UsageError`:
 * query again, or copy the value early. So does reading a field that the summary lacks, such as `status`, `spec` and
 * `metadata`, which are fields of `object`.
 */
export interface ObjectView<T> extends NamedSummary {
  /** The object's name. You can still read `name` and `namespace` after the object has been deleted. */
  readonly name: string
  /** The object's namespace. It is undefined for a node. */
  readonly namespace: string | undefined
  /** The object's `metadata.labels`, or `{}` if it has none. */
  readonly labels: Readonly<Record<string, string>>
  /**
   * The whole Kubernetes object as it was at the time of the query, or undefined if it did not exist. You can still
   * read this field after the object has changed. It is left out when the query's result is converted to JSON or
   * compared as a whole.
   */
  readonly object: T | undefined
}

/** The summary of an object that has a namespace. */
export interface NamespacedView<T> extends ObjectView<T> {
  /** The object's namespace. */
  readonly namespace: string
}

export interface ViewWithActor<M extends AnyStateMachine> {
  /**
   * The XState actor that manages the object. For a workload, this is the actor that reconciles it in the leading
   * controller manager. For a pod it is the kubelet's pod worker, and for a node it is the kubelet.
   */
  readonly actor: ActorHandle<M>
}

/** An object that a query has asked for. */
export interface QueriedObject<T> {
  readonly name: string
  /** Empty for a node. */
  readonly namespace: string
  readonly object: T | undefined
}

type AnyObjectView = ObjectView<ApiObject>

/** The fields with which every summary begins. */
export type CommonFields = Pick<AnyObjectView, 'name' | 'namespace' | 'labels'>

/** The fields that one kind of summary adds to those of `ObjectView`. */
export type OwnFields<View> = Omit<ViewFields<View>, keyof AnyObjectView>

/** One kind of summary. */
export interface ViewKind<View extends AnyObjectView> {
  /** The method of `Cluster` that queries one object. */
  readonly method: string
  /** The name by which the API resource is looked up, and with which reads are reported. */
  readonly resource: string
  /** Whether no field depends on another object. The summary is then computed once for each version of its object. */
  readonly isSelfContained?: boolean
  /** The kinds of the summaries in its list fields, by field. */
  readonly lists?: Readonly<Record<string, ViewKind<AnyObjectView>>>
  /**
   * Returns a new object that begins with the `common` fields. A field that reads other objects is a getter, because few
   * conditions use it.
   */
  summarize(
    source: ViewSource,
    queried: QueriedObject<NonNullable<View['object']>>,
    common: CommonFields,
  ): CommonFields & OwnFields<View>
  /** Whether the fields of a summary without an `object` are known all the same, and are not mere defaults. */
  isKnown?(fields: OwnFields<View>): boolean
  /** Whether the object is a workload that should have pods now. */
  wantsPods?(fields: ViewFields<View>): boolean
  /** Is called when a test reads a field. Returns the objects that explain its value, if there are several. */
  trackSources?(source: ViewSource, fields: ViewFields<View>, field: string): readonly ApiObject[] | undefined
  /** As in `ViewDefinition`. */
  outlasts?(field: string, earlier: ViewFields<View>, present: ViewFields<View>): boolean
}

/** The part of `Cluster` that lists summaries. */
export interface ListSource extends ViewSource {
  readonly queries: ViewSource['queries'] & { select(call: string, resource: string, options?: unknown): ApiObject[] }
}

/** Without it, the message of a failed `expect` shortens a summary to `{ …(14) }`. Diffs still show the fields. */
const CHAI_INSPECT = Symbol.for('chai/inspect')
const NO_LABELS = Object.freeze({})
/** Like `object`, these would bury the other fields in assertion diffs and JSON. */
const HIDDEN_FIELDS = ['actor', 'container', 'machine']
/** The fields that need objects of another resource. */
const RELATED_FIELDS = ['pods', 'activePods', 'jobs', 'endpoints']

type Fields = ViewFields<AnyObjectView>

class ObjectViewDefinition implements ViewDefinition<Fields> {
  private readonly kind: ViewKind<AnyObjectView>
  private readonly source: ViewSource
  private readonly name: string
  private readonly namespace: string

  constructor(kind: ViewKind<AnyObjectView>, source: ViewSource, name: string, namespace: string) {
    this.kind = kind
    this.source = source
    this.name = name
    this.namespace = namespace
  }

  formatQuery(): string {
    return formatNamedQuery(this.source, this.kind.method, this.name, this.namespace)
  }

  /** @param resource The resource of the summary's kind, if the caller has just looked it up in `source`. */
  read(source: ViewSource, resource: string | ResourceInfo = this.kind.resource): Fields {
    const { kind, name, namespace } = this
    return getFields(source, kind, { name, namespace, object: source.queries.find(resource, name, namespace) })
  }

  report(source: ViewSource, fields: Fields, field: string, value: unknown, isListed: boolean): unknown {
    const { kind } = this
    const { name, namespace, object } = fields
    const listedKind = kind.lists?.[field]
    // The list has been reported with its objects, so a condition over many pods pays nothing for each field.
    if (isListed && listedKind === undefined) {
      const isPod = object?.kind === 'Pod'
      if (isPod && field === 'object') return toWatchedResult(source.system, value)
      if (isPod && POD_STATUS_FIELDS.includes(field))
        findObjectListener(source.system)?.onListedPodStatus?.(object, field, value)
      return field === 'object' ? toQueryResult(value) : traceSummaryField(object, field, value)
    }
    // The query has reported the object, and these fields have no value that a report could show in short.
    if (field === 'name' || field === 'namespace' || field === 'labels') return traceSummaryField(object, field, value)
    const isKnown = object !== undefined || kind.isKnown?.(fields) === true
    const sources = kind.trackSources?.(source, fields, field)
    const target = { resource: kind.resource, namespace, name, isKnown, sources }
    const result = reportFieldRead(source.system, { target, field, value })
    if (listedKind === undefined) return field === 'taints' ? traceSummaryField(object, field, result) : result
    const objects = result as ApiObject[]
    if (objects.length > 0 || !kind.wantsPods?.(fields)) return toViews(source, listedKind, objects)
    return createUnexpectedlyEmptyList(findObjectListener(source.system), {
      key: getListKey({ ...target, field }),
      describe: () => `${this.formatQuery()}.${field}`,
      listExamples: () => toViews(source, listedKind, listExamplePods(source.reader, object as Deployment)),
    })
  }

  outlasts(field: string, earlier: Fields, present: Fields): boolean {
    return this.kind.outlasts?.(field, earlier, present) === true
  }
}

/** Returns a call such as `cluster.pod('web', { namespace: 'shop' })`. */
export function formatNamedQuery({ system }: ViewSource, method: string, name: string, namespace: string): string {
  const isImplied = namespace === '' || namespace === getDefaultNamespace(system)
  return `cluster.${method}('${name}'${isImplied ? '' : `, { namespace: '${namespace}' }`})`
}

/** The fields that were computed last for each object, and the `contentVersion` for which they hold. */
const cachesBySource = new WeakMap<ViewSource, WeakMap<ApiObject, { version: object | undefined; fields: Fields }>>()

/** Conditions repeat their queries many times between two writes, so they share the fields. */
function getFields(source: ViewSource, kind: ViewKind<AnyObjectView>, queried: QueriedObject<ApiObject>): Fields {
  const { object } = queried
  const { reader } = source
  // A real cluster has to know of each use of a resource.
  const hidesReads = reader.mirror !== undefined && !kind.isSelfContained
  // While a failure is explained, each query needs its own view, to tell a listed object from a named one.
  const isTraced = getEvaluation()?.listener.replaceData !== undefined
  if (object === undefined || hidesReads || isTraced) return computeFields(source, kind, queried)
  let cache = cachesBySource.get(source)
  if (cache === undefined) {
    cache = new WeakMap()
    cachesBySource.set(source, cache)
  }
  const version = kind.isSelfContained ? undefined : reader.contentVersion
  const cached = cache.get(object)
  if (cached !== undefined && cached.version === version) return cached.fields
  const fields = computeFields(source, kind, queried)
  cache.set(object, { version, fields })
  return fields
}

export function computeFields(
  source: ViewSource,
  kind: ViewKind<AnyObjectView>,
  queried: QueriedObject<ApiObject>,
): Fields {
  const { name, namespace, object } = queried
  const kindAndName = `${kind.method.toLowerCase()}/${name}`
  const fullName = namespace === '' ? kindAndName : `${namespace}/${kindAndName}`
  const common = { name, namespace: namespace || undefined, labels: object?.metadata.labels ?? NO_LABELS }
  const fields = kind.summarize(source, queried, common)
  for (const field of HIDDEN_FIELDS) if (field in fields) Object.defineProperty(fields, field, { enumerable: false })
  Object.defineProperty(fields, 'object', { value: object, configurable: true })
  Object.defineProperty(fields, FULL_NAME, { value: fullName })
  Object.defineProperty(fields, CHAI_INSPECT, { value: () => fullName })
  if (source.reader.mirror !== undefined) inheritLazyFields(fields, source.reader.mirror)
  return fields as Fields
}

/** A failed assertion reads every own field of a view to print it, which must not count as a use on a real cluster. */
function inheritLazyFields(view: object, mirror: ObjectMirror): void {
  const fields: PropertyDescriptorMap = {}
  if ('actor' in view) fields['actor'] = { get: () => mirror.refuse('the actor of an object') }
  for (const field of mirror.hidesViewPods ? RELATED_FIELDS : []) {
    const list = Object.getOwnPropertyDescriptor(view, field)
    if (list !== undefined) fields[field] = { ...list, enumerable: false }
  }
  for (const field of Object.keys(fields)) Reflect.deleteProperty(view, field)
  Object.setPrototypeOf(view, Object.defineProperties({}, fields))
}

/**
 * Implements a query such as `cluster.pod(reference, options)`.
 *
 * @throws {UsageError} When the name or the options are invalid.
 */
export function queryView<View extends AnyObjectView>(
  source: ViewSource,
  kind: ViewKind<View>,
  reference: unknown,
  options: unknown,
): View {
  const call = `cluster.${kind.method}`
  const resource = source.reader.resolve(kind.resource)
  const { name, namespace = '' } = parseNamedQuery(call, reference, options, source, resource)
  if (name.includes('=')) {
    const list =
      kind.resource === 'pods' || kind.resource === 'nodes' ? `${kind.resource}(` : `get('${resource.plural}', `
    throw new UsageError(
      `${call}: "${abbreviateInput(name)}" is not a name. To select by labels, write ${list}{ labelSelector: '${abbreviateInput(name)}' }).`,
    )
  }
  const definition = new ObjectViewDefinition(kind, source, name, namespace)
  return createCheckedView<AnyObjectView>(source, definition, definition.read(source, resource)) as View
}

/** Returns the summaries of objects that a query has just listed. */
export function toViews<View extends AnyObjectView>(
  source: ViewSource,
  kind: ViewKind<View>,
  objects: readonly ApiObject[],
): (View & { readonly object: NonNullable<View['object']> })[] {
  // The empty list of a missing object has an `every` of its own, which reports that it checks nothing.
  if (objects.length === 0) return objects as never[]
  const views = objects.map((object) => {
    const { name, namespace = '' } = object.metadata
    const fields = getFields(source, kind, { name, namespace, object })
    const definition = new ObjectViewDefinition(kind, source, name, namespace)
    return createCheckedView<AnyObjectView>(source, definition, fields, true)
  })
  Object.defineProperty(views, 'includes', { value: includesObject })
  return toSummaryList(views, objects) as (View & { readonly object: NonNullable<View['object']> })[]
}

/** The `includes` of a list of summaries. It also finds an earlier summary of one of the listed objects. */
function includesObject(this: readonly unknown[], view: unknown, fromIndex?: number): boolean {
  return Array.prototype.includes.call(this, findViewOfSameObject(this, view), fromIndex)
}

/** Returns a function that computes a value from the objects as they are now, at its first call. */
export function computeLater<T>({ reader }: ViewSource, compute: (reader: ViewSource['reader']) => T): () => T {
  const getReader = reader.capture()
  let result: T | undefined
  return () => {
    // A real cluster has to know of each use of a resource.
    if (result === undefined || reader.mirror !== undefined) result = compute(getReader())
    return result
  }
}

export const createHandle = <M extends AnyStateMachine>(
  { system }: ViewSource,
  machineId: string,
  getPath: (system: ActorSystem) => string,
) => new ActorHandle(system, system.machine(machineId) as M, (followed) => `${machineId}/${getPath(followed)}`)
