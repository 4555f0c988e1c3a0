/**
 * The gRPC connection to etcd. It is dialled again with a back-off, and requests wait for it until their own deadline,
 * because etcd's client sets `WaitForReady`.
 */

import type { EtcdAddress, LeaseGrantRequest, RangeRequest, TxnRequest } from '#protocol/etcd'
import { call, type Effect } from '#runtime/contract'
import type { LocalApiServerAddress } from '../messages.ts'

/** `DefaultConfig` in google.golang.org/grpc/backoff. */
const GRPC_BACKOFF = { baseMs: 1_000, multiplier: 1.6, jitter: 0.2, maxMs: 120_000 }

/** Returns the delay after `failures` failed dials in a row. `random` has 32 bits. The first delay has no jitter. */
export function computeGrpcBackoffMs(failures: number, random: number): number {
  const { baseMs, multiplier, jitter, maxMs } = GRPC_BACKOFF
  if (failures <= 1) return baseMs
  const delayMs = Math.min(baseMs * multiplier ** (failures - 1), maxMs)
  return delayMs * (1 + jitter * (random / 2 ** 31 - 1))
}

interface EtcdCaller {
  readonly server: LocalApiServerAddress
  /** Empty while the server has no connection. */
  readonly etcd: readonly EtcdAddress[]
  readonly memberIndex: number
}

/** Sends a handler's request to etcd. Without a connection, the handler gets `storage.ready` once there is one. */
export function callEtcd(
  { server, etcd, memberIndex }: EtcdCaller,
  request: RangeRequest | TxnRequest | LeaseGrantRequest,
): Effect {
  if (etcd.length === 0) return call(server, { type: 'storage.waitForReady' }, 'etcd')
  return call(etcd[memberIndex % etcd.length] as EtcdAddress, request, 'etcd')
}
