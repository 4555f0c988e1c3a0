import { expect, test } from 'vitest'
import { buildEventCountPatch, buildEventObject } from '#client/events/event-object'

const involvedObject = { apiVersion: 'v1', kind: 'Pod', name: 'p', namespace: 'shop' }
const occurrence = { type: 'event.record', involvedObject, kind: 'Normal', reason: 'R', message: 'm' } as const
const event = { occurrence, key: 'k', name: 'p.1', count: 2, firstAt: 0, at: 1_000, repeated: false }
const scheduled = { ...event, occurrence: { ...occurrence, action: 'Binding' } }

test('a core Event has a source, first and last timestamps, and a count', () => {
  expect(buildEventObject(event, { component: 'kubelet', host: 'n' })).toMatchObject({
    metadata: { name: 'p.1', namespace: 'shop' },
    source: { component: 'kubelet', host: 'n' },
    firstTimestamp: '1970-01-01T00:00:00Z',
    lastTimestamp: '1970-01-01T00:00:01Z',
    count: 2,
    eventTime: null,
    reportingInstance: 'n',
  })
  expect(buildEventCountPatch(event)).toEqual({ count: 2, lastTimestamp: '1970-01-01T00:00:01Z', message: 'm' })
})

test('an Event with an action has a reporting instance, an eventTime and a series', () => {
  expect(buildEventObject(scheduled, { component: 'default-scheduler', instance: 'i' })).toMatchObject({
    source: {},
    lastTimestamp: null,
    eventTime: '1970-01-01T00:00:00.000000Z',
    action: 'Binding',
    reportingComponent: 'default-scheduler',
    reportingInstance: 'i',
  })
  expect(buildEventCountPatch(scheduled)).toEqual({
    series: { count: 2, lastObservedTime: '1970-01-01T00:00:01.000000Z' },
  })
})
