/**
 * Validation of HorizontalPodAutoscalers (pkg/apis/autoscaling/validation): replica bounds, scale target, resource
 * metrics and scaling behavior.
 */

import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, autoscaling } from '#protocol/objects'
import { parseMilliValue } from '../../meta/quantity.ts'
import type { Features } from '../../versions/features.ts'
import { isEnabled } from '../../versions/features.ts'
import { validateDns1123Label, validatePathSegmentName } from '../common/formats.ts'
import { validateContainerResourceName } from '../core/resources.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  GoLiteral,
  validateNonNegativeFields,
} from '../field-errors.ts'
import { toGoQuantity } from '../go-values.ts'

type MetricTarget = Partial<autoscaling.MetricTarget>
interface ResourceMetricSource {
  readonly name?: string
  readonly target?: MetricTarget
}
interface CustomMetricSource {
  readonly metric?: { readonly name?: string }
  readonly target?: MetricTarget
}
type ObjectReference = Partial<autoscaling.CrossVersionObjectReference>
interface MetricSpec {
  readonly object?: CustomMetricSource & { readonly describedObject?: ObjectReference }
  readonly external?: CustomMetricSource
  readonly pods?: CustomMetricSource
  readonly type?: string
  readonly resource?: ResourceMetricSource
  readonly containerResource?: ResourceMetricSource & { readonly container?: string }
}
type ScalingRules = autoscaling.HPAScalingRules
export interface HorizontalPodAutoscaler extends ApiObject {
  readonly spec?: Partial<autoscaling.HorizontalPodAutoscalerSpec>
}

