/** Converts responses of the resource metrics API to numeric per-pod samples (podautoscaler/metrics/client.go). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { parseMilliValue } from '#api/meta/quantity'
import { getOwnProperty } from '#base/collections/own-property'
import { parseDuration } from '#base/time/duration'
import { parseTime } from '#base/time/time'
import type { ApiResponse } from '#protocol/api'
import type { PodMetrics } from '#protocol/metrics'

/** A pod's usage of one resource. */
export interface PodMetricSample {
  /** The usage in milli-units. */
  readonly amount: number
  /** The end of the measurement window, in ms since the epoch. */
  readonly at: number
  readonly windowMs: number
}
/** Usage samples by pod name. */
export type PodMetricSamples = ReadonlyMap<string, PodMetricSample>
/** Either a value or the error message that Kubernetes would report. */
export type ValueOrError<T> =
  { readonly value: T; readonly error?: undefined } | { readonly error: string; readonly value?: undefined }

export const POD_METRICS_RESOURCE = 'pods.metrics.k8s.io'

/**
 * Extracts each pod's usage from a PodMetrics list (`GetResourceMetric`).
 *
 * @param container Counts only this container. By default, all containers are summed.
 */
export function parsePodMetrics(
  reply: ApiResponse,
  resource: string,
  container?: string,
): ValueOrError<PodMetricSamples> {
  if (reply.list === undefined)
    return { error: `unable to fetch metrics from resource metrics API: ${formatApiError(reply)}` }
  const items = (reply.list.objects as SortedMap<PodMetrics>).values()
  if (items.length === 0) return { error: 'no metrics returned from resource metrics API' }
  const missingContainer = items.find(
    ({ containers }) => container !== undefined && !containers.some(isNamed(container)),
  )
  if (missingContainer !== undefined) {
    const { namespace, name } = missingContainer.metadata
    const reason = `container ${container} not present in metrics for pod ${namespace}/${name}`
    return { error: `failed to get container metrics: ${reason}` }
  }
  return { value: new Map(items.flatMap((item) => toSampleEntry(item, resource, container))) }
}

const isNamed =
  (expected: string) =>
  ({ name }: { readonly name: string }): boolean =>
    name === expected

/** Returns the pod's sample, or none if any container lacks usage for the resource. */
function toSampleEntry(
  { metadata, timestamp, window, containers }: PodMetrics,
  resource: string,
  container: string | undefined,
): readonly (readonly [string, PodMetricSample])[] {
  const measured = container === undefined ? containers : containers.filter(isNamed(container))
  if (measured.length === 0 || measured.some(({ usage }) => getOwnProperty(usage, resource) === undefined)) return []
  const amount = measured.reduce((sum, { usage }) => sum + parseMilliValue(getOwnProperty(usage, resource)), 0)
  return [[metadata.name, { amount, at: parseTime(timestamp), windowMs: parseDuration(window) ?? 0 }]]
}

/** Formats an API error like client-go, which appends the verb and resource to generic errors that name no kind. */
function formatApiError({ status }: ApiResponse): string {
  const { message = '', details } = status ?? {}
  return details === undefined || details.kind !== undefined ? message : `${message} (get ${POD_METRICS_RESOURCE})`
}
