/** The texts around the rows of a sequence diagram, which all formats share: times, headings, the caption and the key. */

import { formatElapsedTime, formatSimulatedTime } from '#actor-model/options/duration'
import { formatNameKey } from '../name-key.ts'
import type { SequenceDiagram, SequenceMessage } from '../sequence.ts'

/** Formats the time of a row: exactly if it is that of the run, and rounded if it counts from `originMs`. */
export function formatRowTime({ atMs, kind }: SequenceMessage, originMs: number | undefined): string {
  if (kind === 'wait' || kind === 'note') return ''
  if (originMs === undefined) return formatSimulatedTime(atMs)
  const tenths = Math.round((atMs - originMs) / 100)
  return tenths < 600 ? `${tenths / 10}s` : formatElapsedTime(Math.round(tenths / 10) * 1_000)
}

export const getLaneTitle = ({ laneTitles = {} }: SequenceDiagram, lane: string): string =>
  (Object.hasOwn(laneTitles, lane) && laneTitles[lane]) || lane

/** Lists the groups that have a lane in the diagram, each with its first and its last lane. */
export const listGroupSpans = ({ groups = [], lanes }: SequenceDiagram) =>
  groups.flatMap((group) => {
    const first = lanes.find((lane) => group.lanes.includes(lane))
    const last = lanes.findLast((lane) => group.lanes.includes(lane))
    return first === undefined || last === undefined ? [] : [{ title: group.title, first, last }]
  })

/** Lists the paragraphs below the picture. The key explains only the short names that lanes and rows use. */
export function listFootnotes(diagram: SequenceDiagram): string[] {
  const { lanes, messages, omitted, caption = '', names = [] } = diagram
  const titles = lanes.map((lane) => getLaneTitle(diagram, lane))
  const labels = messages.map(({ label, sublabel = '' }) => `${label} ${sublabel}`)
  const limit = omitted > 0 ? `${omitted} more rows; choose an object or a shorter time range` : ''
  return [limit, caption, formatNameKey(names, [...titles, ...labels])].filter(Boolean)
}
