/** Actions of the HorizontalPodAutoscaler (HPA) state machine that scale the target and update the status. */

import { call, closeChannel, createActionHelpers, getMonotonicTime } from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import { finishSync, recordEvent } from '#client/controller/sync'
import { buildUpdateRequest, toObjectRequestTarget } from '#client/requests'
import type { ApiRequest } from '#protocol/api'
import { type Cause, declareCauses } from '#protocol/causes'
import type { autoscaling } from '#protocol/objects'
import { getReplicaBounds } from './evaluate.ts'
import { storeScaleEvent } from './history.ts'
import { getLongestPolicyPeriodMs } from './limits.ts'
import { HPA_RESOURCE } from './selector-overlap.ts'
import { DOWNSCALE_STABILIZATION_SECONDS, getTimeToHistoryExpiryMs } from './stabilization.ts'
import { setHpaStatus, setLastScaleTime, setObservedGeneration } from './status.ts'
import {
  EMPTY_SYNC_STATE,
  getCurrentReplicas,
  getScaleSubresourceRef,
  type HpaSyncContext,
  type HpaSyncEvent,
  recordHpaWarning,
  requireHpa,
  requireTargetScale,
  setCurrentReplicasInStatus,
  updateHpaCondition,
} from './sync.ts'

const { update, effect, updateWithEffects } = createActionHelpers<HpaSyncContext, HpaSyncEvent>()

/** The interval between two syncs of the same HPA (`--horizontal-pod-autoscaler-sync-period`). */
export const HPA_SYNC_PERIOD_MS = 15_000
/** A change reaches an HPA after up to three scrapes of metrics-server and one sync. */
const HPA_ROUND_MS = 60_000

const getCurrentMetrics = (context: HpaSyncContext): readonly autoscaling.MetricStatus[] =>
  requireHpa(context).status?.currentMetrics ?? []

/** Names the rule that has held a scaling back, as the status of the previous sync reports it. */
function describeHold(context: HpaSyncContext): Cause | undefined {
  const direction = (context.desiredReplicas ?? 0) > getCurrentReplicas(context) ? 'Up' : 'Down'
  const reasons = context.observedAutoscaler?.status?.conditions?.map(({ reason }) => reason) ?? []
  const rules = requireHpa(context).spec.behavior?.[`scale${direction}`]
  if (reasons.includes(`Scale${direction}Stabilized`)) {
    const seconds = rules?.stabilizationWindowSeconds ?? DOWNSCALE_STABILIZATION_SECONDS
    return { polledFor: "the HPA's stabilization window", polledMs: seconds * 1_000 }
  }
  if (!reasons.includes(`Scale${direction}Limit`)) return undefined
  const periodsMs = rules?.policies?.map(({ periodSeconds }) => periodSeconds * 1_000) ?? []
  return { polledFor: "the HPA's limit on the rate of scaling", polledMs: Math.max(HPA_SYNC_PERIOD_MS, ...periodsMs) }
}

export const SCALING_CAUSES = declareCauses<HpaSyncContext>({
  effect(effect, { after }) {
    const request = effect.do === 'call' ? (effect.event as ApiRequest) : undefined
    const isScaling = request?.verb === 'update' && request.subresource === 'scale'
    return isScaling ? describeHold(after) : undefined
  },
})

const scalingActions = {
  'report ScalingDisabled': update((context, _, { at }) => {
    const reason = ['ScalingDisabled', 'scaling is disabled since the replica count of the target is zero'] as const
    const { autoscaler } = updateHpaCondition(context, 'ScalingActive', false, reason, at)
    return { autoscaler: setHpaStatus(autoscaler, 0, 0) }
  }),
  'clamp replicas to min and max': update((context) => {
    const { minReplicas, maxReplicas } = getReplicaBounds(requireHpa(context))
    const isAbove = getCurrentReplicas(context) > maxReplicas
    return {
      autoscaler: setCurrentReplicasInStatus(context, requireHpa(context)),
      desiredReplicas: isAbove ? maxReplicas : minReplicas,
      rescaleReason: `Current number of replicas ${isAbove ? 'above Spec.MaxReplicas' : 'below Spec.MinReplicas'}`,
    }
  }),
  'update scale subresource': effect((context) => {
    const { apiserver, user, desiredReplicas = 0 } = context
    const scale = requireTargetScale(context)
    return call(
      apiserver,
      buildUpdateRequest(user, getScaleSubresourceRef(context), { ...scale, spec: { replicas: desiredReplicas } }),
    )
  }),
  'report SuccessfulRescale': updateWithEffects((context, _, clock) => {
    const { at } = clock
    const { desiredReplicas = 0, rescaleReason, history } = context
    const { behavior } = requireHpa(context).spec
    const replicas = getCurrentReplicas(context)
    const reasonAndMessage = [
      'SucceededRescale',
      `the HPA controller was able to update the target scale to ${desiredReplicas}`,
    ] as const
    const { autoscaler } = updateHpaCondition(context, 'AbleToScale', true, reasonAndMessage, at)
    const rules = desiredReplicas > replicas ? behavior?.scaleUp : behavior?.scaleDown
    return [
      {
        autoscaler: setLastScaleTime(
          setHpaStatus(autoscaler, replicas, desiredReplicas, getCurrentMetrics(context)),
          at,
        ),
        history:
          behavior === undefined
            ? history
            : storeScaleEvent(
                history,
                replicas,
                desiredReplicas,
                getLongestPolicyPeriodMs(rules),
                getMonotonicTime(clock),
              ),
      },
      recordEvent(
        context,
        autoscaler,
        'Normal',
        'SuccessfulRescale',
        `New size: ${desiredReplicas}; reason: ${rescaleReason}`,
      ),
    ]
  }),
  'report FailedRescale': updateWithEffects('api.response', (context, { status }, { at }) => {
    const { desiredReplicas = 0, rescaleReason } = context
    const message = `the HPA controller was unable to update the target scale: ${status?.message}`
    return [
      updateHpaCondition(context, 'AbleToScale', false, ['FailedUpdateScale', message], at),
      recordHpaWarning(
        context,
        'FailedRescale',
        `New size: ${desiredReplicas}; reason: ${rescaleReason}; error: ${status?.message}`,
      ),
    ]
  }),
  'keep current replicas': update((context) => ({
    autoscaler: setHpaStatus(
      requireHpa(context),
      getCurrentReplicas(context),
      getCurrentReplicas(context),
      getCurrentMetrics(context),
    ),
  })),
}

const statusActions = {
  'update status': effect((context, _, delivery) => {
    const body = setObservedGeneration(requireHpa(context), getFeatures(delivery))
    return call(
      context.apiserver,
      buildUpdateRequest(context.user, toObjectRequestTarget(HPA_RESOURCE, body, 'status'), body),
    )
  }),
  'emit FailedUpdateStatus event': effect('api.response', (context, { status }) =>
    recordHpaWarning(context, 'FailedUpdateStatus', status?.message ?? ''),
  ),
  'cancel request': effect(() => closeChannel()),
  'finish sync': effect((context, _, clock) =>
    finishSync(context, 'done', HPA_SYNC_PERIOD_MS, {
      round: HPA_ROUND_MS,
      idleFor: getTimeToHistoryExpiryMs(context.history, context.autoscaler?.spec.behavior, getMonotonicTime(clock)),
    }),
  ),
  'report object deleted': effect((context) => finishSync(context, 'gone')),
  'clear sync state': update(() => EMPTY_SYNC_STATE),
}

export const hpaActions = { ...scalingActions, ...statusActions }
