/** Decides from an operator's traffic how long to wait for its next request. All times are real, in milliseconds. */

import type { EventObject } from 'xstate'
import { type ApiRequest, type ApiResponse, MUTATING_VERBS, type WatchEvents } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { TIMESTAMP } from '#runtime/testing/search/normalized-state'
import { FAILED_RETRIES } from '#runtime/testing/search/systematic/fault-points'
import { LEASES } from './leader-locks.ts'
import type { Pacing } from './pacing.ts'
import type { RealClock } from './timestamps.ts'

/** client-go checks every 100 ms whether an informer has synced. */
const CACHE_SYNC_WAIT_MS = 130
/** How long to wait for the operator to retry a failed request. It gets more time before a test is failed. */
const RETRY_WAIT_MS = FAILED_RETRIES.withinMs
/** How many retries in a row to wait for. Requests may keep failing until simulated time advances and the fault ends. */
const MAX_AWAITED_RETRIES = 1 + FAILED_RETRIES.count

/** A request counts as polling once it has been sent `repeats` times and nothing has changed for `unchangedMs`. */
const POLLING_THRESHOLD = { repeats: 3, unchangedMs: 500 }

const isEventRequest = ({ resource }: ApiRequest): boolean => resource.split('.')[0] === 'events'

const getTargetKey = ({ resource, subresource, namespace, name }: ApiRequest): string =>
  [resource, subresource, namespace, name].join('/')

const BOOKKEEPING_FIELDS = new Set(['resourceVersion', 'managedFields'])

/**
 * Serializes objects without timestamps, because many operators write one on every reconcile without making progress.
 */
const serializeWithoutTimestamps = (objects: readonly (ApiObject | undefined)[]): string =>
  JSON.stringify(objects, (key, value: unknown) => (BOOKKEEPING_FIELDS.has(key) ? undefined : value)).replace(
    TIMESTAMP,
    '',
  )

const isRetryable = ({ code, status }: ApiResponse): boolean =>
  code === 429 || code >= 500 || status?.reason === 'Conflict'

export class IdleDetector {
  /** The time of the last change that the operator made or has to react to. */
  lastChangeAt: number
  /** The longest time for which the operator seemed idle and then changed something by itself. */
  longestSleepMs = 0
  /** The time at which the operator became busy. Undefined while it is idle. */
  busySince: number | undefined
  /** Whether any of the operator's processes has opened a watch. */
  usesWatches = false
  private readonly quietMs: number
  private readonly pacing: Pacing
  private readonly now: RealClock
  /** What the operator has last received from each source, such as a watch or a repeated read. */
  private readonly contents = new Map<string, string>()
  /** How often each request has been sent since the last change. */
  private readonly repeats = new Map<string, number>()
  private readonly polls = new WeakSet<ApiRequest>()
  /** The verb of each request that has failed and has not been made up for, by `getTargetKey`. */
  private readonly failedRequests = new Map<string, string>()
  /** The resources whose watch has broken and has not been opened again. */
  private readonly brokenWatches = new Set<string>()
  private lastActivityAt = 0
  private lastRequestAt = Infinity
  private cacheSyncedAt = 0
  private retryBy = 0
  private awaitedRetries = 0
  private sleptMs = 0
  private hasWatched = false

  constructor(quietMs: number, pacing: Pacing, now: RealClock) {
    this.quietMs = quietMs
    this.pacing = pacing
    this.now = now
    this.lastChangeAt = now()
  }

  /** The time at which the operator counts as idle, unless something happens first. */
  get idleAt(): number {
    const awaitsWatch = !this.hasWatched || this.brokenWatches.size > 0
    return Math.max(
      this.lastActivityAt + (awaitsWatch ? this.pacing.retryMs : 0),
      this.lastActivityAt + this.quietMs,
      this.cacheSyncedAt,
      this.retryBy,
    )
  }

  /** Whether a request has failed, and the operator has sent none since. */
  get expectsRetry(): boolean {
    return this.retryBy > 0
  }

  /** Whether a request has failed, and has not been repeated successfully. */
  get hasFailedRequest(): boolean {
    return this.failedRequests.size > 0
  }

