/**
 * Lays out a statechart for a panel of the inspector, so that its text stays legible. `chooseChartForm` decides how
 * much detail fits, and `layoutChartForm` tries several styles of layout for that form. The focus is the compound state
 * whose inside is shown, and a main flow is the short picture that a machine's `meta.slide` selects.
 */

import { DiagramOptionsError } from '../errors.ts'
import { readSvgSize, type Size } from '../svg.ts'
import { FONT_SIZE_PX } from '../text.ts'
import {
  isLargeView,
  layoutIfTangled,
  layoutLargeView,
  layoutStatechart,
  layoutStatechartView,
  type StatechartLayout,
} from './layout.ts'
import { SPACIOUS } from './layout-style.ts'
import type { Statechart } from './model.ts'
import { createOutlineView } from './outline.ts'
import { renderStatechartSvg } from './render-svg.ts'
import { createSelectedStepsView } from './slide.ts'
import { createStatechartView, listLegendNotes, type StatechartView } from './view.ts'

/** Keeps text at 12 px or more. */
export const MIN_LEGIBLE_SCALE = 12 / FONT_SIZE_PX
/** A view with more arrows is not legible in any panel, so its layout is not tried. */
const MAX_LEGIBLE_EDGES = 24
/** An outline this small, such as that of two parallel regions, says little without a second level. */
const MAX_SPARSE_NODES = 6
/** A larger view is drawn a level at a time. */
const MAX_NODES = 48
/** A less conventional layout is chosen only if it can be shown this much larger. */
const MIN_GAIN = 1.1
/** The height of a footnote of one line, with its margin. */
const NOTE_HEIGHT_PX = 30
const COMPACT = { ...SPACIOUS, textWidthPx: 110, isCompact: true }
const ALTERNATIVE_STYLES = [
  COMPACT,
  { ...COMPACT, textWidthPx: 340 },
  { ...COMPACT, stacksRegions: true },
  { ...COMPACT, direction: 'RIGHT' },
]
/** The captions of a main flow are words, which can wrap more narrowly than the names of events and guards. */
const FLOW_STYLES = [SPACIOUS, { ...COMPACT, textWidthPx: 340 }, COMPACT, { ...COMPACT, direction: 'RIGHT' }]
const LOW = { ...COMPACT, isNarrow: true, hasLowBoxes: true }
const BRIEF_FLOW_STYLES = [
  { ...COMPACT, textWidthPx: 340 },
  COMPACT,
  { ...LOW, textWidthPx: 340 },
  { ...LOW, textWidthPx: 150 },
  LOW,
  { ...LOW, textWidthPx: 70, placement: 'SIMPLE' },
]

/** Whether the full chart is too large to show all levels, so that its layout depends on the states to reveal. */
export const isDrawnByLevel = (statechart: Statechart, focus: string): boolean =>
  createStatechartView(statechart, { focus, namesAllEvents: true }).nodes.length > MAX_NODES

/** Lays out all levels below `focus`, in the style that has to be reduced least to fit into `panel`. */
async function layoutStatechartToFit(
  statechart: Statechart,
  focus: string,
  panel: Size,
  revealed: readonly string[],
): Promise<StatechartLayout> {
  if (isDrawnByLevel(statechart, focus)) return layoutStatechart(statechart, { focus, namesAllEvents: true, revealed })
  const view = createStatechartView(statechart, { focus, namesAllEvents: true })
  const room = getRoomAboveNotes(view, panel)
  const fitted = view.edges.length <= MAX_LEGIBLE_EDGES ? await layoutViewToFit(view, room) : undefined
  if (fitted && getScale(fitted, room) >= MIN_LEGIBLE_SCALE) return fitted
  return (await layoutIfTangled(view))?.layout ?? fitted ?? layoutViewToFit(view, room)
}

const getRoomAboveNotes = ({ notes }: StatechartView, { width, height }: Size): Size => ({
  width,
  height: height - notes.length * NOTE_HEIGHT_PX,
})

const getScale = ({ width, height }: Size, panel: Size) => Math.min(panel.width / width, panel.height / height)

