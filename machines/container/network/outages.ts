import type { RequestFailure } from './types.ts'

/**
 * A period in which requests failed. The fields that it shares with {@link RequestFailure} describe its first failed
 * request. Times are simulated milliseconds since power-on, like `cluster.now`.
 */
export interface TrafficOutage extends RequestFailure {
  /** When the first failed request was sent. */
  readonly startMs: number
  /** When the first request after the last failed one was due to be sent. */
  readonly endMs: number
  /** The length of the outage in milliseconds. */
  readonly durationMs: number
  /** The number of failed requests. Others in the period may have succeeded. */
  readonly failed: number
}

/** Failures closer together than this belong to one outage. */
const MIN_RECOVERY_MS = 1_000

/** Adds a failed request. Failures arrive out of order, because a timeout is noticed later than a refusal. */
export function addFailureToOutages(
  outages: readonly TrafficOutage[],
  failure: RequestFailure,
  sentAtMs: number,
  intervalMs: number,
): readonly TrafficOutage[] {
  const added = { ...failure, startMs: Math.round(sentAtMs), endMs: Math.round(sentAtMs + intervalMs), failed: 1 }
  const from = outages.findLastIndex(({ endMs }) => added.startMs - endMs >= MIN_RECOVERY_MS) + 1
  const to = outages.findLastIndex(({ startMs }) => startMs - added.endMs < MIN_RECOVERY_MS) + 1
  const merged = [added, ...outages.slice(from, to)].reduce((a, b) => ({
    ...(a.startMs < b.startMs ? a : b),
    endMs: Math.max(a.endMs, b.endMs),
    failed: a.failed + b.failed,
  }))
  return outages.toSpliced(from, to - from, { ...merged, durationMs: merged.endMs - merged.startMs })
}

/** Like `addFailureToOutages`, but requests that ended at different objects never share an outage. */
export function addFailureToOutagesByObject(
  outages: readonly TrafficOutage[],
  failure: RequestFailure,
  sentAtMs: number,
  intervalMs: number,
): readonly TrafficOutage[] {
  const own = outages.filter(({ object }) => object === failure.object)
  const others = outages.filter(({ object }) => object !== failure.object)
  return [...others, ...addFailureToOutages(own, failure, sentAtMs, intervalMs)].sort((a, b) => a.startMs - b.startMs)
}
