/** The input of the cluster autoscaler, and upstream's defaults for its flags (config/flags). */

import { toMilliseconds } from '#actor-model/contract'
import type { ApiServerAddress } from '#protocol/api'
import type { AutoscalerSettings } from '#protocol/cluster-autoscaler'
import type { Node } from '#protocol/objects'

/** A pool that has a `maxSize`. */
export interface AutoscaledPool {
  readonly name: string
  readonly minSize: number
  readonly maxSize: number
  /** The cloud's description of a new node (`TemplateNodeInfo`). */
  readonly template: Node
}

export interface ClusterAutoscalerInput {
  readonly apiserver: ApiServerAddress
  readonly pools: readonly AutoscaledPool[]
  readonly settings: AutoscalerSettings
}

export function resolveSettings(settings: AutoscalerSettings) {
  const toMs = (given: number | string | undefined, fallback: string): number =>
    Math.round(toMilliseconds(given ?? fallback))
  return {
    scanIntervalMs: toMs(settings.scanInterval, '10s'),
    utilizationThreshold: settings.scaleDownUtilizationThreshold ?? 0.5,
    unneededTimeMs: toMs(settings.scaleDownUnneededTime, '10m'),
    unreadyTimeMs: toMs(settings.scaleDownUnreadyTime, '20m'),
    delayAfterAddMs: toMs(settings.scaleDownDelayAfterAdd, '10m'),
    delayAfterFailureMs: toMs(settings.scaleDownDelayAfterFailure, '3m'),
    recheckTimeoutMs: toMs(settings.unremovableNodeRecheckTimeout, '5m'),
    nodeDeleteDelayAfterTaintMs: toMs(settings.nodeDeleteDelayAfterTaint, '5s'),
    maxPodEvictionTimeMs: toMs(settings.maxPodEvictionTime, '2m'),
    maxGracefulTerminationSeconds: Math.ceil(toMs(settings.maxGracefulTermination, '10m') / 1_000),
    maxNodeProvisionTimeMs: toMs(settings.maxNodeProvisionTime, '15m'),
    initialBackoffMs: toMs(settings.initialNodeGroupBackoffDuration, '5m'),
    maxBackoffMs: toMs(settings.maxNodeGroupBackoffDuration, '30m'),
    systemPodTimeoutMs: toMs(settings.blockingSystemPodDisruptionTimeout, '1h'),
  }
}
export type ResolvedSettings = Readonly<ReturnType<typeof resolveSettings>>
