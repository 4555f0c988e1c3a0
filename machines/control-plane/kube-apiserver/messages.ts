/** Messages between an API server and its request handlers. */

import type { ActorAddress, Exchange } from '#actor-model/contract'
import type { ApiBackendProtocol } from '#protocol/api'
import type { EtcdAddress } from '#protocol/etcd'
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

/** A call that completes when the server has a connection to etcd. */
export interface StorageReadyRequest {
  readonly type: 'storage.waitForReady'
}
export interface StorageReady {
  readonly type: 'storage.ready'
  /** The etcd members, starting with the one that the server is connected to. */
  readonly etcd: readonly EtcdAddress[]
}

/** An API server, as the actors in its process see it. */
export interface LocalApiServerProtocol extends Pick<ApiBackendProtocol, 'streams'> {
  readonly events: WatchCacheWaitCanceled | EventTtlLeaseGranted
  readonly calls:
    | ApiBackendProtocol['calls']
    | Exchange<CacheRevisionRequest, CacheRevisionReached>
    | Exchange<StorageReadyRequest, StorageReady>
}
export type LocalApiServerAddress = ActorAddress<LocalApiServerProtocol>
