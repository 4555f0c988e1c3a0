/**
 * A token bucket, as in golang.org/x/time/rate. It starts with `burst` tokens and refills at `perSecond`. A reservation
 * may make the balance negative, which determines how long the caller waits.
 */

export interface TokenBucket {
  readonly tokens: number
  readonly countedAt: number
}
export interface RateLimit {
  readonly perSecond: number
  readonly burst: number
}

export const createTokenBucket = ({ burst }: RateLimit, at: number): TokenBucket => ({ tokens: burst, countedAt: at })

/** Adds the tokens that have accrued up to `at`. */
export const refillTokens = (
  { tokens, countedAt }: TokenBucket,
  { perSecond, burst }: RateLimit,
  at: number,
): TokenBucket => ({
  tokens: Math.min(burst, tokens + (Math.max(0, at - countedAt) * perSecond) / 1_000),
  countedAt: Math.max(at, countedAt),
})

/** Takes a token and returns the delay in ms until it may be used (`Limiter.Reserve().Delay()`). */
export function reserveToken(
  bucket: TokenBucket,
  rate: RateLimit,
  at: number,
): readonly [bucket: TokenBucket, waitMs: number] {
  const { tokens, countedAt } = refillTokens(bucket, rate, at)
  const remaining = tokens - 1
  return [{ tokens: remaining, countedAt }, remaining >= 0 ? 0 : (-remaining * 1_000) / rate.perSecond]
}

/** Takes a token, or returns undefined if none is available (`Limiter.Allow`). */
export function tryTakeToken(bucket: TokenBucket, rate: RateLimit, at: number): TokenBucket | undefined {
  const { tokens, countedAt } = refillTokens(bucket, rate, at)
  return tokens >= 1 ? { tokens: tokens - 1, countedAt } : undefined
}
