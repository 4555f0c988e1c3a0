/** Builds the API server's etcd requests and interprets the responses (apiserver/pkg/storage/etcd3/store.go). */

import type { Status } from '#protocol/api'
import type {
  EtcdErrorResponse,
  EtcdResponse,
  KeyRange,
  KeyValue,
  RangeReply,
  RangeRequest,
  TxnReply,
  TxnRequest,
} from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'
import { newInternalError, withUnavailableBackend } from '../statuses.ts'
import { withResourceVersion } from './versioner.ts'
import { notifyStorageWriteListeners } from './write-listeners.ts'

/** The whole key space. Watching every key keeps the cache's revision current even after writes to unrelated keys. */
export const ALL_ETCD_KEYS: KeyRange = { key: '\0', rangeEnd: '\0' }

export const buildEtcdGet = (key: string): RangeRequest => ({ type: 'etcd.Range', key })
/** Probes etcd. Any successful response counts, whether or not the key exists. */
export const ETCD_HEALTH_REQUEST: RangeRequest = buildEtcdGet('/registry/health')
const compareModRevision = (key: string, revision: number) =>
  ({ key, target: 'mod', result: 'equal', than: revision }) as const

/**
 * Puts the value if the key's mod revision equals `revision` (0 if it must not exist); otherwise reads the current
 * value.
 */
export function buildOptimisticPut(
  key: string,
  revision: number,
  value: unknown,
  lease: number | undefined,
): TxnRequest {
  notifyStorageWriteListeners(value)
  return {
    type: 'etcd.Txn',
    compare: [compareModRevision(key, revision)],
    success: [lease === undefined ? { type: 'etcd.Put', key, value } : { type: 'etcd.Put', key, value, lease }],
    failure: [buildEtcdGet(key)],
  }
}

export const buildOptimisticDelete = (key: string, revision: number): TxnRequest => ({
  type: 'etcd.Txn',
  compare: [compareModRevision(key, revision)],
  success: [{ type: 'etcd.DeleteRange', key }],
  failure: [buildEtcdGet(key)],
})

export const isTxnSuccessful = ({ reply }: EtcdResponse): boolean => (reply as TxnReply).succeeded
const getKeyValues = ({ reply }: EtcdResponse): readonly KeyValue[] =>
  'kvs' in reply ? reply.kvs : (((reply as TxnReply).replies[0] as RangeReply | undefined)?.kvs ?? [])

/** Returns the object from a read or a failed transaction, with its resourceVersion set. */
export function getObjectFromEtcdResponse(event: EtcdResponse): ApiObject | undefined {
  const kv = getKeyValues(event)[0]
  return kv === undefined ? undefined : withResourceVersion(kv.value as ApiObject, kv.modRevision)
}

const GRPC_OUT_OF_RANGE = 11
/** Whether the requested revision has been compacted. */
export const isCompactedError = ({ code, error }: EtcdErrorResponse): boolean =>
  code === GRPC_OUT_OF_RANGE && error.includes('compacted')
/** gRPC's Unknown, which etcd uses during a leader transfer, DeadlineExceeded and Unavailable. */
const GRPC_UNAVAILABLE_CODES = [2, 4, 14]
const newEtcdUnavailable = (message: string): Status => withUnavailableBackend('etcd', newInternalError(message))
export const toEtcdErrorStatus = ({ code, error }: EtcdErrorResponse): Status =>
  GRPC_UNAVAILABLE_CODES.includes(code) ? newEtcdUnavailable(error) : newInternalError(error)
/** Returns the gRPC client's error for a refused or reset connection, as a 500 Status. */
export const toEtcdConnectionStatus = (reason: 'refused' | 'reset'): Status =>
  newEtcdUnavailable(
    reason === 'refused'
      ? 'rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing: dial tcp 127.0.0.1:2379: connect: connection refused"'
      : 'rpc error: code = Unavailable desc = error reading from server: EOF',
  )
