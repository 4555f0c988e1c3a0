import { expect, test } from 'vitest'
import { addLatency, EMPTY_HISTOGRAM, summarizeLatency } from '#machines/container/network/latency'

test.each([
  [{ p50: 0, p99: 0, max: 0 }, []],
  [{ p50: 1_230, p99: 1_236, max: 1_236 }, [1_236, 1_234]],
  [{ p50: 100, p99: 198, max: 200 }, Array.from({ length: 200 }, (_, i) => 200 - i)],
])('summarizes durations as %j', (summary, durationsMs: number[]) => {
  expect(summarizeLatency(durationsMs.reduce((histogram, ms) => addLatency(histogram, ms), EMPTY_HISTOGRAM))).toEqual(
    summary,
  )
})
