/**
 * Computes an HPA's desired replicas, conditions and Events from its metrics (`computeReplicasForMetrics`,
 * `normalizeDesiredReplicas` and `normalizeDesiredReplicasWithBehaviors` in podautoscaler/horizontal.go).
 */

import { getMonotonicTime, type HostClock } from '#actor-model/contract'
import { buildEvent } from '#client/controller/sync'
import type { RecordEventMessage } from '#protocol/cache'
import type { HorizontalPodAutoscaler, Pod } from '#protocol/objects'
import type { HpaHistory } from './history.ts'
import {
  convertDesiredReplicasWithBehaviorRate,
  convertDesiredReplicasWithRules,
  type ReplicaBounds,
  type ScalingLimitResult,
} from './limits.ts'
import {
  computeReplicasForMetric,
  type HpaMetricFailure,
  type HpaMetricOutcome,
  type HpaMetricReplicaProposal,
  isMetricFailure,
  toResourceMetricSpec,
} from './metric.ts'
import type { Tolerances } from './replica-calculator.ts'
import type { PodMetricSamples, ValueOrError } from './samples.ts'
import { stabilizeRecommendation, stabilizeRecommendationWithBehaviors } from './stabilization.ts'
import { setHpaCondition, setHpaStatus } from './status.ts'
import { getUnsupportedMetricFailure } from './unsupported-metrics.ts'

/** The inputs from which an HPA's desired replicas are computed. */
export interface HpaEvaluationInput {
  readonly autoscaler: HorizontalPodAutoscaler
  /** The target's current `spec.replicas`. */
  readonly replicas: number
  readonly pods: readonly Pod[]
  /** The fetched samples of each Resource and ContainerResource metric, in spec order. */
  readonly samples: readonly ValueOrError<PodMetricSamples>[]
  readonly history: HpaHistory
  readonly tolerances?: Tolerances | undefined
}
export interface HpaEvaluation {
  /** The HPA with its updated status. */
  readonly autoscaler: HorizontalPodAutoscaler
  readonly history: HpaHistory
  readonly events: readonly RecordEventMessage[]
  /** The desired replica count, or undefined if it could not be computed. */
  readonly desiredReplicas: number | undefined
  /** The reason shown in the SuccessfulRescale Event. */
  readonly rescaleReason: string
}

export const getReplicaBounds = ({ spec }: HorizontalPodAutoscaler): ReplicaBounds => ({
  minReplicas: spec.minReplicas ?? 1,
  maxReplicas: spec.maxReplicas,
})

export function evaluateHpa(input: HpaEvaluationInput, clock: HostClock): HpaEvaluation {
  const { at } = clock
  const { autoscaler, replicas, history } = input
  const { metrics = [] } = autoscaler.spec
  const outcomes = evaluateMetrics(input, at)
  const errors = outcomes.filter(isMetricFailure)
  const events = errors.map(({ reason, message }) => buildEvent(autoscaler, 'Warning', reason, message))
  const updated = setHpaStatus(
    autoscaler,
    replicas,
    autoscaler.status?.desiredReplicas ?? 0,
    outcomes.map((outcome) => (isMetricFailure(outcome) ? { type: '' } : outcome.status)),
  )
  const greatest = findHighestProposal(outcomes)
  if (greatest === undefined || (errors.length > 0 && greatest.replicas < replicas))
    return reportInvalidMetrics({ autoscaler: updated, history, events }, errors, metrics.length, at)
  const rescaleReason = formatRescaleReason(greatest, replicas)
  const validMessage = `the HPA was able to successfully calculate a replica count from ${greatest.name}`
  const active = setHpaCondition(updated, 'ScalingActive', true, ['ValidMetricFound', validMessage], at)
  return {
    ...normalizeDesiredReplicas({ ...input, autoscaler: active }, greatest.replicas, clock),
    events,
    rescaleReason,
  }
}

function evaluateMetrics(
  { autoscaler, replicas, pods, samples, tolerances }: HpaEvaluationInput,
  at: number,
): readonly HpaMetricOutcome[] {
  const { metadata, spec } = autoscaler
  const remaining = [...samples]
  return (spec.metrics ?? []).map((metric) => {
    const source = toResourceMetricSpec(metric)
    const metricSamples = source === undefined ? undefined : remaining.shift()
    return source === undefined || metricSamples === undefined
      ? getUnsupportedMetricFailure(metric, metadata.namespace ?? '')
      : computeReplicasForMetric(source, metricSamples, { pods, replicas, at, tolerances })
  })
}

