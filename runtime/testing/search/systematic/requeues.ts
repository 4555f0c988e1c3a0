/** Lets the controllers' requeues run before a systematic search compares final states. */

import type { PendingTimer } from '#runtime/actor-system/actor-system'
import { isRequeue } from '#runtime/cluster-state/queries/pending-timers'
import type { TestRun } from '../../engine/run.ts'

const REQUEUE_PERIOD_MS = 600_000

/** Advances time through the requeues that are due within ten minutes of the simulated time `fromMs`. */
export function awaitRequeues({ cluster, lookAheadPhase }: TestRun, fromMs: number): void {
  const endMs = fromMs + REQUEUE_PERIOD_MS
  const follows = ({ timer, dueMs }: PendingTimer): boolean => isRequeue(timer) && dueMs <= endMs
  lookAheadPhase.advanceEarly({ limit: Math.max(0, endMs - cluster.system.internals.now), follows })
}
