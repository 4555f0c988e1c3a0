import { expect, test } from 'vitest'
import { computeKwokBackoffMs, shouldRetryKwokRequest } from '#machines/addons/kwok/retry'
import { makeErrorResponse, makeOkResponse } from './fixtures.ts'

test('only transient API errors are retried', () => {
  for (const reason of ['ServerTimeout', 'Timeout', 'ServiceUnavailable', 'TooManyRequests'])
    expect(shouldRetryKwokRequest(makeErrorResponse(500, reason))).toBe(true)
  expect(shouldRetryKwokRequest(makeErrorResponse(404, 'NotFound'))).toBe(false)
  expect(shouldRetryKwokRequest(makeOkResponse())).toBe(false)
})

test('the backoff doubles from 1 s to 32 min, with up to 20 percent jitter', () => {
  for (const [retries, baseMs] of [
    [0, 1_000],
    [3, 8_000],
    [40, 1_920_000],
  ] as const) {
    expect(computeKwokBackoffMs(retries, 7, 'default/web')).toBeGreaterThanOrEqual(baseMs)
    expect(computeKwokBackoffMs(retries, 7, 'default/web')).toBeLessThan(baseMs * 1.2)
  }
})
