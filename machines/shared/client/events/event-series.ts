/**
 * Correlates Events that have an action, such as the scheduler's. Repeats form a series on the first Event, regardless
 * of their message (k8s.io/client-go/tools/events/event_broadcaster.go).
 */

import { getMonotonicTime, type HostClock } from '#actor-model/contract'
import type { RecordEventMessage } from '#protocol/cache'
import { getLruEntry } from '../util/lru-cache.ts'
import {
  type CorrelatedEvent,
  type EventCorrelator,
  type EventLogEntry,
  updateEventCorrelatorState,
} from './event-correlator.ts'

/** A series ends after this long without an occurrence (`finishTime`). */
export const EVENT_SERIES_FINISH_MS = 360_000
/** How often the count of an ongoing series is written (`refreshTime`). */
export const EVENT_SERIES_REFRESH_MS = 1_800_000

/** Returns the updated correlator and the Event to write, which is undefined if the occurrence is only counted. */
export function correlateEventSeries(
  correlator: EventCorrelator,
  occurrence: RecordEventMessage,
  name: () => string,
  clock: HostClock,
): readonly [EventCorrelator, CorrelatedEvent | undefined] {
  const at = getMonotonicTime(clock)
  const { involvedObject, kind, reason, action = '' } = occurrence
  const key = [involvedObject.uid ?? involvedObject.name, kind, reason, action].join('|')
  const previous = getLruEntry(correlator.eventLog, key)
  const continuesSeries =
    previous !== undefined && at - (previous.lastAt ?? previous.firstAt - clock.skewMs) <= EVENT_SERIES_FINISH_MS
  const entry = continuesSeries
    ? extendSeries(previous, at)
    : { name: name(), count: 1, firstAt: clock.at, lastAt: at, lastWrittenAt: at }
  const next = updateEventCorrelatorState(correlator, key, entry)
  if (entry.lastWrittenAt !== at) return [next, undefined]
  return [next, { occurrence, key, repeated: continuesSeries, at: clock.at, ...entry }]
}

/** The second occurrence is written immediately, later ones every 30 minutes. */
function extendSeries({ lastWrittenAt = 0, ...previous }: EventLogEntry, at: number): EventLogEntry {
  const shouldWrite = previous.count === 1 || at - lastWrittenAt >= EVENT_SERIES_REFRESH_MS
  return { ...previous, count: previous.count + 1, lastAt: at, lastWrittenAt: shouldWrite ? at : lastWrittenAt }
}
