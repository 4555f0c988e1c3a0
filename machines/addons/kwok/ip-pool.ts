/** Allocates pod IPs from a CIDR sequentially, reusing released addresses first (`ipPool` in pkg/kwok/controllers). */

import { SortedMap } from '#actor-model/base/sorted-map'
import { cidrContains, formatIpv4, parseCidr, parseIpv4 } from '#base/net/ipv4'

export interface PodIpPool {
  readonly cidr: string
  /** The first address, as a number. */
  readonly first: number
  readonly used: SortedMap<true>
  /** Released addresses. Upstream reuses an arbitrary one; this pool reuses the first, for determinism. */
  readonly free: SortedMap<true>
  /** The offset of the next new address. Allocation continues past the end of the CIDR. */
  readonly next: number
}

/** @throws {Error} When `cidr` is not a valid CIDR. */
export const createPodIpPool = (cidr: string): PodIpPool => ({
  cidr,
  first: parseFirstAddress(cidr),
  used: SortedMap.of(),
  free: SortedMap.of(),
  next: 0,
})

export function allocatePodIp(pool: PodIpPool): readonly [ip: string, pool: PodIpPool] {
  const releasedIp = getFirstKey(pool.free)
  if (releasedIp !== undefined)
    return [releasedIp, { ...pool, free: pool.free.delete(releasedIp), used: pool.used.set(releasedIp, true) }]
  const { cidr, first, used, free } = pool
  let { next } = pool
  let ip = formatIpv4(first + next++)
  while (used.has(ip)) ip = formatIpv4(first + next++)
  return [ip, { cidr, first, used: used.set(ip, true), free, next } satisfies Required<PodIpPool>]
}

/** Reserves an address that a pod already has. */
export const markPodIpUsed = (pool: PodIpPool, ip: string): PodIpPool =>
  containsIp(pool, ip) && !pool.used.has(ip)
    ? { ...pool, used: pool.used.set(ip, true), free: pool.free.delete(ip) }
    : pool

export const releasePodIp = (pool: PodIpPool, ip: string): PodIpPool =>
  containsIp(pool, ip) ? { ...pool, used: pool.used.delete(ip), free: pool.free.set(ip, true) } : pool

function containsIp({ cidr }: PodIpPool, ip: string): boolean {
  const [range, address] = [parseCidr(cidr), parseIpv4(ip)]
  return range !== undefined && address !== undefined && cidrContains(range, address)
}

/** Allocation starts at the address as written: `.1` for `10.0.0.1/24` and `.0` for `10.0.3.0/24`. */
function parseFirstAddress(cidr: string): number {
  const ip = parseIpv4(cidr.slice(0, cidr.indexOf('/')))
  if (ip === undefined) throw new Error(`Invalid CIDR "${cidr}": expected a value like 10.0.0.1/24`)
  return ip
}

function getFirstKey(tree: SortedMap<true>): string | undefined {
  let first: string | undefined
  tree.range('', undefined, (_, key) => {
    first = key
    return false
  })
  return first
}
