/** Errors for Pods, Object and External metrics. The simulator behaves like a cluster without a metrics adapter. */

import { formatSelectorAsGoStruct } from '#api/selectors/selector'
import type { autoscaling } from '#protocol/objects'
import type { HpaMetricFailure } from './metric.ts'

const NO_CUSTOM_API =
  'unable to fetch metrics from custom metrics API: no custom metrics API (custom.metrics.k8s.io) registered'

export function getUnsupportedMetricFailure(
  { pods, object, external }: autoscaling.MetricSpec,
  namespace: string,
): HpaMetricFailure {
  if (pods !== undefined) {
    const message = `unable to get metric ${pods.metric.name}: ${NO_CUSTOM_API}`
    return { reason: 'FailedGetPodsMetric', message, summary: `failed to get pods metric value: ${message}` }
  }
  return object === undefined
    ? getExternalMetricFailure(external as autoscaling.ExternalMetricSource, namespace)
    : getObjectMetricFailure(object, namespace)
}

/** The odd order of kind, namespace and name in the message matches upstream. */
function getObjectMetricFailure(
  { metric, describedObject, target }: autoscaling.ObjectMetricSource,
  namespace: string,
): HpaMetricFailure {
  const { kind, name } = describedObject
  const message = `unable to get metric ${metric.name}: ${kind} on ${namespace} ${name}/${NO_CUSTOM_API}`
  const average = target.type === 'AverageValue' ? `failed to get ${metric.name} object metric: ` : ''
  return {
    reason: 'FailedGetObjectMetric',
    message,
    summary: `failed to get object metric value: ${average}${message}`,
  }
}

function getExternalMetricFailure(
  { metric, target }: autoscaling.ExternalMetricSource,
  namespace: string,
): HpaMetricFailure {
  const { name, selector } = metric
  const reason = `the server could not find the requested resource (get ${name}.external.metrics.k8s.io)`
  const metricPath = `${namespace}/${name}/${formatSelectorAsGoStruct(selector)}`
  const message = `unable to get external metric ${metricPath}: unable to fetch metrics from external metrics API: ${reason}`
  const metricLabel = target.averageValue === undefined ? `external metric ${name}` : `${name} external metric`
  return {
    reason: 'FailedGetExternalMetric',
    message,
    summary: `failed to get ${name} external metric value: failed to get ${metricLabel}: ${message}`,
  }
}
