/** The texts around the rows of a sequence diagram, which all formats share: times, headings, the caption and the key. */
import { formatElapsedTime, formatVirtualTime } from '../../base/options/duration.ts'
import type { SequenceDiagram, SequenceMessage } from '../sequence.ts'

/** Formats the time of a row: exactly if it is that of the run, and rounded if it counts from `originMs`. */
export function formatRowTime({ atMs, kind }: SequenceMessage, originMs: number | undefined): string {
  if (kind === 'wait' || kind === 'note') return ''
  if (originMs === undefined) return formatVirtualTime(atMs)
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

const padNumbers = (name: string): string => name.replaceAll(/\d+/g, (digits) => digits.padStart(6, '0'))

/** Lists the paragraphs below the picture. The key explains only the short names that its rows use. */
export function listFootnotes({ messages, omitted, caption = '', names = [] }: SequenceDiagram): string[] {
  const words = new Set(messages.flatMap(({ label, sublabel = '' }) => `${label} ${sublabel}`.match(/[\w.-]*\w/g)))
  const key = names
    .filter(({ short, full }) => short !== full && words.has(short))
    .sort((a, b) => (padNumbers(a.short) < padNumbers(b.short) ? -1 : 1))
    .map(({ short, full }) => `${short}=${full}`)
  const limit = omitted > 0 ? `${omitted} more rows; choose an object or a shorter time range` : ''
  return [limit, caption, key.join(', ')].filter(Boolean)
}
