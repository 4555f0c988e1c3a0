/** Assembles the lanes, rows and footnotes of a sequence diagram, for a document, the inspector or a slide. */
import { PAGE_SIZE } from '../page.ts'
import { isBanner, listRepeatedRanges, type SequenceDiagram, type SequenceMessage } from '../sequence.ts'
import type { Figure } from '../slides.ts'
import { type DiagramTheme, type ExtraRules, renderRect, renderSvgDocument, renderText } from '../svg.ts'
import { LINE_HEIGHT_PX, measureText, wrapFootnote } from '../text.ts'
import { formatRowTime, listFootnotes, listGroupSpans } from './annotations.ts'
import { assignNameColours, layoutLabel, renderLabel } from './label.ts'
import {
  GROUP_TITLE_PX,
  type LaneLayout,
  type LaneOptions,
  layoutLanes,
  renderGroups,
  renderLaneHeads,
  renderLifelines,
} from './lanes.ts'
import { type RowFrame, renderRow } from './rows.ts'

const MARGIN_PX = 10
const BRACKET_STEP_PX = 6
/** The rows of a picture that should fit a page or a slide can be this much closer than in the inspector. */
export const MIN_ROW_GAP_PX = -1
/** If there are very many lanes, their turned headings may be this long, so that most take a single line. */
const CROWDED_TITLE_PX = 180

const listExtraRules: ExtraRules = (colors) => [
  `.lane-group{fill:${colors.line};fill-opacity:.13}`,
  // The element names let these rules win over the shared ones of another picture on the same page.
  ...['rect', 'path'].map((element) => `${element}.fold{stroke:${colors.link};stroke-width:1.5}`),
  `rect.fault-banner{fill:${colors.badFill};stroke:${colors.bad}}`,
  `rect.recovery-banner{fill:${colors.goodFill};stroke:${colors.good}}`,
  // An arrow keeps its colour, because a write that reports a failure has itself succeeded.
  `.failed-row>.group{stroke:${colors.bad}}`,
]

/** The horizontal layout, which the slides of one diagram can share. */
export interface Columns extends LaneLayout, RowFrame {
  readonly formatTime: (row: SequenceMessage) => string
}

export function layoutColumns(diagram: SequenceDiagram, options: LaneOptions = {}): Columns {
  // In a path from a search, the clock stands still.
  const hasTimes = diagram.messages.some(({ atMs }) => atMs > 0)
  const formatTime = (row: SequenceMessage): string => (hasTimes ? formatRowTime(row, diagram.originMs) : '')
  const timesPx = diagram.messages.reduce((widest, row) => Math.max(widest, measureText(formatTime(row))), 0)
  const left = timesPx + 2 * MARGIN_PX
  const colours = assignNameColours(diagram)
  const layout = layoutLanes(diagram, colours, left, options)
  const getLaneX = (lane: string): number => layout.lanes.get(lane)?.x ?? left
  return { ...layout, left, right: layout.width - MARGIN_PX, colours, formatTime, getLaneX }
}

/** Lays the lanes out for a viewer's pane, and turns their headings if they do not fit into it otherwise. */
export function fitColumns(diagram: SequenceDiagram, targetWidthPx: number): Columns {
  const columns = layoutColumns(diagram, { targetWidthPx })
  if (columns.width <= targetWidthPx) return columns
  return layoutColumns(diagram, { targetWidthPx, hasTurnedHeads: true })
}

/** Returns the diagram with only the lanes that its rows use. */
export function dropUnusedLanes(diagram: SequenceDiagram): SequenceDiagram {
  const used = new Set(diagram.messages.flatMap((row) => (isBanner(row) ? [] : [row.from, row.to, row.storedIn])))
  return { ...diagram, lanes: diagram.lanes.filter((lane) => used.has(lane)) }
}

interface BodyOptions {
  readonly top: number
  /** The lifelines reach at least this far down. */
  readonly minBottom?: number
  readonly rowGapPx?: number
  readonly currentRow?: SequenceMessage | undefined
}

interface Extent {
  readonly top: number
  readonly bottom: number
}

function renderRows(rows: readonly SequenceMessage[], columns: Columns, options: BodyOptions) {
  const elements: string[] = []
  const extents = new Map<number | undefined, Extent>()
  let top = options.top
  let previousTime = ''
  for (const row of rows) {
    const { svg, y, bottom } = renderRow(row, columns, top)
    const isCurrent = row === options.currentRow || row.kind === 'cursor'
    const time = columns.formatTime(row)
    const showsTime = time !== '' && (time !== previousTime || isCurrent)
    const timeCorner = { x: columns.left - MARGIN_PX - measureText(time), y: y - LINE_HEIGHT_PX / 2 }
    const classes = [isCurrent && 'taken active', row.isFailure && 'failed-row'].filter(Boolean).join(' ')
    const attributes = [classes && ` class="${classes}"`, row.kind === 'wait' ? '' : ` data-step="${row.step}"`]
    elements.push(`<g${attributes.join('')}>${renderText(showsTime ? [time] : [], timeCorner, 'muted')}${svg}</g>`)
    extents.set(row.number, { top, bottom })
    previousTime = time || previousTime
    top = bottom + (options.rowGapPx ?? 0)
  }
  const repeated = rows.flatMap(listRepeatedRanges).flatMap((range) => {
    const [first, last] = range.map((number) => extents.get(number))
    return first && last ? { top: first.top + 4, bottom: last.bottom } : []
  })
  return { elements: [...elements, ...renderBrackets(repeated, columns.left)], bottom: top + 8 }
}

