/**
 * Makes a view answer truly or throw: it refuses the fields that it lacks, and those that have changed since it was made.
 * Messages and documentation call a view a summary.
 */

import { isProbedName } from '#actor-model/options/members'
import { UsageError } from '#actor-model/options/usage-error'
import type { ResourceInfo } from '#api/schema/schema'
import { deepEqual } from '#base/collections/equality'
import { type ApiObject, objectKey } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { getEvaluation, isEvaluatingCondition, reportRead } from '#runtime/actor-system/handles/reads'
import type { ReadableCluster } from './object-reader.ts'
import { toWatchedResult } from './reads.ts'

/** The part of `Cluster` that views need. */
export interface ViewSource extends ReadableCluster {
  readonly queries: { find(resource: string | ResourceInfo, name: string, namespace: string): ApiObject | undefined }
}

/** The fields behind a view. A list of summaries holds their API objects here, which is what reports need. */
export type ViewFields<View> = {
  readonly [Field in keyof View]: View[Field] extends readonly { readonly object: infer T }[]
    ? readonly T[]
    : View[Field]
}

export interface ViewDefinition<Fields> {
  /** Returns the expression that makes the view, such as `cluster.pod('web')`. */
  formatQuery(): string
  /** Queries the present values of the fields. */
  read(source: ViewSource): Fields
  /**
   * Tells the running test that a field of a result of `read` is used, and returns the value that the test receives.
   *
   * @param isListed Whether the running condition has got the view from a list, which was reported as a whole.
   */
  report(source: ViewSource, fields: Fields, field: string, value: unknown, isListed: boolean): unknown
  /** Whether the earlier value of a field stays readable, although the present one differs. */
  outlasts?(field: string, earlier: Fields, present: Fields): boolean
}

const API_OBJECT_FIELDS = ['metadata', 'spec', 'status']
/** These cannot go out of date, or are documented to describe the moment at which the view was made. */
const UNCHECKED_FIELDS = ['name', 'namespace', 'object']

/** The key under which a view gives its `CheckedView`. */
const HANDLER = Symbol('handler')

/** The key of the method that `console.log` calls in Node.js. */
const NODE_INSPECT = Symbol.for('nodejs.util.inspect.custom')

const findHandler = (value: unknown): CheckedView<object> | undefined => Reflect.get(Object(value), HANDLER)

/** Shows the fields as they were when the view was made. Node.js would show a list that is computed later as `[Getter]`. */
function inspectView(this: object): object {
  const fields = findHandler(this)?.fields ?? this
  const entries = Object.entries(fields).map(([field, value]) => [
    field,
    Array.isArray(value) ? value.map(abbreviate) : value,
  ])
  return Object.fromEntries(entries)
}

/** Shows an API object in a list as `[Pod shop/web-0]`. */
function abbreviate(item: Partial<ApiObject>): unknown {
  if (item.metadata === undefined) return item
  return { [NODE_INSPECT]: () => `[${item.kind} ${objectKey(item as ApiObject)}]` }
}

const sourcesBySystem = new WeakMap<ActorSystem, ViewSource>()

/** Lets the views of a cluster's ancestors be compared with that cluster, while it is under test. */
export const registerViewSource = (system: ActorSystem, source: ViewSource): void =>
  void sourcesBySystem.set(system, source)

/** The handler of a view's proxy. */
class CheckedView<Fields extends object> implements ProxyHandler<Fields> {
  readonly proxy: Fields
  /** The fields as they were when the view was made. Reading them is not reported. */
  readonly fields: Fields
  readonly definition: ViewDefinition<Fields>
  private readonly source: ViewSource
  private readonly system: ActorSystem
  private readonly findTestedSystem: () => ActorSystem
  /** The evaluations of a condition in which a query has last returned the view: by its name, and in a list. */
  private namedIn: object | undefined
  private listedIn: object | undefined

