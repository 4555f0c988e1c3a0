/** Judges the time that the calls of a condition take. See docs/reference/verdicts.md#waiting. */
import { formatRoundedDuration } from '#runtime/options/duration'
import { RequestLatencies } from './request-latencies.ts'

/** The last poll of a condition starts at its limit, so a result may come this much later. */
export const POLL_ALLOWANCE_MS = 1_000

interface PollClock {
  readonly now: number
  /** How far a real cluster is ahead of `now`. It grows while a condition computes, as in `execSync`. */
  readonly lagMs: number
  /** See `ClusterClock`. */
  requestLatencies?: RequestLatencies | undefined
}

/** Times the calls of one condition. A result counts from when it arrives, whatever the call has done meanwhile. */
export class PollTimer {
  /** When the last call began. */
  startMs = -Infinity
  /** When the last result arrived. */
  endMs = -Infinity
  /** How long the last call took. */
  durationMs = 0
  /** How long the last call took without the latency of its requests. */
  private blockedMs = 0
  /** The smallest `blockedMs` of a true call. */
  private fastestMs = Infinity
  /** The latencies of another condition, during whose call this one is called. */
  private outerLatencies: RequestLatencies | undefined
  private startLagMs = 0
  private readonly clock: PollClock

  constructor(clock: PollClock) {
    this.clock = clock
  }

  start(): void {
    this.startMs = this.clock.now
    this.startLagMs = this.clock.lagMs
    this.outerLatencies = this.clock.requestLatencies
    this.clock.requestLatencies = new RequestLatencies()
  }

  stop(isTrue: boolean): void {
    const { now, lagMs, requestLatencies } = this.clock
    this.clock.requestLatencies = this.outerLatencies
    this.durationMs = now + lagMs - (this.startMs + this.startLagMs)
    this.blockedMs = Math.max(0, this.durationMs - (requestLatencies?.totalMs ?? 0))
    // A command that is refused is quick, however long a successful one takes.
    if (isTrue) this.fastestMs = Math.min(this.fastestMs, this.blockedMs)
    // A quick call reads the cluster as it was at `now`, unless a slow one has already waited beyond that.
    this.endMs = Math.max(this.endMs, this.isSlow ? now + lagMs : now)
  }

  get isSlow(): boolean {
    return this.durationMs > POLL_ALLOWANCE_MS
  }

  /**
   * Whether the last call took longer than this condition needs. `kubectl wait` returns true after a lapse, and only its
   * duration shows that lapse. Comparing with the fastest true call lets a command that is always slow hold.
   */
  get hasWaited(): boolean {
    return this.blockedMs > this.fastestMs + POLL_ALLOWANCE_MS
  }

  /** Whether the last result came too late for a wait whose limit is the time `deadlineMs`. */
  isLate(deadlineMs: number): boolean {
    return this.endMs > deadlineMs + POLL_ALLOWANCE_MS
  }

  /** Explains why a wait that began at the time `sinceMs` has failed, although the last call returned true. */
  describeLateResult(sinceMs: number): string {
    const result = `The condition returned true only after ${formatRoundedDuration(this.endMs - sinceMs)}`
    const call = `${result}, from a call that took ${formatRoundedDuration(this.durationMs)}`
    if (this.hasWaited) return `${call}. A call that has to wait restarts the stability window.`
    return `${call}. The limit includes the time that conditions take.`
  }
}
