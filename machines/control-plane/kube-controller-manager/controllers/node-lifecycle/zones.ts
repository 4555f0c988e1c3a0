/** Tracks each zone's disruption state and its rate-limited queue of nodes to taint NoExecute. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { getRegionAndZone } from '#api/scheduling/region-and-zone'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { createTokenBucket, refillTokens, reserveToken, type TokenBucket } from '#client/util/token-bucket'
import type { Node } from '#protocol/objects'

export type ZoneDisruptionState = 'initial' | 'normal' | 'partial disruption' | 'full disruption'
export interface ZoneEvictionState {
  readonly state: ZoneDisruptionState
  /** The number of nodes that may be tainted per second. */
  readonly rate: number
  readonly bucket: TokenBucket
  /** The names of the nodes waiting to be tainted, in FIFO order. */
  readonly queue: readonly string[]
}
/** The defaults of `--node-eviction-rate` and `--secondary-node-eviction-rate`. */
const EVICTION_RATE = 0.1
const SECONDARY_EVICTION_RATE = 0.01
const BURST = 1
/** The defaults of `--unhealthy-zone-threshold` and `--large-cluster-size-threshold`. */
const UNHEALTHY_ZONE_THRESHOLD = 0.55
const LARGE_CLUSTER_THRESHOLD = 50

/** Combines the node's region and zone labels into one key (`GetZoneKey`). */
export const getZoneKey = memoizeByIdentity(({ metadata }: Node): string => {
  const [region, zone] = getRegionAndZone(metadata.labels ?? {})
  return region === '' && zone === '' ? '' : `${region}: :${zone}`
})

export const createZoneEvictionState = (at: number): ZoneEvictionState => ({
  state: 'initial',
  rate: EVICTION_RATE,
  bucket: createTokenBucket({ perSecond: EVICTION_RATE, burst: BURST }, at),
  queue: [],
})

/** The numbers of ready and unready nodes in a zone. */
export interface NodeReadinessCounts {
  readonly ready: number
  readonly notReady: number
}

export function computeZoneState({ ready, notReady }: NodeReadinessCounts): ZoneDisruptionState {
  if (ready === 0 && notReady > 0) return 'full disruption'
  return notReady > 2 && notReady / (ready + notReady) >= UNHEALTHY_ZONE_THRESHOLD ? 'partial disruption' : 'normal'
}

/**
 * Updates each zone's state and eviction rate (`handleDisruption`). Also returns whether the cluster just entered
 * (`lost`) or left (`back`) full disruption.
 */
export function handleZoneDisruption(
  zones: SortedMap<ZoneEvictionState>,
  counts: ReadonlyMap<string, NodeReadinessCounts>,
  at: number,
): readonly [zones: SortedMap<ZoneEvictionState>, transition: 'lost' | 'back' | undefined] {
  const states = [...counts].map(([key, count]) => [key, computeZoneState(count), count] as const)
  const allAreDisrupted = states.every(([, state]) => state === 'full disruption')
  const allWereDisrupted = states.every(([key]) => zones.get(key)?.state === 'full disruption')
  if (allAreDisrupted && allWereDisrupted) return [zones, undefined]
  let next = zones
  for (const [key, state, { ready, notReady }] of states) {
    const zone = zones.get(key) ?? createZoneEvictionState(at)
    const rate = allAreDisrupted ? 0 : getEvictionRate(state, ready + notReady)
    if (zone.state !== state || zone.rate !== rate) next = next.set(key, swapLimiter({ ...zone, state }, rate, at))
  }
  return [next, allAreDisrupted ? 'lost' : allWereDisrupted ? 'back' : undefined]
}

const getEvictionRate = (state: ZoneDisruptionState, nodes: number): number => {
  if (state !== 'partial disruption') return EVICTION_RATE
  return nodes > LARGE_CLUSTER_THRESHOLD ? SECONDARY_EVICTION_RATE : 0
}

/**
 * The new token bucket starts full only if the old one had a token available, which is never the case at rate 0
 * (`SwapLimiter`).
 */
function swapLimiter(zone: ZoneEvictionState, rate: number, at: number): ZoneEvictionState {
  if (zone.rate === rate) return zone
  const { tokens } = refillTokens(zone.bucket, { perSecond: zone.rate, burst: BURST }, at)
  const isOpen = zone.rate > 0 && tokens >= 1
  return { ...zone, rate, bucket: { tokens: isOpen ? BURST : 0, countedAt: at } }
}

export const enqueueNodeToTaint = (zone: ZoneEvictionState, node: string): ZoneEvictionState =>
  zone.queue.includes(node) ? zone : { ...zone, queue: [...zone.queue, node] }
export const removeFromTaintQueue = (zone: ZoneEvictionState, node: string): ZoneEvictionState =>
  zone.queue.includes(node) ? { ...zone, queue: zone.queue.filter((other) => other !== node) } : zone

/** Shuffles the nodes queued in the same pass, because upstream iterates over a Go map. */
export function shuffleNewlyQueuedNodes(
  zone: ZoneEvictionState,
  before: ZoneEvictionState | undefined,
  getRank: (node: string) => number,
): ZoneEvictionState {
  const alreadyQueued = new Set(before?.queue)
  const newlyQueued = zone.queue.filter((node) => !alreadyQueued.has(node))
  if (newlyQueued.length < 2) return zone
  const others = zone.queue.filter((node) => alreadyQueued.has(node))
  return { ...zone, queue: [...others, ...newlyQueued.sort((a, b) => getRank(a) - getRank(b))] }
}

/**
 * Returns the nodes that may be tainted now and the delay until the next one. The delay is `undefined` if the queue is
 * empty or the rate is 0.
 */
export function dequeueNodesToTaint(
  zone: ZoneEvictionState,
  at: number,
): readonly [zone: ZoneEvictionState, nodes: readonly string[], waitMs: number | undefined] {
  let { bucket, queue } = zone
  const nodes: string[] = []
  while (zone.rate > 0) {
    const [first, ...others] = queue
    if (first === undefined) break
    const [nextBucket, waitMs] = reserveToken(bucket, { perSecond: zone.rate, burst: BURST }, at)
    if (waitMs > 0) return [{ ...zone, bucket, queue }, nodes, Math.ceil(waitMs)]
    bucket = nextBucket
    queue = others
    nodes.push(first)
  }
  return [{ ...zone, bucket, queue }, nodes, undefined]
}

export const NO_ZONES: SortedMap<ZoneEvictionState> = SortedMap.of()
