/**
 * The look-ahead: after the test script ends, time advances through the pending timers, such as a CronJob's next run,
 * to expose delayed failures. See docs/decisions/0030-tests-look-ahead.md.
 */

import { formatObjectId, type SimulatorAssumption } from '#api/assumptions/assumption'
import type { Cluster } from '#cluster/cluster'
import { computeDefaultWindowMs } from '#cluster/waits/readiness'
import { MIN_WINDOW_MS } from '#cluster/waits/waiting'
import { toSimulatorAssumption } from '#cluster-core/queries/assumptions'
import { describeTimer, isRequeue } from '#cluster-core/queries/pending-timers'
import { usesExternalEtcd } from '#cluster-core/topology/topology'
import type { CronJob } from '#protocol/objects'
import type { EventQueueItem, PendingTimer } from '#runtime/actor-system/actor-system'
import { type Duration, toMilliseconds } from '#runtime/base/options/duration'
import type { LookAheadResult, UnreachedTimer } from '../verdict.ts'
import { reportLookAheadProgress } from './progress.ts'

const DEFAULT_LIMIT = '24h'
/** The first minutes have a larger budget, so that even a busy cluster is followed that far. */
const FIRST_PERIOD = { durationMs: 600_000, maxSteps: 100_000 }
const MAX_STEPS = 30_000
/** A search makes hundreds of runs with generated faults. */
const MAX_STEPS_WITH_FAULTS = 3_000
/** How long a systematic search follows requeues before it compares final states. */
const REQUEUE_PERIOD_MS = 600_000
const POLL_INTERVAL_MS = 1_000
const MAX_REPORTED_TIMERS = 100

export interface Spending {
  readonly virtualMs: number
  readonly steps: number
}

export interface LookAheadOptions {
  /**
   * How far to go in virtual time, however many steps that takes. Default: to the last timer, for at most 24 hours and
   * within a budget of steps.
   */
  readonly limit?: Duration | undefined
  /** How far to go within the limit and the budget even if no timer is left, in milliseconds. Default 0. */
  readonly minMs?: number
  /** Selects the smaller budget. Default false. */
  readonly hasGeneratedFaults?: boolean
  /** Replaces the default budget of steps. */
  readonly maxSteps?: number
  /** What an earlier look-ahead of the run has used, which counts towards the budget. */
  readonly spent?: Spending | undefined
  /** Selects the timers to wait for. The look-ahead then ends after the last of them, even before its `limit`. */
  readonly follows?: (timer: PendingTimer) => boolean
  /** Is called after each step, and ends the look-ahead by returning true. */
  readonly isDone?: () => boolean
}

/** Whether time can be fast-forwarded. An external operator or etcd runs in real time, and cannot be forked. */
export const canLookAhead = ({ clock, options }: Cluster): boolean =>
  clock.peer === undefined && !usesExternalEtcd(options)

/**
 * Advances time until no ordinary timer or deadline is left and the effects of the last one have shown, or until the
 * limit. The cluster's observers keep checking their conditions meanwhile.
 */
export function lookAhead(cluster: Cluster, options: LookAheadOptions = {}): LookAheadResult {
  const limitMs = toMilliseconds(options.limit ?? DEFAULT_LIMIT)
  const startMs = cluster.now
  const timersAtStart = cluster.system.idle.listPendingTimers()
  const isOutOfSteps = limitMs > 0 && canLookAhead(cluster) && advanceThroughTimers(cluster, limitMs, options)
  const timers = cluster.system.idle.listPendingTimers().filter(({ timer }) => !isRequestTimeout(cluster, timer))
  const describe = ({ timer, dueMs }: PendingTimer): UnreachedTimer => ({
    ...describeTimer(cluster, timer),
    atMs: Math.round(dueMs),
  })
  const pending = timers.slice(0, MAX_REPORTED_TIMERS).map(describe)
  // A retry sets new timers for ever, so a limit on those is no sign of anything that the test has missed.
  const knownDueTimes = new Set(timersAtStart.map(({ dueMs }) => dueMs))
  const isKnown = ({ dueMs }: PendingTimer): boolean => knownDueTimes.has(dueMs) && dueMs <= startMs + limitMs
  // Few look-aheads last until a nightly CronJob runs, so that is an assumption.
  const known = timers.findLast((each) => isKnown(each) && !isCronJobTimer(cluster, each))
  const elapsedMs = cluster.now - startMs + (options.spent?.virtualMs ?? 0)
  const isCutShort = isOutOfSteps && (elapsedMs < FIRST_PERIOD.durationMs || known !== undefined)
  const missed = isCutShort && known !== undefined && { missed: describe(known) }
  const assumptions = timers.some((each) => isCronJobTimer(cluster, each)) ? listUnrunCronJobs(cluster) : []
  return { endMs: Math.round(cluster.now), pending, isOutOfSteps, isCutShort, ...missed, assumptions }
}

const isCronJobTimer = ({ system }: Cluster, { timer }: PendingTimer): boolean =>
  isRequeue(timer) && system.machineId(timer.to) === 'cronjob-controller'

