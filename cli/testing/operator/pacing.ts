/**
 * Chooses how long a test waits for the timers of an operator, and when it restarts the operator instead, which forces
 * a reconcile. The operator is a real process, so all times are real, in milliseconds.
 *
 * The first run waits the full `--requeue-time`, and measures the operator's pauses. The runs with faults wait less: if
 * the longest pause was 200 ms, they wait 300 ms after each step of the scenario. A slow retry is one that follows a
 * failed request later than the test usually waits.
 */
import type { DiagnosticInput, WarningInput } from '#runtime/testing/engine/verdict'
import { DEFAULT_REQUEUE_TIME_MS, type OperatorSettings } from './options.ts'

export interface Pacing {
  /** How long to wait for the operator's timers after each step of the scenario. */
  readonly sleepMs: number
  /** How long to wait for the operator before a condition is reported as failed. */
  readonly beforeFailureMs: number
  /** How long to wait for the operator to retry a failed request or to reopen a broken watch. */
  readonly retryMs: number
  /** How long to wait for the retry of a failed request when the test is about to fail, if a slow retry is allowed. */
  readonly slowRetryMs?: number
  /** Whether the operator uses watches. If so, its start-up is complete only once it has opened one. */
  readonly usesWatches: boolean
  /**
   * When to restart an idle operator to force a reconcile. `before-slow-retry` and `after-slow-retry` do so only if one
   * of its requests has failed and the test is about to fail. A restart before the wait for a slow retry usually saves
   * that wait, but only a restart after it tells a slow retry from a missing one.
   */
  readonly restarts: 'always' | 'before-slow-retry' | 'after-slow-retry' | 'never'
}

/** What the runs so far have shown about an operator. */
export interface OperatorBehaviour {
  readonly longestSleepMs: number
  readonly usesWatches: boolean
  /** The changes that the operator made only after a restart, in a run without faults. */
  readonly changesAfterRestart: readonly string[]
}

/** The wait for an operator's timers is this multiple of its longest pause in runs without faults. */
export const TIMER_WAIT_FACTOR = 1.5
/** How long to wait for the timers of a restarted operator, unless it is known to pause for longer. */
export const WAIT_AFTER_RESTART_MS = 500
/** How long to wait for a retry, to distinguish a slow retry from a missing one. */
const SLOW_RETRY_WAIT_MS = 15_000

/**
 * Chooses the wait times for a run.
 *
 * @param behaviour Undefined for the first run, which measures it.
 * @param isRetryKnown Whether an earlier run has shown what comes of waiting for a slow retry.
 */
export function choosePacing(
  { requeueTime }: OperatorSettings,
  behaviour: OperatorBehaviour | undefined,
  hasFaults: boolean,
  isRetryKnown = false,
): Pacing {
  const retryMs = requeueTime ?? DEFAULT_REQUEUE_TIME_MS
  if (behaviour === undefined)
    return { sleepMs: retryMs, beforeFailureMs: retryMs, retryMs, usesWatches: true, restarts: 'never' }
  const { longestSleepMs, usesWatches, changesAfterRestart } = behaviour
  // Runs without faults wait the full time, because the other runs are compared with their final state.
  const sleepMs = longestSleepMs > 0 && !hasFaults ? retryMs : Math.min(retryMs, longestSleepMs * TIMER_WAIT_FACTOR)
  // With `--requeue-time`, a slower retry is a failure.
  const allowsSlowRetry = hasFaults && requeueTime === undefined
  const common = { sleepMs, retryMs, usesWatches, ...(allowsSlowRetry && { slowRetryMs: SLOW_RETRY_WAIT_MS }) }
  if (changesAfterRestart.length > 0) return { ...common, beforeFailureMs: sleepMs, restarts: 'always' }
  if (!allowsSlowRetry) return { ...common, beforeFailureMs: retryMs, restarts: 'never' }
  return { ...common, beforeFailureMs: retryMs, restarts: isRetryKnown ? 'before-slow-retry' : 'after-slow-retry' }
}

/** Returns whether a run has shown a slow retry or a missing one, or undefined if it has shown neither. */
export function detectSlowRetry(pacing: Pacing, behaviour: OperatorBehaviour): boolean | undefined {
  if (pacing.restarts !== 'after-slow-retry') return undefined
  if (behaviour.changesAfterRestart.length > 0) return false
  if (behaviour.longestSleepMs > pacing.beforeFailureMs) return true
  return undefined
}

const MAX_LISTED_OBJECT_CHANGES = 3

const formatChangesAfterRestart = (changes: readonly string[]): string[] =>
  [...new Set(changes)].slice(0, MAX_LISTED_OBJECT_CHANGES).map((change) => `After a restart: ${change}`)

export const createForcedRestartWarning = (changes: readonly string[]): WarningInput => ({
  id: 'operator-restarted',
  property: 'the operator requeues by itself',
  message: 'The operator stopped sending requests before its work was done, so the test restarted it.',
  details: formatChangesAfterRestart(changes),
  why: 'The operator may only have been waiting for a long timer. But a restart reconciles everything, so it also hides a missing requeue or watch.',
  fix: "make the operator's timers shorter than --requeue-time, or raise --requeue-time.",
})

export const createUnseenRetryDiagnostic = (changes: readonly string[]): DiagnosticInput => ({
  kind: 'coverage',
  property: 'the operator retries a failed request',
  message:
    'after a failed request, the operator continued only when it was restarted. Either it never retries, or it retries later than the test waits.',
  details: [
    ...formatChangesAfterRestart(changes),
    'To decide, set --requeue-time to the longest delay after which the operator should retry.',
  ],
})
