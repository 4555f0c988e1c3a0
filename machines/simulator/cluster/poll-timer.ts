/** Judges the time that the calls of a condition take. See docs/reference/verdicts.md#waiting. */
import { formatRoundedDuration } from '#runtime/options/duration'

/** The last poll of a condition starts at its limit, so a result may come this much later. */
export const POLL_ALLOWANCE_MS = 1_000

interface PollClock {
  readonly now: number
  /** How far a real cluster is ahead of `now`. It grows while a condition computes, as in `execSync`. */
  readonly lagMs: number
  /** See `ClusterClock`. */
  requestLatenciesMs?: number[] | undefined
}

/** What a call of a condition has taken. */
interface CallCost {
  readonly durationMs: number
  /** The duration without the latency of the requests. */
  readonly blockedMs: number
  readonly requestCount: number
}

function exceedsBaseline(call: CallCost, baseline: CallCost): boolean {
  if (call.blockedMs > baseline.blockedMs + POLL_ALLOWANCE_MS) return true
  // A loop that retries sends more or fewer requests from call to call, and their latency is then the wait.
  return call.requestCount !== baseline.requestCount && call.durationMs > baseline.durationMs + POLL_ALLOWANCE_MS
}

const updateBaseline = (call: CallCost, baseline: CallCost): CallCost => ({
  durationMs: Math.min(call.durationMs, baseline.durationMs),
  blockedMs: Math.min(call.blockedMs, baseline.blockedMs),
  // The number can change for good, as when a condition calls each pod of a workload that grows.
  requestCount: call.requestCount,
})

/** Times the calls of one condition. A result counts from when it arrives, whatever the call has done meanwhile. */
export class PollTimer {
  /** When the last call began. */
  startMs = -Infinity
  /** When the last result arrived. */
  endMs = -Infinity
  /** How long the last call took. */
  durationMs = 0
  /**
   * Whether the last call took longer than this condition needs. `kubectl wait` returns true after a lapse, and only its
   * duration shows that lapse. Comparing with the fastest true call lets a command that is always slow hold.
   */
  hasWaited = false
  /** The shortest times of the true calls so far, and the number of requests in the latest of them. */
  private baseline: CallCost | undefined
  /** The latencies of another condition, during whose call this one is called. */
  private outerLatenciesMs: number[] | undefined
  private startLagMs = 0
  private readonly clock: PollClock

  constructor(clock: PollClock) {
    this.clock = clock
  }

  start(): void {
    this.startMs = this.clock.now
    this.startLagMs = this.clock.lagMs
    this.outerLatenciesMs = this.clock.requestLatenciesMs
    this.clock.requestLatenciesMs = []
  }

  stop(isTrue: boolean): void {
    const { now, lagMs, requestLatenciesMs = [] } = this.clock
    this.clock.requestLatenciesMs = this.outerLatenciesMs
    this.durationMs = now + lagMs - (this.startMs + this.startLagMs)
    const latencyMs = requestLatenciesMs.reduce((sum, each) => sum + each, 0)
    const cost: CallCost = {
      durationMs: this.durationMs,
      blockedMs: Math.max(0, this.durationMs - latencyMs),
      requestCount: requestLatenciesMs.length,
    }
    const baseline = this.baseline ?? cost
    this.hasWaited = exceedsBaseline(cost, baseline)
    // A command that is refused is quick, however long a successful one takes.
    if (isTrue) this.baseline = updateBaseline(cost, baseline)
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
    if (this.hasWaited) return `${call}. A call that has to wait restarts the stability window.`
    return `${call}. The limit includes the time that conditions take.`
  }
}
