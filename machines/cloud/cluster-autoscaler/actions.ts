/** The actions of the cluster autoscaler. They pass its context to the decisions, and turn the results into effects. */

import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type CallEffect,
  call,
  cancelTimer,
  closeChannel,
  createActionHelpers,
  type Effect,
  type EventDeliveryMetadata,
  getMonotonicTime,
  periodic,
  respond,
  send,
  setTimer,
  spawn,
} from '#actor-model/contract'
import { callCloud, getCallErrorMessage } from '#client/cloud-requests'
import { buildEvent } from '#client/controller/sync'
import { EVENT_SPAM_INTERVAL_MS } from '#client/events/event-correlator'
import {
  buildCreateRequest,
  buildUpdateRequest,
  getErrorReason,
  isSuccessResponse,
  toObjectRequestTarget,
} from '#client/requests'
import { eventRecorderActor, type RecordEventMessage } from '#protocol/cache'
import { CLOUD_HOST } from '#protocol/cloud'
import { type PoolOutcome, STATUS_CONFIG_MAP, TO_BE_DELETED_TAINT } from '#protocol/cluster-autoscaler'
import type { DeleteNodesArgs, IncreaseSizeArgs } from '#protocol/node-pool'
import type { DaemonSet, Node } from '#protocol/objects'
import {
  backOff,
  findHalt,
  listPoolStates,
  listUnregisteredToDelete,
  type PoolState,
  registerScaleUp,
  updateRegistry,
} from './cluster-state.ts'
import {
  type AutoscalerContext,
  type AutoscalerEvent,
  type AutoscalerProcessProtocol,
  clusterAutoscalerActor,
  createScan,
  type Scan,
} from './context.ts'
import { getPodsToMove, trackBudgets } from './drainability.ts'
import { buildNotTriggerEvents, buildStatusEvent } from './events.ts'
import {
  AUTOSCALER_NAME,
  AUTOSCALER_USER,
  isUnschedulablePod,
  spawnReflectors,
  updateSchedulerCache,
} from './informers.ts'
import { nodeRemovalActor } from './node-removal-messages.ts'
import { cleanToBeDeleted, hasToBeDeletedTaint } from './node-removal-rules.ts'
import { chooseNodesToDelete, findUnneededNodes, planSoftTaints, type ScaleDownInput } from './scale-down.ts'
import {
  areAllPodsNew,
  type ExpansionOption,
  filterOutSchedulablePods,
  type PodFilterResult,
  planScaleUp,
} from './scale-up.ts'
import { roundUpToGrid, ScanClock, type ScanTime } from './scan-clock.ts'
import { listPodsOnNode } from './simulation.ts'
import { copyLiveNodes } from './templates.ts'

type Context = AutoscalerContext

const RECORDER = eventRecorderActor.at(CLOUD_HOST, AUTOSCALER_NAME)
/** The other channels are named after a node or a pool, whose names have no space. */
const STATUS_CHANNEL = 'status ConfigMap'

const { update, effect, updateWithEffects } = createActionHelpers<Context, AutoscalerEvent, AutoscalerProcessProtocol>()

const record = (events: readonly RecordEventMessage[]): Effect[] => events.map((event) => send(RECORDER, event))
const getNodes = ({ scan }: Context): SortedMap<Node> => scan.caches.nodes?.objects ?? SortedMap.of()

const updateNode = ({ apiserver }: Context, node: Node): CallEffect =>
  call(apiserver, buildUpdateRequest(AUTOSCALER_USER, toObjectRequestTarget('nodes', node), node), node.metadata.name)

const readTime = (delivery: EventDeliveryMetadata): ScanTime => ({
  nowMs: Math.round(getMonotonicTime(delivery)),
  skewMs: delivery.skewMs,
  deadlineMs: Infinity,
})

interface StageResult extends Partial<Omit<Context, 'scan'>> {
  readonly scan?: Partial<Scan>
  /** The statechart waits for the answers. */
  readonly calls?: readonly CallEffect[]
  readonly effects?: readonly Effect[]
}

