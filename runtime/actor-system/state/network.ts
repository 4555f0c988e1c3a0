/**
 * The simulated network: one FIFO link per pair of processes and direction, plus partitions and delays between hosts. A
 * message that hits a partition is held until the partition heals, or lost if the connection times out.
 */

import { type Address, getAddressHost, mixHashes } from '#actor-model/contract'
import type { EventQueueItem } from '../queue/queue-item.ts'

/** One-way network latencies within a host (`loopback`) and between hosts (`lan`). */
export interface NetworkLatencies {
  readonly loopback: Latency
  readonly lan: Latency
  /** Overrides `lan` for specific host pairs, keyed by `from>to`. */
  readonly pairs?: Readonly<Record<string, Latency>>
  /** Multiplies the time for which a receiver is `busy` with a message. Default 1. */
  readonly processingFactor?: number
}
/** A message takes `baseMs` plus a pseudo-random jitter of up to `jitterMs`. */
export interface Latency {
  readonly baseMs: number
  readonly jitterMs: number
}
export const DEFAULT_LATENCIES: NetworkLatencies = {
  loopback: { baseMs: 0.05, jitterMs: 0.02 },
  lan: { baseMs: 0.4, jitterMs: 0.2 },
}

export interface NetworkState {
  /** The arrival time of the latest message per `from>to` process pair. Later messages must not overtake it. */
  readonly links: Map<string, number>
  /** Messages held by a partition, per `from>to` host pair. */
  readonly held: Map<string, readonly EventQueueItem[]>
  /** The start time of each active partition, per `from>to` host pair. */
  readonly partitions: Map<string, number>
  /** Extra latency in ms by `from>to` hosts. */
  readonly delays: Map<string, number>
  /** Connection resets per `from>to` host or process pair. Messages with a lower sequence number are lost. */
  readonly resets: Map<string, number>
  /** The `from>to` process pairs that are waiting for a retransmission. Their messages are in `held`. */
  readonly stalls: Map<string, StalledLink>
  /** When each `from>to` process pair last carried data before the latest partition of its hosts. */
  readonly lastArrivals: Map<string, number>
  /** When held messages were last queued again. They are on their way until that instant has passed. */
  releasedAtMs: number
}

/** A link whose sender lacks an acknowledgement. Times are simulated milliseconds. */
export interface StalledLink {
  /** The sequence number of the unacknowledged message. */
  readonly seq: number
  readonly sinceMs: number
  /** Whether the sender has no connection yet, so that a SYN was lost. */
  readonly isConnecting: boolean
  /** When the client's health check closes an established connection. */
  readonly pingDeadlineMs: number
}

/** A connection between two processes, one way. */
export interface ProcessNetworkLink {
  /** The link's key: the two process addresses as `from>to`. */
  readonly link: string
  readonly fromHost: string
  readonly toHost: string
}

/** Returns the link between two processes. A bounded cache avoids building the key for every message. */
export function getProcessNetworkLink(process: Address, toProcess: Address): ProcessNetworkLink {
  const cached = linkCache.get(process)?.get(toProcess)
  if (cached !== undefined) return cached
  if (cachedLinkCount++ >= MAX_CACHED_LINKS) [linkCache, cachedLinkCount] = [new Map(), 0]
  const linksByTarget = linkCache.get(process) ?? new Map<Address, ProcessNetworkLink>()
  const processLink = {
    link: [process, toProcess].join('>'),
    fromHost: getAddressHost(process),
    toHost: getAddressHost(toProcess),
  }
  linkCache.set(process, linksByTarget.set(toProcess, processLink))
  return processLink
}
const MAX_CACHED_LINKS = 20_000
let linkCache = new Map<Address, Map<Address, ProcessNetworkLink>>()
let cachedLinkCount = 0

