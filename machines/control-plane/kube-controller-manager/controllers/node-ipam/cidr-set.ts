/** Allocates per-node pod CIDRs from the cluster CIDR (pkg/controller/nodeipam/ipam/cidrset). */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type Cidr, formatCidr, getSubnet, parseCidr } from '#base/net/ipv4'

interface CidrPool {
  readonly range: Cidr
  /** The index at which the next search starts, so that a released CIDR is not reused immediately. */
  readonly next: number
}

export interface CidrSet {
  /** A pool is used only while those before it are full. Upstream has one for each IP family. */
  readonly pools: readonly CidrPool[]
  /** The prefix length of a node's CIDR (`--node-cidr-mask-size-ipv4`). */
  readonly bits: number
  readonly used: SortedMap<true>
}

function createPool(range: string): CidrPool {
  const parsed = parseCidr(range)
  if (parsed === undefined) throw new Error(`"${range}" is not a valid CIDR such as 10.244.0.0/16`)
  return { range: parsed, next: 0 }
}

export function createCidrSet(range: string, bits: number, secondaryRange?: string): CidrSet {
  const ranges = secondaryRange === undefined ? [range] : [range, secondaryRange]
  return { pools: ranges.map(createPool), bits, used: SortedMap.of() }
}

/** Returns the next free CIDR and the updated set, or `undefined` if all are in use (`AllocateNext`). */
export function allocateNextCidr(set: CidrSet): readonly [cidr: string, set: CidrSet] | undefined {
  for (const [position, { range, next }] of set.pools.entries()) {
    const size = 2 ** (set.bits - range.bits)
    for (let tried = 0; tried < size; tried++) {
      const index = (next + tried) % size
      const subnet = getSubnet(range, set.bits, index)
      if (subnet === undefined) break
      const cidr = formatCidr(subnet)
      if (set.used.has(cidr)) continue
      const pools = set.pools.with(position, { range, next: (index + 1) % size })
      return [cidr, occupyCidr({ ...set, pools }, cidr)]
    }
  }
  return undefined
}

export const occupyCidr = (set: CidrSet, cidr: string): CidrSet => ({ ...set, used: set.used.set(cidr, true) })
export const releaseCidr = (set: CidrSet, cidr: string): CidrSet => ({ ...set, used: set.used.delete(cidr) })
