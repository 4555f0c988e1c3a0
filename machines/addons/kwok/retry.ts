/** kwok's retry policy (pkg/kwok/controllers/utils.go). */

import { deriveRandom } from '#actor-model/contract'
import { getErrorReason } from '#client/requests'
import type { ApiResponse } from '#protocol/api'

const RETRYABLE_REASONS = ['ServerTimeout', 'Timeout', 'ServiceUnavailable', 'TooManyRequests']
const INITIAL_BACKOFF_MS = 1_000
const MAX_BACKOFF_MS = 1_920_000
const JITTER = 0.2

/** Checks for a transient API error (`shouldRetry`). After any other error, kwok waits for the object to change. */
export const shouldRetryKwokRequest = (reply: ApiResponse): boolean => RETRYABLE_REASONS.includes(getErrorReason(reply))

/** Doubles the delay from 1 s up to 32 min and adds up to 20% jitter (`backoffDelayByStep`). */
export const computeKwokBackoffMs = (retries: number, seed: number, key: string): number =>
  Math.min(INITIAL_BACKOFF_MS * 2 ** retries, MAX_BACKOFF_MS) *
  (1 + (JITTER * deriveRandom(seed, 'back-off', key, retries)) / 2 ** 32)
