/** Draws boxes with lines of text, and labelled arrows between them, as SVG or as a flowchart of Mermaid. */

import type { ElkNode } from 'elkjs'
import { layoutWithElk } from './elk.ts'
import { escapeMermaid } from './escape.ts'
import {
  type Box,
  type DiagramTheme,
  type ExtraRules,
  type Point,
  renderArrow,
  renderRect,
  renderSvgDocument,
  renderText,
  type Size,
} from './svg.ts'
import { LINE_HEIGHT_PX, measureText, splitLongWord, wrapFootnote } from './text.ts'

interface FlowchartText {
  readonly lines: readonly string[]
  /** Further lines, which make the box or arrow red. */
  readonly problems: readonly string[]
}

export interface FlowchartBox extends FlowchartText {
  readonly id: string
  readonly title: string
  readonly isPill: boolean
}

export interface FlowchartArrow extends FlowchartText {
  readonly from: string
  readonly to: string
  readonly isDashed: boolean
}

export interface Flowchart {
  readonly title: string
  readonly boxes: readonly FlowchartBox[]
  readonly arrows: readonly FlowchartArrow[]
  /** The sentences below the picture. */
  readonly legend: readonly string[]
}

type Redact = (text: string) => string

/** Hides secret values before the texts are wrapped or escaped, after which a filter would miss them or break the syntax. */
export function redactFlowchart(chart: Flowchart, redact: Redact): Flowchart {
  const redactText = ({ lines, problems }: FlowchartText): FlowchartText => ({
    lines: lines.map(redact),
    problems: problems.map(redact),
  })
  return {
    ...chart,
    boxes: chart.boxes.map((box) => ({ ...box, ...redactText(box), title: redact(box.title) })),
    arrows: chart.arrows.map((arrow) => ({ ...arrow, ...redactText(arrow) })),
    legend: chart.legend.map(redact),
  }
}

const MARGIN_PX = 14
const PADDING_PX = 8
const GAP_PX = 16
const MAX_TEXT_WIDTH_PX = 260
/** About the width of a README on GitHub. A wider picture is scaled down there. */
const PAGE_WIDTH_PX = 1_000
const SCREEN_WIDTH_PX = 1_600
const MIN_WIDTH_PX = 560

const listRules: ExtraRules = (colors) => [
  `.pill{fill:${colors.paper};stroke:${colors.line}}`,
  `.broken>.box,.broken>.pill{fill:${colors.badFill};stroke:${colors.bad};stroke-width:2}`,
  `.broken>.line{stroke:${colors.bad};stroke-width:2}`,
  `.broken>.head{fill:${colors.bad}}`,
]

/** The text of a box or a label, broken into lines. */
interface TextBlock extends Size {
  readonly title: readonly string[]
  readonly lines: readonly string[]
  readonly problems: readonly string[]
}

function wrapBlock(text: FlowchartText & { readonly title?: string }): TextBlock {
  const wrap = (line: string) => wrapFootnote(line, MAX_TEXT_WIDTH_PX)
  const title = text.title === undefined ? [] : wrapTitle(text.title)
  const lines = text.lines.flatMap(wrap)
  const problems = text.problems.flatMap(wrap)
  const widths = [...lines, ...problems].map((line) => measureText(line))
  const width = Math.max(0, ...widths, ...title.map((line) => measureText(line, 'heading')))
  return { title, lines, problems, width, height: (title.length + lines.length + problems.length) * LINE_HEIGHT_PX }
}

/** Breaks a long name after a dash or a dot, so that its words stay whole. */
function wrapTitle(title: string): string[] {
  const lines: string[] = []
  for (const word of title.split(/(?<=[-. ])/)) {
    const joined = `${lines.at(-1)}${word}`
    if (lines.length > 0 && measureText(joined, 'heading') <= MAX_TEXT_WIDTH_PX) lines[lines.length - 1] = joined
    else lines.push(...splitLongWord(word, MAX_TEXT_WIDTH_PX, 'heading'))
  }
  return lines
}

function measureBox(box: FlowchartBox): Size {
  const { width, height } = wrapBlock(box)
  return { width: width + (box.isPill ? 4 : 3) * PADDING_PX, height: height + 2 * PADDING_PX }
}

type LayoutOptions = Readonly<Record<string, string>>

const DOWNWARDS: LayoutOptions = { 'elk.direction': 'DOWN' }
const SIDEWAYS: LayoutOptions = { 'elk.direction': 'RIGHT' }
/** Spreads the boxes of a wide row over several rows, which makes the arrows longer. */
const limitRows = (boxCount: number): LayoutOptions => ({
  ...DOWNWARDS,
  'elk.layered.layering.strategy': 'COFFMAN_GRAHAM',
  'elk.layered.layering.coffmanGraham.layerBound': String(boxCount),
})

/** Packs the boxes closely, at the price of more bends in the arrows. */
const PACKED: LayoutOptions = { 'elk.layered.nodePlacement.strategy': 'SIMPLE' }

