/**
 * Draws a Kubernetes component, such as the kubelet, which the simulator models as several statecharts, called
 * machines. The picture has the flow of the main machine, which is a short diagram of its main steps. Below that, each
 * other machine has a box with its purpose and the number of actors that run it. Start with `renderComponentSvg`.
 */

import { HEIGHT_WITHIN_MARGINS_PX, PAGE_SIZE } from './page.ts'
import { type Figure, getSlideScale, MAX_FIGURE_SIZE } from './slides.ts'
import { layoutFlow } from './statechart/flow.ts'
import type { StatechartLayout } from './statechart/layout.ts'
import { type StatechartOverlay, toStatechartFigure } from './statechart/render-svg.ts'
import type { StatechartView } from './statechart/view.ts'
import { type DiagramTheme, type ExtraRules, renderRect, renderSvgDocument, renderText, round } from './svg.ts'
import { escapeXml, LINE_HEIGHT_PX, measureText, wrapText } from './text.ts'

/** One machine of a component. It is drawn as `<g data-machine="ID">`. */
export interface ComponentBox {
  readonly machine: string
  /** Default: the machine's id. */
  readonly title?: string | undefined
  readonly purpose: string
  /** How many actors run the machine, such as `one for each pod`. */
  readonly count: string
  /** The heading above the box. */
  readonly group?: string | undefined
  /** A further line about its actors, such as `3 running, 1 mounting`. */
  readonly status?: string | undefined
  /** Whether the status is highlighted, because no step of the flow is. */
  readonly isStatusLit?: boolean
  readonly isTroubled?: boolean | undefined
  readonly href?: string | undefined
}

export interface ComponentPicture {
  readonly title: string
  readonly purpose: string
  /** The main machine. Its `flow` comes from `layoutComponentFlow`. */
  readonly main?: MainBox | undefined
  readonly boxes: readonly ComponentBox[]
  /** A sentence that says whom the component talks to. */
  readonly peers?: string | undefined
}

interface MainBox extends ComponentBox {
  readonly flow: StatechartLayout
  readonly overlay?: StatechartOverlay | undefined
}

/** SVG elements whose top left corner is the origin. */
interface Block {
  readonly height: number
  readonly svg: string
}

interface Grid {
  readonly widthPx: number
  readonly columns: number
  /** The space between boxes, and above and below the text in each. */
  readonly spacingPx: number
}

const MARGIN_PX = 14
const PADDING_PX = 8
const GAP_PX = 10
const MIN_COLUMN_WIDTH_PX = 270
/** The width of a picture whose flow just fits on a slide. */
export const SLIDE_WIDTH_PX = MAX_FIGURE_SIZE.width + 2 * MARGIN_PX
const TITLE_SCALE = 1.6
const PURPOSE_SCALE = 1.2
/** A narrow figure is magnified more, and a dense one holds more boxes. */
const SLIDE_GRIDS: readonly Grid[] = [
  { widthPx: 780, columns: 3, spacingPx: 5 },
  { widthPx: MAX_FIGURE_SIZE.width, columns: 3, spacingPx: 3 },
  { widthPx: MAX_FIGURE_SIZE.width, columns: 3, spacingPx: 2 },
  { widthPx: MAX_FIGURE_SIZE.width, columns: 4, spacingPx: 0 },
]

const listBoxRules: ExtraRules = (colors) => [
  '.name{font-weight:700}',
  `.part{fill:${colors.paper};stroke:${colors.line};stroke-opacity:.55}`,
  `.unframed{fill:${colors.box};stroke:${colors.paper}}`,
  `a .name{fill:${colors.link}}`,
  `.troubled>.part{fill:${colors.badFill};stroke:${colors.bad};stroke-opacity:1;stroke-width:2}`,
  `.troubled>g>.muted{fill:${colors.bad}}`,
]

/** Lays out the flow of a picture that is `widthPx` wide. */
export const layoutComponentFlow = (flow: StatechartView, widthPx = PAGE_SIZE.width): Promise<StatechartLayout> =>
  layoutFlow(flow, widthPx - 2 * MARGIN_PX)

