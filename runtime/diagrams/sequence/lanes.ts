/** Places the lanes of a sequence diagram from left to right, and renders their headings. */
import { isBanner, type SequenceDiagram } from '../sequence.ts'
import { renderRect, renderText, round } from '../svg.ts'
import { LINE_HEIGHT_PX, measureText } from '../text.ts'
import { getLaneTitle, listGroupSpans } from './annotations.ts'
import { layoutLabel, type NameColours } from './label.ts'

const MAX_TITLE_PX = 92
const MIN_HEAD_PX = 56
const HEAD_PADDING_PX = 12
const HEAD_GAP_PX = 6
const GROUP_PADDING_PX = 5
/** An arrow grows with its label up to this length. A longer label continues past the arrow's end. */
const MAX_ARROW_PX = 245
const ARROW_PADDING_PX = 32
const MIN_WIDTH_PX = 680
/** The room to the right of the last heading. */
const MARGIN_PX = 20
export const GROUP_TITLE_PX = 22

interface Lane {
  readonly lines: readonly string[]
  /** The position of the lifeline. */
  readonly x: number
  /** The width of the heading's box. */
  readonly width: number
}

export interface LaneLayout {
  readonly lanes: ReadonlyMap<string, Lane>
  /** The width of the whole picture. */
  readonly width: number
  readonly headHeightPx: number
  /** Whether the headings read upwards, which makes the lanes narrow. */
  readonly hasTurnedHeads: boolean
}

export interface LaneOptions {
  /** Stretches or shortens the arrows to reach this width, as far as the headings allow. Default: what the labels need. */
  readonly targetWidthPx?: number | undefined
  readonly hasTurnedHeads?: boolean
  /** The length at which a heading wraps. Longer lines make a turned heading narrower, but higher. Default 92. */
  readonly maxTitlePx?: number
}

/** Breaks a title after slashes, hyphens and spaces, but not before a number, so that `node-1` stays whole. */
function wrapTitle(title: string, maxTitlePx: number): string[] {
  const lines = ['']
  const parts = title
    .split(/(?<=[/ ])(?!\d)/)
    .flatMap((name) => (measureText(name) > maxTitlePx ? name.split(/(?<=-)(?!\d)/) : name))
  for (const part of parts) {
    if (lines.at(-1) !== '' && measureText(lines.at(-1) + part) > maxTitlePx) lines.push('')
    lines[lines.length - 1] += part
  }
  return lines.map((line) => line.trim())
}

const measureLines = (lines: readonly string[]): number =>
  Math.max(...lines.map((line) => measureText(line))) + HEAD_PADDING_PX

/** For each lane, the lengths that the arrows between it and other lanes need for their labels. */
function measureArrows({ lanes, messages }: SequenceDiagram, colours: NameColours) {
  const lengths = new Map(lanes.map((lane) => [lane, new Map<string, number>()]))
  const widen = (a: string, b: string, labelPx: number): void => {
    const lengthPx = Math.max(lengths.get(a)?.get(b) ?? 0, Math.min(MAX_ARROW_PX, labelPx + ARROW_PADDING_PX))
    lengths.get(a)?.set(b, lengthPx)
    lengths.get(b)?.set(a, lengthPx)
  }
  for (const row of messages) {
    if (!isBanner(row) && row.from !== row.to) widen(row.from, row.to, layoutLabel(row, colours).width)
  }
  return lengths
}

/**
 * Moves each lane to the right until its heading and the labels of its arrows fit.
 *
 * @param leftPx Where the column of times ends.
 */