/** Defines an action of a scan. It stores the deadline that the stage has asked its clock about. */
const defineStage = (
  run: (context: Context, clock: ScanClock, delivery: EventDeliveryMetadata, event: AutoscalerEvent) => StageResult,
) =>
  updateWithEffects((context, event, delivery) => {
    const clock = new ScanClock(context.scan.time)
    const { scan, calls = [], effects = [], ...change } = run(context, clock, delivery, event)
    // A call that fails changes no object, so nothing else would wake the autoscaler to repeat it.
    if (calls.some(({ channel }) => channel !== STATUS_CHANNEL)) clock.requestNextScan()
    const openCalls = calls.map(({ channel }) => channel)
    return [{ ...change, openCalls, scan: { ...context.scan, ...scan, time: clock.time } }, [...effects, ...calls]]
  })

/** Sets the timer for the first scan on the grid that is neither before `earliestMs` nor in the past. */
function scheduleScan(context: Context, earliestMs: number, delivery: EventDeliveryMetadata): ActionResult<Context> {
  if (earliestMs === Infinity) return [{ nextScanAtMs: Infinity }, cancelTimer('scan')]
  const nextScanAtMs = getNextScanTime(context, earliestMs, delivery)
  return [{ nextScanAtMs }, setTimer('scan', nextScanAtMs - getMonotonicTime(delivery), { type: 'scan.due' })]
}

function getNextScanTime(context: Context, earliestMs: number, delivery: EventDeliveryMetadata): number {
  const afterLastScanMs = context.scan.time.nowMs + 1
  const timeMs = Math.max(earliestMs, afterLastScanMs, getMonotonicTime(delivery))
  return roundUpToGrid(timeMs, context.startedAtMs, context.settings.scanIntervalMs)
}

/** The recorder lets a repeated Event pass only every five minutes. The extra second keeps clear of that limit. */
function scheduleReminder({ scan }: Context): Effect {
  if (scan.reminders.length === 0) return cancelTimer('reminder')
  return periodic(setTimer('reminder', EVENT_SPAM_INTERVAL_MS + 1_000, { type: 'reminder.due' }), { round: '10s' })
}

/**
 * A node becomes fit to be copied a minute after it is Ready. That is not worth a timer while no pod waits, so the next
 * scan makes the copy that a scan at `skippedScanMs` would have made, from the objects of the previous scan.
 */
function catchUpOnTemplates({ scan, liveTemplates }: Context, skippedScanMs: number, seed: number) {
  if (skippedScanMs < (scan.filtered?.nextCopyAtMs ?? Infinity)) return liveTemplates
  const clock = new ScanClock({ ...scan.time, nowMs: skippedScanMs })
  return copyLiveNodes({ simulation: scan.simulation, pools: scan.pools, liveTemplates, seed }, [], clock)
}

const processActions = {
  'start informers and recorder': effect(({ apiserver }, _, { self }) => [
    spawn(RECORDER, 'event-recorder', {
      apiserver,
      user: AUTOSCALER_USER,
      component: AUTOSCALER_NAME,
      dropsRepeats: true,
    }),
    ...spawnReflectors(apiserver, self),
  ]),
  'store objects': update('cache.changed', ({ caches, schedulerCache }, event) => ({
    caches: { ...caches, [event.resource]: event.cache } as Context['caches'],
    schedulerCache: updateSchedulerCache(schedulerCache, event),
  })),
  'store pool': update('pool.changed', ({ poolStatuses }, { pool }) => ({
    poolStatuses: poolStatuses.set(pool.name, pool),
  })),
  'wake for the next scan': updateWithEffects((context, _, delivery) => {
    const isAlreadyDue = context.nextScanAtMs <= getNextScanTime(context, 0, delivery)
    return isAlreadyDue ? [{}, []] : scheduleScan(context, 0, delivery)
  }),
  'sleep until a scan is due': updateWithEffects((context, _, delivery) =>
    scheduleScan(context, Math.min(context.nextScanAtMs, context.scan.time.deadlineMs), delivery),
  ),
  'begin scan': update((context, _, delivery) => {
    const time = readTime(delivery)
    return {
      nextScanAtMs: Infinity,
      liveTemplates: catchUpOnTemplates(context, time.nowMs - context.settings.scanIntervalMs, delivery.seed),
      scan: createScan(time, context),
    }
  }),
  'publish findings': update(({ scan, failedRemovals }) => {
    // The pods of a node that is being drained have taken part too, but they are not pending yet.
    const pods = scan.podFindings.entries().filter(([key]) => !scan.caches.pods?.objects.get(key)?.spec.nodeName)
    const nodes = scan.nodeFindings.entries()
    const halt = scan.halt && { halt: scan.halt }
    const remaining = failedRemovals.entries().filter(([name]) => scan.caches.nodes?.objects.has(name))
    const failures = remaining.length > 0 && { failedRemovals: Object.fromEntries(remaining) }
    return {
      failedRemovals: SortedMap.of(remaining),
      findings: { ...halt, ...failures, pods: Object.fromEntries(pods), nodes: Object.fromEntries(nodes) },
    }
  }),
  'record lasting Events': effect((context) => [...record(context.scan.reminders), scheduleReminder(context)]),
  'finish call': update(({ openCalls }, _, { channel }) => ({
    openCalls: openCalls.filter((open) => open !== channel),
  })),
  'close calls': effect(() => closeChannel()),
}

