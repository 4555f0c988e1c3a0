import { expect, test } from 'vitest'
import { checkGrpcMessageSize, checkRaftRequestSize } from '#machines/control-plane/etcd/maintenance/limits'
import type { PutRequest } from '#protocol/etcd'

const put = (bytes: number, key = 'k'): PutRequest => ({ type: 'etcd.Put', key, value: 'x'.repeat(bytes) })
const MIB = 1_048_576

test('raft requests are limited to 1.5 MiB including the header', () => {
  expect(checkRaftRequestSize(put(MIB))).toBeUndefined()
  expect(checkRaftRequestSize(put(1.5 * MIB - 64))).toBeUndefined()
  expect(checkRaftRequestSize(put(1.5 * MIB))?.error).toBe('etcdserver: request is too large')
  expect(checkRaftRequestSize({ type: 'etcd.Put', key: 'k', value: { opaque: true } })).toBeUndefined()
})

test('gRPC rejects messages over 2 MiB and reports their size', () => {
  expect(checkGrpcMessageSize(put(2 * MIB - 64))).toBeUndefined()
  expect(checkGrpcMessageSize(put(2.5 * MIB))).toMatchObject({
    code: 8,
    error: 'grpc: received message larger than max (2621448 vs. 2097152)',
  })
  const many = { type: 'etcd.Txn' as const, compare: [], success: [put(MIB), put(MIB)], failure: [] }
  expect(checkGrpcMessageSize(many)?.code).toBe(8)
  expect(checkGrpcMessageSize({ type: 'etcd.Range', key: '' })).toBeUndefined()
})
