/**
 * The periodic health check of all nodes (`monitorNodeHealth` in node_lifecycle_controller.go) and the informer event
 * handlers.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type Address,
  deriveRandom,
  type Effect,
  type EventDeliveryMetadata,
  getMonotonicTime,
  send,
  setTimer,
  spawn,
  stop,
} from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { getFeatures, isEnabled } from '#api/versions/features'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { isPodReady } from '#client/controller/pod-utils'
import type { CacheDelta, ControllerInput, InformerCache } from '#protocol/cache'
import { MAX_NODE_LEASE_INTERVAL_MS } from '#protocol/heartbeats'
import { type Lease, type Node, type Pod, toNamespacedKey } from '#protocol/objects'
import { getNodeReadyStatus } from './conditions.ts'
import { getHeartbeatDeadline, isHeartbeatOverdue, type NodeHeartbeat, observeNodeHeartbeat } from './heartbeats.ts'
import { getBetaLabelUpdates } from './labels.ts'
import { type NodeHealthInput, type NodeMonitorMessage, nodeHealthActor } from './messages.ts'
import {
  computeNextTaints,
  getNoExecuteTaintKey,
  hasNoExecuteTaint,
  NOT_READY_TAINT_KEY,
  UNREACHABLE_TAINT_KEY,
} from './taints.ts'
import {
  createZoneEvictionState,
  dequeueNodesToTaint,
  enqueueNodeToTaint,
  getZoneKey,
  handleZoneDisruption,
  type NodeReadinessCounts,
  removeFromTaintQueue,
  shuffleNewlyQueuedNodes,
  type ZoneEvictionState,
} from './zones.ts'

export interface NodeMonitorState extends ControllerInput {
  readonly nodes: SortedMap<Node>
  /** Heartbeats by node name. A node is registered once a monitor pass has added it here. */
  readonly heartbeats: SortedMap<NodeHeartbeat>
  readonly zones: SortedMap<ZoneEvictionState>
  readonly podsByNode: SortedMap<SortedMap<Pod>>
  /** Nodes deleted since the last pass. The next pass notifies their actors. */
  readonly deletedNodes: SortedMap<true>
  /** Nodes whose pods could not all be marked as not ready. */
  readonly nodesToRetry: SortedMap<true>
}
/** The zone's rate limiter allows its next queued node to be tainted. */
export interface ZoneTaintRateLimitElapsedEvent {
  readonly type: 'zone.due'
  readonly zone: string
}
type Decision = readonly [change: Partial<NodeMonitorState>, effects: readonly Effect[]]

const getLeaseKey = memoizeByIdentity(({ metadata }: Node): string => toNamespacedKey('kube-node-lease', metadata.name))

/** The monitor's address, current time, random seed and release. */
type Pass = Pick<EventDeliveryMetadata, 'self' | 'at' | 'skewMs' | 'seed' | 'environment'>

export function monitorNodeHealth(context: NodeMonitorState, leases: InformerCache<Lease>, pass: Pass): Decision {
  const { self, seed, environment } = pass
  const at = getMonotonicTime(pass)
  const usesCurrentCondition = isEnabled(getFeatures({ environment }), 'TaintFromCurrentCondition')
  const effects: Effect[] = []
  const notify = (node: string, event: NodeMonitorMessage): void => {
    effects.push(send(nodeHealthActor.under(self, node), event))
  }
  let { heartbeats, zones } = context
  let hasUnreachableNode = false
  const counts = new Map<string, NodeReadinessCounts>()
  context.nodes.forEach((node, name) => {
    const previous = heartbeats.get(name)
    const heartbeat = observeNodeHeartbeat(previous, node, leases.objects.get(getLeaseKey(node)), pass)
    if (heartbeat !== previous) heartbeats = heartbeats.set(name, heartbeat)
    if (previous === undefined) notify(name, { type: 'node.registered' })
    const key = getZoneKey(node)
    let zone = zones.get(key) ?? createZoneEvictionState(at)
    if (!zones.has(key)) zones = zones.set(key, zone)
    const overdue = isHeartbeatOverdue(heartbeat, at)
    const pods = () => context.podsByNode.get(name)?.values() ?? []
    if (overdue && getNodeReadyStatus(node) !== 'Unknown')
      notify(name, { type: 'heartbeat.stopped', node, pods: pods() })
    else if (context.nodesToRetry.has(name) && isNotReady(node))
      notify(name, { type: 'pods.markNotReady', pods: pods() })
    // Before 1.34, taints follow the condition from before this pass, unless the node has never posted one.
    const isUnreachable = overdue && (usesCurrentCondition || getNodeReadyStatus(node) === undefined)
    hasUnreachableNode ||= isUnreachable
    const [next, event] = processTaintBaseEviction(zone, node, name, isUnreachable)
    if (next !== zone) {
      zone = next
      zones = zones.set(key, zone)
    }
    if (event !== undefined) notify(name, event)
    if (!isExcludedFromDisruptionChecks(node)) countNode(counts, key, !overdue && getNodeReadyStatus(node) === 'True')
  })
  context.deletedNodes.forEach((_, name) => notify(name, { type: 'node.removed' }))
  const [after, transition] = handleZoneDisruption(zones, counts, at)
  if (transition === 'lost') context.nodes.forEach((node, name) => notify(name, { type: 'node.reachable', node }))
  // Upstream's worker may taint a node that this pass has queued before the pass stops all evictions.
  if (transition === 'lost' && hasUnreachableNode)
    effects.push(recordSimulatorAssumption({ feature: 'full-disruption', object: 'Cluster', field: 'nodes' }))
  if (transition === 'back') heartbeats = resetHeartbeats(heartbeats, at)
  let waiting = after
  after.forEach((zone, key) => {
    const next = shuffleNewlyQueuedNodes(zone, context.zones.get(key), (node) => deriveRandom(seed, 'turn', node))
    if (next !== zone) waiting = waiting.set(key, next)
  })
  const [updated, taintEffects] = processZoneQueues(waiting, context.nodes, self, at)
  return [
    { heartbeats, zones: updated, deletedNodes: EMPTY_SET, nodesToRetry: EMPTY_SET },
    [...effects, ...taintEffects],
  ]
}

