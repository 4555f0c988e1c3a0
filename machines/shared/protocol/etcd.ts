/**
 * Requests and replies of the etcd v3 API. A request is a call that returns `etcd.response` or `etcd.failed`; a watch
 * is a stream of `etcd.watchResponse`. Keys are strings and values are opaque.
 */

import type { ActorAddress, Exchange } from '#actor-model/contract'
import type { EtcdAdminReply, EtcdAdminRequest, EtcdSnapshotChunk, EtcdSnapshotRequest } from './etcd-admin.ts'

/** The keys in [key, rangeEnd). Without `rangeEnd` it is the single key; with `'\0'`, every key from `key` on. */
export interface KeyRange {
  readonly key: string
  readonly rangeEnd?: string
}
/** The end of the range of all keys that start with a prefix: `/a/` → `/a0`. */
export const getPrefixRangeEnd = (prefix: string): string =>
  prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1)

export interface KeyValue {
  readonly key: string
  /** Frozen JSON or a string. etcd treats the value as opaque. */
  readonly value: unknown
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease?: number
}

export interface RangeRequest extends KeyRange {
  readonly type: 'etcd.Range'
  readonly revision?: number
  readonly limit?: number
  readonly keysOnly?: boolean
  readonly countOnly?: boolean
  /** Reads from this member's local store without a quorum, so the result may be stale. */
  readonly serializable?: boolean
  /** By default, results are sorted in ascending order of `sortTarget`, which defaults to the key. */
  readonly sortOrder?: 'none' | 'ascend' | 'descend'
  readonly sortTarget?: 'key' | 'version' | 'create' | 'mod' | 'value'
  readonly minModRevision?: number
  readonly maxModRevision?: number
  readonly minCreateRevision?: number
  readonly maxCreateRevision?: number
}
export interface PutRequest {
  readonly type: 'etcd.Put'
  readonly key: string
  readonly value: unknown
  readonly lease?: number
  readonly prevKv?: boolean
  /** `ignoreValue` and `ignoreLease` keep the key's current value or lease. The put fails if the key does not exist. */
  readonly ignoreValue?: boolean
  readonly ignoreLease?: boolean
  /** Not in etcd's API: first raises the revision to this value, like `etcdutl snapshot restore --bump-revision`. */
  readonly bumpRevisionTo?: number
}
export interface DeleteRangeRequest extends KeyRange {
  readonly type: 'etcd.DeleteRange'
  readonly prevKv?: boolean
}
export interface TxnCompare extends KeyRange {
  readonly target: 'version' | 'create' | 'mod' | 'value' | 'lease'
  readonly result: 'equal' | 'greater' | 'less' | 'not-equal'
  readonly than: unknown
}
export interface TxnRequest {
  readonly type: 'etcd.Txn'
  readonly compare: readonly TxnCompare[]
  readonly success: readonly TxnOperation[]
  readonly failure: readonly TxnOperation[]
}
export type TxnOperation = RangeRequest | PutRequest | DeleteRangeRequest | TxnRequest
export interface CompactRequest {
  readonly type: 'etcd.Compact'
  readonly revision: number
}
export interface LeaseGrantRequest {
  readonly type: 'etcd.LeaseGrant'
  readonly ttlSeconds: number
  /** The lease ID, or 0 to let etcd choose one. */
  readonly id: number
}
export interface LeaseRevokeRequest {
  readonly type: 'etcd.LeaseRevoke'
  readonly id: number
}
export interface LeaseKeepAliveRequest {
  readonly type: 'etcd.LeaseKeepAlive'
  readonly id: number
}
export interface LeaseTimeToLiveRequest {
  readonly type: 'etcd.LeaseTimeToLive'
  readonly id: number
  /** Also returns the keys attached to the lease. */
  readonly keys?: boolean
}
export interface LeaseLeasesRequest {
  readonly type: 'etcd.LeaseLeases'
}
export type EtcdRequest =
  | TxnOperation
  | CompactRequest
  | LeaseGrantRequest
  | LeaseRevokeRequest
  | LeaseKeepAliveRequest
  | LeaseTimeToLiveRequest
  | LeaseLeasesRequest
  | EtcdAdminRequest

