/**
 * Converts HPA metrics between autoscaling/v2 and the format of autoscaling/v1 annotations. In v1, the values are
 * siblings of the metric name, prefixed with `target` in the spec and `current` in the status.
 */
import type { autoscaling } from '#protocol/objects'

/** Selects a metric's target value (spec) or current value (status). */
type ValueField = 'target' | 'current'

type MetricValues = Partial<autoscaling.MetricTarget>
interface MetricSource {
  readonly target?: MetricValues
  readonly current?: MetricValues
}
interface NamedMetricSource extends MetricSource {
  readonly metric: { readonly name: string; readonly selector?: object }
}
interface ResourceMetricSource extends MetricSource {
  readonly name: string
  readonly container?: string
}
interface ObjectMetricSource extends NamedMetricSource {
  readonly describedObject: object
}
export interface HpaMetricV2 {
  readonly type: string
  readonly object?: ObjectMetricSource
  readonly pods?: NamedMetricSource
  readonly resource?: ResourceMetricSource
  readonly containerResource?: ResourceMetricSource
  readonly external?: NamedMetricSource
}
/** A metric source in the flat v1 format: `{ metricName, targetValue, … }`. */
type V1MetricSource = Readonly<Record<string, unknown>>
export interface HpaMetricV1 {
  readonly type: string
  readonly object?: V1MetricSource
  readonly pods?: V1MetricSource
  readonly resource?: V1MetricSource
  readonly containerResource?: V1MetricSource
  readonly external?: V1MetricSource
}

/** The value of an unset quantity that Go always serializes. */
const ZERO_QUANTITY = '0'

export function convertHpaMetricToV1(metric: HpaMetricV2, valueField: ValueField): HpaMetricV1 {
  const { type, object, pods, resource, containerResource, external } = metric
  const toV1ResourceSource = (source: ResourceMetricSource): V1MetricSource => {
    const { averageUtilization, averageValue = valueField === 'current' ? ZERO_QUANTITY : undefined } =
      source[valueField] ?? {}
    return {
      name: source.name,
      [`${valueField}AverageUtilization`]: averageUtilization,
      [`${valueField}AverageValue`]: averageValue,
      container: source.container,
    }
  }
  return dropUndefined({
    type,
    object: object && {
      target: object.describedObject,
      metricName: object.metric.name,
      [`${valueField}Value`]: object[valueField]?.value ?? ZERO_QUANTITY,
      selector: object.metric.selector,
      averageValue: object[valueField]?.averageValue,
    },
    pods: pods && {
      metricName: pods.metric.name,
      [`${valueField}AverageValue`]: pods[valueField]?.averageValue ?? ZERO_QUANTITY,
      selector: pods.metric.selector,
    },
    resource: resource && toV1ResourceSource(resource),
    containerResource: containerResource && toV1ResourceSource(containerResource),
    external: external && {
      metricName: external.metric.name,
      metricSelector: external.metric.selector,
      [`${valueField}Value`]: external[valueField]?.value ?? (valueField === 'current' ? ZERO_QUANTITY : undefined),
      [`${valueField}AverageValue`]: external[valueField]?.averageValue,
    },
  })
}

export function convertHpaMetricToV2(metric: HpaMetricV1, valueField: ValueField): HpaMetricV2 {
  const { type, object, pods, resource, containerResource, external } = metric
  return dropUndefined({
    type,
    object: object && {
      describedObject: object['target'],
      ...toMetricIdentifier(object, 'selector'),
      [valueField]: toMetricValues(valueField, {
        value: object[`${valueField}Value`],
        averageValue: object['averageValue'],
      }),
    },
    pods: pods && {
      ...toMetricIdentifier(pods, 'selector'),
      [valueField]: toMetricValues(valueField, { averageValue: pods[`${valueField}AverageValue`] }),
    },
    resource: resource && toV2ResourceSource(resource, valueField),
    containerResource: containerResource && toV2ResourceSource(containerResource, valueField),
    external: external && {
      ...toMetricIdentifier(external, 'metricSelector'),
      [valueField]: toMetricValues(
        valueField,
        { value: external[`${valueField}Value`], averageValue: external[`${valueField}AverageValue`] },
        true,
      ),
    },
  })
}

const toMetricIdentifier = (source: V1MetricSource, selector: string) => ({
  metric: { name: source['metricName'], selector: source[selector] },
})
const toV2ResourceSource = (source: V1MetricSource, valueField: ValueField) => ({
  name: source['name'],
  container: source['container'],
  [valueField]: toMetricValues(valueField, {
    averageValue: source[`${valueField}AverageValue`],
    averageUtilization: source[`${valueField}AverageUtilization`],
  }),
})

/**
 * Infers a target's type from the values that are set. For external metrics, `value` takes precedence over
 * `averageValue`.
 */
function toMetricValues(valueField: ValueField, values: V1MetricSource, preferValue = false): V1MetricSource {
  if (valueField === 'current') return values
  const { value, averageValue, averageUtilization } = values
  const isValue = preferValue ? value !== undefined : value !== undefined && averageValue === undefined
  return { type: averageUtilization === undefined ? (isValue ? 'Value' : 'AverageValue') : 'Utilization', ...values }
}

/** Removes undefined fields with a JSON round trip. */
const dropUndefined = <T>(value: unknown): T => JSON.parse(JSON.stringify(value)) as T
