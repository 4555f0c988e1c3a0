/**
 * Rate-limits kube-proxy syncs to one per `minSyncPeriod`.
 *
 * Modelled on `BoundedFrequencyRunner`. Up to 1.33 (pkg/util/async), it is a token bucket with `burstSyncs` 2. Since
 * 1.34 (pkg/proxy/runner), it waits a whole period after each sync, which is the same as emptying the bucket then.
 * All times are monotonic.
 */
import { type Features, isEnabled } from '#api/versions/features'

export const PROXY_MIN_SYNC_PERIOD_MS = 1_000
const BURST_SYNCS = 2

export interface ProxySyncTokenBucket {
  readonly count: number
  readonly at: number
}
export const createProxySyncTokenBucket = (at: number): ProxySyncTokenBucket => ({ count: BURST_SYNCS, at })

const getAvailableTokens = ({ count, at }: ProxySyncTokenBucket, now: number): number =>
  Math.min(BURST_SYNCS, count + (now - at) / PROXY_MIN_SYNC_PERIOD_MS)

export const takeProxySyncToken = (tokens: ProxySyncTokenBucket, now: number): ProxySyncTokenBucket => ({
  count: getAvailableTokens(tokens, now) - 1,
  at: now,
})

/** Returns the tokens that are left at the end of a sync. */
export function finishProxySync(tokens: ProxySyncTokenBucket, now: number, features: Features): ProxySyncTokenBucket {
  if (isEnabled(features, 'ProxySyncWithoutBurst')) return { count: 0, at: now }
  return tokens
}

/** Returns the time in ms until the next sync is allowed, or 0 if it is allowed now. */
export const getProxySyncTokenWaitMs = (tokens: ProxySyncTokenBucket, now: number): number =>
  Math.max(0, Math.ceil((1 - getAvailableTokens(tokens, now)) * PROXY_MIN_SYNC_PERIOD_MS))
