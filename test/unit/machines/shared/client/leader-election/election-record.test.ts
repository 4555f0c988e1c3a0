import { describe, expect, test } from 'vitest'
import {
  buildLeaderLease,
  isLeaseHeldByOther,
  isLeaseValid,
  NO_OBSERVED_LEASE,
  observeLease,
  observeWrittenLease,
} from '#client/leader-election/election-record'

const lease = buildLeaderLease(NO_OBSERVED_LEASE, 'cp-1', 'kube-scheduler', 0)

describe('leader election record', () => {
  test('ages from its first local observation, regardless of its timestamps', () => {
    const record = observeLease(NO_OBSERVED_LEASE, lease, 1_000_000)
    expect(isLeaseHeldByOther(record, 'cp-2', 1_014_999)).toBe(true)
    expect(isLeaseHeldByOther(record, 'cp-2', 1_015_000)).toBe(false)
    expect(observeLease(record, { ...lease }, 1_010_000).at).toBe(1_000_000)
    expect(observeLease(record, buildLeaderLease(record, 'cp-1', 'kube-scheduler', 5), 1_010_000).at).toBe(1_010_000)
  })

  test('is free when the holder identity is empty', () => {
    const released = { ...lease, spec: { ...lease.spec, holderIdentity: '', leaseDurationSeconds: 1 } }
    expect(isLeaseHeldByOther(observeLease(NO_OBSERVED_LEASE, released, 0), 'cp-2', 1)).toBe(false)
  })

  test('keeps acquireTime on renewal and counts a transition on takeover', () => {
    const record = observeWrittenLease(lease, 0)
    expect(buildLeaderLease(record, 'cp-1', '', 2_000).spec).toMatchObject({
      acquireTime: lease.spec?.acquireTime,
      renewTime: '1970-01-01T00:00:02.000000Z',
      leaseTransitions: 0,
    })
    expect(buildLeaderLease(record, 'cp-2', '', 2_000).spec).toMatchObject({
      acquireTime: '1970-01-01T00:00:02.000000Z',
      leaseTransitions: 1,
    })
    expect(isLeaseValid(NO_OBSERVED_LEASE, 1)).toBe(false)
  })
})