/** A bracket marks the rows that a fold repeats, if they are on this page. Brackets that overlap stand side by side. */
function renderBrackets(extents: readonly Extent[], left: number): string[] {
  const placed: (Extent & { readonly column: number })[] = []
  for (const { top, bottom } of extents.toSorted((a, b) => a.top - b.top || b.bottom - a.bottom)) {
    const overlapping = placed.filter((other) => other.bottom > top)
    if (overlapping.some((other) => other.top === top && other.bottom === bottom)) continue
    let column = 0
    while (overlapping.some((other) => other.column === column)) column++
    placed.push({ top, bottom, column })
  }
  return placed.map(({ top, bottom, column }) => {
    const x = left - 3 + column * BRACKET_STEP_PX
    return `<path class="line fold" d="M${x} ${top}h-4V${bottom}h4"/>`
  })
}

/** Renders the headings of the lanes, and the rows below them. The figure ends where the lifelines do. */
export function renderBody(diagram: SequenceDiagram, columns: Columns, options: BodyOptions): Figure {
  const { width } = columns
  const headsTop = options.top + (listGroupSpans(diagram).length > 0 ? GROUP_TITLE_PX : 0)
  const headsBottom = headsTop + columns.headHeightPx
  const rows = renderRows(diagram.messages, columns, { ...options, top: headsBottom + 6 })
  const height = Math.max(rows.bottom, options.minBottom ?? 0)
  const elements = [
    ...renderLifelines(diagram, columns, headsBottom, height),
    ...rows.elements,
    // A viewer may pin this group while the rows scroll beneath it.
    '<g class="lanes">',
    renderRect({ x: 0, y: 0, width, height: headsBottom }, 'paper', 0),
    ...renderGroups(diagram, columns, options.top),
    ...renderLaneHeads(columns, headsTop),
    '</g>',
  ]
  return { title: 'Sequence diagram', width, height, elements, notes: [], listExtraRules }
}

/** Returns the first row if it is the only command, because everything else then follows from it. */
export function findTitleRow({ messages, originMs }: SequenceDiagram): SequenceMessage | undefined {
  // A title has no time beside it, which is a loss unless the times count from it.
  if (originMs === undefined) return undefined
  const [first, ...rest] = messages
  const hasOtherSection = rest.some(({ kind }) => kind === 'command' || kind === 'fault' || kind === 'recovery')
  return first?.kind === 'command' && !first.isFailure && !hasOtherSection ? first : undefined
}

interface SequenceSvgOptions {
  readonly theme?: DiagramTheme | undefined
  /**
   * The width of the picture, which is wider only if even the turned headings of its lanes need that. Default: what the
   * labels need, up to the width of a page.
   */
  readonly widthPx?: number | undefined
}

export function renderSequenceSvg(diagram: SequenceDiagram, options: SequenceSvgOptions = {}): string {
  const targetWidthPx = options.widthPx ?? Math.min(PAGE_SIZE.width, layoutColumns(diagram).width)
  let columns = fitColumns(diagram, targetWidthPx)
  if (columns.width > targetWidthPx)
    columns = layoutColumns(diagram, { targetWidthPx, hasTurnedHeads: true, maxTitlePx: CROWDED_TITLE_PX })
  const { left, right, width } = columns
  const titleRow = findTitleRow(diagram)
  const title = titleRow && layoutLabel(titleRow, columns.colours, right - left)
  const messages = diagram.messages.slice(title ? 1 : 0)
  const top = title ? title.height + 26 : MARGIN_PX
  const body = renderBody({ ...diagram, messages }, columns, { top, rowGapPx: MIN_ROW_GAP_PX })
  const footnotes = listFootnotes(diagram).flatMap((text) => wrapFootnote(text, right - left))
  const footnotesTop = body.height + MARGIN_PX / 2
  const elements = [
    ...body.elements,
    title ? renderLabel(title, { x: left, y: 14 }) : '',
    renderText(footnotes, { x: left, y: footnotesTop }, 'muted'),
  ]
  const height = footnotesTop + footnotes.length * LINE_HEIGHT_PX + MARGIN_PX
  return renderSvgDocument(body.title, { width, height }, elements, options.theme, listExtraRules)
}