/** Reads the newest state of the pools, which an earlier call of the same scan may have changed. */
const readPools = (context: Context, clock: ScanClock): PoolState[] =>
  listPoolStates({ ...context, nodes: getNodes(context) }, context.registry, clock)

const deleteInstances = (pools: readonly PoolState[], select: (pool: PoolState) => readonly string[]): CallEffect[] =>
  pools.flatMap((pool) => {
    const args: DeleteNodesArgs = { names: select(pool) }
    return args.names.length === 0 ? [] : callCloud('DeleteNodes', pool.name, args, pool.name)
  })

const healthActions = {
  'create status and remove old taints': defineStage((context) => {
    const { apiVersion, kind, namespace, name } = STATUS_CONFIG_MAP
    const status = { apiVersion, kind, metadata: { namespace, name }, data: { status: 'autoscalerStatus: Running\n' } }
    const creation = buildCreateRequest(AUTOSCALER_USER, { resource: 'configmaps', namespace }, status)
    const instances = context.poolStatuses.values().flatMap((pool) => pool.instances)
    const nodes = instances.flatMap((instance) => getNodes(context).get(instance.name) ?? [])
    const stale = nodes.filter((node) => hasToBeDeletedTaint(node) && !context.removals.has(node.metadata.name))
    const cleanups = stale.map((node) => updateNode(context, cleanToBeDeleted(node)))
    return { isInitialized: true, calls: [call(context.apiserver, creation, STATUS_CHANNEL), ...cleanups] }
  }),
  'record cleanup': updateWithEffects((context, event, { channel }) => {
    const node = getNodes(context).get(channel)
    if (node === undefined) return [{}, []]
    // Upstream repeats the write after a conflict, and gives up after any other error.
    if (event.type === 'api.response' && getErrorReason(event) === 'Conflict') return [{ isInitialized: false }, []]
    const reason = 'ClusterAutoscalerCleanup'
    if (event.type === 'api.response' && isSuccessResponse(event))
      return [{}, record([buildEvent(node, 'Normal', reason, `removed ${TO_BE_DELETED_TAINT} taint from ${channel}`)])]
    const message = `failed to clean ${TO_BE_DELETED_TAINT} on node ${channel}: ${getCallErrorMessage(event)}`
    return [{}, record([buildEvent(node, 'Warning', reason, message)])]
  }),
  'update cluster state': defineStage((context, clock) => {
    const pools = readPools(context, clock)
    const { registry, events } = updateRegistry(context.registry, pools, context.settings, clock)
    return { registry, scan: { pools, halt: findHalt(getNodes(context).values(), clock) }, effects: record(events) }
  }),
  'delete unregistered instances': defineStage(({ scan }) => ({
    calls: deleteInstances(scan.pools, listUnregisteredToDelete),
  })),
  'record deletion of unregistered instances': effect(({ scan }, event, { channel }) => {
    const names = scan.pools.filter(({ name }) => name === channel).flatMap(listUnregisteredToDelete)
    const events = names.map((name) => {
      if (event.type === 'cloud.response')
        return buildStatusEvent('Normal', 'DeleteUnregistered', `Removed unregistered node ${name}`)
      const message = `Failed to remove node ${name}: ${getCallErrorMessage(event)}`
      return buildStatusEvent('Warning', 'DeleteUnregisteredFailed', message)
    })
    return record(events)
  }),
  'forget unneeded nodes': defineStage(() => ({
    unneeded: SortedMap.of(),
    unremovable: SortedMap.of(),
    scan: { reminders: [buildStatusEvent('Warning', 'ClusterUnhealthy', 'Cluster is unhealthy')] },
  })),
  'delete failed instances': defineStage(({ scan }) => ({
    calls: deleteInstances(scan.pools, ({ failed }) => failed.map(({ name }) => name)),
  })),
}