/** Returns the time in ms until the grace period ends for the first node that has missed a heartbeat, or Infinity. */
export function getTimeToNodeFailureMs({ nodes, heartbeats }: NodeMonitorState, at: number): number {
  let earliest = Infinity
  heartbeats.forEach((heartbeat, name) => {
    if (at - heartbeat.observedAt <= MAX_NODE_LEASE_INTERVAL_MS) return
    if (getNodeReadyStatus(nodes.get(name) as Node) !== 'Unknown')
      earliest = Math.min(earliest, getHeartbeatDeadline(heartbeat))
  })
  return earliest - at
}

const EMPTY_SET = SortedMap.of<true>()

const isNotReady = (node: Node): boolean => (getNodeReadyStatus(node) ?? 'True') !== 'True'

/** Decides on NoExecute taints. `isUnreachable` overrides the Ready condition, which the node's actor has yet to write. */
function processTaintBaseEviction(
  zone: ZoneEvictionState,
  node: Node,
  name: string,
  isUnreachable: boolean,
): readonly [zone: ZoneEvictionState, event: NodeMonitorMessage | undefined] {
  if (!isUnreachable && getNodeReadyStatus(node) === 'True')
    return [
      removeFromTaintQueue(zone, name),
      hasNoExecuteTaint(node, NOT_READY_TAINT_KEY) || hasNoExecuteTaint(node, UNREACHABLE_TAINT_KEY)
        ? { type: 'node.reachable', node }
        : undefined,
    ]
  const key = isUnreachable ? UNREACHABLE_TAINT_KEY : getNoExecuteTaintKey(node)
  if (key === undefined || hasNoExecuteTaint(node, key)) return [zone, undefined]
  if (hasNoExecuteTaint(node, key === NOT_READY_TAINT_KEY ? UNREACHABLE_TAINT_KEY : NOT_READY_TAINT_KEY))
    return [zone, { type: 'taint.swap', node }]
  return [enqueueNodeToTaint(zone, name), undefined]
}

const isExcludedFromDisruptionChecks = ({ metadata }: Node): boolean =>
  metadata.labels?.['node.kubernetes.io/exclude-disruption'] !== undefined

function countNode(counts: Map<string, NodeReadinessCounts>, zone: string, isReadyNow: boolean): void {
  const { ready, notReady } = counts.get(zone) ?? { ready: 0, notReady: 0 }
  counts.set(zone, isReadyNow ? { ready: ready + 1, notReady } : { ready, notReady: notReady + 1 })
}

/** Restarts every node's grace period when the cluster leaves full disruption. */
function resetHeartbeats(heartbeats: SortedMap<NodeHeartbeat>, at: number): SortedMap<NodeHeartbeat> {
  let result = heartbeats
  heartbeats.forEach((heartbeat, name) => {
    result = result.set(name, { ...heartbeat, observedAt: at })
  })
  return result
}

