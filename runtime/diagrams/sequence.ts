/** Renders messages between named lanes as a sequence diagram. */

import { formatVirtualTime } from '../base/options/duration.ts'
import { type Figure, MAX_FIGURE_SIZE, splitIntoSlides } from './slides.ts'
import { type DiagramTheme, type Point, renderArrow, renderRect, renderSvgDocument, renderText } from './svg.ts'
import { LINE_HEIGHT_PX, measureText, truncateText, wrapText } from './text.ts'

export interface SequenceMessage {
  /** Identifies the message to the caller; the SVG has it as `data-step`. */
  readonly step: number
  /** The virtual time of delivery. */
  readonly atMs: number
  readonly from: string
  /** If this equals `from`, the label is drawn as a note on that lane. */
  readonly to: string
  readonly label: string
  /** A detail that follows the label in grey, such as `on node-1`. */
  readonly sublabel?: string
  /**
   * A `watch` is the recorded delivery of a watch event, and is dashed. The other kinds span all lanes: a `wait` marks
   * a time in which nothing is drawn, and a `fold` stands for the rows in `folded`.
   */
  readonly kind?: 'command' | 'fault' | 'recovery' | 'note' | 'skip' | 'watch' | 'wait' | 'fold'
  readonly isFailure?: boolean
  /** The lane whose request a note belongs to. */
  readonly onBehalfOf?: string
  /** The row's number, from 1. Rows that span all lanes, and folded rows, have none. */
  readonly number?: number
  /** The lane in which the receiver stored this write. It is drawn as a second arrow, with the label `store`. */
  readonly storedIn?: string
  /** The steps of all messages that the row stands for, if there are several, as for three pods that are created. */
  readonly steps?: readonly number[]
  /** The rows that a fold hides, in their order. */
  readonly folded?: readonly SequenceMessage[]
  /** The numbers of the first and the last row that a fold repeats. */
  readonly repeats?: readonly [first: number, last: number]
}

/** The name by which labels refer to an object, such as `web-A1` for the pod `web-5f5794754f-xhhqg`. */
export interface ShortName {
  readonly short: string
  readonly full: string
  /** Names with the same index share a colour. Without one, the name is plain text. */
  readonly colourIndex?: number
}

/** A heading above adjacent lanes, such as `control plane`. */
export interface LaneGroup {
  readonly title: string
  readonly lanes: readonly string[]
}

export interface SequenceDiagram {
  /** The IDs of the lanes, from left to right. */
  readonly lanes: readonly string[]
  readonly messages: readonly SequenceMessage[]
  /** The number of matching messages that were left out because of a limit. */
  readonly omitted: number
  /** The heading of each lane whose ID is not its heading. */
  readonly laneTitles?: Readonly<Record<string, string>>
  readonly groups?: readonly LaneGroup[]
  /** Each is coloured where it is a whole word of a label, and the key below the picture gives its full name. */
  readonly names?: readonly ShortName[]
  /** Says what the picture leaves out. */
  readonly caption?: string
  /** The virtual time from which the printed times count. Default: they are those of the run. */
  readonly originMs?: number
}

const LANE_WIDTH_PX = 116
const ROW_HEIGHT_PX = 28
const MAX_ROW_HEIGHT_PX = 38
const MIN_TIME_COLUMN_PX = 76

const describeOmitted = (count: number): string => `${count} more rows; choose an object or a shorter time range`

/** Breaks a lane's name after slashes, so that each name in it stays whole. */
function wrapLaneName(name: string): string[] {
  const lines = ['']
  for (const part of name.split(/(?<=\/)(?!\d)/)) {
    if (lines.at(-1) !== '' && measureText(lines.at(-1) + part) > LANE_WIDTH_PX - 16) lines.push('')
    lines[lines.length - 1] += part
  }
  return lines
}

/** Translucent, so that it suits both themes. */
const FAULT_TINT = 'fill="#e5484d" fill-opacity="0.25" stroke="#e5484d"'
const SUBLABEL_GAP_PX = 8
const measureLabel = ({ label, sublabel, kind }: SequenceMessage): number =>
  measureText(label, kind === 'note' ? 'heading' : 'body') +
  (sublabel === undefined ? 0 : SUBLABEL_GAP_PX + measureText(sublabel))

function renderLabel({ label, sublabel, kind, isFailure }: SequenceMessage, top: Point): string {
  if (kind === 'note') return renderText([label], top, 'heading')
  const labelClass = isFailure ? 'problem' : kind === 'watch' || kind === 'skip' ? 'muted' : ''
  const sublabelTop = { ...top, x: top.x + measureText(label) + SUBLABEL_GAP_PX }
  return renderText([label], top, labelClass) + renderText(sublabel ? [sublabel] : [], sublabelTop, 'muted')
}

/** Returns whether a row spans all lanes. */
export const isBanner = ({ kind }: SequenceMessage): boolean => kind !== undefined && kind !== 'watch'

interface RowLayout {
  /** The height of the arrow. */
  readonly y: number
  readonly labelX: number
  readonly laneXs: readonly number[]
  readonly rightEdge: number
}