function listUnrunCronJobs({ reader }: Cluster): SimulatorAssumption[] {
  const cronJobs = reader.isReadable ? (reader.list('cronjobs.batch') as CronJob[]) : []
  return cronJobs
    .filter(({ spec, status }) => !spec.suspend && status?.lastScheduleTime === undefined)
    .map(({ kind, metadata }) => formatObjectId(kind, metadata))
    .map((object) => toSimulatorAssumption({ feature: 'later-schedule', object, field: 'spec.schedule' }))
}

/** Advances time through the requeues that are due within ten minutes of the virtual time `fromMs`. */
export function awaitRequeues(cluster: Cluster, fromMs: number): Spending {
  const { internals } = cluster.system
  const { now: startMs, steps: startSteps } = internals
  const endMs = fromMs + REQUEUE_PERIOD_MS
  const follows = ({ timer, dueMs }: PendingTimer): boolean => isRequeue(timer) && dueMs <= endMs
  lookAhead(cluster, { limit: Math.max(0, endMs - startMs), follows })
  return { virtualMs: internals.now - startMs, steps: internals.steps - startSteps }
}

/** @returns Whether the budget of steps has ended the look-ahead early. */
function advanceThroughTimers(cluster: Cluster, limitMs: number, options: LookAheadOptions): boolean {
  const { system, clock } = cluster
  const { follows = () => true, isDone = () => false, spent = { virtualMs: 0, steps: 0 } } = options
  const startMs = clock.now
  const startSteps = system.internals.steps - spent.steps
  // A condition can also turn false without such a timer, if it reads the clock or an Event that expires.
  const runsToLimit = options.limit !== undefined && options.follows === undefined
  // The script's last action may have effects too, but a wait for certain timers ends at once if there is none.
  let lastTimerSeenMs = options.follows === undefined ? startMs : -Infinity
  const earliestEndMs = startMs + (options.minMs ?? 0)
  let areTimersDone = false
  let nextPollMs = startMs
  let wakeAtMs = runsToLimit ? Infinity : startMs

  const reportProgress = (): void => {
    if (options.limit !== undefined) reportLookAheadProgress(clock.now - startMs, limitMs)
  }
  const pollTimers = (): void => {
    // A control loop that is waiting for a response has not set its next timer yet.
    if (clock.now < nextPollMs || system.idle.hasMessagesInFlight) return
    nextPollMs = clock.now + POLL_INTERVAL_MS
    reportProgress()
    if (runsToLimit) return
    const next = system.idle.listPendingTimers().find(follows)
    if (next !== undefined) lastTimerSeenMs = clock.now
    areTimersDone = next === undefined && haveEffectsShown(cluster, clock.now - lastTimerSeenMs)
    // No time is skipped after the last timer, so that the look-ahead ends as soon as the cluster is idle.
    wakeAtMs = next?.dueMs ?? clock.now
    if (clock.now < earliestEndMs) wakeAtMs = areTimersDone ? earliestEndMs : Math.min(wakeAtMs, earliestEndMs)
  }
  const isOutOfSteps = (): boolean =>
    system.internals.steps - startSteps >= getMaxSteps(spent.virtualMs + clock.now - startMs, options)

  reportProgress()
  let isComplete = false
  const shouldEnd = (): boolean => {
    pollTimers()
    isComplete = isDone() || (areTimersDone && clock.now >= earliestEndMs)
    return isComplete || isOutOfSteps()
  }
  clock.advance(shouldEnd, { withinMs: limitMs, every: 'step', wakeAtMs: () => wakeAtMs })
  // The budget drops after the first period, which must not count against a look-ahead that is complete by then.
  return !isComplete && isOutOfSteps()
}

function getMaxSteps(elapsedMs: number, { limit, hasGeneratedFaults, maxSteps }: LookAheadOptions): number {
  if (maxSteps !== undefined) return maxSteps
  if (limit !== undefined) return Infinity
  if (elapsedMs < FIRST_PERIOD.durationMs) return FIRST_PERIOD.maxSteps
  return hasGeneratedFaults ? MAX_STEPS_WITH_FAULTS : MAX_STEPS
}

/** A poll may notice what a timer did only later, so the run goes on until it is idle, or for a stability window. */
function haveEffectsShown(cluster: Cluster, sinceTimerMs: number): boolean {
  const { system } = cluster
  if (system.idle.isIdle) return true
  const minWindowMs = Math.max(MIN_WINDOW_MS, system.idle.roundMs + POLL_INTERVAL_MS)
  return sinceTimerMs >= minWindowMs && sinceTimerMs >= computeDefaultWindowMs(cluster)
}

/** Whether a timer is only the timeout of an in-flight request, which is not worth reporting as pending. */
function isRequestTimeout({ system, clock }: Cluster, { to, due, upTo: delayMs }: EventQueueItem): boolean {
  const hasOpenCall = system.internals.actors.get(to)?.channels.all.some(({ kind }) => kind === 'call') === true
  return hasOpenCall && due - delayMs > clock.now - POLL_INTERVAL_MS
}