function describeOrder({ pool, nodeCount }: ExpansionOption) {
  const { name, targetSize, maxSize } = pool
  const size = targetSize + nodeCount
  const sizes = `to ${size} instead of ${targetSize} (max: ${maxSize})`
  return {
    started: `Scale-up: setting group ${name} size ${sizes}`,
    accepted: `Scale-up: group ${name} size set ${sizes}`,
    triggered: `pod triggered scale-up: [{${name} ${targetSize}->${size} (max: ${maxSize})}]`,
  }
}

/** Replaces what one pool can do for some pods, now that the cloud has answered. */
function updateOutcomes(scan: Scan, { pool, pods }: ExpansionOption, outcome: PoolOutcome): Scan['podFindings'] {
  let findings = scan.podFindings
  for (const { key } of pods) {
    const finding = findings.get(key)
    if (finding?.kind !== 'needs-node') continue
    findings = findings.set(key, { ...finding, pools: { ...finding.pools, [pool.name]: outcome } })
  }
  return findings
}

const scaleUpActions = {
  'filter out schedulable pods': defineStage((context, clock, { seed }) => {
    const { caches, simulation } = context.scan
    const pools = readPools(context, clock)
    const input = {
      simulation,
      pools,
      registry: context.registry,
      unschedulablePods: caches.pods?.objects.values().filter(isUnschedulablePod) ?? [],
      daemonSets: (caches['daemonsets.apps']?.objects.values() ?? []) as DaemonSet[],
      removedNodes: context.removals.keys(),
      liveTemplates: context.liveTemplates,
      seed,
    }
    const filtered = filterOutSchedulablePods(input, clock)
    const areNew = filtered.podsToHelp.length > 0 && areAllPodsNew(filtered.podsToHelp, clock)
    return {
      liveTemplates: filtered.liveTemplates,
      scan: { pools, filtered, podFindings: filtered.findings, areAllPodsNew: areNew },
    }
  }),
  'choose the pool that wastes least': defineStage(({ scan, registry }, clock, { seed }) => {
    const filtered = scan.filtered as PodFilterResult
    const { order, outcomes } = planScaleUp(filtered, scan.pools, registry, clock, seed)
    let { podFindings } = scan
    for (const [key, pools] of outcomes.entries()) podFindings = podFindings.set(key, { kind: 'needs-node', pools })
    if (order !== undefined) return { scan: { order, podFindings } }
    const reminders = filtered.podsToHelp.flatMap(({ pod, key }) =>
      buildNotTriggerEvents(pod, Object.values(outcomes.get(key) ?? {})),
    )
    return { scan: { podFindings, reminders } }
  }),
  'call IncreaseSize': defineStage(({ scan }) => {
    const order = scan.order as ExpansionOption
    const args: IncreaseSizeArgs = { delta: order.nodeCount }
    return {
      effects: record([buildStatusEvent('Normal', 'ScaledUpGroup', describeOrder(order).started)]),
      calls: [callCloud('IncreaseSize', order.pool.name, args)],
    }
  }),
  'register order and start cooldown': defineStage(({ scan, registry, settings, cooldownEndMs }, { nowMs }) => {
    const order = scan.order as ExpansionOption
    const { accepted, triggered } = describeOrder(order)
    return {
      registry: registerScaleUp(registry, order.pool.name, order.nodeCount, nowMs),
      cooldownEndMs: Math.max(cooldownEndMs, nowMs + settings.delayAfterAddMs),
      scan: { podFindings: updateOutcomes(scan, order, { kind: 'node-is-coming', sinceMs: nowMs }) },
      effects: record([
        buildStatusEvent('Normal', 'ScaledUpGroup', accepted),
        ...order.pods.map(({ pod }) => buildEvent(pod, 'Normal', 'TriggeredScaleUp', triggered)),
      ]),
    }
  }),
  'back off from the pool': defineStage((context, { nowMs }, _, event) => {
    const order = context.scan.order as ExpansionOption
    const { name } = order.pool
    const error = getCallErrorMessage(event)
    const registry = backOff(context.registry, name, error, context.settings, nowMs)
    const untilMs = registry.backoffs.get(name)?.untilMs ?? nowMs
    const message = `Scale-up failed for group ${name}: ${error}`
    return {
      registry,
      scan: { podFindings: updateOutcomes(context.scan, order, { kind: 'in-backoff', untilMs, error }) },
      effects: record([buildStatusEvent('Warning', 'FailedToScaleUpGroup', message)]),
    }
  }),
}

