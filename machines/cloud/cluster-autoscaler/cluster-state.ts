/** The health of nodes and pools, the orders that are under way, and backoff (clusterstate in kubernetes/autoscaler). */

import { SortedMap } from '#actor-model/base/sorted-map'
import { findStatusCondition } from '#api/meta/conditions'
import { formatDuration } from '#base/time/duration'
import { parseOptionalTime } from '#base/time/time'
import type { RecordEventMessage } from '#protocol/cache'
import { type AutoscalerFindings, MAX_NODE_STARTUP_TIME_MS } from '#protocol/cluster-autoscaler'
import type { NodePoolStatus } from '#protocol/node-pool'
import type { Node } from '#protocol/objects'
import { buildStatusEvent } from './events.ts'
import { hasToBeDeletedTaint } from './node-removal-rules.ts'
import type { ScanClock } from './scan-clock.ts'
import type { AutoscaledPool, ResolvedSettings } from './settings.ts'

const BACKOFF_RESET_TIMEOUT_MS = 3 * 3_600_000
const OK_TOTAL_UNREADY_COUNT = 3
const MAX_TOTAL_UNREADY_PERCENTAGE = 45

const NOT_READY_TAINTS = ['not-ready', 'disk-pressure', 'network-unavailable'].map((key) => `node.kubernetes.io/${key}`)
const STARTUP_TAINT_PATTERN = /^(startup|ignore)-taint\.cluster-autoscaler\.kubernetes\.io\//

/** An order whose nodes are not all Ready yet. */
interface ScaleUpRequest {
  readonly increase: number
  /** The time of the pool's latest order. */
  readonly atMs: number
}
interface Backoff {
  readonly durationMs: number
  readonly untilMs: number
  readonly error: string
}

/** What the autoscaler remembers about pools and instances. A restart loses it. */
export interface ClusterStateRegistry {
  /** By pool. */
  readonly scaleUpRequests: SortedMap<ScaleUpRequest>
  /** By pool. An entry outlives its backoff, so that the next one is longer. */
  readonly backoffs: SortedMap<Backoff>
  /** When a scan first saw each instance that has no Node. */
  readonly unregisteredSinceMs: SortedMap<number>
  /** The instances whose failure has been counted. */
  readonly failedInstances: readonly string[]
}
export const EMPTY_REGISTRY: ClusterStateRegistry = {
  scaleUpRequests: SortedMap.of(),
  backoffs: SortedMap.of(),
  unregisteredSinceMs: SortedMap.of(),
  failedInstances: [],
}

/** A pool, with its instances sorted by their progress (`Readiness`). */
export interface PoolState extends AutoscaledPool {
  readonly targetSize: number
  /** The Nodes that are Ready, or too old to be starting. */
  readonly started: readonly Node[]
  readonly notStarted: readonly Node[]
  /** The instances that have no Node and no error. */
  readonly unregistered: readonly string[]
  /** Those of `unregistered` that have used up `maxNodeProvisionTime`. */
  readonly longUnregistered: readonly string[]
  readonly failed: readonly { readonly name: string; readonly error: string }[]
}

export interface ClusterStateView {
  readonly settings: ResolvedSettings
  readonly pools: readonly AutoscaledPool[]
  readonly poolStatuses: SortedMap<NodePoolStatus>
  readonly nodes: SortedMap<Node>
}

/** A startup taint marks a Node that a DaemonSet has yet to prepare. */
export const isStartupTaint = (key: string): boolean => STARTUP_TAINT_PATTERN.test(key)

/** Says why a Node counts as unready, if it does. Models `GetNodeReadiness` and `FilterOutNodesWithStartupTaints`. */
export function describeUnreadiness({ spec, status }: Node): string | undefined {
  const has = (type: string): boolean => findStatusCondition(status, type)?.status === 'True'
  if (!has('Ready')) return 'is not Ready'
  const condition = ['DiskPressure', 'NetworkUnavailable'].find(has)
  if (condition !== undefined) return `has the condition ${condition}`
  const taint = spec?.taints?.find(({ key }) => NOT_READY_TAINTS.includes(key) || isStartupTaint(key))
  return taint && `has the taint ${taint.key}`
}

export const isNodeReady = (node: Node): boolean => describeUnreadiness(node) === undefined

/** Returns the time from which a Node is too old to count as starting. */
export const getEndOfStartup = ({ metadata }: Node, clock: ScanClock): number =>
  parseOptionalTime(metadata.creationTimestamp) + MAX_NODE_STARTUP_TIME_MS - clock.time.skewMs

const isNodeStarting = (node: Node, clock: ScanClock): boolean =>
  !isNodeReady(node) && !clock.isOlderThan(node.metadata.creationTimestamp, MAX_NODE_STARTUP_TIME_MS)

export const listPoolStates = (view: ClusterStateView, registry: ClusterStateRegistry, clock: ScanClock): PoolState[] =>
  view.pools.map((pool) => {
    const { targetSize, instances } = view.poolStatuses.get(pool.name) as NodePoolStatus
    const started: Node[] = []
    const notStarted: Node[] = []
    const unregistered: string[] = []
    const failed: PoolState['failed'][number][] = []
    for (const { name, error } of instances) {
      const node = view.nodes.get(name)
      if (error !== undefined) failed.push({ name, error })
      // Upstream matches a Node with its instance by the provider ID, which the cloud's node controller sets.
      else if (!node?.spec?.providerID) unregistered.push(name)
      else if (isNodeStarting(node, clock)) notStarted.push(node)
      else started.push(node)
    }
    const longUnregistered = unregistered.filter((name) => {
      const sinceMs = registry.unregisteredSinceMs.get(name) ?? clock.nowMs
      return clock.hasReached(sinceMs + view.settings.maxNodeProvisionTimeMs)
    })
    return { ...pool, targetSize, started, notStarted, unregistered, longUnregistered, failed }
  })

