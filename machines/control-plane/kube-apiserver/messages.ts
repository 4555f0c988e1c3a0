/** Messages between an API server and its request handlers. */

import type { ApiBackendProtocol } from '#protocol/api'
import type { ActorAddress, Exchange } from '#runtime/contract'
import type { WatchCache } from './watch-cache/watch-cache.ts'

/** A call that completes when the watch cache reaches `revision`. */
export interface CacheRevisionRequest {
  readonly type: 'cache.waitForRevision'
  readonly revision: number
}
export interface CacheRevisionReached {
  readonly type: 'cache.revisionReached'
  readonly cache: WatchCache
}
/** Reports a new etcd lease, which Events written in the next minute can share. */
export interface EventTtlLeaseGranted {
  readonly type: 'lease.granted'
  readonly id: number
}
/** Cancels a `CacheRevisionRequest`. */
export interface WatchCacheWaitCanceled {
  readonly type: 'cache.cancelWait'
  readonly revision: number
}

/** An API server, as the actors in its process see it. */
export interface LocalApiServerProtocol extends Pick<ApiBackendProtocol, 'streams'> {
  readonly events: WatchCacheWaitCanceled | EventTtlLeaseGranted
  readonly calls: ApiBackendProtocol['calls'] | Exchange<CacheRevisionRequest, CacheRevisionReached>
}
export type LocalApiServerAddress = ActorAddress<LocalApiServerProtocol>