  constructor(source: ViewSource, definition: ViewDefinition<Fields>, fields: Fields) {
    this.source = source
    this.system = source.system
    this.definition = definition
    this.fields = fields
    this.findTestedSystem = this.system.lineage.createResolver()
    // Node.js looks the method up on the target of a proxy. Frozen fields refuse it, but have no getters.
    Reflect.defineProperty(fields, NODE_INSPECT, { value: inspectView })
    this.proxy = new Proxy(fields, this)
  }

  /** Whether the view now describes a fork of its cluster, which is under test. */
  get followsFork(): boolean {
    return this.findTestedSystem() !== this.system
  }

  /** Whether the running condition has got the view only from a list. */
  get isListed(): boolean {
    const evaluation = getEvaluation()
    return evaluation !== undefined && evaluation === this.listedIn && evaluation !== this.namedIn
  }

  noteQuery(isListed: boolean): void {
    if (isListed) this.listedIn = getEvaluation()
    else this.namedIn = getEvaluation()
  }

  findTestedSource(): ViewSource {
    const tested = reportRead(this.findTestedSystem())
    return tested === this.system ? this.source : (sourcesBySystem.get(tested) ?? this.source)
  }

  get(fields: Fields, field: string | symbol, proxy: object): unknown {
    if (field === HANDLER) return this
    const { definition } = this
    const value: unknown = Reflect.get(fields, field, proxy)
    if (typeof field === 'symbol' || isProbedName(field) || field in Object.prototype) return value
    if (value === undefined && !(field in fields)) throw this.createUnknownFieldError(field)
    if (field === 'actor') return value
    // A condition that blocks may outlast its own view, but its next evaluation queries again.
    const evaluation = getEvaluation()
    const isOfThisEvaluation = evaluation !== undefined && (evaluation === this.namedIn || evaluation === this.listedIn)
    if (isOfThisEvaluation) return definition.report(this.source, fields, field, value, evaluation !== this.namedIn)
    if (field === 'object' && evaluation === undefined) return toWatchedResult(this.system, value)
    if (UNCHECKED_FIELDS.includes(field)) return value
    // This is a query like any other, so a condition that reads the view is evaluated again after each write.
    const tested = this.findTestedSource()
    const present = definition.read(tested)
    const presentValue: unknown = Reflect.get(present, field, proxy)
    if (typeof presentValue === 'function') return presentValue
    if (deepEqual(value, presentValue)) return definition.report(tested, present, field, value, false)
    if (definition.outlasts?.(field, fields, present)) return value
    throw createChangedFieldError(definition.formatQuery(), field, value, presentValue)
  }

  has(fields: Fields, field: string | symbol): boolean {
    this.rejectGuessedField(field)
    return field in fields
  }

  getOwnPropertyDescriptor(fields: Fields, field: string | symbol): PropertyDescriptor | undefined {
    this.rejectGuessedField(field)
    return Reflect.getOwnPropertyDescriptor(fields, field)
  }

  // Queries share a view, so no edit may reach it. `Object.freeze` changes no value, and is allowed.
  defineProperty(fields: Fields, field: string | symbol, descriptor: PropertyDescriptor): boolean {
    return !('value' in descriptor || 'get' in descriptor) && Reflect.defineProperty(fields, field, descriptor)
  }

  deleteProperty(): boolean {
    return false
  }

  /** Matchers such as `toMatchObject` ask whether a field exists, so with `.not` they would pass without reading it. */
  private rejectGuessedField(field: string | symbol): void {
    if (typeof field !== 'string' || field in this.fields) return
    const isGuessed = API_OBJECT_FIELDS.includes(field) || (field === 'node' && 'nodeName' in this.fields)
    if (isGuessed) throw this.createUnknownFieldError(field)
  }

