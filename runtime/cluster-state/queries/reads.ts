/** Reports the objects, lists, fields of views and calls that a test reads. Nothing in the simulation depends on it. */

import type { ApiObject } from '#protocol/objects'
import {
  findListener,
  getEvaluation,
  isEvaluatingCondition,
  type ReadListener,
} from '#runtime/actor-system/handles/reads'
import type { ObjectSelector } from '../names/selection.ts'
import type { ListFailedRequests } from './request-reads.ts'
import type { Workload } from './workloads.ts'

/** The `resource` with which the view of a Helm release reports its reads. The API does not serve it. */
export const RELEASE_RESOURCE = 'Helm release'
/** The same for the view of all workloads, whose `name` is empty. */
export const WORKLOADS_RESOURCE = 'workloads'

/** The fields of views that list pods. */
export const POD_LIST_FIELDS: readonly string[] = ['pods', 'activePods']

/** The fields of a pod's view that say how its containers are doing. */
export const POD_STATUS_FIELDS: readonly string[] = ['phase', 'statusText', 'ready', 'restarts']

/** A list that should have items. */
export interface ExpectedList {
  /** The result of `getListKey` for a read of the list. */
  readonly key: string
  /** Returns the query, such as `cluster.nodes()`. */
  describe(): string
  /** Makes up the items that the list could have if all were well. Absent if they are unknown. */
  readonly listExamples?: (() => readonly unknown[]) | undefined
}

/** A call of `every` on an empty list. */
export interface EmptyEvery {
  readonly list: ExpectedList
  readonly callback: (item: unknown, index: number, items: readonly unknown[]) => unknown
}

/** The present value of a field, which was read from the view of one object. */
export interface FieldRead {
  readonly target: ViewTarget
  readonly field: string
  readonly value: unknown
  /** The workloads that the value calls ready. A restart in one of them restarts a stability window. */
  readonly readyWorkloads?: readonly Workload[] | undefined
}
export interface ViewTarget {
  readonly resource: string
  readonly namespace: string | undefined
  readonly name: string
  /** Whether the view was made from an object, rather than from the defaults for a missing one. */
  readonly isKnown: boolean
  /** For a view of several objects, those that explain the value, the most relevant first. */
  readonly sources?: readonly ApiObject[] | undefined
}

/** An object or a list that a query has returned, or a field of a view. */
export interface ObjectRead {
  readonly resource: string
  /** Undefined for all namespaces, and for a cluster-scoped resource. */
  readonly namespace: string | undefined
  /** Undefined for a list. */
  readonly name: string | undefined
  /** What has selected the items of a list. */
  readonly selector?: ObjectSelector | undefined
  /** `object` for an object, and `items` for a list. */
  readonly field: string
  readonly value: unknown
  /** Whether the query was `exists`, which gives the test nothing else of the object. */
  readonly isExistenceTest?: boolean
  /** As in `ViewTarget`. */
  readonly sources?: readonly ApiObject[] | undefined
}

/** A call that took simulated time and gave a result, such as a request or `kubectl get`. */
export interface CallRead {
  readonly startMs: number
  /** The call and its outcome, for a report. */
  readonly description: string
  /** Replaces `description` for a condition, which has no assertion message to show the result. */
  readonly describeResult?: () => string
  /** Whether the result shows `targets`, as opposed to an error or the output of a container. */
  readonly showsTargets?: boolean
  /** Whether a command names its namespace and has no selector, as one that expects an empty namespace does. */
  readonly coversNamedNamespace?: boolean
  /** The IP address to which a request has failed. */
  readonly failedIp?: string | undefined
  /** The objects and lists that the call requested from the API. */
  readonly targets: readonly {
    readonly resource: string
    readonly namespace?: string | undefined
    readonly name?: string | undefined
  }[]
}

export type TrafficCounter = 'sent' | 'succeeded' | 'failed' | 'outages'

