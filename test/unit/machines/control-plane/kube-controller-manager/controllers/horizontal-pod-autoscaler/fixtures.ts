/** Fixtures: an HPA for the Deployment `web`, with its pods, pod metrics and scale. */
import type { ApiResponse } from '#protocol/api'
import type { PodMetrics } from '#protocol/metrics'
import type { ApiObject, autoscaling, HorizontalPodAutoscaler, Pod } from '#protocol/objects'
import { makeObject, makeRunningPod } from '#test/support/fixtures/controllers'
import { listResponse } from '#test/unit/machines/shared/client/response-fixtures'

export const HPA_RESOURCE = 'horizontalpodautoscalers.autoscaling'
/** The time of the sync, long after the pods started. */
export const NOON = Date.UTC(2026, 0, 1, 12)
const SAMPLE_TIMESTAMP = '2026-01-01T11:59:50Z'

export const makeCpuMetric = (averageUtilization = 50): autoscaling.MetricSpec => ({
  type: 'Resource',
  resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } },
})

export const makeHpa = (
  spec: Partial<autoscaling.HorizontalPodAutoscalerSpec> = {},
  status: Partial<autoscaling.HorizontalPodAutoscalerStatus> = {},
  name = 'web',
): HorizontalPodAutoscaler =>
  makeObject('autoscaling/v2', 'HorizontalPodAutoscaler', name, {
    metadata: { namespace: 'default' },
    spec: {
      ...{ minReplicas: 1, maxReplicas: 10, metrics: [makeCpuMetric()] },
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
      ...spec,
    },
    status,
  }) as HorizontalPodAutoscaler

/** Builds a pod that started at midnight and requests 100m CPU by default. */
export const makeWorkerPod = (name: string, status: object = {}, cpuRequest: string | null = '100m'): Pod =>
  makeRunningPod(name, {
    spec: {
      containers: [{ name: 'c', image: 'i', resources: cpuRequest === null ? {} : { requests: { cpu: cpuRequest } } }],
    },
    status: { startTime: '2026-01-01T00:00:00Z', ...status },
  })
export const makeWorkerPods = (count: number): readonly Pod[] =>
  Array.from({ length: count }, (_, i) => makeWorkerPod(`web-${i}`))

export const makePodMetrics = (
  name: string,
  usage: Readonly<Record<string, string>>,
  timestamp = SAMPLE_TIMESTAMP,
): PodMetrics => ({
  ...makeObject('metrics.k8s.io/v1beta1', 'PodMetrics', name, { metadata: { namespace: 'default' } }),
  ...{ timestamp, window: '15s' },
  containers: [{ name: 'c', usage }],
})
/** Builds a metrics API response with the CPU usage of pods `web-0`, `web-1` and so on. */
export const makeMetricsResponse = (...amounts: readonly string[]): ApiResponse =>
  listResponse(
    amounts.map((amount, i) => makePodMetrics(`web-${i}`, { cpu: amount })),
    '1',
  )

export const makeScale = (replicas: number, selector = 'app=web'): ApiObject =>
  makeObject('autoscaling/v1', 'Scale', 'web', {
    metadata: { namespace: 'default' },
    spec: replicas === 0 ? {} : { replicas },
    status: { replicas, selector },
  })
