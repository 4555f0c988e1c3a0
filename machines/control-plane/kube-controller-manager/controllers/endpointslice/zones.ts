/**
 * Computes each zone's share of allocatable CPU and of a Service's endpoints (`SetNodes` and `getAllocations` in
 * k8s.io/endpointslice/topologycache).
 */

import { MemoizedTreeFold, type SortedMap } from '#actor-model/base/sorted-map'
import { isStatusConditionTrue } from '#api/meta/conditions'
import { parseMilliValue } from '#api/meta/quantity'
import type { Node } from '#protocol/objects'

/**
 * Each zone's fraction of allocatable CPU. `undefined` if node information is incomplete or there are fewer than two
 * zones.
 */
export type ZoneCpuRatios = ReadonlyMap<string, number> | undefined
export interface ZoneAllocation {
  readonly desired: number
  /** The most endpoints that the zone can get without leaving another zone below its minimum. */
  readonly maximum: number
}
export type ZoneAllocations = ReadonlyMap<string, ZoneAllocation>

const ZONE_LABEL = 'topology.kubernetes.io/zone'
const CONTROL_PLANE_LABELS = ['node-role.kubernetes.io/control-plane', 'node-role.kubernetes.io/master']
/** The fraction by which an endpoint's traffic may exceed an even share. */
const OVERLOAD_THRESHOLD = 0.2

export const getNodeZone = ({ metadata }: Node): string => metadata.labels?.[ZONE_LABEL] ?? ''

export function computeZoneCpuRatios(nodes: SortedMap<Node>): ZoneCpuRatios {
  const cpuByZone = nodes.fold(CPU_BY_ZONE)
  if (cpuByZone === undefined || cpuByZone.size < 2) return undefined
  const total = [...cpuByZone.values()].reduce((sum, milliCpu) => sum + milliCpu)
  return new Map([...cpuByZone].map(([zone, milliCpu]) => [zone, milliCpu / total]))
}

/** Allocatable millicores by zone, or `undefined` if a node has no zone or no CPU. */
type CpuByZone = ReadonlyMap<string, number> | undefined
const NO_CPU: CpuByZone = new Map()
/** A memoized fold, so that only changed nodes are re-evaluated. */
const CPU_BY_ZONE = new MemoizedTreeFold<Node, CpuByZone>(NO_CPU, getNodeCpu, (left, right) => {
  if (left === undefined || right === undefined) return undefined
  const sum = new Map(left)
  for (const [zone, milliCpu] of right) sum.set(zone, (sum.get(zone) ?? 0) + milliCpu)
  return sum
})

function getNodeCpu(node: Node): CpuByZone {
  const { metadata, status } = node
  if (
    CONTROL_PLANE_LABELS.some((label) => metadata.labels?.[label] !== undefined) ||
    !isStatusConditionTrue(status, 'Ready')
  )
    return NO_CPU
  const [zone, milliCpu] = [getNodeZone(node), parseMilliValue(status?.allocatable?.cpu)]
  return zone === '' || milliCpu === 0 ? undefined : new Map([[zone, milliCpu]])
}

/** Returns how many endpoints a zone needs to stay within the overload threshold. */
export const computeMinZoneEndpoints = (share: number, endpoints: number): number =>
  Math.ceil((share * endpoints) / (1 + OVERLOAD_THRESHOLD))

const INSUFFICIENT_NODE_INFO =
  'Insufficient Node information: allocatable CPU or zone not specified on one or more nodes'
const INSUFFICIENT_ENDPOINTS = 'Insufficient number of endpoints'
const EXCEEDS_OVERLOAD_THRESHOLD =
  'Unable to allocate minimum required endpoints to each zone without exceeding overload threshold'

/** Returns the allocation of each zone, or the reason why none is possible. */
export function allocateEndpointsToZones(endpoints: number, shares: ZoneCpuRatios): ZoneAllocations | string {
  if (shares === undefined) return INSUFFICIENT_NODE_INFO
  const counts = `(${endpoints} endpoints, ${shares.size} zones)`
  if (shares.size > endpoints) return `${INSUFFICIENT_ENDPOINTS} ${counts}`
  const minimums = new Map([...shares].map(([zone, share]) => [zone, computeMinZoneEndpoints(share, endpoints)]))
  const spare = [...minimums.values()].reduce((remaining, minimum) => remaining - minimum, endpoints)
  if (spare < 0) return `${EXCEEDS_OVERLOAD_THRESHOLD} ${counts}`
  return new Map(
    [...shares].map(([zone, share]) => {
      const minimum = minimums.get(zone) ?? 0
      return [zone, { desired: Math.max(share * endpoints, minimum), maximum: minimum + spare }]
    }),
  )
}
