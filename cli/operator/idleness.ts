/** Decides from an operator's traffic how long to wait for its next request. All times are real, in milliseconds. */
import type { EventObject } from 'xstate'
import type { ApiRequest, ApiResponse, WatchEvents } from '#protocol/api'
import { MUTATING_VERBS } from '#testing/search/systematic/writes'
import { LEASES } from './leader-locks.ts'
import type { OperatorSettings } from './options.ts'

/** client-go checks every 100 ms whether an informer has synced. */
const CACHE_SYNC_MS = 130
/** A later retry is still awaited before a condition fails. */
const RETRY_MS = 500
/** Failures may go on for as long as a fault lasts, which takes virtual time. */
const MAX_AWAITED_RETRIES = 4

const isRetried = ({ code, status }: ApiResponse): boolean =>
  code === 429 || code >= 500 || status?.reason === 'Conflict'

export class Idleness {
  /** When something last happened that gives the operator work, or that it has changed. */
  lastChangeAt = performance.now()
  /** The longest time for which the operator seemed idle and then changed something by itself. */
  longestSleepMs = 0
  /** Since when the operator has not been idle. */
  busySince: number | undefined
  private readonly settings: OperatorSettings
  private readonly versions = new Map<string, string | undefined>()
  /** The resources whose watch has broken and has not been opened again. */
  private readonly brokenWatches = new Set<string>()
  private lastActivityAt = 0
  private cacheSyncedAt = 0
  private retryBy = 0
  private awaitedRetries = 0
  private sleptMs = 0
  private hasWatched = false

  constructor(settings: OperatorSettings) {
    this.settings = settings
  }

  /** The time at which the operator counts as idle, unless something happens first. */
  get idleAt(): number {
    const { quietTime, requeueTime } = this.settings
    const awaitsWatch = !this.hasWatched || this.brokenWatches.size > 0
    return Math.max(
      this.lastActivityAt + (awaitsWatch ? requeueTime : 0),
      this.lastActivityAt + quietTime,
      this.cacheSyncedAt,
      this.retryBy,
    )
  }

  /** Whether a request has failed, and the operator has sent none since. */
  get expectsRetry(): boolean {
    return this.retryBy > 0
  }

  noteStart(): void {
    this.hasWatched = false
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
    this.lastActivityAt = performance.now()
    this.busySince ??= this.lastActivityAt
  }

  noteChange(): void {
    this.lastChangeAt = performance.now()
  }

  /** @param request Undefined for one that is not about objects, such as discovery. */
  noteRequest(request: ApiRequest | undefined): void {
    if (this.busySince === undefined) this.sleptMs = performance.now() - this.lastChangeAt
    this.noteActivity()
    if (request === undefined || request.resource.split('.')[0] === 'events') return
    this.retryBy = 0
    if (request.verb === 'watch') {
      this.hasWatched = true
      this.brokenWatches.delete(request.resource)
    }
    if (request.verb === 'watch' || request.resource === LEASES) this.awaitCacheSync()
  }

  /** Returns whether the operator may react to what it has received. */
  noteDelivery(request: ApiRequest, event: EventObject): boolean {
    if (event.type === 'watch.events') {
      const { changes, initialEventsEnd } = event as WatchEvents
      if (initialEventsEnd) this.awaitCacheSync()
      else if (changes.length === 0) return false
      this.noteChange()
    } else if (request.verb === 'watch') this.brokenWatches.add(request.resource)
    else if (event.type !== 'api.response' || isRetried(event as ApiResponse)) this.awaitRetry()
    else if (MUTATING_VERBS.has(request.verb)) this.noteWrite(request, event as ApiResponse)
    this.noteActivity()
    return true
  }

  private awaitCacheSync(): void {
    this.cacheSyncedAt = performance.now() + CACHE_SYNC_MS + this.settings.quietTime
  }

  private awaitRetry(): void {
    if (this.awaitedRetries++ >= MAX_AWAITED_RETRIES) return
    this.noteChange()
    this.retryBy = performance.now() + Math.min(RETRY_MS, this.settings.requeueTime)
  }

  private noteWrite({ verb, resource }: ApiRequest, { code, object }: ApiResponse): void {
    const { uid = '', resourceVersion } = object?.metadata ?? {}
    const isUnchanged = verb !== 'delete' && this.versions.get(uid) === resourceVersion
    if (code >= 300 || isUnchanged || resource.split('.')[0] === 'events') return
    this.versions.set(uid, resourceVersion)
    this.awaitedRetries = 0
    this.longestSleepMs = Math.max(this.longestSleepMs, this.sleptMs)
    this.noteChange()
  }
}