  private createUnknownFieldError(field: string): UsageError {
    const { fields } = this
    const problem = `the summary ${this.definition.formatQuery()} has no field "${field}"`
    if (field === 'status' && 'statusText' in fields)
      return new UsageError(`${problem}. Use "statusText" for the STATUS column of kubectl, or "object?.status".`)
    if ('object' in fields && API_OBJECT_FIELDS.includes(field))
      return new UsageError(`${problem}. Use "object?.${field}".`)
    if (field === 'node' && 'nodeName' in fields) return new UsageError(`${problem}. Use "nodeName".`)
    // The nearest name is not suggested, because it may mean the opposite, as for `unavailableReplicas`.
    return new UsageError(`${problem}. Its fields are: ${Object.getOwnPropertyNames(fields).join(', ')}.`)
  }
}

/** Equal queries give the very same view while they share their fields. */
const viewsByFields = new WeakMap<object, object>()

/**
 * @param fields The present fields, if the caller has already read them.
 * @param isListed Whether the view is an item of a list.
 */
export function createCheckedView<View extends object>(
  source: ViewSource,
  definition: ViewDefinition<ViewFields<View>>,
  fields = definition.read(source),
  isListed = false,
): View {
  let view = viewsByFields.get(fields) as CheckedView<ViewFields<View>> | undefined
  if (view === undefined || view.followsFork) {
    view = new CheckedView(source, definition, fields)
    // The fields of a view without an object are never shared.
    if ('object' in fields) viewsByFields.set(fields, view)
  }
  view.noteQuery(isListed)
  return view.proxy as View
}

export const isView = (value: unknown): boolean => findHandler(value) !== undefined

function getObjectUid(view: unknown): string | undefined {
  const fields: Partial<ViewOf<ApiObject>> | undefined = findHandler(view)?.fields
  return fields?.object?.metadata.uid
}

/**
 * Returns the item of a list of views that describes the same object as `view`, or else `view` itself. An object gets a
 * new view with each write, so a search by identity would miss a pod that still exists.
 *
 * @throws {UsageError} When `view` is no view, and so could never be found.
 */
export function findViewOfSameObject(views: readonly unknown[], view: unknown): unknown {
  if (!isView(view))
    throw new UsageError(
      'this list contains summaries, such as the results of cluster.pod(name), so it cannot contain a name or a Kubernetes object. Look for a summary, or compare names: list.map((each) => each.name).',
    )
  const uid = getObjectUid(view)
  if (uid === undefined) return view
  return views.find((each) => getObjectUid(each) === uid) ?? view
}

export interface ViewOf<T> {
  readonly object: T | undefined
}

/**
 * Requires that a part of a view's object is as it was when the view was made, and returns the present object.
 *
 * @param description Names the part, as in `the condition Ready`.
 * @throws {UsageError} When the part has changed.
 */
export function requireUnchangedPart<T>(
  view: ViewOf<T>,
  description: string,
  select: (object: T | undefined) => unknown,
): T | undefined {
  const handler: CheckedView<ViewOf<T>> = Reflect.get(view, HANDLER)
  const { fields, definition } = handler
  if (handler.isListed) return fields.object
  const present = definition.read(handler.findTestedSource()).object
  if (deepEqual(select(fields.object), select(present))) return present
  throw new UsageError(
    `${description} has changed since you queried it, and the result of a query does not update. Query again: ${definition.formatQuery()}`,
  )
}

function createChangedFieldError(query: string, field: string, earlier: unknown, present: unknown): UsageError {
  let change = 'has changed'
  if (typeof present !== 'object') change += ` from ${String(earlier)} to ${String(present)}`
  // A condition that reads only a copy is a constant, so the copy is no cure there.
  const advice = isEvaluatingCondition()
    ? `Query inside the condition: ${query}.${field}. Copy the field beforehand only to compare that query with the earlier value.`
    : `For the present value, query again: ${query}.${field}. For the earlier value, copy it at that time: const { ${field} } = ${query}`
  return new UsageError(
    `"${field}" ${change} since you queried it, and the result of a query does not update. ${advice}`,
  )
}
