/** Reports what a test's conditions and its script read. Nothing in the simulation depends on it. */
import { distance } from 'fastest-levenshtein'
import { UsageError } from './options/usage-error.ts'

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

export interface ReadListener {
  /** The present state of an actor system was read. */
  onSystemRead(system: object): void
  onFieldRead(read: FieldRead): void
  onObjectRead(read: ObjectRead): void
  /**
   * Returns what a condition receives in place of an API object or of an actor's context.
   *
   * @param otherReadId For a context, the ID with which the actor was reported to `onOtherRead`.
   */
  readonly replaceData?: (data: object, otherReadId?: string) => object
  onCall?(call: CallRead): void
  /**
   * Something else was read, such as the counters of some traffic. `describe` returns one line for a report.
   *
   * @param cumulativeSinceMs For a total that can hide a present failure, the virtual time at which its count began.
   */
  onOtherRead?(id: string, describe: () => string, cumulativeSinceMs?: number): void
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

/** Learns what a test's script reads outside its conditions. */
export interface ScriptListener extends Omit<ReadListener, 'onSystemRead'> {
  onCall(call: CallRead): void
  onCounterRead(address: string, counter: TrafficCounter): void
}
export type TrafficCounter = 'sent' | 'succeeded' | 'failed' | 'outages'

/** The listeners are kept by actor system, because the scripts of models may be async, and so may overlap. */
const scriptListeners = new WeakMap<object, ScriptListener>()
let scriptPauses = 0

/** Reports the script's reads of `system` to `listener`, until the returned function is called. */
export function addScriptListener(system: object, listener: ScriptListener): () => void {
  scriptListeners.set(system, listener)
  return () => void scriptListeners.delete(system)
}

/**
 * Keeps the simulator's own queries from counting as the script's, until the returned function is called. It takes no
 * callback, because further stack frames would push the script's line out of an error's stack.
 */
export function pauseScriptReads(): () => void {
  scriptPauses++
  return () => void scriptPauses--
}

/** Returns undefined unless the code that is running is the script of a test of `system`. */
export function findScriptListener(system: object): ScriptListener | undefined {
  if (evaluation !== undefined || scriptPauses > 0) return undefined
  return scriptListeners.get(system)
}

const findListener = (system: object) => evaluation?.listener ?? findScriptListener(system)

/** A new object for each evaluation. */
let evaluation: { readonly listener: ReadListener } | undefined

/** Calls `evaluate`, and reports what it reads to `listener`. */
export function withReadListener<T>(listener: ReadListener, evaluate: () => T): T {
  const outer = evaluation
  evaluation = { listener }
  try {
    return evaluate()
  } finally {
    evaluation = outer
  }
}

const IGNORING_LISTENER: ReadListener = { onSystemRead() {}, onFieldRead() {}, onObjectRead() {} }

/** Runs the engine's own code inside a condition. Its reads would otherwise hide that the condition reads stale data. */
export const withoutReportingReads = <T>(work: () => T): T => withReadListener(IGNORING_LISTENER, work)

export const isEvaluatingCondition = (): boolean => evaluation !== undefined

/** Reports that the present state of `system` is read, and returns it. */
export function reportRead<System extends object>(system: System): System {
  evaluation?.listener.onSystemRead(system)
  return system
}

export const reportObjectRead = (system: object, read: ObjectRead): void => findListener(system)?.onObjectRead(read)

export const reportCall = (system: object, call: CallRead): void => findListener(system)?.onCall?.(call)

/** Returns an API object or a list of them. While a failed condition is explained, the objects are replacements. */
export function toQueryResult<T>(result: T): T {
  const replace = evaluation?.listener.replaceData
  if (replace === undefined || typeof result !== 'object' || result === null) return result
  return (Array.isArray(result) ? result.map((object) => replace(object)) : replace(result)) as T
}

/** Like `toQueryResult`, for the context of an actor that was reported to `reportOtherRead` as `id`. */
export function toSnapshotResult<T extends object>(snapshot: T, id: string): T {
  const replace = evaluation?.listener.replaceData
  if (replace === undefined) return snapshot
  const { context } = snapshot as { readonly context?: unknown }
  return typeof context === 'object' && context !== null ? { ...snapshot, context: replace(context, id) } : snapshot
}

export const reportOtherRead = (system: object, id: string, describe: () => string, cumulativeSinceMs?: number): void =>
  findListener(system)?.onOtherRead?.(id, describe, cumulativeSinceMs)

/** `every` is true only because the list is empty, so it is reported as a read of a count of 0. */
function createEmptyList(read: FieldRead): unknown[] {
  const every = (): boolean => {
    evaluation?.listener.onFieldRead({ ...read, field: `${read.field}.length`, value: 0 })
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
  const madeIn = evaluation
  return new Proxy(view, {
    get(target, field) {
      let value: unknown = Reflect.get(target, field)
      const listener = findListener(system)
      if (listener === undefined || typeof field !== 'string') return value
      if (!(field in target)) rejectMisspelledField(target, field, viewTarget)
      if (!Object.hasOwn(target, field)) return value
      const isFromEarlierView = evaluation === undefined ? madeAtMs !== system.internals.now : madeIn !== evaluation
      const read = { target: viewTarget, field, value, isFromEarlierView }
      if (typeof value !== 'function') listener.onFieldRead(read)
      if (evaluation === undefined) return value
      if (!isFromEarlierView && (field === 'object' || field === 'pods')) value = toQueryResult(value)
      return !viewTarget.isKnown && Array.isArray(value) && value.length === 0 ? createEmptyList(read) : value
    },
  })
}