function renderRow(message: SequenceMessage, { y, labelX, laneXs, rightEdge }: RowLayout): string {
  const width = measureLabel(message)
  if (message.from !== message.to) {
    const box = { x: labelX, y: y - 19, width, height: LINE_HEIGHT_PX }
    const points = laneXs.map((x) => ({ x, y }))
    const arrow = renderArrow(points, message.kind === 'watch' ? 'line dashed' : 'line')
    return renderRect(box, 'paper', 0) + renderLabel(message, box) + arrow
  }
  const x = labelX - 6
  const box = { x, y: y - 15, width: isBanner(message) ? rightEdge - x : width + 12, height: LINE_HEIGHT_PX + 4 }
  const tint = message.kind === 'fault' ? `<g ${FAULT_TINT}>${renderRect(box, 'tint')}</g>` : ''
  return (
    renderRect(box, message.kind === 'note' ? 'paper' : 'box') + tint + renderLabel(message, { x: labelX, y: y - 13 })
  )
}

/** @param options.currentStep Highlights the last message at or before this step. */
export function renderSequenceSvg(
  diagram: SequenceDiagram,
  options: { readonly theme?: DiagramTheme | undefined; readonly currentStep?: number } = {},
): string {
  const figure = layoutSequence(diagram, options)
  return renderSvgDocument(figure.title, figure, figure.elements, options.theme)
}

/** The room for a label on a slide, beside the times. */
const SLIDE_LABEL_PX = MAX_FIGURE_SIZE.width - 120
/** Bold text at the size of a heading is at most this much wider than body text. */
const HEADING_FACTOR = 1.3

/** Wraps a note into several rows, and shortens any other row that is wider than a slide. */
function fitRowOnSlide(row: SequenceMessage): SequenceMessage[] {
  if (measureLabel(row) <= SLIDE_LABEL_PX) return [row]
  if (row.kind === 'note')
    return wrapText(row.label, SLIDE_LABEL_PX / HEADING_FACTOR).map((label) => ({ ...row, label }))
  const label = truncateText(row.label, SLIDE_LABEL_PX - SUBLABEL_GAP_PX)
  const sublabel = truncateText(row.sublabel ?? '', SLIDE_LABEL_PX - SUBLABEL_GAP_PX - measureText(label))
  return [{ ...row, label, sublabel }]
}

/** Splits a sequence diagram into slides. All have the same lanes if those fit, and otherwise the ones that they use. */
export function layoutSequenceSlides({ lanes, messages, omitted }: SequenceDiagram, title: string): Figure[] {
  const parts = messages.flatMap(fitRowOnSlide)
  const lastChange = parts.findLast(({ kind }) => kind !== 'note')
  const layOut = (rows: readonly SequenceMessage[]): Figure => {
    const page = { lanes, messages: rows, omitted: rows.at(-1) === parts.at(-1) ? omitted : 0 }
    const figure = layoutSequence(page, { isSlide: true })
    if (figure.width <= MAX_FIGURE_SIZE.width) return { ...figure, title }
    const used = lanes.filter((lane) => rows.some((row) => !isBanner(row) && [row.from, row.to].includes(lane)))
    return { ...layoutSequence({ ...page, lanes: used }, { isSlide: true }), title }
  }
  const rankBreak = (previous: SequenceMessage, row: SequenceMessage): number => {
    // A note that only a later note follows concludes the rows before it.
    if (previous.kind === 'note' && row.kind === 'note' && previous.atMs < row.atMs) return 5
    // Any other note introduces what follows it, and a watch event leads to the next row.
    if (previous.kind === 'note' || previous.kind === 'watch' || previous === lastChange) return 0
    if (row.kind === 'note') return 4
    if (isBanner(row)) return 3
    return row.atMs - previous.atMs >= 1_000 ? 2 : 1
  }
  return splitIntoSlides({ parts, rankBreak, layOut })
}