const toScaleDownInput = (context: Context, seed: number): ScaleDownInput => ({
  ...context,
  caches: context.scan.caches,
  simulation: (context.scan.filtered as PodFilterResult).simulation,
  pools: context.scan.pools,
  seed,
})

const scaleDownActions = {
  'find unneeded nodes': defineStage((context, clock, { seed }) => {
    // The scan's own order, or a removal that ended while the cloud answered it, may have changed the size of a pool.
    const pools = readPools(context, clock)
    const { findings, unneeded, unremovable } = findUnneededNodes({ ...toScaleDownInput(context, seed), pools }, clock)
    // Without an unneeded node, the end of the cooldown changes nothing, and needs no timer.
    const isInCooldown = unneeded.size > 0 && !clock.hasReached(context.cooldownEndMs)
    return { unneeded, unremovable, scan: { pools, nodeFindings: findings, isInCooldown } }
  }),
  'start removals': defineStage((context, clock, { seed }) => {
    const { apiserver, settings } = context
    const autoscaler = clusterAutoscalerActor.at(CLOUD_HOST)
    let { removals, unneeded } = context
    let { nodeFindings } = context.scan
    const effects: Effect[] = []
    for (const entry of chooseNodesToDelete(toScaleDownInput(context, seed), clock)) {
      const { node, pool, utilization, podsToMove } = entry
      const { name } = node.metadata
      removals = removals.set(name, entry)
      // If the removal fails, the node waits its whole time again.
      unneeded = unneeded.delete(name)
      nodeFindings = nodeFindings.set(name, { kind: 'being-removed', utilization })
      const removal = spawn(nodeRemovalActor.under(autoscaler, name), 'node-removal', {
        apiserver,
        user: AUTOSCALER_USER,
        recorder: RECORDER,
        autoscaler,
        node,
        pool,
        utilization,
        podsToMove,
        nodeDeleteDelayAfterTaintMs: settings.nodeDeleteDelayAfterTaintMs,
        maxPodEvictionTimeMs: settings.maxPodEvictionTimeMs,
        maxGracefulTerminationSeconds: settings.maxGracefulTerminationSeconds,
      })
      effects.push(removal)
      clock.requestNextScan()
    }
    return { removals, unneeded, scan: { nodeFindings }, effects }
  }),
  'update soft taints': defineStage((context, _, { at }) => ({
    calls: planSoftTaints({ ...context, pools: context.scan.pools }, at).map((node) => updateNode(context, node)),
  })),
  'inspect node': effect('node.inspect', ({ schedulerCache, settings, caches }, { node }, delivery) => {
    const pods = listPodsOnNode(schedulerCache, node)
    const budgets = trackBudgets(schedulerCache.budgets.values())
    const toMove = getPodsToMove(pods, { settings, caches, budgets, clock: new ScanClock(readTime(delivery)) })
    return respond(delivery.from, delivery.call, {
      type: 'node.inspected',
      pods,
      hasPodsToMove: toMove.blocker !== undefined || toMove.pods.length > 0,
      blockingError: toMove.blocker && `pod ${toMove.blocker.pod} blocks the removal: ${toMove.blocker.reason}`,
    })
  }),
  'forget removal': update('removal.ended', ({ removals, failedRemovals }, { node, result }, delivery) => {
    const failure = result.kind === 'deleted' ? undefined : { atMs: readTime(delivery).nowMs, error: result.error }
    return { removals: removals.delete(node), failedRemovals: failedRemovals.update(node, () => failure) }
  }),
  'start cooldown after failure': update(({ cooldownEndMs, settings }, _, delivery) => ({
    cooldownEndMs: Math.max(cooldownEndMs, readTime(delivery).nowMs + settings.delayAfterFailureMs),
  })),
}

export const autoscalerActions = { ...processActions, ...healthActions, ...scaleUpActions, ...scaleDownActions }