/** Each layout is tried only if the best one so far is wider than `abovePx`. */
const ALTERNATIVES: readonly { readonly abovePx: number; readonly options: LayoutOptions }[] = [
  { abovePx: PAGE_WIDTH_PX, options: SIDEWAYS },
  { abovePx: SCREEN_WIDTH_PX, options: { ...DOWNWARDS, ...PACKED } },
  { abovePx: SCREEN_WIDTH_PX, options: limitRows(5) },
  { abovePx: SCREEN_WIDTH_PX, options: { ...limitRows(4), ...PACKED } },
  { abovePx: SCREEN_WIDTH_PX, options: { ...limitRows(2), ...PACKED } },
]

function layoutVariant({ boxes, arrows }: Flowchart, options: LayoutOptions): Promise<ElkNode> {
  const getId = (id: string): string => `box${boxes.findIndex((box) => box.id === id)}`
  return layoutWithElk({
    id: 'flowchart',
    layoutOptions: {
      'elk.algorithm': 'layered',
      'elk.padding': '[top=0,left=0,bottom=0,right=0]',
      'elk.aspectRatio': '1.2',
      'elk.spacing.nodeNode': String(GAP_PX),
      'elk.spacing.componentComponent': String(2 * GAP_PX),
      'elk.spacing.edgeNode': '14',
      'elk.layered.spacing.nodeNodeBetweenLayers': '28',
      'elk.layered.spacing.edgeNodeBetweenLayers': '16',
      'elk.layered.nodePlacement.strategy': 'NETWORK_SIMPLEX',
      'elk.layered.cycleBreaking.strategy': 'DEPTH_FIRST',
      ...options,
    },
    children: boxes.map((box) => ({ id: getId(box.id), ...measureBox(box) })),
    edges: arrows.map((arrow, i) => {
      const { width, height } = wrapBlock(arrow)
      const label = { text: 'label', width: width + 6, height, layoutOptions: { 'elk.edgeLabels.inline': 'true' } }
      return {
        id: `arrow${i}`,
        sources: [getId(arrow.from)],
        targets: [getId(arrow.to)],
        labels: height ? [label] : [],
      }
    }),
  })
}

async function layoutNarrowly(chart: Flowchart): Promise<ElkNode> {
  const getWidth = ({ width = 0 }: ElkNode): number => width + 2 * MARGIN_PX
  let best = await layoutVariant(chart, DOWNWARDS)
  for (const { abovePx, options } of ALTERNATIVES) {
    if (getWidth(best) <= abovePx) break
    const layout = await layoutVariant(chart, options)
    if (getWidth(layout) < getWidth(best)) best = layout
  }
  return best
}

/** Places boxes from left to right, in as many rows as they need. */
function layoutRows(boxes: readonly FlowchartBox[], widthPx: number, top: number): Box[] {
  const frames: Box[] = []
  let corner: Point = { x: 0, y: top }
  for (const size of boxes.map(measureBox)) {
    if (corner.x > 0 && corner.x + size.width > widthPx) corner = { x: 0, y: getBottom(frames) + GAP_PX }
    frames.push({ ...corner, ...size })
    corner = { x: corner.x + size.width + GAP_PX, y: corner.y }
  }
  return frames
}

const getBottom = (frames: readonly Box[]): number => Math.max(0, ...frames.map(({ y, height }) => y + height))
const toFrame = ({ x = 0, y = 0, width = 0, height = 0 }: Partial<Box> = {}): Box => ({ x, y, width, height })

function renderBlock({ title, lines, problems, height }: TextBlock, frame: Box, lineClass: string): string {
  const x = frame.x + frame.width / 2
  const getTop = (row: number): Point => ({ x, y: frame.y + (frame.height - height) / 2 + row * LINE_HEIGHT_PX })
  return [
    renderText(title, getTop(0), 'heading', 'middle'),
    renderText(lines, getTop(title.length), lineClass, 'middle'),
    renderText(problems, getTop(title.length + lines.length), 'problem', 'middle'),
  ].join('')
}

const renderGroup = ({ problems }: FlowchartText, content: string): string =>
  `<g${problems.length > 0 ? ' class="broken"' : ''}>${content}</g>`

function renderBox(box: FlowchartBox, frame: Box): string {
  const shape = box.isPill ? renderRect(frame, 'pill', Math.min(frame.height / 2, 24)) : renderRect(frame, 'box', 6)
  return renderGroup(box, shape + renderBlock(wrapBlock(box), frame, 'muted'))
}

