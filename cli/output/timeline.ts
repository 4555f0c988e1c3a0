/** Formats the timeline of a run for the terminal, and shortens it. */

import { groupBy } from '#actor-model/base/collections'
import { formatRoundedDuration, formatSimulatedTime, isLongDuration } from '#actor-model/options/duration'
import type { TimelineEntry } from '#runtime/inspection/recording/timeline'
import { toSingleLine } from './filter.ts'
import { colorize, pluralize, printLine } from './terminal.ts'

const COLOURS = {
  command: 'cyan',
  fault: 'red',
  event: 'reset',
  warning: 'yellow',
  node: 'magenta',
  skip: 'dim',
} as const

const formatTime = (atMs: number): string => formatSimulatedTime(atMs).padStart(isLongDuration(atMs) ? 16 : 10)

export const formatTimelineEntry = ({ at, source, text, kind }: TimelineEntry): string =>
  `${colorize('dim', formatTime(at))}  ${colorize('bold', toSingleLine(source).padEnd(30))}  ${colorize(COLOURS[kind], toSingleLine(text))}`

/** Whether an entry is a command or a fault, as opposed to something that the cluster has done. */
export const isAction = ({ event, kind }: TimelineEntry): boolean => event === undefined && kind !== 'skip'

/**
 * Which Events share a line. `'repeated'` means the same Event about the same object, as in `kubectl describe`.
 * `'similar'` also means the same step of other objects, such as the scheduling of each pod.
 */
export type Folding = 'repeated' | 'similar'

function getFoldingKey({ event, kind, source, text }: TimelineEntry, folding: Folding): string {
  if (event === undefined || folding === 'repeated') return `${source} ${text}`
  // The message of a warning says what is wrong, so only the object's name may differ.
  return kind === 'warning' ? text.replaceAll(event.name, '') : `${event.kind} ${event.reason}`
}

/** Shows each group of Events as its first Event with a count. Events are never folded across a command or a fault. */
export function foldEvents(entries: readonly TimelineEntry[], folding: Folding): TimelineEntry[] {
  let actionCount = 0
  const groups = groupBy(entries, (entry) => {
    if (isAction(entry)) actionCount++
    return entry.event === undefined ? entry : `${actionCount} ${getFoldingKey(entry, folding)}`
  })
  return groups.map(([first, ...others]) => {
    const last = others.at(-1)
    if (last === undefined) return first
    const isRepeated = others.every(({ text }) => text === first.text)
    const count = isRepeated
      ? `x${others.length + 1} over ${formatRoundedDuration(last.at - first.at)}`
      : `and ${others.length} similar`
    return { ...first, text: `${first.text} (${count})` }
  })
}

export function printTimeline(entries: readonly TimelineEntry[], folding: Folding): void {
  for (const entry of foldEvents(entries, folding)) printLine(formatTimelineEntry(entry))
}

/**
 * Replaces the Events of a test's set-up with one line. The set-up ends with the first fault, or with the first command
 * after a container has started. A run without such an action is returned whole, because it has nothing else to show.
 */
export function omitSetUpEvents(entries: readonly TimelineEntry[]): readonly TimelineEntry[] {
  const firstStart = entries.findIndex(({ event }) => event?.reason === 'Started')
  const end = entries.findIndex(
    (entry, index) => entry.kind === 'fault' || (isAction(entry) && firstStart >= 0 && index > firstStart),
  )
  const setUp = entries.slice(0, Math.max(end, 0))
  const events = setUp.filter(({ event }) => event !== undefined)
  const last = setUp.at(-1)
  if (last === undefined || events.length === 0) return entries
  const text = `left out ${pluralize(events.length, 'Event')}; to see them, add --verbose`
  return [...setUp.filter(isAction), { at: last.at, source: 'set-up', text, kind: 'skip' }, ...entries.slice(end)]
}