/**
 * @param options.widthPx Decides the number of columns. The picture is wider only if its flow is. Default: a page, on
 *   which a picture that is too tall gets one more column.
 */
export function renderComponentSvg(
  picture: ComponentPicture,
  options: { readonly theme?: DiagramTheme | undefined; readonly widthPx?: number | undefined } = {},
): string {
  const widthPx = Math.max((options.widthPx ?? PAGE_SIZE.width) - 2 * MARGIN_PX, picture.main?.flow.width ?? 0)
  const columns = Math.max(1, Math.floor(widthPx / MIN_COLUMN_WIDTH_PX))
  let content = renderPage(picture, widthPx, columns)
  const isTooTall = options.widthPx === undefined && content.height + 2 * MARGIN_PX > HEIGHT_WITHIN_MARGINS_PX
  if (isTooTall && doNamesFit(picture.boxes, widthPx, columns + 1)) content = renderPage(picture, widthPx, columns + 1)
  const size = { width: widthPx + 2 * MARGIN_PX, height: content.height + 2 * MARGIN_PX }
  const elements = [move(MARGIN_PX, MARGIN_PX, content.svg)]
  return renderSvgDocument(picture.title, size, elements, options.theme, listBoxRules)
}

const getColumnWidthPx = (widthPx: number, columns: number): number => (widthPx + GAP_PX) / columns - GAP_PX

/** The name of a box is the only text that cannot wrap. */
function doNamesFit(boxes: readonly ComponentBox[], widthPx: number, columns: number): boolean {
  const roomPx = getColumnWidthPx(widthPx, columns) - 2 * PADDING_PX
  return boxes.every(({ machine, title = machine }) => measureText(title, 'name') <= roomPx)
}

function renderPage(picture: ComponentPicture, widthPx: number, columns: number): Block {
  const blocks = [
    magnify(renderLines([picture.title].filter(Boolean), 'heading'), TITLE_SCALE),
    magnify(renderLines(wrapText(picture.purpose, widthPx / PURPOSE_SCALE)), PURPOSE_SCALE),
    renderLines(wrapText(picture.peers ?? '', widthPx)),
    renderBody(picture, { widthPx, columns, spacingPx: 5 }),
  ]
  return stack(blocks, GAP_PX)
}

/** Returns the figure for one slide, in the first grid that gives the largest text. */
export function toComponentFigure(picture: ComponentPicture): Figure {
  const { title, purpose, main, peers } = picture
  const notes = peers === undefined ? [] : [{ text: peers }]
  const figures = SLIDE_GRIDS.map((grid): Figure => {
    const width = Math.max(grid.widthPx, main?.flow.width ?? 0)
    const { height, svg } = renderBody(picture, { ...grid, widthPx: width })
    return { title, subtitle: purpose, notes, width, height, elements: [svg], listExtraRules: listBoxRules }
  })
  // A slide drops its subtitle if the figure leaves no room, but the purpose is its most important line.
  const getScale = (figure: Figure) => getSlideScale({ ...figure, height: figure.height + 1.5 * LINE_HEIGHT_PX })
  return figures.reduce((best, figure) => (getScale(figure) > getScale(best) ? figure : best))
}

function renderBody({ main, boxes }: ComponentPicture, grid: Grid): Block {
  const groups = renderGroups(boxes, grid)
  if (main === undefined) return groups
  const { flow, overlay } = main
  const steps = toStatechartFigure(flow, { overlay }).elements.join('\n')
  const centred = { height: flow.height, svg: move((grid.widthPx - flow.width) / 2 - PADDING_PX, 0, steps) }
  // The footnotes about particular steps explain their marks. The others only count what is hidden.
  const notes = flow.notes.filter(({ nodes }) => nodes !== undefined)
  const legend = notes.flatMap(({ text }) => wrapText(text, grid.widthPx - 2 * PADDING_PX))
  const content = stack([centred, renderLines(legend, 'muted')], 0)
  return stack([renderBox(main, grid.widthPx, grid.spacingPx, content), groups], GAP_PX)
}

