import { expect, test } from 'vitest'
import { RequestLatencies } from '#cluster/request-latencies'
import type { RequestResult } from '#node/workload/network/types'

const OK = { status: 200, body: 'a' }
const TIMEOUT = { failure: { error: 'timeout' } }

test.each([
  ['the same success', OK, 'http://web/', OK, 3_000],
  ['a failure of another URL', TIMEOUT, 'http://web/health', OK, 3_000],
  ['a failure', TIMEOUT, 'http://web/', OK, 1_000],
  ['the same failure', TIMEOUT, 'http://web/', TIMEOUT, 1_000],
  ['a failure with another query', TIMEOUT, 'http://web/?attempt=2', OK, 1_000],
  ['another body', { ...OK, body: 'b' }, 'http://web/', OK, 1_000],
  ['another server', { ...OK, server: 'default/web-1' }, 'http://web/', OK, 1_000],
  ['other headers', { ...OK, headers: { etag: '1' } }, 'http://web/', OK, 1_000],
  ['another status', { ...OK, status: 202 }, 'http://web/', OK, 1_000],
])('the latency of a request of 1 s after %s of 2 s', (_, first, url, second, totalMs) => {
  const latencies = new RequestLatencies()
  latencies.add('http://web/', { ...first, durationMs: 2_000 } as RequestResult)
  latencies.add(url, { ...second, durationMs: 1_000 } as RequestResult)
  expect(latencies.totalMs).toBe(totalMs)
})