function formatRescaleReason({ name, replicas }: HpaMetricReplicaProposal, current: number): string {
  if (replicas === current) return ''
  return replicas > current ? `${name} above target` : 'All metrics below target'
}

/** Returns the metric that proposes the most replicas. The first wins a tie, except at zero replicas. */
function findHighestProposal(outcomes: readonly HpaMetricOutcome[]): HpaMetricReplicaProposal | undefined {
  let best: HpaMetricReplicaProposal | undefined
  for (const outcome of outcomes)
    if (!isMetricFailure(outcome) && (best === undefined || best.replicas === 0 || outcome.replicas > best.replicas))
      best = outcome
  return best
}

/** Reports that no replica count could be computed. While any metric is invalid, the HPA can scale up but not down. */
function reportInvalidMetrics(
  { autoscaler, history, events }: Pick<HpaEvaluation, 'autoscaler' | 'history' | 'events'>,
  errors: readonly HpaMetricFailure[],
  metricCount: number,
  at: number,
): HpaEvaluation {
  const { reason, message, summary } = errors[0] as HpaMetricFailure
  const conditionMessage = `the HPA was unable to compute the replica count: ${message}`
  const eventMessage = `invalid metrics (${errors.length} invalid out of ${metricCount}), first error is: ${summary}`
  return {
    autoscaler: setHpaCondition(autoscaler, 'ScalingActive', false, [reason, conditionMessage], at),
    history,
    events: [...events, buildEvent(autoscaler, 'Warning', 'FailedComputeMetricsReplicas', eventMessage)],
    desiredReplicas: undefined,
    rescaleReason: '',
  }
}

const READY_FOR_NEW_SCALE = ['ReadyForNewScale', 'recommended size matches current size'] as const
const SCALE_DOWN_STABILIZED = [
  'ScaleDownStabilized',
  'recent recommendations were higher than current one, applying the highest recent recommendation',
] as const
const SCALE_UP_STABILIZED = [
  'ScaleUpStabilized',
  'recent recommendations were lower than current one, applying the lowest recent recommendation',
] as const

/** Applies the stabilization window, then the replica bounds and rate limits. */
function normalizeDesiredReplicas(
  input: HpaEvaluationInput,
  desired: number,
  clock: HostClock,
): Pick<HpaEvaluation, 'autoscaler' | 'history' | 'desiredReplicas'> {
  const at = getMonotonicTime(clock)
  const { autoscaler, replicas, history } = input
  const { behavior } = autoscaler.spec
  const { recommendations } = history
  const stabilization =
    behavior === undefined
      ? stabilizeRecommendation(recommendations, desired, at)
      : stabilizeRecommendationWithBehaviors(recommendations, behavior, replicas, desired, at)
  const stabilizedReason = behavior !== undefined && desired >= replicas ? SCALE_UP_STABILIZED : SCALE_DOWN_STABILIZED
  const allowed = applyScalingLimits(input, stabilization.replicas, at)
  const able = setHpaCondition(
    autoscaler,
    'AbleToScale',
    true,
    stabilization.replicas === desired ? READY_FOR_NEW_SCALE : stabilizedReason,
    clock.at,
  )
  const isLimited = allowed.replicas !== stabilization.replicas
  return {
    autoscaler: setHpaCondition(able, 'ScalingLimited', isLimited, [allowed.reason, allowed.message], clock.at),
    history: { ...history, recommendations: stabilization.recommendations },
    desiredReplicas: allowed.replicas,
  }
}

function applyScalingLimits(
  { autoscaler, replicas, history }: HpaEvaluationInput,
  desired: number,
  at: number,
): ScalingLimitResult {
  const { behavior } = autoscaler.spec
  const bounds = getReplicaBounds(autoscaler)
  return behavior === undefined
    ? convertDesiredReplicasWithRules(replicas, desired, bounds)
    : convertDesiredReplicasWithBehaviorRate(replicas, desired, bounds, behavior, history, at)
}
