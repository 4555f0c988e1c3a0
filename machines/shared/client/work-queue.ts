/**
 * An immutable version of client-go's rate-limited, delaying work queue (k8s.io/client-go/util/workqueue).
 *
 * One map, `keyStates`, replaces upstream's `queue`, `dirty` and `processing` sets. A key is queued at most once and is
 * never processed by two workers concurrently.
 */
import { SortedMap } from '#actor-model/base/sorted-map'
import { emptyFifo, type Fifo, popFifo, pushFifo } from './util/fifo.ts'
import { createTokenBucket, type RateLimit, reserveToken, type TokenBucket } from './util/token-bucket.ts'

export interface WorkQueue {
  readonly waiting: Fifo<string>
  readonly keyStates: SortedMap<'waiting' | 'processing' | 'processing-dirty'>
  readonly processingCount: number
  /** Consecutive failures per key, used as the backoff exponent. */
  readonly failures: SortedMap<number>
  /** The time at which each delayed key is due. */
  readonly due: SortedMap<number>
  readonly bucket: TokenBucket
}

/** `DefaultTypedControllerRateLimiter` uses the longer of a per-key backoff and the delay of a shared token bucket. */
const WORK_QUEUE_BACKOFF_BASE_MS = 5
const WORK_QUEUE_BACKOFF_MAX_MS = 1_000_000
const WORK_QUEUE_RATE_LIMIT: RateLimit = { perSecond: 10, burst: 100 }

export const createWorkQueue = (at: number): WorkQueue => ({
  waiting: emptyFifo(),
  keyStates: SortedMap.of(),
  processingCount: 0,
  failures: SortedMap.of(),
  due: SortedMap.of(),
  bucket: createTokenBucket(WORK_QUEUE_RATE_LIMIT, at),
})

/** Queues a key, or marks it dirty if it is being processed (`Add`). */
export function addWorkQueueKey(queue: WorkQueue, key: string): WorkQueue {
  const state = queue.keyStates.get(key)
  const { waiting, keyStates, processingCount } = queue
  if (state === undefined)
    return copyQueue(queue, pushFifo(waiting, key), keyStates.set(key, 'waiting'), processingCount)
  return state === 'processing'
    ? copyQueue(queue, waiting, keyStates.set(key, 'processing-dirty'), processingCount)
    : queue
}

/** Copies field by field because this is a hot path and object spread is ten times slower. */
const copyQueue = (
  { failures, due, bucket }: WorkQueue,
  waiting: WorkQueue['waiting'],
  keyStates: WorkQueue['keyStates'],
  processingCount: number,
): Required<WorkQueue> => ({ waiting, keyStates, processingCount, failures, due, bucket })

/** Dequeues the oldest key and marks it as processing (`Get`). */
export function getNextWorkQueueKey(queue: WorkQueue): readonly [key: string, queue: WorkQueue] | undefined {
  const next = popFifo(queue.waiting)
  if (next === undefined) return undefined
  const [key, waiting] = next
  return [key, copyQueue(queue, waiting, queue.keyStates.set(key, 'processing'), queue.processingCount + 1)]
}

/** Finishes processing a key and requeues it if it is dirty (`Done`). */
export function markWorkQueueKeyDone(queue: WorkQueue, key: string): WorkQueue {
  const dirty = queue.keyStates.get(key) === 'processing-dirty'
  const rest = copyQueue(queue, queue.waiting, queue.keyStates.delete(key), queue.processingCount - 1)
  return dirty ? addWorkQueueKey(rest, key) : rest
}

/**
 * Adds a key after a delay (`AddAfter`). The earliest due time wins.
 *
 * @returns The queue and the timer delay, which is undefined if the key is already due sooner.
 */
export function addWorkQueueKeyAfter(
  queue: WorkQueue,
  key: string,
  afterMs: number,
  at: number,
): readonly [queue: WorkQueue, timerMs: number | undefined] {
  const dueAt = queue.due.get(key)
  if (dueAt !== undefined && dueAt <= at + afterMs) return [queue, undefined]
  return [{ ...queue, due: queue.due.set(key, at + afterMs) }, afterMs]
}

/** Queues a key whose delay has elapsed. */
export const enqueueKeyWithElapsedDelay = (queue: WorkQueue, key: string): WorkQueue =>
  addWorkQueueKey({ ...queue, due: queue.due.delete(key) }, key)

/** A per-key exponential backoff without a token bucket (`ItemExponentialFailureRateLimiter`). */
export interface RetryBackoff {
  readonly baseMs: number
  readonly maxMs: number
}

/** Counts a failure and returns the key's backoff (`RateLimiter.When`). */
export function recordWorkQueueKeyFailure(
  queue: WorkQueue,
  key: string,
  at: number,
  retries?: RetryBackoff,
): readonly [queue: WorkQueue, backOffMs: number] {
  const previousFailures = queue.failures.get(key) ?? 0
  const failures = queue.failures.set(key, previousFailures + 1)
  if (retries !== undefined)
    return [{ ...queue, failures }, Math.min(retries.baseMs * 2 ** previousFailures, retries.maxMs)]
  const [bucket, waitMs] = reserveToken(queue.bucket, WORK_QUEUE_RATE_LIMIT, at)
  return [
    { ...queue, bucket, failures },
    Math.max(Math.min(WORK_QUEUE_BACKOFF_BASE_MS * 2 ** previousFailures, WORK_QUEUE_BACKOFF_MAX_MS), waitMs),
  ]
}

export const numRequeues = (queue: WorkQueue, key: string): number => queue.failures.get(key) ?? 0

/** Resets a key's failure count (`Forget`). */
export const forgetWorkQueueKey = (queue: WorkQueue, key: string): WorkQueue =>
  queue.failures.has(key) ? { ...queue, failures: queue.failures.delete(key) } : queue
