/** Makes a view answer truly or throw: it refuses the fields that it lacks, and those that have changed since it was made. */

import { deepEqual } from '#base/collections/equality'
import type { ApiObject } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { isProbedName } from '#runtime/base/options/members'
import { UsageError } from '#runtime/base/options/usage-error'
import { createSystemResolver, getEvaluation } from '#runtime/handles/reads'
import type { ReadableCluster } from './object-reader.ts'
import { getObjectCondition } from './views.ts'

/** The part of `Cluster` that views need. */
export interface ViewSource extends ReadableCluster {
  readonly queries: { find(resource: string, name: string, namespace: string): ApiObject | undefined }
}

interface ViewDefinition<View> {
  /** Returns the expression that makes the view, such as `cluster.pod('web')`. */
  formatQuery(): string
  /** Queries the present values of the fields. */
  read(source: ViewSource): View
  /** Tells the running test that a field of a result of `read` is used, and returns the value that the test receives. */
  report(system: ActorSystem, fields: View, field: string, value: unknown): unknown
}

const API_OBJECT_FIELDS = ['metadata', 'spec', 'status']

/** The key under which a view gives its `Requery`. */
const REQUERY = Symbol('requery')
interface Requery<View> {
  /** The fields as they were when the view was made. Reading them is not reported. */
  readonly fields: View
  formatQuery(): string
  read(): View
}

const sourcesBySystem = new WeakMap<ActorSystem, ViewSource>()

/** Lets the views of a cluster's ancestors be compared with that cluster, while it is under test. */
export const registerViewSource = (system: ActorSystem, source: ViewSource): void =>
  void sourcesBySystem.set(system, source)

export function createCheckedView<View extends object>(source: ViewSource, definition: ViewDefinition<View>): View {
  const { system } = source
  const madeIn = getEvaluation()
  const findTestedSystem = createSystemResolver(system)
  const readPresent = (): View => {
    const tested = findTestedSystem()
    return definition.read(tested === system ? source : (sourcesBySystem.get(tested) ?? source))
  }
  return new Proxy(definition.read(source), {
    get(fields, field) {
      if (field === REQUERY)
        return { fields, formatQuery: definition.formatQuery, read: readPresent } satisfies Requery<View>
      const value: unknown = Reflect.get(fields, field)
      if (typeof field === 'symbol' || isProbedName(field)) return value
      if (!(field in fields)) throw createUnknownFieldError(definition.formatQuery(), field, fields)
      if (!Object.hasOwn(fields, field) || field === 'actor') return value
      // A condition that blocks may outlast its own view, but its next evaluation makes a new one.
      const isOfThisEvaluation = madeIn !== undefined && madeIn === getEvaluation()
      if (isOfThisEvaluation) return definition.report(system, fields, field, value)
      if (field === 'object') return value
      // This is a query like any other, so a condition that reads the view is evaluated again after each write.
      const present = readPresent()
      const presentValue: unknown = Reflect.get(present, field)
      if (typeof presentValue === 'function') return presentValue
      if (!deepEqual(value, presentValue))
        throw createChangedFieldError(definition.formatQuery(), field, value, presentValue)
      // The proxy of a frozen view must return its own list, and not an equal one.
      return definition.report(findTestedSystem(), present, field, value)
    },
  })
}

/**
 * Returns the object of a view, or else `value` itself, for a check of a status condition.
 *
 * @throws {UsageError} When that condition's status has changed since the view was made.
 */
export function toObjectWithCondition(value: unknown, type: string): ApiObject | undefined {
  if (Reflect.get(Object(value), REQUERY) === undefined) return value as ApiObject | undefined
  const view = value as ViewOf<ApiObject>
  requireUnchangedPart(view, `the condition ${type}`, (object) => getObjectCondition(object, type)?.status)
  return view.object
}

interface ViewOf<T> {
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
  const requery: Requery<ViewOf<T>> = Reflect.get(view, REQUERY)
  const present = requery.read().object
  if (deepEqual(select(requery.fields.object), select(present))) return present
  throw new UsageError(`${description} has changed since this view was made. Query again: ${requery.formatQuery()}`)
}

function createUnknownFieldError(query: string, field: string, fields: object): UsageError {
  const problem = `the view ${query} has no field "${field}"`
  if ('object' in fields && API_OBJECT_FIELDS.includes(field))
    return new UsageError(`${problem}. Use "object?.${field}".`)
  // The nearest name is not suggested, because it may mean the opposite, as for `unavailableReplicas`.
  return new UsageError(`${problem}. Its fields are: ${Object.getOwnPropertyNames(fields).join(', ')}.`)
}

function createChangedFieldError(query: string, field: string, earlier: unknown, present: unknown): UsageError {
  let change = 'has changed'
  if (!Array.isArray(present)) change += ` from ${String(earlier)} to ${String(present)}`
  return new UsageError(
    `"${field}" ${change} since this view was made. For the present value, query again: ${query}.${field}. ` +
      `For the earlier value, copy it at that time: const { ${field} } = ${query}`,
  )
}
