/**
 * Tells the test engine what a test reads from the simulation, so that a failure can show those values, and a condition
 * is evaluated again when an actor that it has read changes. Nothing in the simulation depends on it.
 *
 * A condition is a function such as that of an `eventually`, and each of its evaluations runs inside
 * `withReadListener`. The script is the rest of the test function, and has the listener from `addScriptListener`. A
 * query or an actor's handle calls `findListener` to report to the right one.
 */

import { UsageError } from '#actor-model/options/usage-error'
import type { ActorSystem } from '../actor-system.ts'
import type { ActorSystemState } from '../state/state.ts'
import type { ActorReads } from './actor-reads.ts'
import type { BlindSpots } from './blind-spots.ts'

/** Higher layers extend this with the kinds of reads that they report. */
export interface ReadListener {
  /** The present state of an actor system was read. */
  onSystemRead?(system: object): void
  /** The last `onOtherRead` was about the actor at this address. */
  onActorRead?(address: string): void
  /** Collects what a condition reads from actors. */
  readonly actorReads?: ActorReads
  /** Collects what a condition cannot see of those actors. */
  readonly blindSpots?: BlindSpots | undefined
  /**
   * Returns what a condition receives in place of an API object or of an actor's context.
   *
   * @param otherReadId For a context, the ID with which the actor was reported to `onOtherRead`.
   */
  readonly replaceData?: (data: object, otherReadId?: string) => object
  /**
   * Something else was read, such as the counters of some traffic. `describe` returns one line for a report.
   *
   * @param cumulativeSinceMs For a total that can hide a present failure, the simulated time at which its count began.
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

interface Evaluation {
  readonly listener: ReadListener
  /** The error for a wait that the condition has tried. */
  refusal?: UsageError
}

/** A new object for each evaluation, by which a view recognizes the evaluation that has made it. */
let evaluation: Evaluation | undefined

export const getEvaluation = (): typeof evaluation => evaluation

/** Calls `evaluate`, and reports what it reads to `listener`. */
export function withReadListener<T>(listener: ReadListener, evaluate: () => T): T {
  const outer = evaluation
  evaluation = { listener }
  try {
    const result = evaluate()
    // A condition that catches the timeout of its wait would take the refusal for an answer.
    if (evaluation.refusal !== undefined) throw evaluation.refusal
    return result
  } finally {
    evaluation = outer
  }
}

/** Runs the engine's own code inside a condition. Its reads would otherwise hide that the condition reads stale data. */
export const withoutReportingReads = <T>(work: () => T): T => withReadListener({}, work)

export const isEvaluatingCondition = (): boolean => evaluation !== undefined

/**
 * A call of a condition is one sample, so a wait inside it would hide the time for which the condition is false.
 *
 * @param wait The name of the function or command that is about to wait.
 * @throws {UsageError} When a condition is running.
 */
export function rejectWaitInCondition(wait: string): void {
  if (evaluation === undefined) return
  evaluation.refusal = new UsageError(
    `a condition must return at once, but this one calls ${wait}, which waits. Wait in the test function or in a model's action, or read the present state, as in cluster.deployment('web').rolledOut`,
  )
  throw evaluation.refusal
}

/** Reports that the present state of `system` is read, and returns it. */
export function reportRead<System extends object>(system: System): System {
  evaluation?.listener.onSystemRead?.(system)
  return system
}

/** Returns the function with which a new handle finds its system: `system`, or its fork under test. Each call is a read. */
export function createSystemResolver(system: ActorSystem): () => ActorSystem {
  const resolve = system.lineage.createResolver()
  return () => reportRead(resolve())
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
