/** Renders one row of a sequence diagram: an arrow, a note on a lane, a banner or a wait. */
import { isBanner, type SequenceMessage } from '../sequence.ts'
import { type Point, renderArrow, renderRect, renderText } from '../svg.ts'
import { LINE_HEIGHT_PX, measureText } from '../text.ts'
import { layoutLabel, type NameColours, renderLabel } from './label.ts'

const MAX_LABEL_PX = 640
/** A label that would be wrapped more narrowly than this begins to the left of its arrow. */
const MIN_LABEL_PX = 320
const BADGE_PX = 18
const PADDING_PX = 10

/** What all rows of a picture share. */
export interface RowFrame {
  readonly left: number
  readonly right: number
  readonly getLaneX: (lane: string) => number
  readonly colours: NameColours
  /** Default: {@link MIN_LABEL_PX}. */
  readonly minLabelPx?: number
}

interface RenderedRow {
  readonly svg: string
  /** The height of the arrow, or of the middle of the first line. The time is printed there. */
  readonly y: number
  readonly bottom: number
}

const measureBadge = ({ number }: SequenceMessage): number => Math.max(BADGE_PX, measureText(`${number ?? ''}`) + 6)
/** Returns the distance between a lifeline and a label, which leaves room for the row's number. */
const measureIndent = (row: SequenceMessage): number => Math.max(14, measureBadge(row) / 2 + 4)

function renderBadge(row: SequenceMessage, { x, y }: Point): string {
  if (row.number === undefined) return ''
  const width = measureBadge(row)
  const box = { x: x - width / 2, y: y - BADGE_PX / 2, width, height: BADGE_PX }
  return (
    renderRect(box, row.isFailure ? 'problem' : 'muted', BADGE_PX / 2) +
    renderText([String(row.number)], { x, y: y - LINE_HEIGHT_PX / 2 }, 'paper', 'middle')
  )
}

const renderLevelArrow = (fromX: number, toX: number, y: number, className?: string): string =>
  renderArrow(
    [fromX, toX].map((x) => ({ x, y })),
    className,
  )

function renderMessage(row: SequenceMessage, frame: RowFrame, top: number): RenderedRow {
  const { right, getLaneX, colours, minLabelPx = MIN_LABEL_PX } = frame
  const fromX = getLaneX(row.from)
  const toX = getLaneX(row.to)
  const start = Math.min(fromX, toX) + measureIndent(row)
  const label = layoutLabel(row, colours, Math.max(minLabelPx, Math.min(MAX_LABEL_PX, right - start)))
  const box = { ...label, x: Math.min(start, right - label.width), y: top + 3 }
  const distanceToSenderPx = Math.max(box.x - fromX, fromX - box.x - box.width)
  const isAboveBadge = row.number !== undefined && distanceToSenderPx < measureBadge(row) / 2
  const y = box.y + box.height + (isAboveBadge ? BADGE_PX / 2 - 1 : 2)
  const elements = [
    renderRect(box, 'paper', 0),
    renderLabel(label, box),
    renderLevelArrow(fromX, toX, y, row.kind === 'watch' ? 'line dashed' : 'line'),
    renderBadge(row, { x: fromX, y }),
  ]
  return { svg: elements.join(''), y, bottom: y + 6 }
}

/** Renders a note beside its lifeline, so that the number is always on the lane of the component that acts. */
function renderLaneNote(row: SequenceMessage, { left, right, getLaneX, colours }: RowFrame, top: number): RenderedRow {
  const laneX = getLaneX(row.from)
  const indentPx = measureIndent(row)
  const roomPx = Math.max(laneX - left - PADDING_PX, right - laneX) - indentPx - PADDING_PX
  const label = layoutLabel(row, colours, Math.min(MAX_LABEL_PX, roomPx))
  const width = indentPx + label.width + PADDING_PX
  const fitsOnRight = laneX + width <= right
  const box = { x: fitsOnRight ? laneX : laneX - width, y: top + 5, width, height: label.height + 6 }
  const y = box.y + 3 + LINE_HEIGHT_PX / 2
  const elements = [
    renderRect(box, 'group', 3),
    // Without a number, a dot tells which of the lanes under the note it belongs to.
    row.number === undefined ? `<circle class="head" cx="${laneX}" cy="${y}" r="4"/>` : '',
    renderLabel(label, { x: box.x + (fitsOnRight ? indentPx : PADDING_PX), y: box.y + 3 }),
    renderBadge(row, { x: laneX, y }),
  ]
  return { svg: elements.join(''), y, bottom: box.y + box.height + 1 }
}

/** Adds the arrow with which the receiver stores a write. It continues the write's arrow if both point to the left. */
function addStoreArrow(write: RenderedRow, fromX: number, toX: number, storeX: number): RenderedRow {
  const continuesArrow = storeX < toX && toX < fromX
  const y = continuesArrow ? write.y : write.bottom + LINE_HEIGHT_PX + 2
  const label = renderText(['store'], { x: (toX + storeX) / 2, y: y - LINE_HEIGHT_PX - 3 }, 'muted', 'middle')
  return { ...write, svg: write.svg + label + renderLevelArrow(toX, storeX, y), bottom: y + 6 }
}

function getBannerClass({ kind, isFailure }: SequenceMessage): string {
  if (kind === 'note') return 'paper'
  if (kind === 'fold') return 'group fold'
  if (kind === 'fault' || isFailure) return 'box fault-banner'
  return kind === 'recovery' ? 'box recovery-banner' : 'box'
}

function renderBanner(row: SequenceMessage, { left, right, colours }: RowFrame, top: number): RenderedRow {
  const label = layoutLabel(row, colours, right - left - 2 * PADDING_PX)
  const box = { x: left, y: top + 6, width: right - left, height: label.height + 6 }
  const svg = renderRect(box, getBannerClass(row), 4) + renderLabel(label, { x: left + PADDING_PX, y: box.y + 3 })
  return { svg, y: box.y + 3 + LINE_HEIGHT_PX / 2, bottom: box.y + box.height + 1 }
}

/** Renders a dotted line that interrupts the lifelines. */
function renderWait(row: SequenceMessage, { left, right, colours }: RowFrame, top: number): RenderedRow {
  const label = layoutLabel(row, colours, right - left - 2 * PADDING_PX)
  const box = { x: left, y: top + 4, width: right - left, height: label.height }
  const x = Math.round((left + right - label.width) / 2)
  const y = box.y + LINE_HEIGHT_PX / 2
  const dots = `<path class="line" stroke-dasharray="1 4" d="M${left} ${y}H${x - PADDING_PX}M${x + label.width + PADDING_PX} ${y}H${right}"/>`
  return {
    svg: renderRect(box, 'paper', 0) + dots + renderLabel(label, { x, y: box.y }),
    y,
    bottom: box.y + box.height - 1,
  }
}

/** Renders a row downwards from `top`. It is as high as its label needs. */
export function renderRow(row: SequenceMessage, frame: RowFrame, top: number): RenderedRow {
  if (row.kind === 'wait') return renderWait(row, frame, top)
  if (isBanner(row)) return renderBanner(row, frame, top)
  const rendered = row.from === row.to ? renderLaneNote(row, frame, top) : renderMessage(row, frame, top)
  if (row.storedIn === undefined) return rendered
  return addStoreArrow(rendered, frame.getLaneX(row.from), frame.getLaneX(row.to), frame.getLaneX(row.storedIn))
}
