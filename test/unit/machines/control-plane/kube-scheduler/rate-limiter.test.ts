import { expect, test } from 'vitest'
import { createSchedulerRateLimiter, reserveRateLimitToken } from '#machines/control-plane/kube-scheduler/rate-limiter'

test('allows a burst, then limits requests to the configured QPS', () => {
  let limit = createSchedulerRateLimiter(50, 3)
  const waits = [1_000, 1_000, 1_000, 1_000, 1_000, 1_060].map((at) => {
    const [waitMs, next] = reserveRateLimitToken(limit, { at, skewMs: 0 })
    limit = next
    return waitMs
  })
  expect(waits).toEqual([0, 0, 0, 20, 40, 0])
})
test('unused tokens do not accumulate beyond the burst', () => {
  let [, limit] = reserveRateLimitToken(createSchedulerRateLimiter(50, 1), { at: 0, skewMs: 0 })
  limit = reserveRateLimitToken(limit, { at: 100_000, skewMs: 0 })[1]
  expect(reserveRateLimitToken(limit, { at: 100_000, skewMs: 0 })[0]).toBe(20)
})
test('a clock that is set back delays no request', () => {
  const [, limit] = reserveRateLimitToken(createSchedulerRateLimiter(), { at: 100_000, skewMs: 0 })
  expect(reserveRateLimitToken(limit, { at: 70_000, skewMs: -30_000 })[0]).toBe(0)
})