/** Inside a transaction's reply, `revision` is that of the single operation. */
interface OperationHeader {
  readonly revision?: number
}
export interface RangeReply extends OperationHeader {
  readonly kvs: readonly KeyValue[]
  readonly count: number
  readonly more: boolean
}
export interface PutReply extends OperationHeader {
  readonly prevKv?: KeyValue
}
export interface DeleteRangeReply extends OperationHeader {
  readonly deleted: number
  readonly prevKvs: readonly KeyValue[]
}
export interface TxnReply {
  readonly succeeded: boolean
  readonly replies: readonly TxnOperationReply[]
}
export type TxnOperationReply = RangeReply | PutReply | DeleteRangeReply | TxnReply
export interface LeaseReply {
  readonly id: number
  /** The remaining TTL, or -1 if the lease does not exist. */
  readonly ttlSeconds: number
}
export interface LeaseTimeToLiveReply extends LeaseReply {
  readonly grantedTtlSeconds: number
  readonly keys: readonly string[]
}
export interface LeaseLeasesReply {
  readonly leases: readonly number[]
}

export type EtcdReply =
  TxnOperationReply | LeaseReply | LeaseTimeToLiveReply | LeaseLeasesReply | EtcdAdminReply | Record<string, never>
/** A successful etcd response: the store's revision and the reply type that matches the request. */
export interface EtcdResponse {
  readonly type: 'etcd.response'
  readonly revision: number
  readonly reply: EtcdReply
}
/**
 * A failed etcd request. `code` is the gRPC code (5 NotFound, 8 ResourceExhausted, 11 OutOfRange, 14 Unavailable, …)
 * and `error` is etcd's message.
 */
export interface EtcdErrorResponse {
  readonly type: 'etcd.failed'
  readonly code: number
  readonly error: string
}

export type EtcdCallResponse = EtcdResponse | EtcdErrorResponse

/** Opens a watch stream. Without `startRevision`, the watch starts at the next revision. */
export interface EtcdWatchRequest extends KeyRange {
  readonly type: 'etcd.Watch'
  readonly startRevision?: number
  readonly prevKv?: boolean
  readonly progressNotify?: boolean
  /** Event types to filter out. */
  readonly filters?: readonly ('noput' | 'nodelete')[]
  /** Splits responses that exceed the maximum request size into fragments. */
  readonly fragment?: boolean
}
/**
 * A one-way request for a progress notification on the sender's watches of this key or prefix. The notification is an
 * `etcd.watchResponse` without events, sent after all events up to its revision. Unsynced watches get none.
 */
export interface WatchProgressRequest {
  readonly type: 'etcd.WatchProgress'
  readonly key: string
}
export interface EtcdWatchEvent {
  readonly type: 'PUT' | 'DELETE'
  /** For a deletion, holds only the key and the `modRevision` of the deletion. */
  readonly kv: KeyValue
  readonly prevKv?: KeyValue
}
/**
 * A watch response. The events of one revision are only split when fragmented. A response without events reports
 * progress or creation.
 */
export interface EtcdWatchResponse {
  readonly type: 'etcd.watchResponse'
  readonly revision: number
  readonly events: readonly EtcdWatchEvent[]
  readonly created?: true
  /** More fragments follow. The watch reaches `revision` only with the last fragment. */
  readonly fragment?: true
  /** The reason the watch was canceled. `compactRevision` is set if its start revision has been compacted. */
  readonly canceled?: string
  readonly compactRevision?: number
}

/** An etcd member as its clients see it. */
export interface EtcdProtocol {
  readonly events: WatchProgressRequest
  readonly calls: Exchange<EtcdRequest, EtcdCallResponse>
  readonly streams: Exchange<EtcdWatchRequest, EtcdWatchResponse> | Exchange<EtcdSnapshotRequest, EtcdSnapshotChunk>
}
export type EtcdAddress = ActorAddress<EtcdProtocol>