function renderArrows(arrows: readonly FlowchartArrow[], { edges = [] }: Partial<ElkNode>): string[] {
  const edgesById = new Map(edges.map((edge) => [edge.id, edge]))
  return arrows.map((arrow, i) => {
    const { sections = [], labels = [] } = edgesById.get(`arrow${i}`) ?? {}
    const points = sections.flatMap(({ startPoint, bendPoints = [], endPoint }) => [
      startPoint,
      ...bendPoints,
      endPoint,
    ])
    const label = labels.map(toFrame).map((box) => renderRect(box, 'paper', 0) + renderBlock(wrapBlock(arrow), box, ''))
    return renderGroup(arrow, renderArrow(points, arrow.isDashed ? 'line dashed' : 'line') + label.join(''))
  })
}

/** The arrows run downwards, or to the right if that is narrower. The boxes without an arrow are in rows below them. */
export async function renderFlowchartSvg(chart: Flowchart, theme?: DiagramTheme): Promise<string> {
  const ends = new Set(chart.arrows.flatMap(({ from, to }) => [from, to]))
  const connected = chart.boxes.filter(({ id }) => ends.has(id))
  const loose = chart.boxes.filter(({ id }) => !ends.has(id))
  const graph: Partial<ElkNode> = connected.length > 0 ? await layoutNarrowly({ ...chart, boxes: connected }) : {}
  const { width: graphWidth = 0, height: graphHeight = 0, children = [] } = graph
  const rowWidthPx = Math.max(graphWidth, PAGE_WIDTH_PX - 2 * MARGIN_PX)
  const looseFrames = layoutRows(loose, rowWidthPx, graphHeight && graphHeight + 2 * GAP_PX)
  const width = Math.max(MIN_WIDTH_PX, graphWidth, ...looseFrames.map((frame) => frame.x + frame.width))
  const legend = chart.legend.flatMap((sentence) => wrapFootnote(sentence, width))
  const legendTop = Math.max(graphHeight, getBottom(looseFrames)) + GAP_PX
  const elements = [
    `<g transform="translate(${MARGIN_PX} ${MARGIN_PX})">`,
    ...connected.map((box, i) => renderBox(box, toFrame(children.find(({ id }) => id === `box${i}`)))),
    ...renderArrows(chart.arrows, graph),
    ...loose.map((box, i) => renderBox(box, toFrame(looseFrames[i]))),
    renderText(legend, { x: 0, y: legendTop }, 'muted'),
    '</g>',
  ]
  const size = { width: width + 2 * MARGIN_PX, height: legendTop + legend.length * LINE_HEIGHT_PX + 2 * MARGIN_PX }
  return renderSvgDocument(chart.title, size, elements, theme, listRules)
}

/** A red that is visible on the light and on the dark pages of GitHub. */
const MERMAID_PROBLEM_STYLE = 'stroke:#e5484d,stroke-width:3px'

/** The ids come from the titles, so that a new box adds lines to the text and does not renumber the others. */
function createMermaidIds(boxes: readonly FlowchartBox[], redact: Redact): Map<string, string> {
  const toId = (text: string): string => text.replaceAll(/[\W_]+/g, '_')
  const counts = new Map<string, number>()
  return new Map(
    boxes.map(({ id, title }) => {
      // The prefix keeps an id from being a keyword such as `end`.
      const name = toId(`n_${redact(toId(title))}`)
      const count = (counts.get(name) ?? 0) + 1
      counts.set(name, count)
      return [id, count === 1 ? name : `${name}__${count}`]
    }),
  )
}

/** @param redact Is applied to the ids, in which a name that is exempt from redaction has another spelling. */
export function renderFlowchartMermaid({ boxes, arrows, legend }: Flowchart, redact: Redact = String): string {
  const ids = createMermaidIds(boxes, redact)
  const escapeLines = ({ lines, problems }: FlowchartText) => [...lines, ...problems].map((line) => escapeMermaid(line))
  const renderNode = (box: FlowchartBox): string => {
    const text = `"${[`<b>${escapeMermaid(box.title)}</b>`, ...escapeLines(box)].join('<br>')}"`
    return `${ids.get(box.id)}${box.isPill ? `([${text}])` : `(${text})`}${box.problems.length > 0 ? ':::problem' : ''}`
  }
  const renderLink = (arrow: FlowchartArrow): string => {
    const label = escapeLines(arrow).join('<br>')
    return `${ids.get(arrow.from)} ${arrow.isDashed ? '-.->' : '-->'}${label && `|"${label}"|`} ${ids.get(arrow.to)}`
  }
  const broken = arrows.flatMap(({ problems }, i) => (problems.length > 0 ? [i] : []))
  const statements = [
    ...boxes.map(renderNode),
    ...arrows.map(renderLink),
    `legend["${escapeLines({ lines: legend, problems: [] }).join('<br>')}"]`,
    'style legend fill:none,stroke:none',
    `classDef problem ${MERMAID_PROBLEM_STYLE}`,
    ...(broken.length > 0 ? [`linkStyle ${broken.join()} ${MERMAID_PROBLEM_STYLE}`] : []),
  ]
  return ['flowchart LR', ...statements.map((statement) => `  ${statement}`), ''].join('\n')
}