/** Runs `doNoExecuteTaintingPass` for every zone with queued nodes. */
function processZoneQueues(
  zones: SortedMap<ZoneEvictionState>,
  nodes: SortedMap<Node>,
  self: Address,
  at: number,
): readonly [SortedMap<ZoneEvictionState>, readonly Effect[]] {
  let result = zones
  const effects: Effect[] = []
  zones.forEach((zone, key) => {
    if (zone.queue.length === 0) return
    const [updated, taintEffects] = processZoneQueue(zone, key, nodes, self, at)
    result = result.set(key, updated)
    effects.push(...taintEffects)
  })
  return [result, effects]
}
function processZoneQueue(
  zone: ZoneEvictionState,
  key: string,
  nodes: SortedMap<Node>,
  self: Address,
  at: number,
): readonly [ZoneEvictionState, readonly Effect[]] {
  const [updated, names, waitMs] = dequeueNodesToTaint(zone, at)
  const due: ZoneTaintRateLimitElapsedEvent = { type: 'zone.due', zone: key }
  const messages = names.flatMap((name) => {
    const node = nodes.get(name)
    return node === undefined ? [] : [send(nodeHealthActor.under(self, name), { type: 'taint.allowed', node })]
  })
  return [updated, waitMs === undefined ? messages : [...messages, setTimer(`zone ${key}`, waitMs, due)]]
}

export function handleZoneTaintRateLimitElapsed(
  { zones, nodes }: NodeMonitorState,
  key: string,
  self: Address,
  at: number,
): Decision {
  const zone = zones.get(key)
  if (zone === undefined) return [{}, []]
  const [updated, effects] = processZoneQueue(zone, key, nodes, self, at)
  return [{ zones: zones.set(key, updated) }, effects]
}

/** Spawns an actor for each new node, forwards relevant updates and records deletions. */
export function handleNodeChanges(
  context: NodeMonitorState,
  deltas: readonly CacheDelta[],
  self: Address,
  at: number,
): Decision {
  let next = context
  const effects: Effect[] = []
  for (const { key, previous, current } of deltas as readonly CacheDelta<Node>[]) {
    const isNew = previous?.metadata.uid !== current?.metadata.uid
    if (previous !== undefined && isNew) next = removeNode(next, previous, key)
    if (current === undefined) continue
    const address = nodeHealthActor.under(self, key)
    // The node's actor ignores versions that are older than its own, but a restore of etcd makes one of them current.
    const isReverted = Number(current.metadata.resourceVersion) < Number(previous?.metadata.resourceVersion)
    if (isNew || isReverted)
      effects.push(stop(address), spawn(address, 'node-health', buildNodeHealthInput(next, self, current)))
    else if (isRelevantNodeChange(previous, current, at))
      effects.push(send(address, { type: 'node.changed', node: current }))
    next = {
      ...next,
      nodes: next.nodes.set(key, current),
      deletedNodes: isNew ? next.deletedNodes.delete(key) : next.deletedNodes,
    }
  }
  const { nodes, heartbeats, zones } = next
  return [{ nodes, heartbeats, zones, deletedNodes: next.deletedNodes }, effects]
}

function removeNode(context: NodeMonitorState, previous: Node, key: string): NodeMonitorState {
  const { nodes, heartbeats, zones } = context
  const zone = zones.get(getZoneKey(previous))
  return {
    ...context,
    nodes: nodes.delete(key),
    heartbeats: heartbeats.delete(key),
    zones: zone === undefined ? zones : zones.set(getZoneKey(previous), removeFromTaintQueue(zone, key)),
    deletedNodes: context.deletedNodes.set(key, true),
  }
}

const isRelevantNodeChange = (previous: Node | undefined, now: Node, at: number): boolean =>
  previous === undefined ||
  getNodeReadyStatus(previous) !== getNodeReadyStatus(now) ||
  previous.spec?.taints !== now.spec?.taints ||
  computeNextTaints(now, 'keep', at) !== undefined ||
  getBetaLabelUpdates(now) !== undefined

function buildNodeHealthInput(
  { apiserver, user, recorder, reflectors }: ControllerInput,
  monitor: Address,
  node: Node,
): NodeHealthInput {
  return { apiserver, user, recorder, reflectors, monitor, node }
}

/**
 * Has a ready pod marked as not ready when it is assigned to a node that is not ready (`podUpdated`, `processPod`).
 * Later updates to the pod are ignored.
 */
export function handleNewlyScheduledPods(
  { nodes, heartbeats }: NodeMonitorState,
  deltas: readonly CacheDelta[],
  self: Address,
): readonly Effect[] {
  return (deltas as readonly CacheDelta<Pod>[]).flatMap(({ previous, current }) => {
    const name = current?.spec.nodeName
    if (current === undefined || name === undefined || name === previous?.spec.nodeName) return []
    if (!isPodReady(current) || !heartbeats.has(name)) return []
    if (!isNotReady(nodes.get(name) as Node)) return []
    return [send(nodeHealthActor.under(self, name), { type: 'pod.markNotReady', pod: current })]
  })
}
