/**
 * Tells the test engine what a test reads from the simulation, so that a failure can show those values, and a condition
 * is evaluated again when an actor that it has read changes. Nothing in the simulation depends on it.
 *
 * A condition is a function such as that of an `eventually`, and each of its evaluations runs inside
 * `withReadListener`. The script is the rest of the test function, and has the listener from `addScriptListener`. A
 * query or an actor's handle calls `findListener` to report to the right one.
 *
 * One read can be reported in several ways, because each serves another purpose. For example, `getSnapshot` of an
 * actor's handle calls these in order:
 * - `reportRead`, so that the engine can warn of a condition that reads no cluster, or the wrong one;
 * - `reportOtherRead`, with the line that a failure shows for the read;
 * - the listener's `onActorRead`, with the actor that a failure is then about;
 * - `reportActorRead`, so that the condition is evaluated again when that actor's snapshot changes.
 */

import { UsageError } from '#actor-model/options/usage-error'
import type { ActorSystem } from '../actor-system.ts'
import type { ActorSystemState } from '../state/state.ts'
import type { ActorReads } from './actor-reads.ts'
import type { BlindSpots } from './blind-spots.ts'

/** Higher layers extend this with the kinds of reads that they report. */
export interface ReadListener {
  /** The present state of an actor system was read. `reportRead` calls this. */
  onSystemRead?(system: object): void
  /** The simulated time was read, from `cluster.now` or from `Date`. The engine itself reads `system.now` or `clock.now`. */
  onClockRead?(): void
  /**
   * Names the actor that was read. A handle calls this itself, just after it has described the read to `onOtherRead`.
   */
  onActorRead?(address: string): void
  /** Collects the values whose change makes the condition run again. `reportActorRead` adds them. */
  readonly actorReads?: ActorReads
  /**
   * Collects what a snapshot hides from a condition: that the actor has stopped, or has passed through a state unseen.
   */
  readonly blindSpots?: BlindSpots | undefined
  /**
   * Returns what a condition receives in place of an API object or of an actor's context. It is set while a failure is
   * explained, and returns a proxy that records which fields the condition reads.
   *
   * @param otherReadId For a context, the ID with which the actor was reported to `onOtherRead`.
   */
  readonly replaceData?: (data: object, otherReadId?: string) => object
  /**
   * Something other than an API object was read, such as an actor's snapshot or the counters of some traffic.
   * `describe` returns one line for a report.
   *
   * @param cumulativeSinceMs For a total, such as the number of successful requests, the simulated time at which its
   *   count began. Old successes can keep a condition on that total true although every request fails now.
   */
  onOtherRead?(id: string, describe: () => string, cumulativeSinceMs?: number): void
}

/** The listeners are kept by actor system, because model-based tests may be async, so that several run at once. */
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

/**
 * The evaluation in progress. Each is a new object, so that a view, such as the result of `cluster.deployment('web')`,
 * can tell whether this evaluation has made it.
 */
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

/**
 * Runs the simulator's own queries with a listener that ignores them. If they counted as a condition's reads, a
 * condition that uses only an object that was fetched earlier would escape the warning `constant-condition`.
 *
 * `work` is an evaluation of its own, even if the script calls this. So `isEvaluatingCondition` is true meanwhile, and
 * `work` must not wait.
 */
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

/**
 * Returns the function with which a new handle finds its actor system. That is `system`, unless a test is running on a
 * later fork, which is a copy of it. Each call is a read.
 */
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
