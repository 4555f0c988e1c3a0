/**
 * The stability window of a wait: how long it lasts, and when it has ended.
 *
 * Without `stableFor`, it lasts from one to ten minutes, depending on the pods that run: a slow liveness probe, for
 * example, needs longer to show a failure. The clock skips idle time, but never skips a scheduled observation.
 */
import type { Cluster } from '#cluster/cluster'
import { computeDefaultWindowMs } from '#cluster/waits/readiness'
import { MAX_WINDOW_MS, MIN_WINDOW_MS, type StatusFreshness } from '#cluster/waits/waiting'

/** Less than the quiet period that precedes a skip of idle time, so that no skip rests on an outdated default window. */
const WINDOW_REVIEW_INTERVAL_MS = 10_000

/** The period for which a condition must stay true. It starts when the condition becomes true. */
export class StabilityWindow {
  readonly sinceMs: number
  readonly sinceRevision: number
  private readonly cluster: Cluster
  private readonly stableForMs: number | undefined
  private defaultMs = MIN_WINDOW_MS
  /** The virtual time as of which `defaultMs` holds. It is final once the shortest window has passed. */
  private reviewedAtMs: number
  private observedEnd: { readonly atMs: number; readonly withdraw: () => void } | undefined

  /** @param stableForMs Undefined for the default window. */
  constructor(cluster: Cluster, stableForMs: number | undefined) {
    this.sinceMs = cluster.now
    this.reviewedAtMs = this.sinceMs
    this.sinceRevision = cluster.reader.revision
    this.cluster = cluster
    this.stableForMs = stableForMs
  }

  /** Whether the window has ended. If not, this schedules a call of the cluster's observers at the expected end. */
  hasEnded(freshness: StatusFreshness): boolean {
    const { now, clock } = this.cluster
    const endMs = this.computeEndMs(freshness)
    if (now >= endMs) return true
    if (endMs === this.observedEnd?.atMs) return false
    this.observedEnd?.withdraw()
    this.observedEnd = { atMs: endMs, withdraw: clock.scheduleObservation(endMs) }
    return false
  }

  /** Returns when the window ends. The default window waits until lost nodes are detected, for ten minutes at most. */
  private computeEndMs({ nodeLossPendingUntilMs }: StatusFreshness): number {
    const { cluster, sinceMs, stableForMs } = this
    if (stableForMs !== undefined) return sinceMs + stableForMs
    if (this.isReviewDue()) {
      this.reviewedAtMs = cluster.now
      this.defaultMs = computeDefaultWindowMs(cluster)
    }
    const decisionMs = sinceMs + MIN_WINDOW_MS
    // No skip has jumped over the decision, so the pods may still change, and must be read at exactly that time.
    if (cluster.now < decisionMs && cluster.now >= decisionMs - WINDOW_REVIEW_INTERVAL_MS) return decisionMs
    return Math.min(sinceMs + MAX_WINDOW_MS, Math.max(sinceMs + this.defaultMs, nodeLossPendingUntilMs))
  }

  /**
   * Whether to compute the default length again. The pods that run after the shortest window decide it. It is also
   * estimated before, because an observation after one minute would keep the clock from skipping through a longer
   * window.
   */
  private isReviewDue(): boolean {
    const { now, clock } = this.cluster
    const decisionMs = this.sinceMs + MIN_WINDOW_MS
    if (this.reviewedAtMs >= decisionMs) return false
    // A peer, such as an external operator, runs in real time.
    const maySkipIdleTime = clock.peer === undefined
    return now >= decisionMs || (maySkipIdleTime && now >= this.reviewedAtMs + WINDOW_REVIEW_INTERVAL_MS)
  }
}
