/**
 * A stability window is the time for which a condition must stay true. Without `stableFor`, it lasts one to ten
 * minutes, depending on the pods that run after its first minute: a slow liveness probe needs longer to show a failure.
 *
 * The clock skips idle time, but stops for a scheduled observation, which is a call of the cluster's observers.
 */

import { formatElapsedTime } from '#actor-model/options/duration'
import type { Cluster } from '#runtime/cluster/cluster'
import { computeDefaultWindowMs } from '#runtime/cluster/waits/readiness'
import { type StatusFreshness } from '#runtime/cluster/waits/status-freshness'
import { MAX_WINDOW_MS, MIN_WINDOW_MS } from '#runtime/cluster/waits/waiting'

/** The clock skips only after a longer quiet period than this, so an estimate always follows the last change of a pod. */
const ESTIMATE_INTERVAL_MS = 10_000

/** A window starts when it is created, which is when the condition becomes true. */
export class StabilityWindow {
  readonly sinceMs: number
  readonly sinceRevision: number
  private readonly cluster: Cluster
  private readonly stableForMs: number | undefined
  private defaultMs = MIN_WINDOW_MS
  private measuredAtMs: number
  private nextCheck: { readonly atMs: number; readonly withdraw: () => void } | undefined

  constructor(cluster: Cluster, stableForMs: number | undefined) {
    this.sinceMs = cluster.system.now
    this.measuredAtMs = this.sinceMs
    this.sinceRevision = cluster.reader.revision
    this.cluster = cluster
    this.stableForMs = stableForMs
  }

  /** Whether the window has ended. If not, this schedules an observation for the time at which to ask again. */
  hasEnded({ nodeLossPendingUntilMs }: StatusFreshness): boolean {
    const { sinceMs, stableForMs } = this
    const { clock } = this.cluster
    const { now } = this.cluster.system
    if (stableForMs === undefined && this.isMeasurementDue()) {
      this.measuredAtMs = now
      this.defaultMs = computeDefaultWindowMs(this.cluster)
    }
    const atMs = computeNextCheckMs(now, { sinceMs, stableForMs, defaultMs: this.defaultMs, nodeLossPendingUntilMs })
    if (now >= atMs) return true
    if (atMs === this.nextCheck?.atMs) return false
    this.nextCheck?.withdraw()
    this.nextCheck = { atMs, withdraw: clock.scheduleObservation(atMs) }
    return false
  }

  /**
   * Call this when the condition turns false. If a window of the usual minute would have ended by now, it returns the
   * lines that tell the user why this window had not.
   */
  describeExtension(): string[] | undefined {
    const trueForMs = this.cluster.system.now - this.sinceMs
    if (trueForMs <= MIN_WINDOW_MS || trueForMs >= this.defaultMs) return undefined
    return [
      `The condition stayed true for ${formatElapsedTime(trueForMs)}, but had to stay true for ${formatElapsedTime(this.defaultMs)}.`,
      "That is longer than the usual minute, because a container has failed after about that long before, or its liveness probe needs that long. To choose the time yourself, set stableFor, as in { stableFor: '1m' }.",
    ]
  }

  /**
   * Whether to measure the default length from the pods now. The final measurement comes after one minute. Earlier ones
   * are estimates: if the pods need five minutes, the clock can skip towards that time without a stop after the first.
   */
  private isMeasurementDue(): boolean {
    const { clock } = this.cluster
    const { now } = this.cluster.system
    const firstMinuteEndMs = this.sinceMs + MIN_WINDOW_MS
    if (this.measuredAtMs >= firstMinuteEndMs) return false
    // A peer, such as an external operator, runs in real time. No time is skipped then, so estimates are useless.
    const maySkipIdleTime = clock.peer === undefined
    return now >= firstMinuteEndMs || (maySkipIdleTime && now >= this.measuredAtMs + ESTIMATE_INTERVAL_MS)
  }
}

export interface WindowFacts {
  readonly sinceMs: number
  readonly stableForMs: number | undefined
  /** The length that the pods needed when they were last measured. */
  readonly defaultMs: number
  /** Until then, the loss of a node may not show in the status of its workloads. */
  readonly nodeLossPendingUntilMs: number
}

/** Returns when the window ends, or when its length is fixed if that is near. The window is over if this is not ahead. */
export function computeNextCheckMs(nowMs: number, facts: WindowFacts): number {
  const { sinceMs, stableForMs, defaultMs, nodeLossPendingUntilMs } = facts
  if (stableForMs !== undefined) return sinceMs + stableForMs
  // If the clock is still running at 0:55, a slow pod may yet go away, and the window must then end at exactly 1:00.
  // That stop is requested only in the last ten seconds, because an earlier request would prevent a skip across it.
  const firstMinuteEndMs = sinceMs + MIN_WINDOW_MS
  if (nowMs < firstMinuteEndMs && nowMs >= firstMinuteEndMs - ESTIMATE_INTERVAL_MS) return firstMinuteEndMs
  // `eventually('web is available', …)` would pass after a power cut, before the control plane has noticed it.
  const endMs = Math.max(sinceMs + defaultMs, nodeLossPendingUntilMs)
  return Math.min(endMs, sinceMs + MAX_WINDOW_MS)
}
