/** Handles the metrics.k8s.io requests that the API server proxies to metrics-server (metrics-server, pkg/api). */

import { SortedMap } from '#actor-model/base/sorted-map'
import { formatQuantity } from '#api/meta/quantity'
import { parseLabelSelector } from '#api/selectors/selector'
import { formatDuration } from '#base/time/duration'
import { formatRfc3339 } from '#base/time/time'
import type { ApiRequest, ApiResponse, StatusDetails } from '#protocol/api'
import type { InformerCaches } from '#protocol/cache'
import type { NodeMetrics, PodMetrics, ResourceUsage } from '#protocol/metrics'
import { type ApiObject, type Node, objectKey, type Pod, toNamespacedKey } from '#protocol/objects'
import { getPodMetricsWindowMs, type MetricsScrape } from './scrapes.ts'
import type { ResourceUsage as MeasuredUsage } from './usage.ts'

const POD_METRICS_RESOURCE = 'pods.metrics.k8s.io'

export interface RecentMetricsScrapes {
  readonly last: MetricsScrape
  readonly before: MetricsScrape
}

/** @param at The server's current time, in ms since the epoch. */
export function handleMetricsRequest(
  request: ApiRequest,
  scrapes: RecentMetricsScrapes,
  view: InformerCaches,
  at: number,
): ApiResponse {
  const buildMetrics = request.resource === POD_METRICS_RESOURCE ? buildPodMetrics : buildNodeMetrics
  const cache = request.resource === POD_METRICS_RESOURCE ? view.pods : view.nodes
  if (request.verb === 'get') {
    const object = cache?.objects.get(toNamespacedKey(request.namespace, request.name ?? ''))
    const metrics = object && buildMetrics(object as Pod & Node, scrapes, at)
    return metrics === undefined ? notFound(request) : { type: 'api.response', code: 200, object: metrics }
  }
  const { namespace, options } = request
  const matches = parseLabelSelector(options?.labelSelector ?? '').value?.matches ?? (() => false)
  const objects = (cache?.objects.values() ?? []).flatMap((object) => {
    const { metadata } = object
    if ((namespace !== undefined && metadata.namespace !== namespace) || !matches(metadata.labels)) return []
    return buildMetrics(object as Pod & Node, scrapes, at) ?? []
  })
  const list = { view: `${request.resource}@${at}`, resourceVersion: '', objects: indexByKey(objects) }
  return { type: 'api.response', code: 200, list }
}
const indexByKey = (objects: readonly ApiObject[]): SortedMap<ApiObject> =>
  SortedMap.of(objects.map((object) => [objectKey(object), object] as const))

const errorResponse = (code: number, reason: string, message: string, details: StatusDetails): ApiResponse => ({
  type: 'api.response',
  code,
  status: { kind: 'Status', apiVersion: 'v1', status: 'Failure', message, reason, code, details },
})
function notFound({ resource, namespace, name = '' }: ApiRequest): ApiResponse {
  const [kind = '', ...group] = resource.split('.')
  const qualifiedName = namespace === undefined ? name : `${namespace}/${name}`
  return errorResponse(404, 'NotFound', `${resource} "${qualifiedName}" not found`, {
    name: qualifiedName,
    group: group.join('.'),
    kind,
  })
}
/**
 * The response until two scrapes have completed. A real metrics-server is not ready then, so the API server has no
 * backend.
 */
export const METRICS_UNAVAILABLE_RESPONSE: ApiResponse = errorResponse(
  503,
  'ServiceUnavailable',
  'the server is currently unable to handle the request',
  {},
)

function buildPodMetrics(pod: Pod, { last, before }: RecentMetricsScrapes, at: number): PodMetrics | undefined {
  const key = objectKey(pod)
  const windowMs = getPodMetricsWindowMs(key, last, before)
  if (windowMs === undefined) return undefined
  const containers = (last.pods.get(key) ?? []).map(({ container, ...used }) => ({
    name: container,
    usage: formatUsage(used),
  }))
  return {
    ...buildTypeAndMetadata('PodMetrics', pod, at),
    timestamp: formatRfc3339(last.at),
    window: formatDuration(windowMs),
    containers,
  }
}

function buildNodeMetrics(node: Node, { last, before }: RecentMetricsScrapes, at: number): NodeMetrics | undefined {
  const used = last.nodes.get(node.metadata.name)
  if (used === undefined || !before.nodes.has(node.metadata.name)) return undefined
  const window = formatDuration(last.at - before.at)
  return {
    ...buildTypeAndMetadata('NodeMetrics', node, at),
    timestamp: formatRfc3339(last.at),
    window,
    usage: formatUsage(used),
  }
}

const buildTypeAndMetadata = (kind: string, { metadata: { name, namespace, labels } }: ApiObject, at: number) => ({
  apiVersion: 'metrics.k8s.io/v1beta1',
  kind,
  metadata: {
    name,
    creationTimestamp: formatRfc3339(at),
    ...(namespace === undefined ? {} : { namespace }),
    ...(labels === undefined ? {} : { labels }),
  },
})

const formatUsage = ({ cpuMillis, memoryBytes }: MeasuredUsage): ResourceUsage => ({
  cpu: formatQuantity({ nano: BigInt(cpuMillis) * 1_000_000n, format: 'DecimalSI' }),
  memory: formatQuantity({ nano: BigInt(memoryBytes) * 1_000_000_000n, format: 'BinarySI' }),
})
