/** The distribution of the durations of requests. */
import { SortedMap } from '#actor-model/base/sorted-map'

/** Durations in milliseconds. The percentiles are by nearest rank, and have three significant digits. */
export interface TrafficLatency {
  readonly p50: number
  readonly p99: number
  readonly max: number
}

export interface LatencyHistogram {
  /** The number of requests by their rounded duration, so that the size does not grow with the traffic. */
  readonly counts: SortedMap<number>
  readonly maxMs: number
  /** What the slowest request waited for, if its server has said so. */
  readonly maxReason?: string | undefined
}

export const EMPTY_HISTOGRAM: LatencyHistogram = { counts: SortedMap.of(), maxMs: 0 }

const toBucketKey = (durationMs: number): string => durationMs.toPrecision(3)

export function addLatency(histogram: LatencyHistogram, durationMs: number, reason?: string): LatencyHistogram {
  const counts = histogram.counts.update(toBucketKey(durationMs), (count = 0) => count + 1)
  return durationMs > histogram.maxMs ? { counts, maxMs: durationMs, maxReason: reason } : { ...histogram, counts }
}

export function toHistogram(durationsMs: readonly number[]): LatencyHistogram {
  const counts = new Map<string, number>()
  let maxMs = 0
  for (const durationMs of durationsMs) {
    const key = toBucketKey(durationMs)
    counts.set(key, (counts.get(key) ?? 0) + 1)
    maxMs = Math.max(maxMs, durationMs)
  }
  return { counts: SortedMap.of(counts), maxMs }
}

export function summarizeLatency({ counts, maxMs }: LatencyHistogram): TrafficLatency {
  const buckets = counts.keys().map((key) => ({ durationMs: Number(key), count: counts.get(key) ?? 0 }))
  buckets.sort((a, b) => a.durationMs - b.durationMs)
  const total = buckets.reduce((sum, { count }) => sum + count, 0)
  const getPercentile = (percent: number): number => {
    let rank = 0
    for (const { durationMs, count } of buckets) {
      rank += count
      if (rank * 100 >= total * percent) return Math.min(durationMs, maxMs)
    }
    return 0
  }
  return { p50: getPercentile(50), p99: getPercentile(99), max: maxMs }
}
