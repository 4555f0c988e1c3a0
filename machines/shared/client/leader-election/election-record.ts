/** The Lease as last observed by a leader elector (the observed record of `leaderelection.LeaderElector`). */
import { formatRfc3339Micro } from '#base/time/time'
import type { Lease } from '#protocol/objects'

export interface ObservedLeaseRecord {
  readonly lease: Lease | undefined
  /** The monotonic time at which this record was first observed. */
  readonly at: number
}
export const NO_OBSERVED_LEASE: ObservedLeaseRecord = { lease: undefined, at: 0 }
const LEADER_LEASE_DURATION_SECONDS = 15

/** Records a Lease that was read. An unchanged record keeps its first observation time, so that it can expire. */
export const observeLease = (record: ObservedLeaseRecord, lease: Lease, at: number): ObservedLeaseRecord =>
  isSameRecord(record.lease, lease) ? { lease, at: record.at } : { lease, at }

/** Records a Lease that this elector wrote, which always resets the observation time. */
export const observeWrittenLease = (lease: Lease, at: number): ObservedLeaseRecord => ({ lease, at })

export const isLeaseHeldBy = ({ lease }: ObservedLeaseRecord, identity: string): boolean =>
  lease?.spec?.holderIdentity === identity

/** Whether the lease duration has not yet elapsed since the record was observed (`LeaderElector.isLeaseValid`). */
export const isLeaseValid = (record: ObservedLeaseRecord, now: number): boolean => getExpiryTime(record) > now

const getExpiryTime = ({ at, lease }: ObservedLeaseRecord): number =>
  at + (lease?.spec?.leaseDurationSeconds ?? 0) * 1_000

/** Returns how long a candidate must still wait for a Lease, in ms. That is Infinity if it has just seen a renewal. */
export const getTimeToTakeoverMs = (record: ObservedLeaseRecord, now: number): number =>
  record.at === now ? Infinity : getExpiryTime(record) - now

export const isLeaseHeldByOther = (record: ObservedLeaseRecord, identity: string, now: number): boolean =>
  (record.lease?.spec?.holderIdentity ?? '') !== '' && isLeaseValid(record, now) && !isLeaseHeldBy(record, identity)

/** Builds the Lease to write. A renewal keeps `acquireTime`; a takeover increments `leaseTransitions`. */
export function buildLeaderLease(record: ObservedLeaseRecord, identity: string, name: string, now: number): Lease {
  const previous = record.lease?.spec
  const isHolder = isLeaseHeldBy(record, identity)
  const time = formatRfc3339Micro(now)
  return {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: record.lease?.metadata ?? { name, namespace: 'kube-system' },
    spec: {
      holderIdentity: identity,
      leaseDurationSeconds: LEADER_LEASE_DURATION_SECONDS,
      acquireTime: (isHolder ? previous?.acquireTime : undefined) ?? time,
      renewTime: time,
      leaseTransitions: record.lease === undefined ? 0 : (previous?.leaseTransitions ?? 0) + (isHolder ? 0 : 1),
    },
  }
}

function isSameRecord(a: Lease | undefined, b: Lease): boolean {
  const previous = a?.spec
  const current = b.spec
  return (
    previous !== undefined &&
    previous.holderIdentity === current?.holderIdentity &&
    previous.renewTime === current?.renewTime &&
    previous.acquireTime === current?.acquireTime &&
    previous.leaseDurationSeconds === current?.leaseDurationSeconds &&
    previous.leaseTransitions === current?.leaseTransitions
  )
}