/** @param options.isSlide Spreads the lanes over a whole slide, and moves labels to the left to keep them on it. */
function layoutSequence(
  { lanes, messages, omitted }: SequenceDiagram,
  options: { readonly currentStep?: number; readonly isSlide?: boolean },
): Figure {
  const slide = options.isSlide ? MAX_FIGURE_SIZE : undefined
  const headerPx = 12 + LINE_HEIGHT_PX * Math.max(1, ...lanes.map((lane) => wrapLaneName(lane).length))
  const timeColumnPx = messages.reduce(
    (widest, { atMs }) => Math.max(widest, measureText(formatVirtualTime(atMs)) + 12),
    MIN_TIME_COLUMN_PX,
  )
  // A few lanes spread out beneath the widest label.
  const widestPx = messages.reduce((widest, message) => Math.max(widest, measureLabel(message)), 0)
  const measureName = (lane: string): number => Math.max(...wrapLaneName(lane).map((line) => measureText(line) + 14))
  const namesPx = lanes.reduce((sum, lane) => sum + measureName(lane), 0)
  const getLanePx = (lane: string): number => {
    if (slide)
      return measureName(lane) + Math.max(0, Math.floor((slide.width - timeColumnPx - 10 - namesPx) / lanes.length))
    return Math.max(measureName(lane), LANE_WIDTH_PX, Math.ceil(widestPx / Math.max(2, lanes.length)))
  }
  const centres = new Map<string, number>()
  let lanesEnd = timeColumnPx
  for (const lane of lanes) {
    centres.set(lane, lanesEnd + getLanePx(lane) / 2)
    lanesEnd += getLanePx(lane)
  }
  const getX = (lane: string): number => centres.get(lane) ?? timeColumnPx
  const spreadPx = Math.floor(((slide?.height ?? 0) - headerPx - ROW_HEIGHT_PX) / (messages.length + 1))
  const rowPx = Math.max(ROW_HEIGHT_PX, Math.min(MAX_ROW_HEIGHT_PX, spreadPx))
  const getY = (row: number): number => 12 + headerPx + (row + 1) * rowPx
  const note = omitted > 0 ? describeOmitted(omitted) : ''
  const footerPx = slide && note === '' ? 0 : ROW_HEIGHT_PX
  const bottom = Math.max(getY(messages.length) - 12, (slide?.height ?? 0) - footerPx)
  const getLabelX = (message: SequenceMessage): number => {
    if (isBanner(message)) return timeColumnPx + 9
    const labelPx = measureLabel(message)
    if (message.from !== message.to)
      return Math.min(getX(message.from) + 12, getX(message.to) + 12, (slide?.width ?? Infinity) - labelPx - 19)
    return Math.max(timeColumnPx, Math.min(getX(message.from) - labelPx / 2, lanesEnd - labelPx - 9))
  }
  const current = messages.findLast(({ step }) => step <= (options.currentStep ?? -1))
  // In a path from a search, the clock stands still.
  const hasTimes = messages.some(({ atMs }) => atMs > 0)
  const labelEnds = messages.map((message) => getLabelX(message) + measureLabel(message) + 9)
  const width = Math.max(lanesEnd, measureText(note) + 10, ...labelEnds, (slide?.width ?? 0) - 10) + 10
  const elements = [
    ...lanes.map((lane) => `<path class="line dashed" opacity="0.4" d="M${getX(lane)} ${headerPx}V${bottom}"/>`),
    ...messages.map((message, row) => {
      const y = getY(row)
      const laneXs = [message.from, message.to].map(getX)
      const time =
        hasTimes && message.kind !== 'watch' && message.kind !== 'note' ? [formatVirtualTime(message.atMs)] : []
      return [
        `<g${message === current ? ` class="taken${message.from === message.to ? ' active' : ''}"` : ''} data-step="${message.step}">`,
        renderText(time, { x: 10, y: y - 13 }, 'muted'),
        renderRow(message, { y, labelX: getLabelX(message), laneXs, rightEdge: width - 13 }),
        '</g>',
      ].join('')
    }),
    '<g class="lanes">',
    // A viewer may pin this group while the rows scroll beneath it.
    renderRect({ x: 0, y: 0, width, height: headerPx + 14 }, 'paper', 0),
    ...lanes.map((lane) => {
      const lines = wrapLaneName(lane)
      const headPx = Math.min(getLanePx(lane), Math.max(LANE_WIDTH_PX, measureName(lane))) - 6
      const box = { x: getX(lane) - headPx / 2, y: 8, width: headPx, height: headerPx }
      return (
        renderRect(box, 'box') +
        renderText(lines, { x: getX(lane), y: 8 + (headerPx - lines.length * LINE_HEIGHT_PX) / 2 }, '', 'middle')
      )
    }),
    '</g>',
    note && renderText([note], { x: 10, y: bottom + 4 }, 'muted'),
  ]
  return { title: 'Sequence diagram', width, height: bottom + footerPx, elements, notes: [] }
}

export function renderSequenceMermaid({ lanes, messages, omitted }: SequenceDiagram): string {
  const clean = (text: string): string => text.replaceAll(/[;#<>{}\s]/g, ' ')
  const formatEnds = (message: SequenceMessage): string => {
    const [from, to] = [message.from, message.to].map((lane) => `p${lanes.indexOf(lane)}`)
    if (isBanner(message)) return `Note over p0,p${lanes.length - 1}`
    return from === to ? `Note over ${to}` : `${from}${message.kind === 'watch' ? '-->>' : '->>'}${to}`
  }
  return [
    'sequenceDiagram',
    ...lanes.map((lane, i) => `  participant p${i} as ${clean(lane)}`),
    ...messages.map((message) => {
      const time = message.kind === 'watch' ? '' : `${formatVirtualTime(message.atMs)} `
      const sublabel = message.sublabel === undefined ? '' : ` (${message.sublabel})`
      return `  ${formatEnds(message)}: ${time}${clean(message.label + sublabel)}`
    }),
    ...(omitted > 0 ? [`  Note over p0: ${clean(describeOmitted(omitted))}`] : []),
    '',
  ].join('\n')
}