export function validateHorizontalPodAutoscaler(
  errors: ErrorList,
  { spec = {} }: HorizontalPodAutoscaler,
  features: Features,
): void {
  const { minReplicas: min, maxReplicas: max = 0, metrics = [], behavior } = spec
  const lowest = isEnabled(features, 'HPAScaleToZero') ? 0 : 1
  if (min !== undefined && min < lowest)
    errors.push(fieldInvalid('spec.minReplicas', min, `must be greater than or equal to ${lowest}`))
  if (max < 1) errors.push(fieldInvalid('spec.maxReplicas', max, 'must be greater than 0'))
  if (min !== undefined && max < min)
    errors.push(fieldInvalid('spec.maxReplicas', max, 'must be greater than or equal to `minReplicas`'))
  validateObjectReference(errors, 'spec.scaleTargetRef', spec.scaleTargetRef)
  if (isEnabled(features, 'ValidateAutoscalerApiVersions')) {
    const { apiVersion = '', kind } = spec.scaleTargetRef ?? {}
    validateApiVersion(errors, 'spec.scaleTargetRef', apiVersion)
    if (!/^[^/]+\//.test(apiVersion) && kind !== 'ReplicationController')
      errors.push(fieldInvalid('spec.scaleTargetRef.apiVersion', apiVersion, 'apiVersion must specify API group'))
    for (const [i, { object }] of metrics.entries())
      validateApiVersion(errors, `spec.metrics[${i}].object.describedObject`, object?.describedObject?.apiVersion)
  }
  for (const [i, metric] of metrics.entries()) validateMetric(errors, `spec.metrics[${i}]`, metric)
  if (min === 0 && !metrics.some(({ type }) => type === 'Object' || type === 'External')) {
    const detail = 'must specify at least one Object or External metric to support scaling to zero replicas'
    errors.push(fieldForbidden('spec.metrics', detail))
  }
  for (const direction of ['scaleUp', 'scaleDown'] as const)
    validateScalingRules(errors, `spec.behavior.${direction}`, behavior?.[direction])
}

function validateApiVersion(errors: ErrorList, field: string, apiVersion = ''): void {
  if (apiVersion.split('/').length > 2)
    errors.push(fieldInvalid(`${field}.apiVersion`, apiVersion, `unexpected GroupVersion string: ${apiVersion}`))
}

function validateObjectReference(errors: ErrorList, field: string, reference: ObjectReference = {}): void {
  for (const part of ['kind', 'name'] as const) {
    const value = reference[part] ?? ''
    if (value === '') errors.push(fieldRequired(`${field}.${part}`))
    else addInvalidFieldErrors(errors, `${field}.${part}`, value, validatePathSegmentName(value))
  }
}

export const validateHorizontalPodAutoscalerStatus = (
  errors: ErrorList,
  { status = {} }: { readonly status?: Readonly<Record<string, unknown>> },
): void => validateNonNegativeFields(errors, 'status', status, ['currentReplicas', 'desiredReplicas'])

const SOURCE_FIELD_BY_METRIC_TYPE: Readonly<Record<string, string>> = {
  ContainerResource: 'containerResource',
  External: 'external',
  Object: 'object',
  Pods: 'pods',
  Resource: 'resource',
}

function validateMetric(errors: ErrorList, field: string, metric: MetricSpec): void {
  const { type = '' } = metric
  if (type === '') errors.push(fieldRequired(`${field}.type`, 'must specify a metric source type'))
  else if (getOwnProperty(SOURCE_FIELD_BY_METRIC_TYPE, type) === undefined)
    errors.push(fieldNotSupported(`${field}.type`, type, Object.keys(SOURCE_FIELD_BY_METRIC_TYPE)))
  const populatedFields = SOURCE_FIELDS.filter((name) => metric[name] !== undefined)
  if (populatedFields[0] !== undefined) validateSource(errors, `${field}.${populatedFields[0]}`, metric)
  const expectedField = getOwnProperty(SOURCE_FIELD_BY_METRIC_TYPE, type)
  if (expectedField !== undefined && !populatedFields.some((name) => name === expectedField))
    errors.push(fieldRequired(`${field}.${expectedField}`, 'must populate information for the given metric source'))
  if (populatedFields.length < 2) return
  for (const name of populatedFields.filter((candidate) => candidate !== expectedField))
    errors.push(fieldForbidden(`${field}.${name}`, 'must populate the given metric source only'))
}

const SOURCE_FIELDS = ['object', 'external', 'pods', 'resource', 'containerResource'] as const

/** Validates the first of `SOURCE_FIELDS` that the metric has. */
function validateSource(errors: ErrorList, field: string, metric: MetricSpec): void {
  const { object, external, pods, resource, containerResource } = metric
  const custom = object ?? external ?? pods
  if (custom === undefined) {
    validateResourceSource(errors, field, resource ?? containerResource ?? {})
    if (resource !== undefined) return
    const { name, container } = containerResource ?? {}
    if (name) validateContainerResourceName(errors, `${field}.name`, name, new GoLiteral(name))
    if (container) addInvalidFieldErrors(errors, `${field}.container`, container, validateDns1123Label(container))
    else errors.push(fieldRequired(`${field}.container`, 'must specify a container'))
    return
  }
  if (object !== undefined) validateObjectReference(errors, `${field}.describedObject`, object.describedObject)
  const { metric: { name = '' } = {}, target = {} } = custom
  if (name === '') errors.push(fieldRequired(`${field}.metric.name`, 'must specify a metric name'))
  else addInvalidFieldErrors(errors, `${field}.metric.name`, name, validatePathSegmentName(name))
  validateTarget(errors, `${field}.target`, target)
  const valueCount = [target.value, target.averageValue].filter((value) => value !== undefined).length
  const requireAverage = (detail: string): void =>
    void errors.push(fieldRequired(`${field}.target.averageValue`, detail))
  if (custom === pods) {
    if (target.averageValue === undefined) requireAverage('must specify a positive target averageValue')
  } else if (valueCount === 0)
    requireAverage(
      `must set either a target value ${custom === object ? 'or averageValue' : 'for metric or a per-pod target'}`,
    )
  else if (valueCount === 2 && custom === external)
    errors.push(
      fieldForbidden(`${field}.target.value`, 'may not set both a target value for metric and a per-pod target'),
    )
}

const TARGET_TYPES = ['Utilization', 'Value', 'AverageValue']

function validateTarget(errors: ErrorList, field: string, target: MetricTarget): void {
  const { type = '', averageUtilization } = target
  if (type === '') errors.push(fieldRequired(`${field}.type`, 'must specify a metric target type'))
  if (!TARGET_TYPES.includes(type))
    errors.push(fieldInvalid(`${field}.type`, type, 'must be either Utilization, Value, or AverageValue'))
  for (const name of ['value', 'averageValue'] as const) {
    const text = target[name]
    if (text !== undefined && parseMilliValue(text) <= 0)
      errors.push(fieldInvalid(`${field}.${name}`, toGoQuantity(text), 'must be positive'))
  }
  if (averageUtilization !== undefined && averageUtilization < 1)
    errors.push(fieldInvalid(`${field}.averageUtilization`, averageUtilization, 'must be greater than 0'))
}

function validateResourceSource(
  errors: ErrorList,
  field: string,
  { name = '', target = {} }: ResourceMetricSource,
): void {
  if (name === '') errors.push(fieldRequired(`${field}.name`, 'must specify a resource name'))
  const childPath = `${field}.target`
  const { averageUtilization, averageValue } = target
  validateTarget(errors, childPath, target)
  if (averageUtilization === undefined && averageValue === undefined)
    errors.push(
      fieldRequired(`${childPath}.averageUtilization`, 'must set either a target raw value or a target utilization'),
    )
  if (averageUtilization !== undefined && averageValue !== undefined)
    errors.push(
      fieldForbidden(`${childPath}.averageValue`, 'may not set both a target raw value and a target utilization'),
    )
}

const MAX_STABILIZATION_WINDOW_SECONDS = 3_600
const MAX_PERIOD_SECONDS = 1_800

function validateScalingRules(errors: ErrorList, field: string, rules: ScalingRules | undefined): void {
  if (rules === undefined) return
  const { stabilizationWindowSeconds: window = 0, selectPolicy, policies = [], tolerance } = rules
  const childPath = `${field}.stabilizationWindowSeconds`
  if (window < 0) errors.push(fieldInvalid(childPath, window, 'must be greater than or equal to zero'))
  if (window > MAX_STABILIZATION_WINDOW_SECONDS)
    errors.push(fieldInvalid(childPath, window, `must be less than or equal to ${MAX_STABILIZATION_WINDOW_SECONDS}`))
  if (selectPolicy !== undefined && !['Disabled', 'Max', 'Min'].includes(selectPolicy))
    errors.push(fieldNotSupported(`${field}.selectPolicy`, selectPolicy, ['Disabled', 'Max', 'Min']))
  if (tolerance !== undefined && parseMilliValue(tolerance) < 0)
    errors.push(fieldInvalid(`${field}.tolerance`, tolerance, 'must be greater than or equal to 0'))
  if (policies.length === 0) errors.push(fieldRequired(`${field}.policies`, 'must specify at least one Policy'))
  for (const [i, { type = '', value = 0, periodSeconds = 0 }] of policies.entries()) {
    const policyPath = `${field}.policies[${i}]`
    if (type !== 'Percent' && type !== 'Pods')
      errors.push(fieldNotSupported(`${policyPath}.type`, type, ['Percent', 'Pods']))
    if (value <= 0) errors.push(fieldInvalid(`${policyPath}.value`, value, 'must be greater than zero'))
    if (periodSeconds <= 0)
      errors.push(fieldInvalid(`${policyPath}.periodSeconds`, periodSeconds, 'must be greater than zero'))
    if (periodSeconds > MAX_PERIOD_SECONDS)
      errors.push(
        fieldInvalid(
          `${policyPath}.periodSeconds`,
          periodSeconds,
          `must be less than or equal to ${MAX_PERIOD_SECONDS}`,
        ),
      )
  }
}
