/** Describes a HorizontalPodAutoscaler (`describeHorizontalPodAutoscalerV2` in kubectl/pkg/describe). */
import type { autoscaling, HorizontalPodAutoscaler } from '#protocol/objects'
import {
  describeMetadata,
  describeName,
  field,
  formatTime,
  indent,
  type Lines,
  optionalSection,
  table,
} from './layout.ts'

const UNKNOWN = '<unknown>'

export function describeAutoscaler(autoscaler: HorizontalPodAutoscaler): Lines {
  const { metadata, spec, status } = autoscaler
  const { kind, name } = spec.scaleTargetRef
  const conditions = status?.conditions?.map((each) => [each.type, each.status, each.reason, each.message])
  return [
    describeName(autoscaler),
    describeMetadata(autoscaler),
    field('CreationTimestamp', formatTime(metadata.creationTimestamp)),
    field('Reference', `${kind}/${name}`),
    field('Metrics', '( current / target )'),
    indent(spec.metrics?.map((metric, i) => describeMetric(metric, status?.currentMetrics?.[i]))),
    field('Min replicas', spec.minReplicas),
    field('Max replicas', spec.maxReplicas),
    optionalSection('Behavior', [
      optionalSection('Scale Up', describeRules(spec.behavior?.scaleUp)),
      optionalSection('Scale Down', describeRules(spec.behavior?.scaleDown)),
    ]),
    field(`${kind} pods`, `${status?.currentReplicas ?? 0} current / ${status?.desiredReplicas ?? 0} desired`),
    optionalSection('Conditions', table('Type\tStatus\tReason\tMessage', conditions)),
  ]
}

function describeMetric(spec: autoscaling.MetricSpec, status: autoscaling.MetricStatus | undefined): Lines {
  const { resource, containerResource, pods, object, external } = spec
  const target = (resource ?? containerResource ?? pods ?? object ?? external)?.target
  const current = (status?.resource ?? status?.containerResource ?? status?.pods ?? status?.object ?? status?.external)
    ?.current
  const isAverage = target?.averageValue !== undefined
  const key = isAverage ? 'averageValue' : 'value'
  const values = `${current?.[key] ?? UNKNOWN} / ${target?.[key]}`
  const targetType = isAverage ? '(target average value)' : '(target value)'
  if (pods) return field(`"${pods.metric.name}" on pods`, values)
  if (external) return field(`"${external.metric.name}" ${targetType}`, values)
  if (object) {
    const { kind, name } = object.describedObject
    return field(`"${object.metric.name}" on ${kind}/${name} ${targetType}`, values)
  }
  const subject = resource?.name ?? `${containerResource?.name} of container "${containerResource?.container}"`
  if (isAverage) return field(`resource ${subject} on pods`, values)
  const usage =
    current?.averageUtilization === undefined ? UNKNOWN : `${current.averageUtilization}% (${current.averageValue})`
  return field(`resource ${subject} on pods  (as a percentage of request)`, `${usage} / ${target?.averageUtilization}%`)
}

function describeRules(rules: autoscaling.HPAScalingRules | undefined): Lines {
  if (rules === undefined) return []
  const { stabilizationWindowSeconds, selectPolicy, policies } = rules
  return [
    stabilizationWindowSeconds !== undefined && `Stabilization Window: ${stabilizationWindowSeconds} seconds`,
    `Select Policy: ${selectPolicy}`,
    optionalSection(
      'Policies',
      policies?.map(
        ({ type, value, periodSeconds }) => `- Type: ${type}\tValue: ${value}\tPeriod: ${periodSeconds} seconds`,
      ),
    ),
  ]
}
