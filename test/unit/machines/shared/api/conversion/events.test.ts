import { expect, test } from 'vitest'
import { convertEventToCore, convertEventToEventsV1, toCoreEventFieldPath } from '#api/conversion/events'

const core = {
  apiVersion: 'v1',
  kind: 'Event',
  metadata: { name: 'e' },
  involvedObject: { kind: 'Pod', name: 'p' },
  reason: 'R',
  message: 'm',
  source: { component: 'c' },
  firstTimestamp: '2026-01-01T00:00:00Z',
  lastTimestamp: null,
  count: 3,
  eventTime: null,
  reportingComponent: '',
  reportingInstance: '',
}

test('renames Event fields for events.k8s.io/v1', () => {
  expect(convertEventToEventsV1(core)).toEqual({
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name: 'e' },
    regarding: { kind: 'Pod', name: 'p' },
    reason: 'R',
    note: 'm',
    deprecatedSource: { component: 'c' },
    deprecatedFirstTimestamp: '2026-01-01T00:00:00Z',
    deprecatedLastTimestamp: null,
    deprecatedCount: 3,
    eventTime: null,
  })
})
test('converting back to core/v1 restores all fields except empty strings', () => {
  const { reportingComponent: _, reportingInstance: __, ...nonEmptyFields } = core
  expect(convertEventToCore(convertEventToEventsV1(core) as never)).toEqual(nonEmptyFields)
})
test('translates field selector paths to core/v1', () => {
  expect(['regarding.name', 'reportingController', 'reason'].map(toCoreEventFieldPath)).toEqual([
    'involvedObject.name',
    'reportingComponent',
    'reason',
  ])
})
