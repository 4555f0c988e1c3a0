/**
 * Keeps a recurring failure from filling a sequence diagram. For example, a ReplicaSet's creations that a quota rejects
 * again and again are drawn once, with a remark such as "12 attempts in the next 40s, all rejected".
 */
import { CLOUD_READS } from '../../recording/cloud-calls.ts'
import { isAboutLease, isIntervention } from './subjects.ts'
import type { SequenceEvent } from './types.ts'
import { formatSpan } from './waits.ts'

const READ_VERBS = new Set(['get', 'list', 'watch', ...CLOUD_READS.map((call) => `call ${call}`)])

const isRetriedWrite = (event: SequenceEvent): boolean =>
  event.topic === 'rejection' && (event.verb === 'create' || isAboutLease(event))

/** Whether an event is a warning or a failed read. Neither has a row for its request. */
const isRecurringNote = ({ topic, isLostRequest, verb = '' }: SequenceEvent): boolean =>
  topic === 'warning' || (isLostRequest === true && READ_VERBS.has(verb))

/** Replaces the retries that fail for the same reason by a count, until the next command or fault. */
export function countRetries(events: readonly SequenceEvent[]): SequenceEvent[] {
  const attempts = new Map<string, SequenceEvent[]>()
  /** A request and its rejection have the same ID. */
  const attemptsById = new Map<number, SequenceEvent[]>()
  for (const event of events) {
    if (isIntervention(event)) attempts.clear()
    if (!isRetriedWrite(event) && !isRecurringNote(event)) continue
    const signature = [
      event.component,
      isRecurringNote(event) && event.host,
      event.key,
      event.label,
      event.reason,
    ].join()
    const series = attempts.get(signature) ?? []
    series.push(event)
    attempts.set(signature, series)
    attemptsById.set(event.id, series)
  }
  return events.flatMap((event) => {
    const series = attemptsById.get(event.id) ?? [event]
    if (series[0]?.id !== event.id) return []
    if (series.length === 1 || event.topic === 'rejection') return event
    const span = formatSpan((series.at(-1) ?? event).atMs - event.atMs)
    if (isRecurringNote(event)) return { ...event, detail: `${series.length} times in ${span}` }
    return { ...event, detail: `${series.length} attempts in the next ${span}, all rejected` }
  })
}