/** Returns how many nodes of a pool are on their way (`GetUpcomingNodes`). */
export const countUpcomingNodes = ({ targetSize, started, longUnregistered }: PoolState): number =>
  Math.max(0, targetSize - started.length - longUnregistered.length)

/** Ends the orders that have arrived, and backs off from each pool whose order has timed out or failed (`UpdateNodes`). */
export function updateRegistry(
  previous: ClusterStateRegistry,
  pools: readonly PoolState[],
  settings: ResolvedSettings,
  clock: ScanClock,
): { readonly registry: ClusterStateRegistry; readonly events: readonly RecordEventMessage[] } {
  const unregistered = pools.flatMap((pool) => pool.unregistered)
  let registry: ClusterStateRegistry = {
    ...previous,
    unregisteredSinceMs: SortedMap.of(
      unregistered.map((name) => [name, previous.unregisteredSinceMs.get(name) ?? clock.nowMs] as const),
    ),
    failedInstances: pools.flatMap(({ failed }) => failed.map(({ name }) => name)),
  }
  const events: RecordEventMessage[] = []
  for (const pool of pools) {
    const request = registry.scaleUpRequests.get(pool.name)
    if (request === undefined) continue
    const newFailures = pool.failed.filter(({ name }) => !previous.failedInstances.includes(name))
    let increase = request.increase
    if (pool.started.length >= pool.targetSize) increase = 0
    else if (clock.hasReached(request.atMs + settings.maxNodeProvisionTimeMs)) {
      const waited = formatDuration(clock.nowMs - request.atMs)
      const message = `Nodes added to group ${pool.name} failed to register within ${waited}`
      events.push(buildStatusEvent('Warning', 'ScaleUpTimedOut', message))
      registry = backOff(registry, pool.name, `its new nodes did not register within ${waited}`, settings, clock.nowMs)
      increase = 0
    } else if (newFailures.length > 0) {
      const errors = [...new Set(newFailures.map(({ error }) => error))].join(', ')
      const summary = `Failed adding ${newFailures.length} nodes to group ${pool.name} due to Other.launchFailed`
      events.push(buildStatusEvent('Warning', 'ScaleUpFailed', `${summary}; source errors: ${errors}`))
      registry = backOff(registry, pool.name, errors, settings, clock.nowMs)
      increase -= newFailures.length
    }
    const remaining = increase > 0 ? { ...request, increase } : undefined
    registry = { ...registry, scaleUpRequests: registry.scaleUpRequests.update(pool.name, () => remaining) }
  }
  return { registry, events }
}

/** A further order restarts the time for all nodes that the pool still owes. */
export const registerScaleUp = (
  registry: ClusterStateRegistry,
  pool: string,
  delta: number,
  atMs: number,
): ClusterStateRegistry => ({
  ...registry,
  scaleUpRequests: registry.scaleUpRequests.update(pool, (request) => ({
    increase: (request?.increase ?? 0) + delta,
    atMs,
  })),
})

/** Starts a backoff (`exponentialBackoff.Backoff`). A failure during one restarts it, and does not double it. */
export function backOff(
  registry: ClusterStateRegistry,
  pool: string,
  error: string,
  { initialBackoffMs, maxBackoffMs }: ResolvedSettings,
  nowMs: number,
): ClusterStateRegistry {
  const previous = registry.backoffs.get(pool)
  let durationMs = initialBackoffMs
  if (previous !== undefined && nowMs < previous.untilMs - previous.durationMs + BACKOFF_RESET_TIMEOUT_MS) {
    durationMs = previous.durationMs
    if (nowMs >= previous.untilMs) durationMs = Math.min(2 * durationMs, maxBackoffMs)
  }
  return { ...registry, backoffs: registry.backoffs.set(pool, { durationMs, untilMs: nowMs + durationMs, error }) }
}

/** Instances that never registered are deleted only down to the pool's minimum (`removeOldUnregisteredNodes`). */
export const listUnregisteredToDelete = ({ longUnregistered, targetSize, minSize }: PoolState): readonly string[] =>
  longUnregistered.slice(0, Math.max(0, targetSize - minSize))

/** Returns the counts for which the autoscaler halts, or undefined if the cluster is healthy (`IsClusterHealthy`). */
export function findHalt(nodes: readonly Node[], clock: ScanClock): AutoscalerFindings['halt'] {
  // A Node whose instance the autoscaler has deleted is expected to be unready.
  const notReady = nodes.filter((node) => !isNodeReady(node) && !hasToBeDeletedTaint(node))
  const isTooMany = (count: number): boolean =>
    count > OK_TOTAL_UNREADY_COUNT && 100 * count > MAX_TOTAL_UNREADY_PERCENTAGE * nodes.length
  if (!isTooMany(notReady.length)) return undefined
  const unreadyNodes = notReady.filter((node) => !isNodeStarting(node, clock)).length
  return isTooMany(unreadyNodes) ? { unreadyNodes, totalNodes: nodes.length } : undefined
}
