/** Actions of the HPA state machine that read the target's scale, fetch metrics and detect overlapping HPAs. */

import { call, createActionHelpers, getMonotonicTime, send } from '#actor-model/contract'
import { getFeatures, isEnabled } from '#api/versions/features'
import type { DiscoveredResource } from '#client/discovery'
import { buildGetRequest, buildListRequest } from '#client/requests'
import { getSharedReflectorAddress, type InformerCacheRequest } from '#protocol/cache'
import { declareCauses } from '#protocol/causes'
import { METRICS_SERVER_ADDRESS } from '#protocol/metrics'
import type { autoscalingV1 } from '#protocol/objects'
import { evaluateHpa } from './evaluate.ts'
import { recordInitialHpaRecommendation } from './history.ts'
import { getTolerances } from './replica-calculator.ts'
import { POD_METRICS_RESOURCE, parsePodMetrics } from './samples.ts'
import { findOverlappingHpas, HPA_RESOURCE, listOtherHpasInNamespace } from './selector-overlap.ts'
import {
  EMPTY_SYNC_STATE,
  getCurrentReplicas,
  getNextMetricToFetch,
  getScaleSelector,
  getScaleSubresourceRef,
  type HpaSyncContext,
  type HpaSyncEvent,
  listScaleTargetPods,
  recordHpaWarning,
  requireHpa,
  setCurrentReplicasInStatus,
  updateHpaCondition,
  validateScaleSelector,
} from './sync.ts'
import { resolveScaleTarget } from './target.ts'

const { update, effect, updateWithEffects } = createActionHelpers<HpaSyncContext, HpaSyncEvent>()

/**
 * Creates the actions that resolve the scale target and read its scale.
 *
 * @param customKinds Custom resource kinds from the cluster options, in addition to those defined by CRDs.
 */
export const createHpaTargetActions = (customKinds: readonly DiscoveredResource[]) => ({
  'resolve scaleTargetRef': update('sync.requested', ({ key }, { view }) => {
    const autoscaler = view[HPA_RESOURCE]?.objects.get(key)
    if (autoscaler === undefined) return EMPTY_SYNC_STATE
    const target = resolveScaleTarget(autoscaler, customKinds, view)
    const otherHpas = listOtherHpasInNamespace(autoscaler, customKinds, view)
    return { ...EMPTY_SYNC_STATE, autoscaler, observedAutoscaler: autoscaler, target, otherHpas }
  }),
  'report unknown target kind': updateWithEffects((context, _, { at }) =>
    reportFailedGetScale(context, context.target.error ?? '', at),
  ),
  'get scale subresource': effect((context) =>
    call(context.apiserver, buildGetRequest(context.user, getScaleSubresourceRef(context))),
  ),
  'report FailedGetScale': updateWithEffects('api.response', (context, { status }, { at }) =>
    reportFailedGetScale(context, status?.message ?? '', at),
  ),
  'store current scale': update('api.response', (context, { object }, clock) => {
    const scale = object as autoscalingV1.Scale
    const reason = ['SucceededGetScale', "the HPA controller was able to get the target's current scale"] as const
    return {
      scale,
      history: recordInitialHpaRecommendation(context.history, scale.spec?.replicas ?? 0, getMonotonicTime(clock)),
      ...updateHpaCondition(context, 'AbleToScale', true, reason, clock.at),
    }
  }),
})

function reportFailedGetScale(context: HpaSyncContext, reason: string, at: number) {
  const message = `the HPA controller was unable to get the target's current scale: ${reason}`
  return [
    updateHpaCondition(context, 'AbleToScale', false, ['FailedGetScale', message], at),
    recordHpaWarning(context, 'FailedGetScale', reason),
  ] as const
}

export const hpaMetricActions = {
  'report InvalidSelector': updateWithEffects((context, _, { at }) => {
    const message = validateScaleSelector(context) ?? ''
    const isMissing = getScaleSelector(context) === ''
    const conditionMessage = isMissing ? "the HPA target's scale is missing a selector" : message
    const reason = isMissing ? 'SelectorRequired' : 'InvalidSelector'
    return reportSelectorError(context, reason, message, ['InvalidSelector', conditionMessage], at)
  }),
  'fetch next metric': effect((context) => {
    const { apiserver, user } = context
    const { namespace } = requireHpa(context).metadata
    return call(
      apiserver,
      buildListRequest(
        user,
        { resource: POD_METRICS_RESOURCE, namespace },
        { labelSelector: getScaleSelector(context) },
      ),
    )
  }),
  'store metric samples': update('api.response', (context, reply) => {
    const { resource = '', container } = getNextMetricToFetch(context) ?? {}
    return { samples: [...context.samples, parsePodMetrics(reply, resource, container)] }
  }),
  'request pod and workload caches': updateWithEffects(({ reflectors, otherHpas }) => {
    const resources = [...new Set(['pods', ...otherHpas.map(({ resource }) => resource)])]
    const request: InformerCacheRequest = { type: 'cache.request' }
    return [
      { pendingCaches: resources.length },
      resources.map((resource) => call(getSharedReflectorAddress(reflectors, resource), request, resource)),
    ]
  }),
  'store cache': update('cache.response', ({ caches, pendingCaches }, { resource, cache }) => ({
    caches: { ...caches, [resource]: cache },
    pendingCaches: pendingCaches - 1,
  })),
  'report AmbiguousSelector': updateWithEffects((context, _, { at }) => {
    const hpaKeys = [
      context.key,
      ...findOverlappingHpas(context.otherHpas, listScaleTargetPods(context), context.caches),
    ].sort()
    const message = `pods by selector ${getScaleSelector(context)} are controlled by multiple HPAs: [${hpaKeys.join(' ')}]`
    return reportSelectorError(context, 'AmbiguousSelector', message, ['AmbiguousSelector', message], at)
  }),
  'compute desired replicas': updateWithEffects((context, _, delivery) => {
    const input = {
      ...context,
      autoscaler: requireHpa(context),
      replicas: getCurrentReplicas(context),
      pods: listScaleTargetPods(context),
      tolerances: isEnabled(getFeatures(delivery), 'HPAToleranceBounds')
        ? getTolerances(requireHpa(context))
        : undefined,
    }
    const { events, ...evaluation } = evaluateHpa(input, delivery)
    return [evaluation, events.map((event) => send(context.recorder, event))]
  }),
}

/** Sets ScalingActive to False and emits warnings for an unusable selector (`validateAndParseSelector`). */
function reportSelectorError(
  context: HpaSyncContext,
  reason: string,
  message: string,
  condition: readonly [string, string],
  at: number,
) {
  const { autoscaler } = updateHpaCondition(context, 'ScalingActive', false, condition, at)
  const effects = [
    recordHpaWarning(context, reason, message),
    recordHpaWarning(context, 'FailedComputeMetricsReplicas', message),
  ]
  return [{ autoscaler: setCurrentReplicasInStatus(context, autoscaler) }, effects] as const
}

/** If a fault adds to the usage of the busiest pod, that fault is the cause of what the sync does next. */
export const METRIC_CAUSES = declareCauses<HpaSyncContext>({
  step({ before, after }) {
    const [[pod] = []] = [...(after.samples.at(-1)?.value ?? [])].sort(([, a], [, b]) => b.amount - a.amount)
    const queued = `${getNextMetricToFetch(before)?.resource} ${requireHpa(before).metadata.namespace}/${pod}`
    return { queued, queuedAt: METRICS_SERVER_ADDRESS }
  },
})