export interface ObjectReadListener extends ReadListener {
  /** Makes a view's `ready` false, to find out whether a condition depends on it. */
  readonly countsAsUnready?: (workloads: readonly Workload[]) => boolean
  /** Makes `every` false for an empty list that should have items, to find out whether a condition depends on it. */
  readonly failsEmptyEvery?: boolean
  /** Returns what a condition receives in place of a list. Its items stand for `objects`: as replacements, or as views. */
  readonly replaceList?: (items: object[], objects: readonly object[]) => object[]
  /** Returns what a condition receives in place of the value of a field that it reads from the view of `object`. */
  readonly replaceField?: (object: ApiObject, field: string, value: unknown) => unknown
  /** Returns what a condition receives in place of the value of a field that it reads from a view that it has named. */
  readonly replaceFieldRead?: (read: FieldRead) => unknown
  /** Returns what the script receives in place of an API object. */
  watchObject?(object: ApiObject): ApiObject
  onFieldRead?(read: FieldRead): void
  onObjectRead?(read: ObjectRead): void
  /** The script has read one of `POD_STATUS_FIELDS` from the view of a pod in a list. Other fields are not reported. */
  onListedPodStatus?(pod: ApiObject, field: string, value: unknown): void
  /** `every` was called on an empty list that should have items. */
  onEmptyEvery?(call: EmptyEvery): void
  /** The length of such a list was read, so the test can tell that it is empty. */
  onEmptyListMeasured?(list: ExpectedList): void
  onCall?(call: CallRead): void
  onCounterRead?(address: string, counter: TrafficCounter): void
  /** The outcome of requests was read, whether or not any has failed. It follows the other reports of the same read. */
  onRequestsRead?(id: string, list: ListFailedRequests): void
}

export const findObjectListener: (system: object) => ObjectReadListener | undefined = findListener

export const reportCounterRead = (system: object, address: string, counter: TrafficCounter): void =>
  findObjectListener(system)?.onCounterRead?.(address, counter)

export const reportRequestsRead = (system: object, id: string, list: ListFailedRequests): void =>
  findObjectListener(system)?.onRequestsRead?.(id, list)

export const reportObjectRead = (system: object, read: ObjectRead): void =>
  findObjectListener(system)?.onObjectRead?.(read)

export const reportCall = (system: object, call: CallRead): void => findObjectListener(system)?.onCall?.(call)

/** Returns an API object or a list of them. While a failed condition is explained, the objects are replacements. */
export function toQueryResult<T>(result: T): T {
  const listener: ObjectReadListener | undefined = getEvaluation()?.listener
  const replace = listener?.replaceData
  if (replace === undefined || typeof result !== 'object' || result === null) return result
  if (!Array.isArray(result)) return replace(result) as T
  const items = result.map((object) => replace(object))
  return (listener?.replaceList?.(items, result) ?? items) as T
}

/** Like `toQueryResult`, but also lets the script's listener watch the objects. */
export function toWatchedResult<T>(system: object, result: T): T {
  const listener = findObjectListener(system)
  if (listener?.watchObject === undefined) return toQueryResult(result)
  if (!Array.isArray(result)) return (result && listener.watchObject(result as unknown as ApiObject)) as T
  // Each query returns an array of its own, which the listener may be watching too.
  for (const [i, object] of result.entries()) result[i] = listener.watchObject(object)
  return result
}

/** Returns the views of `objects`. While a failed condition is explained, the list reports which of them it picks. */
export function toSummaryList<View extends object>(views: View[], objects: readonly ApiObject[]): View[] {
  const listener: ObjectReadListener | undefined = getEvaluation()?.listener
  return (listener?.replaceList?.(views, objects) ?? views) as View[]
}

/** Returns the value of a view's field. While a failed condition is explained, the read is recorded. */
export function traceSummaryField(object: ApiObject | undefined, field: string, value: unknown): unknown {
  const listener: ObjectReadListener | undefined = getEvaluation()?.listener
  if (listener?.replaceField === undefined || object === undefined || typeof value === 'function') return value
  return listener.replaceField(object, field, value)
}

/** Reports the read of a view's field, and returns the value that the test receives, or the objects of a list of views. */
export function reportFieldRead(system: object, read: FieldRead): unknown {
  const { target, field, value } = read
  const listener = findObjectListener(system)
  if (listener === undefined || typeof value === 'function') return value
  listener.onFieldRead?.(read)
  if (field === 'object') return toWatchedResult(system, value)
  if (!isEvaluatingCondition()) return value
  if (read.readyWorkloads && listener.countsAsUnready?.(read.readyWorkloads)) return false
  if (!target.isKnown && Array.isArray(value) && value.length === 0) return createMissingList(listener, read)
  return listener.replaceFieldRead === undefined ? value : listener.replaceFieldRead(read)
}

/** `every` is true only because the list is empty, so it is reported as a read of a count of 0. */
function createMissingList(listener: ObjectReadListener, read: FieldRead): never[] {
  const every = (): boolean => {
    listener.onFieldRead?.({ ...read, field: `${read.field}.length`, value: 0 })
    return true
  }
  return Object.defineProperty([], 'every', { value: every })
}
