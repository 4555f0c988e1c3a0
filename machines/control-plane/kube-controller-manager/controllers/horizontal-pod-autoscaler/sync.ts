/** Context and event types of the HPA state machine, and accessors for the context. */

import type { CallLostEvent, SendEffect } from '#actor-model/contract'
import { parseLabelSelector } from '#api/selectors/selector'
import { recordEvent } from '#client/controller/sync'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { ApiResponse } from '#protocol/api'
import type { InformerCacheResponse, InformerCaches, ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { autoscalingV1, HorizontalPodAutoscaler, Pod, ResourceName } from '#protocol/objects'
import type { HpaHistory } from './history.ts'
import { listResourceMetrics, type ResourceMetricSpec } from './metric.ts'
import type { PodMetricSamples, ValueOrError } from './samples.ts'
import type { HpaTargetRef } from './selector-overlap.ts'
import { type HpaConditionType, setHpaCondition, setHpaStatus } from './status.ts'

export interface HpaSyncContext extends ObjectReconcilerInput {
  readonly history: HpaHistory
  /** The working copy of the HPA, including unwritten status changes. */
  readonly autoscaler: HorizontalPodAutoscaler | undefined
  /** The HPA as read from the informer cache. */
  readonly observedAutoscaler: HorizontalPodAutoscaler | undefined
  /** The resource that `scaleTargetRef` resolves to. */
  readonly target: ValueOrError<ResourceName>
  /** The other HPAs in the namespace. */
  readonly otherHpas: readonly HpaTargetRef[]
  readonly scale: autoscalingV1.Scale | undefined
  /** The samples fetched so far for each Resource and ContainerResource metric, in spec order. */
  readonly samples: readonly ValueOrError<PodMetricSamples>[]
  /** The informer caches received so far: pods and the targets of other HPAs. */
  readonly caches: InformerCaches
  readonly pendingCaches: number
  /** The desired replica count, or undefined until it is computed. */
  readonly desiredReplicas: number | undefined
  readonly rescaleReason: string
}
export type HpaSyncEvent = SyncRequested | ApiResponse | InformerCacheResponse | CallLostEvent

export const EMPTY_SYNC_STATE = {
  autoscaler: undefined,
  observedAutoscaler: undefined,
  target: { error: '' },
  otherHpas: [],
  scale: undefined,
  samples: [],
  caches: {},
  pendingCaches: 0,
  desiredReplicas: undefined,
  rescaleReason: '',
}

export function requireHpa({ autoscaler }: Pick<HpaSyncContext, 'autoscaler'>): HorizontalPodAutoscaler {
  if (autoscaler === undefined)
    throw new Error('Invariant violated: the HorizontalPodAutoscaler is missing from the sync context')
  return autoscaler
}
export function requireTargetScale({ scale }: Pick<HpaSyncContext, 'scale'>): autoscalingV1.Scale {
  if (scale === undefined) throw new Error('Invariant violated: the scale of the HPA target has not been read')
  return scale
}
/** Identifies the target's scale subresource for API requests. */
export const getScaleSubresourceRef = (context: HpaSyncContext) => {
  const { metadata, spec } = requireHpa(context)
  const { name } = spec.scaleTargetRef
  return { resource: context.target.value ?? '', namespace: metadata.namespace, name, subresource: 'scale' } as const
}
/** Returns the target's pod selector string. For a custom resource it may be empty or invalid. */
export const getScaleSelector = (context: Pick<HpaSyncContext, 'scale'>): string =>
  requireTargetScale(context).status?.selector ?? ''
/** Returns an error message if the target's selector is missing or invalid. */
export function validateScaleSelector(context: Pick<HpaSyncContext, 'scale'>): string | undefined {
  const selector = getScaleSelector(context)
  if (selector === '') return 'selector is required'
  const { error } = parseLabelSelector(selector)
  return error && `couldn't convert selector into a corresponding internal selector object: ${error}`
}
export function listScaleTargetPods(context: HpaSyncContext): readonly Pod[] {
  const matches = parseLabelSelector(getScaleSelector(context)).value?.matches ?? (() => false)
  const pods = getObjectsInNamespace(context.caches.pods, requireHpa(context).metadata.namespace)?.values() ?? []
  return pods.filter(({ metadata }) => matches(metadata.labels))
}

/** Returns the target's current `spec.replicas`. */
export const getCurrentReplicas = (context: Pick<HpaSyncContext, 'scale'>): number =>
  requireTargetScale(context).spec?.replicas ?? 0

export const getNextMetricToFetch = (context: HpaSyncContext): ResourceMetricSpec | undefined =>
  listResourceMetrics(requireHpa(context))[context.samples.length]

/** Emits a Warning Event for the HPA. */
export const recordHpaWarning = (context: HpaSyncContext, reason: string, message: string): SendEffect =>
  recordEvent(context, requireHpa(context), 'Warning', reason, message)

/** Returns a context update that sets a condition on the HPA. */
export const updateHpaCondition = (
  context: HpaSyncContext,
  type: HpaConditionType,
  isTrue: boolean,
  reasonAndMessage: readonly [reason: string, message: string],
  at: number,
) => ({ autoscaler: setHpaCondition(requireHpa(context), type, isTrue, reasonAndMessage, at) })

/** Updates `status.currentReplicas` and keeps the previous `desiredReplicas`. */
export const setCurrentReplicasInStatus = (
  context: HpaSyncContext,
  autoscaler: HorizontalPodAutoscaler,
): HorizontalPodAutoscaler =>
  setHpaStatus(autoscaler, getCurrentReplicas(context), autoscaler.status?.desiredReplicas ?? 0)
