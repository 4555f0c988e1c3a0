/** The replicated lease state: each lease's granted TTL and attached keys. */
import { SortedMap } from '#actor-model/base/sorted-map'

export interface EtcdLease {
  readonly id: number
  readonly ttlSeconds: number
  /** The keys that are deleted when the lease is revoked. */
  readonly keys: SortedMap<true>
}
export type EtcdLeaseMap = SortedMap<EtcdLease>

export const NO_ETCD_LEASES: EtcdLeaseMap = SortedMap.of<EtcdLease>()

/** The minimum TTL is 1.5 election timeouts, rounded up (the lessor's `minLeaseTTL`). */
const MIN_LEASE_TTL_SECONDS = 2
/** Upstream's `lease.MaxLeaseTTL`. */
export const MAX_LEASE_TTL_SECONDS = 9_000_000_000

export const toLeaseKey = (id: number): string => String(id)
export const lookupLease = (leases: EtcdLeaseMap, id: number): EtcdLease | undefined => leases.get(toLeaseKey(id))

export const grantLease = (leases: EtcdLeaseMap, id: number, ttlSeconds: number): EtcdLeaseMap =>
  leases.set(toLeaseKey(id), {
    id,
    ttlSeconds: Math.max(ttlSeconds, MIN_LEASE_TTL_SECONDS),
    keys: SortedMap.of<true>(),
  })
export const revokeLease = (leases: EtcdLeaseMap, id: number): EtcdLeaseMap => leases.delete(toLeaseKey(id))

export const attachKeyToLease = (leases: EtcdLeaseMap, id: number, key: string): EtcdLeaseMap =>
  leases.update(toLeaseKey(id), (lease) => lease && withKeys(lease, lease.keys.set(key, true)))
export const detachKeyFromLease = (leases: EtcdLeaseMap, id: number, key: string): EtcdLeaseMap =>
  leases.update(toLeaseKey(id), (lease) => lease && withKeys(lease, lease.keys.delete(key)))
const withKeys = ({ id, ttlSeconds }: EtcdLease, keys: EtcdLease['keys']): EtcdLease => ({ id, ttlSeconds, keys })
