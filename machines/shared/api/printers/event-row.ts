/** Table rows for core/v1 and events.k8s.io/v1 Events. */
import type { Event as EventsV1Event } from 'kubernetes-types/events/v1.js'
import type { Event } from '#protocol/objects'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

/** The Event fields that have different names in events.k8s.io/v1. */
type EventsV1Fields = Omit<EventsV1Event, keyof Event>

export function printEvent(event: Event & EventsV1Fields, now: number): readonly TableCell[] {
  const regarding = event.involvedObject ?? event.regarding ?? {}
  const source = event.source ?? event.deprecatedSource ?? {}
  const { firstSeen, lastSeen } = formatSeenTimes(event, now)
  const count = event.series?.count ?? (event.count || event.deprecatedCount || 1)
  const kind = (regarding.kind ?? '').toLowerCase()
  const component = source.component || event.reportingComponent || event.reportingController || ''
  const instance = source.host || event.reportingInstance || ''
  return [
    lastSeen,
    event.type ?? '',
    event.reason ?? '',
    regarding.name ? `${kind}/${regarding.name}` : kind,
    regarding.fieldPath ?? '',
    instance === '' ? component : `${component}, ${instance}`,
    (event.message ?? event.note ?? '').trim(),
    firstSeen,
    count,
    event.metadata.name,
  ]
}

function formatSeenTimes(
  event: Event & EventsV1Fields,
  now: number,
): { readonly firstSeen: string; readonly lastSeen: string } {
  const first = (event.firstTimestamp ?? event.deprecatedFirstTimestamp ?? event.eventTime) as string | undefined
  const last = (event.lastTimestamp ?? event.deprecatedLastTimestamp ?? first) as string | undefined
  const observed = event.series === undefined ? last : (event.series.lastObservedTime as string | undefined)
  return { firstSeen: formatAge(first, now), lastSeen: formatAge(observed, now) }
}
