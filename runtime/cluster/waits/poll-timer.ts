/**
 * Decides whether a wait's condition has returned true in time, given that calling it can take time too, as when it
 * sends a request. For example, a call that starts at 9s and returns true at 15s is too late for a limit of 10s. See
 * docs/concepts/waiting.md#send-a-request-in-a-condition.
 */

import { formatRoundedDuration } from '#actor-model/options/duration'

/** The last poll of a condition starts at its limit, so a result may come this much later. */
export const POLL_ALLOWANCE_MS = 1_000

interface PollClock {
  readonly now: number
  /** How far a real cluster is ahead of `now`. It grows while a condition computes, as in `execSync`. */
  readonly lagMs: number
}

/** Times the calls of one condition. A result counts from when it arrives, whatever the call has done meanwhile. */
export class PollTimer {
  /** When the last result arrived. */
  endMs = -Infinity
  /** How long the last call took. */
  durationMs = 0
  private startMs = -Infinity
  private startLagMs = 0
  private readonly clock: PollClock

  constructor(clock: PollClock) {
    this.clock = clock
  }

  start(): void {
    this.startMs = this.clock.now
    this.startLagMs = this.clock.lagMs
  }

  stop(): void {
    const { now, lagMs } = this.clock
    this.durationMs = now + lagMs - (this.startMs + this.startLagMs)
    // A quick call reads the cluster as it was at `now`, unless a slow one has already waited beyond that.
    this.endMs = Math.max(this.endMs, this.isSlow ? now + lagMs : now)
  }

  get isSlow(): boolean {
    return this.durationMs > POLL_ALLOWANCE_MS
  }

  /** Whether the last result came too late for a wait whose limit is the time `deadlineMs`. */
  isLate(deadlineMs: number): boolean {
    return this.endMs > deadlineMs + POLL_ALLOWANCE_MS
  }

  /** Explains why a wait that began at the time `sinceMs` has failed, although the last call returned true. */
  describeLateResult(sinceMs: number): string {
    const result = `The condition returned true only after ${formatRoundedDuration(this.endMs - sinceMs)}`
    const call = `${result}, from a call that took ${formatRoundedDuration(this.durationMs)}`
    return `${call}. The timeout includes the time that conditions take.`
  }
}