export function layoutLanes(
  diagram: SequenceDiagram,
  colours: NameColours,
  leftPx: number,
  { targetWidthPx, hasTurnedHeads = false, maxTitlePx = MAX_TITLE_PX }: LaneOptions,
): LaneLayout {
  // With so many lanes, the few arrows that could grow would crowd all other lanes together.
  const arrows = hasTurnedHeads ? undefined : measureArrows(diagram, colours)
  const groups = listGroupSpans(diagram)
  // The slack is the part of a lane's position that only labels need.
  const placed = new Map<string, Lane & { readonly slackPx: number }>()
  let right = leftPx + HEAD_GAP_PX
  let slackPx = 0
  for (const id of diagram.lanes) {
    const lines = wrapTitle(getLaneTitle(diagram, id), maxTitlePx)
    // A group that ends here shares the width of its title among its lanes.
    const group = groups.find(({ last }) => last === id)
    const firstOfGroup = group && placed.get(group.first)
    const earlierLanesPx = firstOfGroup
      ? right - slackPx - (firstOfGroup.x - firstOfGroup.slackPx - firstOfGroup.width / 2)
      : 0
    const groupTitlePx = measureText(group?.title ?? '') + HEAD_PADDING_PX - earlierLanesPx
    const headPx = hasTurnedHeads ? lines.length * LINE_HEIGHT_PX + 2 : Math.max(MIN_HEAD_PX, measureLines(lines))
    const width = Math.max(headPx, groupTitlePx)
    if (groups.some(({ first }) => first === id)) right += GROUP_PADDING_PX
    const closestX = right + HEAD_GAP_PX + width / 2
    let x = closestX
    for (const [other, lengthPx] of arrows?.get(id) ?? [])
      x = Math.max(x, (placed.get(other)?.x ?? -Infinity) + lengthPx)
    slackPx += x - closestX
    placed.set(id, { lines, x, width, slackPx })
    right = x + width / 2 + (group ? GROUP_PADDING_PX : 0)
  }
  const naturalPx = right + MARGIN_PX
  const width = Math.max(naturalPx - slackPx, targetWidthPx ?? Math.max(MIN_WIDTH_PX, naturalPx))
  const lanes = new Map<string, Lane>()
  let headHeightPx = LINE_HEIGHT_PX + 10
  for (const [id, lane] of placed) {
    const share = width < naturalPx ? lane.slackPx / slackPx : lanes.size / placed.size
    lanes.set(id, { ...lane, x: round(lane.x + (width - naturalPx) * share) })
    const heightPx = hasTurnedHeads ? measureLines(lane.lines) : lane.lines.length * LINE_HEIGHT_PX + 10
    headHeightPx = Math.max(headHeightPx, heightPx)
  }
  return { lanes, width, headHeightPx, hasTurnedHeads }
}

export const renderLaneHeads = ({ lanes, headHeightPx: height, hasTurnedHeads }: LaneLayout, y: number): string[] =>
  [...lanes.values()].map(({ lines, x, width }) => {
    const box = renderRect({ x: x - width / 2, y, width, height }, 'box', 5)
    const text = renderText(lines, { x, y: y + (height - lines.length * LINE_HEIGHT_PX) / 2 }, '', 'middle')
    if (!hasTurnedHeads) return box + text
    return `${box}<g transform="rotate(-90 ${x} ${round(y + height / 2)})">${text}</g>`
  })

/** Renders a band with a title behind the headings of each group. */
export const renderGroups = (diagram: SequenceDiagram, { lanes, headHeightPx }: LaneLayout, y: number): string[] =>
  listGroupSpans(diagram).map((group) => {
    const first = lanes.get(group.first) as Lane
    const last = lanes.get(group.last) as Lane
    const x = first.x - first.width / 2 - GROUP_PADDING_PX
    const width = last.x + last.width / 2 + GROUP_PADDING_PX - x
    const band = renderRect({ x, y, width, height: GROUP_TITLE_PX + headHeightPx + GROUP_PADDING_PX }, 'lane-group')
    return band + renderText([group.title], { x: x + width / 2, y: y + 3 }, 'muted', 'middle')
  })

/** Renders the lifelines. That of a hub, which exchanges messages with more lanes than any other does, is thicker. */
export function renderLifelines(
  { messages }: SequenceDiagram,
  { lanes }: LaneLayout,
  top: number,
  bottom: number,
): string[] {
  const partners = new Map([...lanes.keys()].map((id) => [id, new Set<string>()]))
  for (const { from, to } of messages.filter((row) => row.from !== row.to)) {
    partners.get(from)?.add(to)
    partners.get(to)?.add(from)
  }
  const secondMost = [...partners.values()].map(({ size }) => size).sort((a, b) => b - a)[1] ?? 0
  return [...lanes].map(([id, { x }]) => {
    const isHub = (partners.get(id)?.size ?? 0) > Math.max(2, secondMost)
    return `<path class="line" opacity=".35" stroke-width="${isHub ? 4 : 1}" d="M${x} ${top}V${bottom}"/>`
  })
}
