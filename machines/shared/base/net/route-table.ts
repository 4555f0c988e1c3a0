/** Longest-prefix matching over the routes of several owners. */
import type { SortedMap } from '#actor-model/base/sorted-map'
import { memoizeByIdentity } from '../collections/memoize-by-identity.ts'
import { parseCidr, parseIpv4 } from './ipv4.ts'

/** Routes by owner. A `cidr` that is not a range, such as a host name, matches only itself. */
export type RouteTable = SortedMap<readonly { readonly cidr: string; readonly via: string }[]>

const indexRoutes = memoizeByIdentity((table: RouteTable) => {
  const byName = new Map<string, string>()
  const bySize = new Map<number, Map<number, string>>()
  for (const { cidr, via } of table.values().flat()) {
    const range = parseCidr(cidr)
    if (range === undefined) byName.set(cidr, via)
    else bySize.set(range.size, (bySize.get(range.size) ?? new Map()).set(range.base, via))
  }
  return { byName, bySize: [...bySize].sort(([a], [b]) => a - b) }
})

export function findNextHop(table: RouteTable, destination: string): string | undefined {
  const { byName, bySize } = indexRoutes(table)
  const ip = parseIpv4(destination)
  if (ip === undefined) return byName.get(destination)
  for (const [size, byBase] of bySize) {
    const via = byBase.get(ip - (ip % size))
    if (via !== undefined) return via
  }
  return undefined
}