  noteStart(): void {
    // Everything is new to this process, so its timers start only when it receives the objects.
    this.contents.clear()
    this.hasWatched = !this.pacing.usesWatches
    this.brokenWatches.clear()
    this.retryBy = 0
    this.busySince = undefined
    this.noteChange()
    this.noteActivity()
  }

  noteIdle(): void {
    this.hasWatched = true
    this.brokenWatches.clear()
    this.busySince = undefined
    this.sleptMs = 0
  }

  noteActivity(): void {
    this.lastActivityAt = this.now()
    this.busySince ??= this.lastActivityAt
  }

  noteChange(): void {
    this.lastChangeAt = this.now()
    this.repeats.clear()
  }

  /**
   * Records a request, and returns whether it shows that the operator is busy. Repeated polling does not.
   *
   * @param line The HTTP method and path.
   * @param request Undefined for a request that does not concern objects, such as discovery.
   */
  noteRequest(line: string, request: ApiRequest | undefined): boolean {
    const now = this.now()
    // An operator without watches notices a change up to a whole polling interval later.
    const sleptSince = this.usesWatches ? this.lastChangeAt : Math.min(this.lastChangeAt, this.lastRequestAt)
    if (this.busySince === undefined) this.sleptMs = now - sleptSince
    this.lastRequestAt = now
    if (request !== undefined && !isEventRequest(request)) this.retryBy = 0
    const repeats = (this.repeats.get(line) ?? 0) + 1
    this.repeats.set(line, repeats)
    if (request?.verb === 'watch') {
      this.hasWatched = true
      this.usesWatches = true
      this.brokenWatches.delete(request.resource)
    } else if (repeats >= POLLING_THRESHOLD.repeats && now - this.lastChangeAt >= POLLING_THRESHOLD.unchangedMs) {
      if (request !== undefined) this.polls.add(request)
      return false
    }
    this.noteActivity()
    if (request?.verb === 'watch' || request?.resource === LEASES) this.awaitCacheSync()
    return true
  }

  /** Records a response or watch event. Returns whether the operator may react to it. */
  noteDelivery(request: ApiRequest, event: EventObject): boolean {
    if (event.type === 'watch.events') {
      const { changes, initialEventsEnd } = event as WatchEvents
      if (initialEventsEnd) this.awaitCacheSync()
      else if (changes.length === 0) return false
      for (const { type, object } of changes) this.noteContent(`${type} ${object.metadata.uid}`, [object])
    } else if (request.verb === 'watch') this.brokenWatches.add(request.resource)
    else if (event.type !== 'api.response' || isRetryable(event as ApiResponse)) this.awaitRetry(request)
    else if (!this.noteResponse(request, event as ApiResponse) && this.polls.has(request)) return false
    this.noteActivity()
    return true
  }

  private awaitCacheSync(): void {
    this.cacheSyncedAt = this.now() + CACHE_SYNC_WAIT_MS + this.quietMs
  }

  private awaitRetry(request: ApiRequest): void {
    this.failedRequests.set(getTargetKey(request), request.verb)
    if (this.awaitedRetries++ >= MAX_AWAITED_RETRIES) return
    this.noteChange()
    this.retryBy = this.now() + Math.min(RETRY_WAIT_MS, this.pacing.retryMs)
  }

  /** Returns whether the response shows a change. */
  private noteResponse(request: ApiRequest, { code, object, list, status }: ApiResponse): boolean {
    const { verb, options } = request
    const isWrite = MUTATING_VERBS.has(verb)
    if (isEventRequest(request) || (isWrite && code >= 300)) return false
    const source = [verb, getTargetKey(request), options?.labelSelector, options?.fieldSelector, status?.details?.uid]
    const isNew = this.noteContent(JSON.stringify(source), list?.objects.values() ?? [object])
    if (isWrite || this.failedRequests.get(getTargetKey(request)) === verb)
      this.failedRequests.delete(getTargetKey(request))
    if (isWrite && isNew) {
      this.awaitedRetries = 0
      this.longestSleepMs = Math.max(this.longestSleepMs, this.sleptMs)
    }
    return isNew
  }

  /** Returns whether the objects differ from the last ones of the same source. */
  private noteContent(source: string, objects: readonly (ApiObject | undefined)[]): boolean {
    const content = serializeWithoutTimestamps(objects)
    if (this.contents.get(source) === content) return false
    this.contents.set(source, content)
    this.noteChange()
    return true
  }
}