export const createNetworkState = (): NetworkState => ({
  links: new Map(),
  held: new Map(),
  partitions: new Map(),
  delays: new Map(),
  resets: new Map(),
  stalls: new Map(),
  lastArrivals: new Map(),
  releasedAtMs: -1,
})
export const forkNetworkState = (network: NetworkState): NetworkState => ({
  links: new Map(network.links),
  held: new Map(network.held),
  partitions: new Map(network.partitions),
  delays: new Map(network.delays),
  resets: new Map(network.resets),
  stalls: new Map(network.stalls),
  lastArrivals: new Map(network.lastArrivals),
  releasedAtMs: network.releasedAtMs,
})

/** Whether a message can skip its link without escaping a fault, or overtaking another on its way between hosts. */
export function isLinkClear(network: NetworkState, processLink: ProcessNetworkLink | undefined, now: number): boolean {
  if (processLink === undefined || processLink.fromHost === processLink.toHost) return true
  const { link, fromHost, toHost } = processLink
  const hosts = `${fromHost}>${toHost}`
  const isPartitioned = network.partitions.has(hosts) || network.partitions.has(reverseLinkKey(hosts))
  const isInUse = (network.links.get(link) ?? -1) >= now || network.releasedAtMs === now
  return !isPartitioned && !isInUse && !network.stalls.has(link) && !network.delays.has(hosts)
}

/** Computes and records the arrival time of a message sent now, behind all messages in flight on the link. */
export function reserveMessageArrivalTime(
  network: NetworkState,
  latencies: NetworkLatencies,
  { link, fromHost, toHost }: ProcessNetworkLink,
  random: number,
  now: number,
): number {
  const latency = fromHost === toHost ? latencies.loopback : getHostLatency(latencies, fromHost, toHost)
  const extraDelayMs = network.delays.size === 0 ? 0 : (network.delays.get(`${fromHost}>${toHost}`) ?? 0)
  const due = roundToMicroseconds(
    now + latency.baseMs + extraDelayMs + (mixHashes(random, 1) / 2 ** 32) * latency.jitterMs,
  )
  const last = network.links.get(link)
  const arrivesAt = last === undefined || last < due ? due : last
  if (last === undefined) pruneIdleLinks(network.links, now)
  network.links.set(link, arrivesAt)
  return arrivesAt
}

/**
 * Removes idle links, but only when the map has doubled in size: deleting per message would cause constant rehashing.
 */
function pruneIdleLinks(links: NetworkState['links'], now: number): void {
  const { size } = links
  if (size < MIN_LINKS_TO_PRUNE || (size & (size - 1)) !== 0) return
  const idleLinks = [...links].filter(([, last]) => last <= now)
  if (idleLinks.length >= size / 2) for (const [link] of idleLinks) links.delete(link)
}
const MIN_LINKS_TO_PRUNE = 512

/** Rounds milliseconds to whole microseconds, so that sums of times do not depend on the order of addition. */
export const roundToMicroseconds = (ms: number): number => Math.round(ms * 1_000) / 1_000

const getHostLatency = (latencies: NetworkLatencies, from: string, to: string): Latency =>
  latencies.pairs?.[`${from}>${to}`] ?? latencies.lan

/** Returns the longest time in ms that one message can take. */
export function getLongestLatencyMs({ delays }: NetworkState, { loopback, lan, pairs = {} }: NetworkLatencies): number {
  const longestMs = Math.max(
    ...[loopback, lan, ...Object.values(pairs)].map(({ baseMs, jitterMs }) => baseMs + jitterMs),
  )
  return longestMs + Math.max(0, ...delays.values())
}

/** Converts a `from>to` process link key to the host pair key used for partitions and delays. */
export function toHostPairKey(link: string): string {
  const middle = link.indexOf('>')
  return `${getAddressHost(link.slice(0, middle))}>${getAddressHost(link.slice(middle + 1))}`
}

/** Turns the key `a>b` of a process or host pair into `b>a`. */
export const reverseLinkKey = (key: string): string => key.split('>').reverse().join('>')

/** Returns whether a message's connection was reset while the message was in flight. */
export function isLostToConnectionReset({ resets }: NetworkState, { link, seq }: EventQueueItem): boolean {
  if (resets.size === 0) return false
  return seq < (resets.get(link) ?? 0) || seq < (resets.get(toHostPairKey(link)) ?? 0)
}
