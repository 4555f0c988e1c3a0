/** Builds core/v1 Event objects, either with a source and count or in events.k8s.io style with an action and series. */
import { formatRfc3339, formatRfc3339Micro } from '#base/time/time'
import type { EventRecorderInput } from '#protocol/cache'
import type { CorrelatedEvent } from './event-correlator.ts'

type EventReporter = Pick<EventRecorderInput, 'component' | 'host' | 'instance'>

export function buildEventObject(event: CorrelatedEvent, reporter: EventReporter): object {
  const { occurrence, name } = event
  const { involvedObject, reason, message, kind, action } = occurrence
  return {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name, namespace: involvedObject.namespace ?? 'default' },
    involvedObject,
    reason,
    message,
    type: kind,
    reportingComponent: reporter.component,
    ...(action === undefined ? buildLegacyFields(event, reporter) : buildActionFields(event, reporter)),
  }
}

const buildLegacyFields = ({ firstAt, at, count }: CorrelatedEvent, { component, host }: EventReporter) => ({
  source: host === undefined ? { component } : { component, host },
  firstTimestamp: formatRfc3339(firstAt),
  lastTimestamp: formatRfc3339(at),
  count,
  eventTime: null,
  reportingInstance: host ?? '',
})

/** An events.k8s.io Event has a single `eventTime`, and a reporting instance instead of a source. */
const buildActionFields = (
  { occurrence: { action, related }, firstAt }: CorrelatedEvent,
  { instance = '' }: EventReporter,
) => ({
  source: {},
  firstTimestamp: null,
  lastTimestamp: null,
  eventTime: formatRfc3339Micro(firstAt),
  action,
  ...(related === undefined ? {} : { related }),
  reportingInstance: instance,
})

/** Builds the patch that records another occurrence of an existing Event. */
export const buildEventCountPatch = ({ occurrence, count, at }: CorrelatedEvent): object =>
  occurrence.action === undefined
    ? { count, lastTimestamp: formatRfc3339(at), message: occurrence.message }
    : { series: { count, lastObservedTime: formatRfc3339Micro(at) } }
