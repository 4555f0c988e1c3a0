import { getMonotonicTime, type HostClock } from '#actor-model/contract'

/**
 * The token bucket of the scheduler's API client (client-go `flowcontrol.NewTokenBucketRateLimiter`). With default
 * settings, it limits scheduling throughput more than the algorithm does.
 */
export interface SchedulerRateLimiter {
  readonly qps: number
  readonly burst: number
  /** The monotonic time at which the most recently reserved token becomes available. */
  readonly lastTokenAt: number
}
export const createSchedulerRateLimiter = (qps = 50, burst = 100): SchedulerRateLimiter => ({
  qps,
  burst,
  lastTokenAt: 0,
})

/** Reserves a token for one request. Returns the time to wait and the updated limiter. */
export function reserveRateLimitToken(
  { qps, burst, lastTokenAt: last }: SchedulerRateLimiter,
  clock: HostClock,
): readonly [waitMs: number, limit: SchedulerRateLimiter] {
  const at = getMonotonicTime(clock)
  const msPerToken = 1_000 / qps
  const lastTokenAt = Math.max(last, at - burst * msPerToken) + msPerToken
  return [Math.max(0, lastTokenAt - at), { qps, burst, lastTokenAt }]
}
