/**
 * Orders nodes round-robin across zones, so that the first feasible nodes are spread over zones
 * (backend/cache/node_tree.go). Zones and their nodes keep their insertion order.
 */

import { SortedMap, toSortableKey } from '#actor-model/base/sorted-map'
import { getRegionAndZone } from '#api/scheduling/region-and-zone'
import { type Labels, NO_LABELS } from '#api/selectors/selector'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'

export interface ZoneNodeTree {
  /** The zones by ordinal, each with its node names by ordinal. */
  readonly zones: SortedMap<Zone>
  /** Each node's zone and ordinal, by node name. */
  readonly positions: SortedMap<NodePosition>
  readonly zoneOrdinals: SortedMap<string>
  readonly next: number
}
interface Zone {
  readonly zone: string
  readonly nodes: SortedMap<string>
}
interface NodePosition {
  readonly zone: string
  readonly ordinal: string
}

export const EMPTY_NODE_TREE: ZoneNodeTree = {
  zones: SortedMap.of(),
  positions: SortedMap.of(),
  zoneOrdinals: SortedMap.of(),
  next: 0,
}

/** Appends a node to its zone. An existing node moves only if its zone changed. */
export function addNodeToZoneTree(order: ZoneNodeTree, name: string, labels: Labels = NO_LABELS): ZoneNodeTree {
  const zone = getZoneKey(labels)
  if (order.positions.get(name)?.zone === zone) return order
  const { zones, positions, zoneOrdinals, next } = removeNodeFromZoneTree(order, name)
  const ordinal = toSortableKey(next)
  const zoneOrdinal = zoneOrdinals.get(zone) ?? ordinal
  const nodes = zones.get(zoneOrdinal)?.nodes ?? SortedMap.of<string>()
  return {
    zones: zones.set(zoneOrdinal, { zone, nodes: nodes.set(ordinal, name) }),
    positions: positions.set(name, { zone, ordinal }),
    zoneOrdinals: zoneOrdinals.set(zone, zoneOrdinal),
    next: next + 1,
  }
}

export function removeNodeFromZoneTree(order: ZoneNodeTree, name: string): ZoneNodeTree {
  const position = order.positions.get(name)
  if (position === undefined) return order
  const zoneOrdinal = order.zoneOrdinals.get(position.zone) as string
  const nodes = (order.zones.get(zoneOrdinal) as Zone).nodes.delete(position.ordinal)
  const empty = nodes.size === 0
  return {
    zones: empty ? order.zones.delete(zoneOrdinal) : order.zones.set(zoneOrdinal, { zone: position.zone, nodes }),
    positions: order.positions.delete(name),
    zoneOrdinals: empty ? order.zoneOrdinals.delete(position.zone) : order.zoneOrdinals,
    next: order.next,
  }
}

/** Lists the node names, taking one from each zone in turn. */
export const listNodeNamesRoundRobin: (order: ZoneNodeTree) => readonly string[] = memoizeByIdentity(({ zones }) =>
  interleave(zones.values().map(({ nodes }) => nodes.values())),
)

function interleave(zones: readonly (readonly string[])[]): readonly string[] {
  const result: string[] = []
  const longest = Math.max(0, ...zones.map(({ length }) => length))
  for (let i = 0; i < longest; i++)
    for (const zone of zones) {
      const name = zone[i]
      if (name !== undefined) result.push(name)
    }
  return result
}

/** Combines a node's region and zone into a key, which is empty if both are missing (`utilnode.GetZoneKey`). */
export function getZoneKey(labels: Labels): string {
  const [region, zone] = getRegionAndZone(labels)
  return zone === '' && region === '' ? '' : `${region}:\0:${zone}`
}
