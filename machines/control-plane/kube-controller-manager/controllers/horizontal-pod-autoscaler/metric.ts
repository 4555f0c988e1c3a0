/**
 * Evaluates one HPA metric to a proposed replica count or an error (`computeReplicasForMetric` in
 * podautoscaler/horizontal.go).
 */
import { formatQuantity, parseMilliValue } from '#api/meta/quantity'
import type { autoscaling, HorizontalPodAutoscaler } from '#protocol/objects'
import {
  computeReplicasByAverageValue,
  computeReplicasByUtilization,
  type ReplicaCalculatorInput,
  type ReplicaProposal,
} from './replica-calculator.ts'
import type { PodMetricSamples, ValueOrError } from './samples.ts'

export interface HpaMetricReplicaProposal {
  readonly replicas: number
  /** The metric's name in messages, e.g. `cpu resource utilization (percentage of request)`. */
  readonly name: string
  readonly status: autoscaling.MetricStatus
}
export interface HpaMetricFailure {
  /** The reason of the Event and the condition, e.g. `FailedGetResourceMetric`. */
  readonly reason: string
  readonly message: string
  /** The wrapped message used in the FailedComputeMetricsReplicas Event. */
  readonly summary: string
}
export type HpaMetricOutcome = HpaMetricReplicaProposal | HpaMetricFailure
export const isMetricFailure = (outcome: HpaMetricOutcome): outcome is HpaMetricFailure => 'summary' in outcome

/** A Resource or ContainerResource metric. Both are served by the resource metrics API. */
export interface ResourceMetricSpec {
  readonly resource: string
  readonly container: string | undefined
  readonly target: autoscaling.MetricTarget
}
export function toResourceMetricSpec({
  resource,
  containerResource,
}: autoscaling.MetricSpec): ResourceMetricSpec | undefined {
  if (resource !== undefined) return { resource: resource.name, container: undefined, target: resource.target }
  if (containerResource === undefined) return undefined
  const { name, container, target } = containerResource
  return { resource: name, container, target }
}

export const listResourceMetrics = ({ spec }: HorizontalPodAutoscaler): readonly ResourceMetricSpec[] =>
  (spec.metrics ?? []).flatMap((metric) => toResourceMetricSpec(metric) ?? [])

type TargetState = Pick<ReplicaCalculatorInput, 'pods' | 'replicas' | 'at' | 'tolerances'>

/** Computes the replica count that one metric proposes from its fetched samples. */
export function computeReplicasForMetric(
  metric: ResourceMetricSpec,
  samples: ValueOrError<PodMetricSamples>,
  targetState: TargetState,
): HpaMetricOutcome {
  const result = proposeReplicas(metric, samples, targetState)
  return result.error === undefined ? toMetricProposal(metric, result.value) : toMetricFailure(metric, result.error)
}

/** Computes replicas for a utilization or average value target (`computeStatusForResourceMetricGeneric`). */
function proposeReplicas(
  { resource, container, target }: ResourceMetricSpec,
  samples: ValueOrError<PodMetricSamples>,
  targetState: TargetState,
): ValueOrError<ReplicaProposal> {
  const { averageValue, averageUtilization = 0 } = target
  const errorPrefix =
    averageValue === undefined ? `failed to get ${resource} utilization` : `failed to get ${resource} usage`
  if (samples.error !== undefined)
    return { error: `${errorPrefix}: unable to get metrics for resource ${resource}: ${samples.error}` }
  const input = { ...targetState, samples: samples.value, resource, container }
  const result =
    averageValue === undefined
      ? computeReplicasByUtilization(input, averageUtilization)
      : computeReplicasByAverageValue(input, parseMilliValue(averageValue))
  return result.error === undefined ? result : { error: `${errorPrefix}: ${result.error}` }
}

function toMetricProposal(
  { resource, container, target }: ResourceMetricSpec,
  { replicas, average, utilization }: ReplicaProposal,
): HpaMetricReplicaProposal {
  const current = {
    ...(utilization === undefined ? {} : { averageUtilization: utilization }),
    averageValue: formatQuantity({ nano: BigInt(average) * 1_000_000n, format: 'DecimalSI' }),
  }
  const status =
    container === undefined
      ? { type: 'Resource', resource: { name: resource, current } }
      : { type: 'ContainerResource', containerResource: { name: resource, container, current } }
  return { replicas, name: formatMetricName(resource, container, target), status }
}

function formatMetricName(
  resource: string,
  container: string | undefined,
  { averageValue }: ResourceMetricSpec['target'],
): string {
  if (averageValue !== undefined) return `${resource} resource`
  return `${resource} ${container === undefined ? '' : 'container '}resource utilization (percentage of request)`
}

const toMetricFailure = ({ resource, container }: ResourceMetricSpec, message: string): HpaMetricFailure =>
  container === undefined
    ? {
        reason: 'FailedGetResourceMetric',
        message,
        summary: `failed to get ${resource} resource metric value: ${message}`,
      }
    : {
        reason: 'FailedGetContainerResourceMetric',
        message,
        summary: `failed to get ${container} container metric value: ${message}`,
      }
