/** Table rows for Scales and for v1 and v2 HorizontalPodAutoscalers. */
import type { autoscaling, autoscalingV1 } from '#protocol/objects'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

export const printScale = ({ metadata, spec, status }: autoscalingV1.Scale, now: number): readonly TableCell[] => [
  metadata?.name ?? '',
  spec?.replicas ?? 0,
  status?.replicas ?? 0,
  formatAge(metadata?.creationTimestamp, now),
]

export type Autoscaler = autoscaling.HorizontalPodAutoscaler & autoscalingV1.HorizontalPodAutoscaler

export function printHorizontalPodAutoscaler(autoscaler: Autoscaler, now: number): readonly TableCell[] {
  const { metadata, spec, status } = autoscaler
  const { kind, name } = spec?.scaleTargetRef ?? {}
  return [
    metadata?.name ?? '',
    `${kind}/${name}`,
    formatHpaTargets(autoscaler),
    String(spec?.minReplicas ?? '<unset>'),
    spec?.maxReplicas ?? 0,
    status?.currentReplicas ?? 0,
    formatAge(metadata?.creationTimestamp, now),
  ]
}

/** Formats the metrics against their targets, such as `cpu: 230%/50%`. */
export const formatHpaTargets = ({ spec, status }: Autoscaler): string =>
  formatHpaMetrics(getMetricSpecs(spec), status?.currentMetrics ?? getV1MetricStatuses(status))

/** autoscaling/v1 has dedicated CPU utilization fields instead of a list of metrics. */
function getMetricSpecs(spec: Autoscaler['spec']): readonly autoscaling.MetricSpec[] {
  const { metrics, targetCPUUtilizationPercentage: averageUtilization } = spec ?? {}
  if (averageUtilization === undefined) return metrics ?? []
  return [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } } }]
}
function getV1MetricStatuses(status: Autoscaler['status']): readonly autoscaling.MetricStatus[] {
  const { currentCPUUtilizationPercentage: averageUtilization } = status ?? {}
  if (averageUtilization === undefined) return []
  return [{ type: 'Resource', resource: { name: 'cpu', current: { averageUtilization } } }]
}

const METRICS_SHOWN = 2
function formatHpaMetrics(
  specs: readonly autoscaling.MetricSpec[],
  statuses: readonly autoscaling.MetricStatus[],
): string {
  if (specs.length === 0) return '<none>'
  const shown = specs.slice(0, METRICS_SHOWN).map((spec, i) => formatMetric(spec, statuses[i]))
  const hiddenCount = specs.length - METRICS_SHOWN
  return hiddenCount > 0 ? `${shown.join(', ')} + ${hiddenCount} more...` : shown.join(', ')
}

const UNKNOWN = '<unknown>'
function formatMetric(spec: autoscaling.MetricSpec, status: autoscaling.MetricStatus | undefined): string {
  switch (spec.type) {
    case 'Resource':
      return formatResourceMetric(spec.resource, status?.resource)
    case 'ContainerResource':
      return formatResourceMetric(spec.containerResource, status?.containerResource)
    case 'Pods':
      return `${status?.pods?.current.averageValue ?? UNKNOWN}/${spec.pods?.target.averageValue ?? '<nil>'}`
    case 'Object':
      return formatValueMetric(spec.object?.target, status?.object?.current)
    case 'External':
      return formatValueMetric(spec.external?.target, status?.external?.current)
    default:
      return '<unknown type>'
  }
}

function formatResourceMetric(
  source: autoscaling.ResourceMetricSource | undefined,
  status: autoscaling.ResourceMetricStatus | undefined,
): string {
  const { averageValue, averageUtilization: target } = source?.target ?? {}
  if (averageValue !== undefined) return `${source?.name}: ${status?.current.averageValue ?? UNKNOWN}/${averageValue}`
  const used = status?.current.averageUtilization
  return `${source?.name}: ${used === undefined ? UNKNOWN : `${used}%`}/${target === undefined ? '<auto>' : `${target}%`}`
}

const formatValueMetric = (
  target: autoscaling.MetricTarget | undefined,
  current: autoscaling.MetricValueStatus | undefined,
): string =>
  target?.averageValue === undefined
    ? `${current?.value ?? UNKNOWN}/${target?.value ?? '<nil>'}`
    : `${current?.averageValue ?? UNKNOWN}/${target.averageValue} (avg)`
