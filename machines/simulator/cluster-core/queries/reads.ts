/** Reports the objects, lists, fields of views and calls that a test reads. Nothing in the simulation depends on it. */
import { distance } from 'fastest-levenshtein'
import { UsageError } from '#runtime/options/usage-error'
import { findListener, getEvaluation, type ReadListener } from '#runtime/reads'

/** A field that was read from a view, which is a snapshot of one object. */
export interface FieldRead {
  readonly target: ViewTarget
  readonly field: string
  readonly value: unknown
  /** Whether the view was made before this evaluation or, in a script, at an earlier time, and so does not show the present state. */
  readonly isFromEarlierView: boolean
}
export interface ViewTarget {
  readonly resource: string
  readonly namespace: string | undefined
  readonly name: string
  /** Whether the view was made from an object, rather than from the defaults for a missing one. */
  readonly isKnown: boolean
}

/** An object or a list that a query has returned, or a field of a view. */
export interface ObjectRead {
  readonly resource: string
  /** Undefined for all namespaces, and for a cluster-scoped resource. */
  readonly namespace: string | undefined
  /** Undefined for a list. */
  readonly name: string | undefined
  /** `object` for an object, and `items` for a list. */
  readonly field: string
  readonly value: unknown
}

/** A call that took virtual time and gave a result, such as a request or `kubectl get`. */
export interface CallRead {
  readonly startMs: number
  /** The call and its outcome, for a report. */
  readonly description: string
  /** Replaces `description` for a condition, which has no assertion message to show the result. */
  readonly describeResult?: () => string
  /** Whether the result shows `targets`, as opposed to an error or the output of a container. */
  readonly showsTargets?: boolean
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

export interface QueryListener extends ReadListener {
  onFieldRead?(read: FieldRead): void
  onObjectRead?(read: ObjectRead): void
  onCall?(call: CallRead): void
  onCounterRead?(address: string, counter: TrafficCounter): void
}

const findQueryListener: (system: object) => QueryListener | undefined = findListener

export const reportCounterRead = (system: object, address: string, counter: TrafficCounter): void =>
  findQueryListener(system)?.onCounterRead?.(address, counter)

export const reportObjectRead = (system: object, read: ObjectRead): void =>
  findQueryListener(system)?.onObjectRead?.(read)

export const reportCall = (system: object, call: CallRead): void => findQueryListener(system)?.onCall?.(call)

/** Returns an API object or a list of them. While a failed condition is explained, the objects are replacements. */
export function toQueryResult<T>(result: T): T {
  const replace = getEvaluation()?.listener.replaceData
  if (replace === undefined || typeof result !== 'object' || result === null) return result
  return (Array.isArray(result) ? result.map((object) => replace(object)) : replace(result)) as T
}

/** `every` is true only because the list is empty, so it is reported as a read of a count of 0. */
function createEmptyList(listener: QueryListener, read: FieldRead): unknown[] {
  const every = (): boolean => {
    listener.onFieldRead?.({ ...read, field: `${read.field}.length`, value: 0 })
    return true
  }
  return Object.defineProperty([], 'every', { value: every })
}

const API_OBJECT_FIELDS = ['metadata', 'spec', 'status']
const LETTERS_PER_TYPO = 4

/**
 * A missing field is undefined, which satisfies `!== 0`. Not every unknown name is refused, because assertion libraries
 * probe for fields such as `then` and `nodeType`.
 */
function rejectMisspelledField(view: object, field: string, { resource, name }: ViewTarget): void {
  const problem = `the view of ${resource}/${name} has no field "${field}"`
  if (API_OBJECT_FIELDS.includes(field)) throw new UsageError(`${problem}. Use "object?.${field}".`)
  const fields = Object.keys(view)
  const isNear = (known: string) => known.startsWith(field) || distance(field, known) <= field.length / LETTERS_PER_TYPO
  // The nearest name is not suggested, because it may mean the opposite, as for `unavailableReplicas`.
  if (fields.some(isNear)) throw new UsageError(`${problem}. Its fields are: ${fields.join(', ')}.`)
}

/** Returns a view that reports the reads of its fields. */
export function reportFieldReads<View extends object>(
  system: { readonly internals: { readonly now: number } },
  view: View,
  viewTarget: ViewTarget,
): View {
  const madeAtMs = system.internals.now
  const madeIn = getEvaluation()
  return new Proxy(view, {
    get(target, field) {
      let value: unknown = Reflect.get(target, field)
      const listener = findQueryListener(system)
      const evaluation = getEvaluation()
      if (listener === undefined || typeof field !== 'string') return value
      if (!(field in target)) rejectMisspelledField(target, field, viewTarget)
      if (!Object.hasOwn(target, field)) return value
      const isFromEarlierView = evaluation === undefined ? madeAtMs !== system.internals.now : madeIn !== evaluation
      const read = { target: viewTarget, field, value, isFromEarlierView }
      if (typeof value !== 'function') listener.onFieldRead?.(read)
      if (evaluation === undefined) return value
      if (!isFromEarlierView && (field === 'object' || field === 'pods')) value = toQueryResult(value)
      return !viewTarget.isKnown && Array.isArray(value) && value.length === 0 ? createEmptyList(listener, read) : value
    },
  })
}
