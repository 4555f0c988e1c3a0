/** A rejected creation or renewal of a Lease is retried many times, between the rows of everything else. */
import { isAboutLease, isIntervention } from './subjects.ts'
import type { SequenceEvent } from './types.ts'
import { formatSpan } from './waits.ts'

/** Replaces the retries that are rejected for the same reason by a count, until the next command or fault. */
export function countRetries(events: readonly SequenceEvent[]): SequenceEvent[] {
  const attempts = new Map<string, SequenceEvent[]>()
  /** A request and its rejection have the same ID. */
  const attemptsById = new Map<number, SequenceEvent[]>()
  for (const event of events) {
    if (isIntervention(event)) attempts.clear()
    if (event.topic !== 'rejection' || !(event.verb === 'create' || isAboutLease(event))) continue
    const signature = [event.component, event.key, event.label, event.reason].join()
    const series = attempts.get(signature) ?? []
    series.push(event)
    attempts.set(signature, series)
    attemptsById.set(event.id, series)
  }
  return events.flatMap((event) => {
    const series = attemptsById.get(event.id) ?? [event]
    if (series[0]?.id !== event.id) return []
    if (series.length === 1 || event.topic !== 'request') return event
    const span = formatSpan((series.at(-1) ?? event).atMs - event.atMs)
    return { ...event, detail: `${series.length} attempts in the next ${span}, all rejected` }
  })
}
