/**
 * Validation of Events in their storage form (pkg/apis/core/validation/events.go). Writes through events.k8s.io/v1 are
 * validated more strictly than writes through core/v1.
 */

import { deepEqual } from '#base/collections/equality'
import type { Event } from '#protocol/objects'
import { validateDns1123Subdomain, validateQualifiedName } from '../common/formats.ts'
import { validateObjectMeta, validateObjectMetaUpdate } from '../common/metadata.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  type FieldError,
  fieldInvalid,
  fieldRequired,
  GoLiteral,
} from '../field-errors.ts'

const NAMESPACE_MISMATCH_MESSAGE = 'does not match event.namespace'
const MAX_FIELD_LENGTHS: Readonly<Record<string, number>> = {
  reportingInstance: 128,
  action: 128,
  reason: 128,
  message: 1_024,
}

/** Validates a core/v1 Event, which must be in the namespace of its involved object. ObjectMeta is not validated. */
export const validateCoreEvent = (errors: ErrorList, event: Event): void =>
  legacyValidateEvent(errors, event, 'reportingComponent')

/** @param reporterField The name of the reporting controller field in the requested API group. */
function legacyValidateEvent(errors: ErrorList, event: Event, reporterField: string): void {
  const namespace = event.metadata.namespace ?? ''
  const involvedNamespace = event.involvedObject?.namespace ?? ''
  const hasEventTime = event.eventTime !== undefined && event.eventTime !== null
  if (involvedNamespace === '') {
    const isAllowedNamespace =
      namespace === '' || namespace === 'default' || (hasEventTime && namespace === 'kube-system')
    if (!isAllowedNamespace)
      errors.push(fieldInvalid('involvedObject.namespace', involvedNamespace, NAMESPACE_MISMATCH_MESSAGE))
  } else if (!hasEventTime && involvedNamespace !== namespace)
    errors.push(fieldInvalid('involvedObject.namespace', involvedNamespace, NAMESPACE_MISMATCH_MESSAGE))
  if (hasEventTime) validateReportingFields(errors, event, reporterField)
  addInvalidFieldErrors(errors, 'namespace', namespace, validateDns1123Subdomain(namespace))
}

function validateReportingFields(errors: ErrorList, event: Event, reporterField: string): void {
  const component = event.reportingComponent ?? ''
  if (component === '') errors.push(fieldRequired(reporterField))
  addInvalidFieldErrors(errors, reporterField, component, validateQualifiedName(component))
  const stringFields = event as unknown as Readonly<Record<string, string | undefined>>
  for (const field of ['reportingInstance', 'action', 'reason', 'message']) {
    const text = stringFields[field] ?? ''
    if (text === '' && field !== 'message') errors.push(fieldRequired(field))
    const maxLength = MAX_FIELD_LENGTHS[field] as number
    if (text.length > maxLength) errors.push(fieldInvalid(field, '', `can have at most ${maxLength} characters`))
  }
}

/** Ports `ValidateEventCreate` for events.k8s.io/v1. */
export function validateEventsV1Event(errors: ErrorList, event: Event): void {
  const { metadata, eventTime, type, source } = event
  legacyValidateEvent(errors, event, 'reportingController')
  validateObjectMeta(errors, metadata, { namespaced: true, name: validateDns1123Subdomain, standardFinalizers: true })
  validateSeries(errors, event)
  if (!eventTime) errors.push(fieldRequired('eventTime'))
  if (type !== 'Normal' && type !== 'Warning') errors.push(fieldInvalid('type', '', `has invalid value: ${type ?? ''}`))
  for (const field of ['firstTimestamp', 'lastTimestamp', 'count'] as const)
    if (event[field]) errors.push(mustBeUnsetError(field))
  if (source?.component || source?.host) errors.push(mustBeUnsetError('source'))
}
const mustBeUnsetError = (field: string): FieldError => fieldInvalid(field, '', 'needs to be unset')

function validateSeries(errors: ErrorList, { series }: Event): void {
  if (!series) return
  if ((series.count ?? 0) < 2) errors.push(fieldInvalid('series.count', '', 'should be at least 2'))
  if (!series.lastObservedTime) errors.push(fieldRequired('series.lastObservedTime'))
}

/** Ports `ValidateEventUpdate` for events.k8s.io/v1: only `series` and metadata may change. */
export function validateEventsV1EventUpdate(errors: ErrorList, next: Event, previous: Event): void {
  legacyValidateEvent(errors, next, 'reportingController')
  validateObjectMetaUpdate(errors, next, previous, true)
  if (!deepEqual(next.series ?? null, previous.series ?? null)) validateSeries(errors, next)
  for (const [field, format, name = field] of IMMUTABLE_FIELDS) {
    if (!deepEqual(next[field] || null, previous[field] || null))
      errors.push(fieldInvalid(name, format(next[field]), FIELD_IMMUTABLE_MESSAGE))
  }
}

type ValueFormatter = (value: unknown) => unknown
const formatString: ValueFormatter = (value) => value ?? ''
const formatNumber: ValueFormatter = (value) => value ?? 0
/** Formats a timestamp as Go does. A missing timestamp is Go's zero time. */
const formatTime: ValueFormatter = (value) => {
  const [, day, time, fraction = ''] = /^(.{10})T(.{8})(\.\d+)?/.exec(String(value ?? '')) ?? [
    '',
    '0001-01-01',
    '00:00:00',
  ]
  return new GoLiteral(`${day} ${time}${fraction.replace(/\.?0+$/, '')} +0000 UTC`)
}
const createStructFormatter =
  (type: string, fields: readonly string[]): ValueFormatter =>
  (value) => {
    if (value === undefined || value === null) return undefined
    const record = value as Readonly<Record<string, string | undefined>>
    const formattedFields = fields.map((field) => `${toGoFieldName(field)}:${JSON.stringify(record[field] ?? '')}`)
    return new GoLiteral(`core.${type}{${formattedFields.join(', ')}}`)
  }
const toGoFieldName = (field: string): string =>
  field === 'uid'
    ? 'UID'
    : field === 'apiVersion'
      ? 'APIVersion'
      : field.replace(/^./, (letter) => letter.toUpperCase())
const formatObjectReference = createStructFormatter('ObjectReference', [
  'kind',
  'namespace',
  'name',
  'uid',
  'apiVersion',
  'resourceVersion',
  'fieldPath',
])

const IMMUTABLE_FIELDS: readonly (readonly [field: keyof Event, format: ValueFormatter, name?: string])[] = [
  ['involvedObject', formatObjectReference],
  ['reason', formatString],
  ['message', formatString],
  ['source', createStructFormatter('EventSource', ['component', 'host'])],
  ['firstTimestamp', formatTime],
  ['lastTimestamp', formatTime],
  ['count', formatNumber],
  ['reason', formatString],
  ['type', formatString],
  ['eventTime', formatTime],
  ['action', formatString],
  ['related', formatObjectReference],
  ['reportingComponent', formatString, 'reportingController'],
  ['reportingInstance', formatString],
]