/** Each group stays in one column, unless it is the only group, whose boxes then share all columns. */
function renderGroups(boxes: readonly ComponentBox[], grid: Grid): Block {
  const { spacingPx } = grid
  const groups = [...Map.groupBy(boxes, ({ group = '' }) => group)]
  const items = groups.length === 1 ? boxes.length : groups.length
  const rows = Math.ceil(items / grid.columns)
  const columns = Math.ceil(items / rows)
  const widthPx = getColumnWidthPx(grid.widthPx, columns)
  const blocks = groups.map(([heading, members]) => {
    const rendered = members.map((box) => renderBox(box, widthPx, spacingPx))
    const body = arrangeInColumns(rendered, groups.length === 1 ? columns : 1, widthPx, spacingPx)
    return stack([renderLines([heading].filter(Boolean), 'heading'), body], 4)
  })
  return arrangeInColumns(blocks, columns, widthPx, GAP_PX)
}

function arrangeInColumns(blocks: readonly Block[], count: number, widthPx: number, gapPx: number): Block {
  let best = stack(blocks, gapPx)
  if (count === 1) return best
  // The blocks keep their order, and break where the tallest column is shortest.
  for (let end = 1; end < blocks.length; end++) {
    const first = stack(blocks.slice(0, end), gapPx)
    const rest = arrangeInColumns(blocks.slice(end), count - 1, widthPx, gapPx)
    const height = Math.max(first.height, rest.height)
    if (height < best.height) best = { height, svg: first.svg + move(widthPx + GAP_PX, 0, rest.svg) }
  }
  return best
}

function renderBox(box: ComponentBox, width: number, spacingPx: number, flow?: Block): Block {
  const textWidthPx = width - 2 * PADDING_PX
  const lines = [
    renderNameAndCount(box, textWidthPx),
    renderLines(wrapText(box.purpose, textWidthPx)),
    renderLines(wrapText(box.status ?? '', textWidthPx), box.isStatusLit ? 'accent' : 'muted'),
  ]
  const content = stack(flow === undefined ? lines : [...lines, flow], 0, PADDING_PX, spacingPx)
  const height = content.height + 2 * spacingPx
  // Without spacing, a border would touch the text.
  const frame = renderRect({ x: 0, y: 0, width, height }, spacingPx === 0 ? 'unframed' : 'part', spacingPx)
  const className = box.isTroubled ? ' class="troubled"' : ''
  const svg = `<g data-machine="${escapeXml(box.machine)}"${className}>${frame}${content.svg}</g>\n`
  return { height, svg: box.href === undefined ? svg : `<a href="${escapeXml(box.href)}">${svg}</a>` }
}

/** The count is at the right end of the name's line, or below the name if the line is too short for both. */
function renderNameAndCount({ machine, title = machine, count }: ComponentBox, widthPx: number): Block {
  const name = renderLines([title], 'name')
  const number = renderLines([count].filter(Boolean), 'muted')
  const left = widthPx - measureText(count)
  if (measureText(title, 'name') + PADDING_PX > left) return stack([name, number], 0)
  return { height: name.height, svg: name.svg + move(left, 0, number.svg) }
}

const renderLines = (lines: readonly string[], className = ''): Block => ({
  height: lines.length * LINE_HEIGHT_PX,
  svg: renderText(lines, { x: 0, y: 0 }, className),
})

/** Puts blocks below each other. An empty block takes no gap. */
function stack(blocks: readonly Block[], gapPx: number, left = 0, top = 0): Block {
  let height = 0
  let svg = ''
  for (const block of blocks) {
    if (block.height === 0) continue
    if (height > 0) height += gapPx
    svg += move(left, top + height, block.svg)
    height += block.height
  }
  return { height, svg }
}

function move(x: number, y: number, svg: string): string {
  if (x === 0 && y === 0) return svg
  return `<g transform="translate(${round(x)} ${round(y)})">${svg}</g>`
}

const magnify = ({ height, svg }: Block, scale: number): Block => ({
  height: height * scale,
  svg: `<g transform="scale(${scale})">${svg}</g>`,
})
