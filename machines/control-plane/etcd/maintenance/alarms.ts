/**
 * Replicated alarms (etcd's `v3alarm` package and the appliers used while an alarm is active). A member that exceeds
 * its quota raises NOSPACE, which blocks growth until an administrator disarms it.
 */

import type { EtcdErrorResponse, TxnOperation } from '#protocol/etcd'
import type { AlarmRequest, EtcdAlarm } from '#protocol/etcd-admin'
import { estimateEtcdValueBytes } from '#protocol/etcd-value-size'
import type { RaftWriteRequest } from '#protocol/raft'
import * as errors from '../errors.ts'

export type EtcdAlarms = readonly EtcdAlarm[]

const filterEtcdAlarms = (alarms: EtcdAlarms, kind: EtcdAlarm['alarm']): EtcdAlarms =>
  kind === 'none' ? alarms : alarms.filter(({ alarm }) => alarm === kind)

/** Returns the new active alarms and the alarms to report: those queried, or the one activated or deactivated. */
export function applyAlarmRequest(
  alarms: EtcdAlarms,
  { action, memberId, alarm }: AlarmRequest,
): readonly [EtcdAlarms, reported: EtcdAlarms] {
  if (action === 'get') return [alarms, filterEtcdAlarms(alarms, alarm)]
  const existing = alarms.find((active) => active.memberId === memberId && active.alarm === alarm)
  if (action === 'deactivate')
    return existing === undefined ? [alarms, []] : [alarms.filter((active) => active !== existing), [existing]]
  if (alarm === 'none') return [alarms, []]
  const activated = existing ?? { memberId, alarm }
  return [existing === undefined ? [...alarms, activated] : alarms, [activated]]
}

/**
 * Returns an error if an alarm blocks the request. CORRUPT blocks all store writes; NOSPACE blocks those that add data.
 */
export function checkEtcdAlarms(alarms: EtcdAlarms, request: RaftWriteRequest): EtcdErrorResponse | undefined {
  if (alarms.length === 0) return undefined
  if (STORE_REQUEST_TYPES.has(request.type) && filterEtcdAlarms(alarms, 'corrupt').length > 0) return errors.ERR_CORRUPT
  return filterEtcdAlarms(alarms, 'nospace').length > 0 && computeEtcdBackendQuotaCost(request) > 0
    ? errors.ERR_NO_SPACE
    : undefined
}
const STORE_REQUEST_TYPES: ReadonlySet<string> = new Set([
  'etcd.Put',
  'etcd.DeleteRange',
  'etcd.Txn',
  'etcd.Compact',
  'etcd.LeaseGrant',
  'etcd.LeaseRevoke',
])

/** etcd's size estimates, in bytes, for a key's metadata and for a lease. */
const KEY_OVERHEAD = 256
const LEASE_OVERHEAD = 64

/** Returns the maximum number of bytes a request adds (`backendQuota.Cost`). */
export function computeEtcdBackendQuotaCost(request: RaftWriteRequest | TxnOperation): number {
  switch (request.type) {
    case 'etcd.Put':
      return KEY_OVERHEAD + request.key.length + estimateEtcdValueBytes(request.value)
    case 'etcd.Txn':
      return Math.max(sumCosts(request.success), sumCosts(request.failure))
    case 'etcd.LeaseGrant':
      return LEASE_OVERHEAD
    default:
      return 0
  }
}
const sumCosts = (operations: readonly TxnOperation[]): number =>
  operations.reduce((sum, operation) => sum + computeEtcdBackendQuotaCost(operation), 0)