async function layoutViewToFit(view: StatechartView, panel: Size): Promise<StatechartLayout> {
  if (isLargeView(view)) return layoutLargeView(view)
  let best = await layoutStatechartView(view)
  for (const style of ALTERNATIVE_STYLES) {
    if (getScale(best, panel) >= MIN_LEGIBLE_SCALE) break
    const layout = await layoutStatechartView(view, style)
    if (getScale(layout, panel) > Math.min(MIN_LEGIBLE_SCALE, MIN_GAIN * getScale(best, panel))) best = layout
  }
  return best
}

/**
 * Returns the first layout that fits, leaving out the details below the headings and the legend if it must. If none
 * fits, it returns the lowest of those that are narrow enough, because the panel can grow downwards, but not sideways.
 */
export async function layoutFlowToFit(flow: StatechartView, panel: Size): Promise<StatechartLayout> {
  // A question stays, because the arrows answer it.
  const headings = flow.nodes.map((node) => ({ ...node, body: node.body.filter((text) => text.endsWith('?')) }))
  const attempts = [
    ...FLOW_STYLES.map((style) => ({ view: flow, style })),
    ...BRIEF_FLOW_STYLES.map((style) => ({ view: { ...flow, nodes: headings, notes: [] }, style })),
  ]
  const layouts: StatechartLayout[] = []
  for (const { view, style } of attempts) {
    const layout = await layoutStatechartView(view, style)
    if (getScale(layout, getRoomAboveNotes(view, panel)) >= MIN_LEGIBLE_SCALE) return layout
    layouts.push(layout)
  }
  const getOverhangPx = ({ width }: Size): number => Math.max(0, width * MIN_LEGIBLE_SCALE - panel.width)
  return layouts.sort((a, b) => getOverhangPx(a) - getOverhangPx(b) || a.height - b.height)[0] as StatechartLayout
}

/** The steps that `meta.slide` selects, the names of the states, or the states with every label. */
export type ChartForm = 'flow' | 'outline' | 'full'

/** Returns the main flow of a state. A mistake in a user's `meta.slide` must not hide the other forms of the chart. */
export function findMainFlow(statechart: Statechart, focus: string): StatechartView | undefined {
  try {
    const view = createSelectedStepsView(statechart, { focus })
    return view && { ...view, notes: listLegendNotes(view.nodes) }
  } catch (error) {
    if (error instanceof DiagramOptionsError) return undefined
    throw error
  }
}

/** Chooses the main flow or, without one, the full chart if that is legible in `panel`, and otherwise the outline. */
export async function chooseChartForm(statechart: Statechart, focus: string, panel: Size): Promise<ChartForm> {
  if (findMainFlow(statechart, focus)) return 'flow'
  const view = createStatechartView(statechart, { focus, namesAllEvents: true })
  if (view.edges.length <= MAX_LEGIBLE_EDGES) {
    // Footnotes make the picture larger than its layout.
    const size = readSvgSize(renderStatechartSvg(await layoutViewToFit(view, getRoomAboveNotes(view, panel))))
    if (getScale(size, panel) >= MIN_LEGIBLE_SCALE) return 'full'
  }
  return 'outline'
}

/**
 * @param taken The ids of the transitions that an outline labels.
 * @param revealed The paths of the states that a full chart shows, however large the machine is.
 */
export async function layoutChartForm(
  statechart: Statechart,
  focus: string,
  form: ChartForm,
  panel: Size,
  taken: readonly number[],
  revealed: readonly string[] = [],
): Promise<StatechartLayout> {
  if (form === 'full') return layoutStatechartToFit(statechart, focus, panel, revealed)
  const flow = form === 'flow' && findMainFlow(statechart, focus)
  if (flow) return layoutFlowToFit(flow, panel)

  const outline = createOutlineView(statechart, focus, taken)
  // Every region is always active, so their closed boxes would show no state at all.
  if (statechart.states.some(({ path, type }) => path === focus && type === 'parallel'))
    return layoutViewToFit(createOutlineView(statechart, focus, taken, 2), panel)
  if (outline.nodes.length <= MAX_SPARSE_NODES) {
    const deeper = createOutlineView(statechart, focus, taken, 2)
    const layout = deeper.edges.length <= MAX_LEGIBLE_EDGES ? await layoutViewToFit(deeper, panel) : undefined
    if (layout && getScale(layout, panel) >= MIN_LEGIBLE_SCALE) return layout
  }
  return layoutViewToFit(outline, panel)
}
