/**
 * Evaluates a condition without any effect on the run, as when a warning watches an `eventually` that has passed.
 *
 * The clock skips idle time, including its heartbeats. Leases therefore look expired for a moment after such a skip.
 */

import { runReadOnly } from '#runtime/actor-system/engines/reentry'
import type { Cluster } from '#runtime/cluster/cluster'
import { NoDataError } from '#runtime/cluster-state/condition'
import { UnsentRequestError } from '#runtime/cluster-state/precondition'
import { ReadLog } from '#runtime/cluster-state/queries/read-log'
import type { ClusterPredicate } from './condition.ts'
import { ConditionInterpreter, type InterpreterContext } from './interpreter.ts'

export class ConditionObserver {
  readonly reads: ReadLog
  private readonly run: InterpreterContext & { readonly cluster: Cluster }
  private readonly evaluate: () => boolean | undefined
  private isObservable = true
  private lacksData = false
  private seenSkippedMs: number
  /** The simulated time by which every heartbeat has come again after the last skip of idle time. */
  private heartbeatsFreshAtMs = 0

  constructor(run: ConditionObserver['run'], { name, predicate }: { name: string; predicate: ClusterPredicate }) {
    const interpreter = new ConditionInterpreter(run, 'eventually', name)
    this.run = run
    this.seenSkippedMs = run.cluster.system.idle.skippedMs
    this.reads = new ReadLog(run.cluster.reader)
    this.evaluate = () => {
      const { value, error } = interpreter.attempt(() => predicate(run.cluster))
      this.lacksData = error instanceof NoDataError || error instanceof UnsentRequestError
      return value
    }
  }

  /** Whether an actor that the condition has read has taken a step since. */
  get hasActorChanged(): boolean {
    return this.isObservable && this.reads.actorReads.hasChanged
  }

  /**
   * Returns whether the condition is true, or undefined if that is unknown: without data, with Leases that only seem
   * expired, on a real cluster, and for good once the condition has thrown a usage error or tried to advance time.
   */
  observe(): boolean | undefined {
    const { clock, queries, real, system } = this.run.cluster
    // On a real cluster, even a query can start a watch, and so take time.
    if (!this.isObservable || real !== undefined) return undefined
    const { timeReads } = system.idle
    this.noteSkippedTime()
    const areHeartbeatsStale = clock.now < this.heartbeatsFreshAtMs
    // The listener checks the names that queries ask for, which counts towards the verdict, so it must not see these.
    const { listener } = queries
    queries.listener = undefined
    try {
      const isTrue = runReadOnly(() => this.reads.record(this.evaluate)) === true
      // A watch must not prevent skipping, so a condition that reads the time can see a Lease that seems to have expired.
      const mayBeMisled = areHeartbeatsStale && system.idle.timeReads !== timeReads
      return this.lacksData || mayBeMisled ? undefined : isTrue
    } catch {
      this.isObservable = false
      return undefined
    } finally {
      queries.listener = listener
    }
  }

  /**
   * Notes when the heartbeats will be current again, if the clock has skipped idle time since the last call. Call it
   * also at the observations that do not call `observe`, or else an old skip counts as recent.
   */
  noteSkippedTime(): void {
    const { clock, system } = this.run.cluster
    if (system.idle.skippedMs === this.seenSkippedMs) return
    this.seenSkippedMs = system.idle.skippedMs
    this.heartbeatsFreshAtMs = clock.now + system.idle.catchUpMs
  }
}
