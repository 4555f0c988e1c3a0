/**
 * HorizontalPodAutoscalers are stored as autoscaling/v2. Fields that v1 lacks are carried in annotations, so that a v1
 * read-modify-write loses nothing (pkg/apis/autoscaling/v1/conversion.go).
 */

import { tryCall } from '#actor-model/base/try-call'
import type { ApiObject } from '#protocol/objects'
import { decodeHpaAnnotation } from './autoscaler-annotations.ts'
import {
  fromHpaBehaviorAnnotation,
  type HpaBehavior,
  type HpaBehaviorAnnotation,
  toHpaBehaviorAnnotation,
} from './autoscaler-behavior.ts'
import { convertHpaMetricToV1, convertHpaMetricToV2, type HpaMetricV1, type HpaMetricV2 } from './autoscaler-metrics.ts'

interface HpaV2 extends ApiObject {
  readonly spec?: { readonly metrics?: readonly HpaMetricV2[] | null; readonly behavior?: HpaBehavior }
  readonly status?: {
    readonly currentMetrics?: readonly HpaMetricV2[] | null
    readonly conditions?: readonly unknown[] | null
  }
}
interface HpaV1 extends ApiObject {
  readonly spec?: { readonly targetCPUUtilizationPercentage?: number | null }
  readonly status?: { readonly currentCPUUtilizationPercentage?: number | null }
}

const ANNOTATION_PREFIX = 'autoscaling.alpha.kubernetes.io/'
const ROUND_TRIP_ANNOTATIONS = ['metrics', 'behavior', 'current-metrics', 'conditions'] as const
type RoundTripValues = Partial<Record<(typeof ROUND_TRIP_ANNOTATIONS)[number], unknown>>

export function convertHpaToV1(object: ApiObject): object {
  const { metadata, spec = {}, status = {}, ...rest } = object as HpaV2
  const { metrics: specMetrics, behavior, ...commonSpec } = spec
  const { currentMetrics: statusMetrics, conditions, ...commonStatus } = status
  const [metrics, currentMetrics] = [specMetrics ?? [], statusMetrics ?? []]
  const [target, current] = [metrics.find(isCpuUtilizationMetric), currentMetrics.findLast(isCpuUtilizationMetric)]
  const roundTrip = {
    metrics: undefinedIfEmpty(
      metrics
        .filter((metric) => !isCpuUtilizationMetric(metric))
        .map((metric) => convertHpaMetricToV1(metric, 'target')),
    ),
    'current-metrics': undefinedIfEmpty(currentMetrics.map((metric) => convertHpaMetricToV1(metric, 'current'))),
    behavior: behavior && toHpaBehaviorAnnotation(behavior),
    conditions: undefinedIfEmpty(conditions ?? []),
  }
  return {
    ...rest,
    metadata: withRoundTripAnnotations(metadata, roundTrip),
    spec: {
      ...commonSpec,
      ...optionalField('targetCPUUtilizationPercentage', target?.resource?.target?.averageUtilization),
    },
    status: {
      currentReplicas: 0,
      ...commonStatus,
      ...optionalField('currentCPUUtilizationPercentage', current?.resource?.current?.averageUtilization),
    },
  }
}

/** If the HPA has no metrics, v2 defaulting later adds a CPU utilization metric. */
export function convertHpaToV2(object: ApiObject): object {
  const { metadata, spec = {}, status, ...rest } = object as HpaV1
  const { targetCPUUtilizationPercentage: target, ...commonSpec } = spec
  const { currentCPUUtilizationPercentage: current, ...commonStatus } = status ?? {}
  const roundTrip = readRoundTripAnnotations(metadata)
  const metrics = [
    ...toMetricList(roundTrip.metrics).map((metric) => convertHpaMetricToV2(metric, 'target')),
    ...toCpuMetrics(target),
  ]
  const currentMetrics =
    roundTrip['current-metrics'] === undefined
      ? isNumber(current) && [{ type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: current } } }]
      : toMetricList(roundTrip['current-metrics']).map((metric) => convertHpaMetricToV2(metric, 'current'))
  const behavior = roundTrip.behavior && fromHpaBehaviorAnnotation(roundTrip.behavior as HpaBehaviorAnnotation)
  const v2Status = {
    ...commonStatus,
    ...optionalField('currentMetrics', currentMetrics),
    ...optionalField('conditions', roundTrip.conditions),
  }
  return {
    ...rest,
    metadata: withRoundTripAnnotations(metadata, {}),
    spec: {
      ...commonSpec,
      ...optionalField('metrics', undefinedIfEmpty(metrics)),
      ...optionalField('behavior', behavior),
    },
    ...(status === undefined && Object.keys(v2Status).length === 0 ? {} : { status: v2Status }),
  }
}

const isNumber = (value: unknown): value is number => typeof value === 'number'
const isCpuUtilizationMetric = ({ type, resource }: HpaMetricV2): boolean =>
  type === 'Resource' &&
  resource?.name === 'cpu' &&
  (resource.target ?? resource.current)?.averageUtilization !== undefined
const toCpuMetrics = (averageUtilization: unknown): readonly HpaMetricV2[] =>
  isNumber(averageUtilization)
    ? [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } } }]
    : []

const undefinedIfEmpty = <T>(list: readonly T[]): readonly T[] | undefined => (list.length === 0 ? undefined : list)
const toMetricList = (value: unknown): readonly HpaMetricV1[] => (Array.isArray(value) ? value : [])
const optionalField = (name: string, value: unknown): object =>
  value === undefined || value === false ? {} : { [name]: value }

/** Replaces any existing round-trip annotations (`DropRoundTripHorizontalPodAutoscalerAnnotations`). */
function withRoundTripAnnotations(metadata: ApiObject['metadata'], roundTrip: RoundTripValues): ApiObject['metadata'] {
  const { annotations: existing = {}, ...rest } = metadata ?? {}
  const retained = Object.entries(existing).filter(
    ([name]) => !ROUND_TRIP_ANNOTATIONS.some((suffix) => name === ANNOTATION_PREFIX + suffix),
  )
  const added = ROUND_TRIP_ANNOTATIONS.flatMap((suffix) =>
    roundTrip[suffix] === undefined ? [] : [[ANNOTATION_PREFIX + suffix, JSON.stringify(roundTrip[suffix])] as const],
  )
  const annotations = Object.fromEntries([...retained, ...added])
  return (Object.keys(annotations).length === 0 ? rest : { ...rest, annotations }) as ApiObject['metadata']
}

/** Annotations that cannot be decoded are ignored. */
function readRoundTripAnnotations(metadata: ApiObject['metadata']): RoundTripValues {
  const entries = ROUND_TRIP_ANNOTATIONS.map(
    (suffix) =>
      [suffix, decodeHpaAnnotation(suffix, tryParseJson(metadata?.annotations?.[ANNOTATION_PREFIX + suffix]))] as const,
  )
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined))
}
function tryParseJson(text: string | undefined): unknown {
  return text === undefined ? undefined : tryCall(() => JSON.parse(text))
}
