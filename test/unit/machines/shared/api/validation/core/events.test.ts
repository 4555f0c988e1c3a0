import { expect, test } from 'vitest'
import { validateCoreEvent, validateEventsV1Event, validateEventsV1EventUpdate } from '#api/validation/core/events'
import { collectValidationErrors } from '../collect-errors.ts'

const event = (rest: object) =>
  ({ metadata: { name: 'e', namespace: 'default' }, involvedObject: { namespace: 'default' }, ...rest }) as never
const requiredFields = {
  eventTime: '2026-01-01T00:00:00.500000Z',
  reportingComponent: 'a.b/c',
  reportingInstance: 'i',
  action: 'a',
  reason: 'r',
  type: 'Normal',
}
const validateCore = (rest: object) => collectValidationErrors((errors) => validateCoreEvent(errors, event(rest)))
const validateStrict = (rest: object) => collectValidationErrors((errors) => validateEventsV1Event(errors, event(rest)))

test('an Event must be in the namespace of its involved object', () => {
  expect(validateCore({})).toEqual([])
  expect(validateCore({ involvedObject: {} })).toEqual([])
  expect(validateCore({ involvedObject: { namespace: 'elsewhere' } })).toEqual([
    'involvedObject.namespace: Invalid value: "elsewhere": does not match event.namespace',
  ])
  expect(validateCore({ metadata: { namespace: 'x' }, involvedObject: {} })).toHaveLength(1)
})
test('an Event with eventTime requires the reporting fields', () => {
  expect(validateCore(requiredFields)).toEqual([])
  expect(validateCore({ eventTime: requiredFields.eventTime, message: 'x'.repeat(1_025) })).toHaveLength(7)
})
test('errors name the reporting field of the requested API group', () => {
  expect(validateCore({ ...requiredFields, reportingComponent: '' })).toContain('reportingComponent: Required value')
  expect(validateStrict({ ...requiredFields, reportingComponent: '' })).toContain('reportingController: Required value')
})
test('events.k8s.io/v1 validates new Events strictly', () => {
  expect(validateStrict(requiredFields)).toEqual([])
  expect(validateStrict({ type: 'Weird', count: 1, source: { host: 'h' }, series: { count: 1 } })).toEqual([
    'series.count: Invalid value: "": should be at least 2',
    'series.lastObservedTime: Required value',
    'eventTime: Required value',
    'type: Invalid value: "": has invalid value: Weird',
    'count: Invalid value: "": needs to be unset',
    'source: Invalid value: "": needs to be unset',
  ])
  expect(validateStrict({ ...requiredFields, metadata: { name: 'A b', namespace: 'default' } })[0]).toMatch(
    /^metadata.name: Invalid/,
  )
})
test('an events.k8s.io/v1 update may change only the series', () => {
  const validateUpdate = (overrides: object) => {
    const versioned = { metadata: { name: 'e', namespace: 'default', resourceVersion: '1' }, ...requiredFields }
    return collectValidationErrors((errors) =>
      validateEventsV1EventUpdate(errors, event({ ...versioned, ...overrides }), event(versioned)),
    )
  }
  expect(validateUpdate({ series: { count: 2, lastObservedTime: requiredFields.eventTime } })).toEqual([])
  expect(validateUpdate({ series: { count: 1, lastObservedTime: requiredFields.eventTime } })).toHaveLength(1)
  expect(validateUpdate({ message: 'm', involvedObject: { kind: 'Pod', namespace: 'default' } })).toEqual([
    'involvedObject: Invalid value: core.ObjectReference{Kind:"Pod", Namespace:"default", Name:"", UID:"", APIVersion:"", ResourceVersion:"", FieldPath:""}: field is immutable',
    'message: Invalid value: "m": field is immutable',
  ])
  expect(validateUpdate({ eventTime: '2026-01-01T00:00:01.250000Z', lastTimestamp: '2026-01-01T00:00:00Z' })).toEqual([
    'lastTimestamp: Invalid value: 2026-01-01 00:00:00 +0000 UTC: field is immutable',
    'eventTime: Invalid value: 2026-01-01 00:00:01.25 +0000 UTC: field is immutable',
  ])
})
