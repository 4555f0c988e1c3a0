/** Reports what a test's conditions and its script read. Nothing in the simulation depends on it. */
import type { ActorReads } from './actor-reads.ts'
import type { ActorSystemState } from './actor-system/state.ts'

/** Higher layers extend this with the kinds of reads that they report. */
export interface ReadListener {
  /** The present state of an actor system was read. */
  onSystemRead?(system: object): void
  /** Collects what a condition reads from actors. */
  readonly actorReads?: ActorReads
  /**
   * Returns what a condition receives in place of an API object or of an actor's context.
   *
   * @param otherReadId For a context, the ID with which the actor was reported to `onOtherRead`.
   */
  readonly replaceData?: (data: object, otherReadId?: string) => object
  /**
   * Something else was read, such as the counters of some traffic. `describe` returns one line for a report.
   *
   * @param cumulativeSinceMs For a total that can hide a present failure, the virtual time at which its count began.
   */
  onOtherRead?(id: string, describe: () => string, cumulativeSinceMs?: number): void
}

/** The listeners are kept by actor system, because the scripts of models may be async, and so may overlap. */
const scriptListeners = new WeakMap<object, ReadListener>()
let scriptPauses = 0

/** Reports the script's reads of `system` to `listener`, until the returned function is called. */
export function addScriptListener(system: object, listener: ReadListener): () => void {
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
function findScriptListener(system: object): ReadListener | undefined {
  if (evaluation !== undefined || scriptPauses > 0) return undefined
  return scriptListeners.get(system)
}

/** Returns the listener of the condition that is running, or else that of the script. */
export const findListener = (system: object): ReadListener | undefined =>
  evaluation?.listener ?? findScriptListener(system)

/** A new object for each evaluation, by which a view recognizes the evaluation that has made it. */
let evaluation: { readonly listener: ReadListener } | undefined

export const getEvaluation = (): typeof evaluation => evaluation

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

/** Runs the engine's own code inside a condition. Its reads would otherwise hide that the condition reads stale data. */
export const withoutReportingReads = <T>(work: () => T): T => withReadListener({}, work)

export const isEvaluatingCondition = (): boolean => evaluation !== undefined

/** Reports that the present state of `system` is read, and returns it. */
export function reportRead<System extends object>(system: System): System {
  evaluation?.listener.onSystemRead?.(system)
  return system
}

/** Makes the running condition, if any, run again when an actor starts or ends, or the result of `read` changes. */
export function reportActorRead(system: ActorSystemState, read?: () => unknown): void {
  evaluation?.listener.actorReads?.add(system, read)
}

/** Returns the snapshot of the actor that was reported as `id`. While a failure is explained, its context is a replacement. */
export function toSnapshotResult<T extends object>(snapshot: T, id: string): T {
  const replace = evaluation?.listener.replaceData
  if (replace === undefined) return snapshot
  const { context } = snapshot as { readonly context?: unknown }
  return typeof context === 'object' && context !== null ? { ...snapshot, context: replace(context, id) } : snapshot
}

export const reportOtherRead = (system: object, id: string, describe: () => string, cumulativeSinceMs?: number): void =>
  findListener(system)?.onOtherRead?.(id, describe, cumulativeSinceMs)
