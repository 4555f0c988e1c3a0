/** Guards of the HorizontalPodAutoscaler state machine. */

import { createActionHelpers } from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import { semanticEqual } from '#base/collections/equality'
import { isSuccessResponse } from '#client/requests'
import { getReplicaBounds } from './evaluate.ts'
import { findOverlappingHpas } from './selector-overlap.ts'
import { setObservedGeneration } from './status.ts'
import {
  getCurrentReplicas,
  getNextMetricToFetch,
  type HpaSyncContext,
  type HpaSyncEvent,
  listScaleTargetPods,
  requireHpa,
  validateScaleSelector,
} from './sync.ts'

const { when } = createActionHelpers<HpaSyncContext, HpaSyncEvent>()

export const hpaGuards = {
  'HPA not found': when(({ autoscaler }) => autoscaler === undefined),
  'target kind is unknown': when(({ target }) => target.error !== undefined),
  'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  'target is scaled to zero': when(
    (context) => getCurrentReplicas(context) === 0 && getReplicaBounds(requireHpa(context)).minReplicas !== 0,
  ),
  'replicas below min or above max': when((context) => {
    const [replicas, { minReplicas, maxReplicas }] = [
      getCurrentReplicas(context),
      getReplicaBounds(requireHpa(context)),
    ]
    return replicas < minReplicas || replicas > maxReplicas
  }),
  'selector is missing or invalid': when((context) => validateScaleSelector(context) !== undefined),
  'more metrics to fetch': when((context) => getNextMetricToFetch(context) !== undefined),
  'all caches received': when(({ pendingCaches }) => pendingCaches === 0),
  'another HPA selects the same pods': when(
    (context) => findOverlappingHpas(context.otherHpas, listScaleTargetPods(context), context.caches).length > 0,
  ),
  'desired replicas unknown': when(({ desiredReplicas }) => desiredReplicas === undefined),
  'desired equals current replicas': when((context) => context.desiredReplicas === getCurrentReplicas(context)),
  'status is up to date': when(({ autoscaler, observedAutoscaler }, _, delivery) => {
    const next = autoscaler && setObservedGeneration(autoscaler, getFeatures(delivery))
    return semanticEqual(next?.status, observedAutoscaler?.status)
  }),
}
