/**
 * Request size limits of the gRPC server and the raft log (`--max-request-bytes`). Sizes follow protobuf encoding. Only
 * strings count, so objects stored by the API server have size zero.
 */
import type { EtcdErrorResponse, TxnOperation } from '#protocol/etcd'
import * as errors from '../errors.ts'
import { computeBytesFieldSize, getEtcdValueSize } from './protobuf-size.ts'

const MAX_REQUEST_BYTES = 1_572_864
/** Upstream's `grpcOverheadBytes`. */
const GRPC_OVERHEAD = 512 * 1_024
/** The largest message the server accepts, which is also the threshold for watch fragmentation. */
export const MAX_GRPC_MESSAGE_BYTES = MAX_REQUEST_BYTES + GRPC_OVERHEAD

export function checkGrpcMessageSize(request: TxnOperation): EtcdErrorResponse | undefined {
  const size = computeRequestSize(request)
  return size > MAX_GRPC_MESSAGE_BYTES ? errors.messageTooLargeError(size, MAX_GRPC_MESSAGE_BYTES) : undefined
}
/** Returns an error if the request and its raft header exceed `--max-request-bytes`. */
export const checkRaftRequestSize = (request: TxnOperation): EtcdErrorResponse | undefined =>
  computeRequestSize(request) + RAFT_HEADER_BYTES > MAX_REQUEST_BYTES ? errors.ERR_REQUEST_TOO_LARGE : undefined
/** The size of an InternalRaftRequest header, including the request ID. */
const RAFT_HEADER_BYTES = 12

function computeRequestSize(request: TxnOperation): number {
  if (request.type === 'etcd.Put')
    return computeBytesFieldSize(request.key.length) + computeBytesFieldSize(getEtcdValueSize(request.value))
  if (request.type !== 'etcd.Txn') return computeBytesFieldSize(request.key.length)
  return sumSizes(request.success) + sumSizes(request.failure)
}

const sumSizes = (operations: readonly TxnOperation[]): number =>
  operations.reduce((sum, operation) => sum + computeBytesFieldSize(computeRequestSize(operation)), 0)
