/** Renders a sequence diagram as Mermaid text. */
import { escapeMermaid } from '../escape.ts'
import { isBanner, type SequenceDiagram, type SequenceMessage } from '../sequence.ts'
import { wrapText } from '../text.ts'
import { formatRowTime, getLaneTitle, listFootnotes, listGroupSpans } from './annotations.ts'

/** Mermaid moves lanes apart until every label fits between them, so long labels are wrapped. */
const MAX_LABEL_PX = 360
/** Mermaid does not widen a note over several lanes, each of which is at least this wide in our smaller font. */
const BANNER_PX_PER_LANE = 120

const escapeText = (text: string): string => escapeMermaid(text, 'sequence')
const formatText = (text: string, widthPx: number): string => wrapText(text, widthPx).map(escapeText).join('<br/>')

export function renderSequenceMermaid(diagram: SequenceDiagram): string {
  const { lanes, messages, originMs } = diagram
  const ids = new Map(lanes.map((lane, index) => [lane, `p${index}`]))
  const groups = listGroupSpans(diagram)
  const formatLane = (lane: string): string[] => [
    ...groups.filter(({ first }) => first === lane).map(({ title }) => `box transparent ${escapeText(title)}`),
    `participant ${ids.get(lane)} as ${escapeText(getLaneTitle(diagram, lane))}`,
    ...groups.filter(({ last }) => last === lane).map(() => 'end'),
  ]
  const formatBanner = (paragraphs: readonly string[]): string => {
    const widthPx = Math.max(MAX_LABEL_PX, lanes.length * BANNER_PX_PER_LANE)
    const text = paragraphs.map((paragraph) => formatText(paragraph, widthPx)).join('<br/>')
    return `Note over p0,p${Math.max(0, lanes.length - 1)}: ${text}`
  }
  const formatRow = (row: SequenceMessage): string[] => {
    // Mermaid has no column for times, so a row begins with either its number or its time.
    const time = row.kind === 'fold' ? '' : formatRowTime(row, originMs)
    const prefix = row.number === undefined ? time : `${row.number}.`
    const text = [prefix, row.label, row.sublabel && `(${row.sublabel})`].filter(Boolean).join(' ')
    if (isBanner(row)) return [formatBanner([text])]
    const receiver = ids.get(row.to)
    const arrow = row.kind === 'watch' ? '-->>' : '->>'
    const ends = row.from === row.to ? `Note over ${receiver}` : `${ids.get(row.from)}${arrow}${receiver}`
    const line = `${ends}: ${formatText(text, MAX_LABEL_PX)}`
    return row.storedIn === undefined ? [line] : [line, `${receiver}->>${ids.get(row.storedIn)}: store`]
  }
  const lines = [...lanes.flatMap(formatLane), ...messages.flatMap(formatRow)]
  const footnotes = listFootnotes(diagram)
  if (footnotes.length > 0) lines.push(formatBanner(footnotes))
  return `sequenceDiagram\n${lines.map((line) => `  ${line}\n`).join('')}`
}
