/** What the cluster autoscaler keeps between its steps, and the events that it receives. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { defineActor, type EventDeliveryMetadata, getMonotonicTime, type ProtocolEvent } from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import type { CloudCallOutcome } from '#client/cloud-requests'
import { EMPTY_SCHEDULER_CACHE, type SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import {
  DEFAULT_SCHEDULER_PROFILE,
  type SchedulerProfile,
} from '#machines/control-plane/kube-scheduler/framework/profile'
import type { ApiResponse } from '#protocol/api'
import type { InformerCacheChanged, InformerCaches, RecordEventMessage } from '#protocol/cache'
import type {
  AutoscalerFindings,
  ClusterAutoscalerProtocol,
  FailedRemoval,
  NodeFinding,
  PendingPodFinding,
} from '#protocol/cluster-autoscaler'
import type { NodePoolStatus } from '#protocol/node-pool'
import { type ClusterStateRegistry, EMPTY_REGISTRY, type PoolState } from './cluster-state.ts'
import type { RemovalSupervisorProtocol } from './node-removal-messages.ts'
import type { UnneededNode, UnremovableNode } from './scale-down.ts'
import type { ExpansionOption, PodFilterResult } from './scale-up.ts'
import type { ScanTime } from './scan-clock.ts'
import { type ClusterAutoscalerInput, type ResolvedSettings, resolveSettings } from './settings.ts'
import type { NodeTemplate, Simulation } from './simulation.ts'

/** The whole protocol. Other components know only the part in `ClusterAutoscalerProtocol`. */
export interface AutoscalerProcessProtocol {
  readonly machine: 'cluster-autoscaler'
  readonly input: ClusterAutoscalerInput
  readonly events: ClusterAutoscalerProtocol['events'] | RemovalSupervisorProtocol['events'] | InformerCacheChanged
  readonly calls: RemovalSupervisorProtocol['calls']
}
export const clusterAutoscalerActor = defineActor<AutoscalerProcessProtocol>('cluster-autoscaler')

export type AutoscalerEvent =
  | ProtocolEvent<AutoscalerProcessProtocol>
  | ApiResponse
  | CloudCallOutcome
  | { readonly type: 'scan.due' }
  | { readonly type: 'reminder.due' }

/** The scan that is in progress, or else the last one. Each of its stages fills in further fields. */
export interface Scan {
  readonly time: ScanTime
  /** The objects as they were when the scan began. Changes during its calls are left to the next scan. */
  readonly caches: InformerCaches
  readonly simulation: Simulation
  readonly pools: readonly PoolState[]
  readonly halt?: AutoscalerFindings['halt']
  readonly filtered?: PodFilterResult
  readonly areAllPodsNew?: boolean
  readonly order?: ExpansionOption | undefined
  readonly isInCooldown?: boolean
  readonly podFindings: SortedMap<PendingPodFinding>
  readonly nodeFindings: SortedMap<NodeFinding>
  /** The Events that each further scan would record again. */
  readonly reminders: readonly RecordEventMessage[]
}

export interface AutoscalerContext extends Omit<ClusterAutoscalerInput, 'settings'> {
  readonly settings: ResolvedSettings
  readonly profile: SchedulerProfile
  /** The origin of the grid of scans. Like all times here, it is monotonic. */
  readonly startedAtMs: number
  /** Infinity while nothing is due. */
  readonly nextScanAtMs: number
  readonly caches: InformerCaches
  readonly schedulerCache: SchedulerCache
  readonly poolStatuses: SortedMap<NodePoolStatus>
  readonly isInitialized: boolean
  readonly registry: ClusterStateRegistry
  readonly liveTemplates: SortedMap<NodeTemplate>
  readonly unneeded: SortedMap<UnneededNode>
  readonly unremovable: SortedMap<UnremovableNode>
  /** The nodes that have a `node-removal` actor. */
  readonly removals: SortedMap<UnneededNode>
  /** By node. Only explanations use them. */
  readonly failedRemovals: SortedMap<FailedRemoval>
  /** No removal starts before this time. */
  readonly cooldownEndMs: number
  readonly scan: Scan
  /** The channels of the calls for which the scan waits. */
  readonly openCalls: readonly string[]
  readonly findings: AutoscalerFindings
}

export const createScan = (
  time: ScanTime,
  { caches, schedulerCache, profile }: Pick<AutoscalerContext, 'caches' | 'schedulerCache' | 'profile'>,
): Scan => ({
  time,
  caches,
  simulation: { snapshot: schedulerCache, profile, nextIndex: 0 },
  pools: [],
  podFindings: SortedMap.of(),
  nodeFindings: SortedMap.of(),
  reminders: [],
})

export function createAutoscalerContext(
  input: ClusterAutoscalerInput,
  delivery: EventDeliveryMetadata,
): AutoscalerContext {
  const features = getFeatures(delivery)
  const startedAtMs = Math.ceil(getMonotonicTime(delivery))
  const nothingSeen = {
    caches: {},
    schedulerCache: { ...EMPTY_SCHEDULER_CACHE, features },
    profile: { ...DEFAULT_SCHEDULER_PROFILE, features },
  }
  return {
    ...input,
    settings: resolveSettings(input.settings),
    ...nothingSeen,
    startedAtMs,
    // A scan is overdue, so no change has to ask for one until the caches have synced.
    nextScanAtMs: startedAtMs,
    poolStatuses: SortedMap.of(),
    isInitialized: false,
    registry: EMPTY_REGISTRY,
    liveTemplates: SortedMap.of(),
    unneeded: SortedMap.of(),
    unremovable: SortedMap.of(),
    removals: SortedMap.of(),
    failedRemovals: SortedMap.of(),
    cooldownEndMs: 0,
    scan: createScan({ nowMs: startedAtMs, skewMs: 0, deadlineMs: Infinity }, nothingSeen),
    openCalls: [],
    findings: { pods: {}, nodes: {} },
  }
}
