/** Renders messages between named lanes as a sequence diagram. */
import { type DiagramTheme, renderArrow, renderRect, renderSvgDocument, renderText } from './svg.ts'
import { LINE_HEIGHT_PX, measureText } from './text.ts'

export interface SequenceMessage {
  /** Identifies the message to the caller; the SVG has it as `data-step`. */
  readonly step: number
  /** The virtual time of delivery. */
  readonly atMs: number
  readonly from: string
  /** If this equals `from`, the label is drawn as a note on that lane. */
  readonly to: string
  readonly label: string
}

export interface SequenceDiagram {
  /** From left to right. */
  readonly lanes: readonly string[]
  readonly messages: readonly SequenceMessage[]
  /** The number of matching messages that were left out because of a limit. */
  readonly omitted: number
}

const LANE_WIDTH_PX = 116
const ROW_HEIGHT_PX = 28
const TIME_COLUMN_PX = 76

const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(3)}s`
const describeOmitted = (count: number): string => `${count} more messages; choose an object or a shorter time range`

/** Breaks a lane's name after hyphens and slashes. */
function wrapLaneName(name: string): string[] {
  const lines = ['']
  for (const part of name.split(/(?<=[-/])(?!\d)/)) {
    if (lines.at(-1) !== '' && measureText(lines.at(-1) + part) > LANE_WIDTH_PX - 16) lines.push('')
    lines[lines.length - 1] += part
  }
  return lines
}

const renderNote = (text: string, x: number, y: number): string[] => [
  renderRect({ x: x - 6, y: y - 15, width: measureText(text) + 12, height: LINE_HEIGHT_PX + 4 }, 'box'),
  renderText([text], { x, y: y - 13 }),
]

/** @param options.currentStep Highlights the last message at or before this step. */
export function renderSequenceSvg(
  { lanes, messages, omitted }: SequenceDiagram,
  options: { readonly theme?: DiagramTheme | undefined; readonly currentStep?: number } = {},
): string {
  const headerPx = 12 + LINE_HEIGHT_PX * Math.max(1, ...lanes.map((lane) => wrapLaneName(lane).length))
  const getX = (lane: string): number => TIME_COLUMN_PX + (lanes.indexOf(lane) + 0.5) * LANE_WIDTH_PX
  const getY = (row: number): number => 12 + headerPx + (row + 1) * ROW_HEIGHT_PX
  const bottom = getY(messages.length) - 12
  const getLabelX = ({ from, to, label }: SequenceMessage): number =>
    from === to ? Math.max(TIME_COLUMN_PX, getX(from) - measureText(label) / 2) : Math.min(getX(from), getX(to)) + 10
  const current = messages.findLast(({ step }) => step <= (options.currentStep ?? -1))
  // In a path from a search, the clock stands still.
  const hasTimes = messages.some(({ atMs }) => atMs > 0)
  const note = omitted > 0 ? describeOmitted(omitted) : ''
  const elements = [
    ...lanes.map((lane) => `<path class="line dashed" opacity="0.4" d="M${getX(lane)} ${headerPx}V${bottom}"/>`),
    ...messages.map((message, row) => {
      const y = getY(row)
      const label = { x: getLabelX(message), y: y - 19, width: measureText(message.label), height: LINE_HEIGHT_PX }
      return [
        `<g${message === current ? ` class="taken${message.from === message.to ? ' active' : ''}"` : ''} data-step="${message.step}">`,
        renderText(hasTimes ? [formatSeconds(message.atMs)] : [], { x: 10, y: y - 9 }, 'muted'),
        ...(message.from === message.to
          ? renderNote(message.label, label.x, y)
          : [
              renderRect(label, 'paper', 0),
              renderText([message.label], label),
              renderArrow([message.from, message.to].map((lane) => ({ x: getX(lane), y }))),
            ]),
        '</g>',
      ].join('')
    }),
    '<g class="lanes">',
    ...lanes.map((lane) => {
      const lines = wrapLaneName(lane)
      const box = { x: getX(lane) - LANE_WIDTH_PX / 2 + 3, y: 8, width: LANE_WIDTH_PX - 6, height: headerPx }
      return (
        renderRect(box, 'box') +
        renderText(lines, { x: getX(lane), y: 8 + (headerPx - lines.length * LINE_HEIGHT_PX) / 2 }, '', 'middle')
      )
    }),
    '</g>',
    note && renderText([note], { x: 10, y: bottom + 4 }, 'muted'),
  ]
  const labelEnds = messages.map((message) => getLabelX(message) + measureText(message.label))
  const width = Math.max(TIME_COLUMN_PX + lanes.length * LANE_WIDTH_PX, measureText(note) + 10, ...labelEnds) + 10
  return renderSvgDocument('Sequence diagram', { width, height: bottom + ROW_HEIGHT_PX }, elements, options.theme)
}

export function renderSequenceMermaid({ lanes, messages, omitted }: SequenceDiagram): string {
  const clean = (text: string): string => text.replaceAll(/[;#<>{}\s]/g, ' ')
  return [
    'sequenceDiagram',
    ...lanes.map((lane, i) => `  participant p${i} as ${clean(lane)}`),
    ...messages.map(({ atMs, from, to, label }) => {
      const start = from === to ? 'Note over ' : `p${lanes.indexOf(from)}->>`
      return `  ${start}p${lanes.indexOf(to)}: ${formatSeconds(atMs)} ${clean(label)}`
    }),
    ...(omitted > 0 ? [`  Note over p0: ${clean(describeOmitted(omitted))}`] : []),
    '',
  ].join('\n')
}
