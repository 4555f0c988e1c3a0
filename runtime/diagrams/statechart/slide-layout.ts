/**
 * Fits a statechart on slides with legible text. `layoutStatechartSlides` draws the main flow, if the machine's
 * `meta.slide` selects one. Otherwise it takes the first of these that fits:
 * - the whole statechart;
 * - the statechart without the states and transitions that are marked as side paths, unless an overlay shows a run;
 * - an overview in which compound states are collapsed into one box each, followed by slides for their insides. An
 *   overview that is still too large is split over several slides. If it is a tangle, rows replace most of its arrows.
 */

import { fitsOnSlide, getSlideScale, MIN_SCALE, splitIntoSlidesAsync } from '../slides.ts'
import { requireDrawableSelection, requireFewEnoughArrows } from './arrow-limit.ts'
import { estimateLayout } from './estimate.ts'
import { createOverlaidStepsView, type FlowOptions } from './flow.ts'
import { layoutIfTangled, layoutStatechartView, type StatechartLayout } from './layout.ts'
import { type LayoutStyle, SPACIOUS } from './layout-style.ts'
import { isWithinState, type Statechart } from './model.ts'
import { createSelectedStepsView, omitSidePaths } from './slide.ts'
import {
  createStatechartView,
  resolveFocusState,
  type StatechartView,
  type StatechartViewEdge,
  type StatechartViewNode,
  type ViewSelection,
  type WrittenExit,
} from './view.ts'

/** The first style that reaches this scale is taken. Its text is 16 px high. */
const GOOD_SCALE = 16 / 12
/** No view with more arrows fits, so its layout is not computed. */
const MAX_EDGES = 48
const RIGHT = { ...SPACIOUS, direction: 'RIGHT' }
/** Wide labels come first, because a narrow one breaks its phrases. */
const STYLES: LayoutStyle[] = [
  { ...RIGHT, textWidthPx: 200 },
  { ...RIGHT, textWidthPx: 130 },
  { ...SPACIOUS, textWidthPx: 240 },
]
/** Selected steps have short labels, and read from left to right. */
const STEP_STYLES = [130, 90].map((textWidthPx) => ({ ...RIGHT, textWidthPx }))
/** These are harder to read, so they are tried only until one fits. */
const COMPACT_STYLES: LayoutStyle[] = [
  { ...SPACIOUS, textWidthPx: 300, isCompact: true },
  { ...RIGHT, textWidthPx: 90, isCompact: true },
  { ...SPACIOUS, textWidthPx: 140, isCompact: true },
]
const WRAPPED_STYLES: LayoutStyle[] = [
  { ...RIGHT, textWidthPx: 130, aspectRatio: 2.2 },
  { ...RIGHT, textWidthPx: 100, aspectRatio: 1.4 },
]
const WRAPPED_DRAFT_STYLE = { ...RIGHT, textWidthPx: 130, aspectRatio: 2.2, placement: 'BRANDES_KOEPF', isHasty: true }

/** The result for a view that fits in no style. */
const createUnfitLayout = (view: StatechartView): StatechartLayout => ({
  ...view,
  nodes: [],
  edges: [],
  width: Infinity,
  height: Infinity,
})

const isFlat = ({ nodes }: StatechartView): boolean => nodes.every(({ parent }) => parent === undefined)

/** Returns a scale that the layout of a view in a style cannot exceed. */
const getMaxScale = (view: StatechartView, style: LayoutStyle): number =>
  getSlideScale({ ...view, ...estimateLayout(view, style).minSize })

/** Returns the layout with the largest text, which may still not fit. It wraps into rows only if nothing else fits. */
async function layoutLargest(view: StatechartView, styles = STYLES, mayWrap = isFlat(view)): Promise<StatechartLayout> {
  let best = createUnfitLayout(view)
  if (view.edges.length > MAX_EDGES) return best
  // A single arrow cannot be split, so it needs a layout even if that is too large.
  const neededScale = view.edges.length > 1 ? MIN_SCALE : -Infinity
  for (const style of [...styles, ...COMPACT_STYLES, ...(mayWrap ? WRAPPED_STYLES : [])]) {
    if (getSlideScale(best) >= GOOD_SCALE || (!styles.includes(style) && fitsOnSlide(best))) break
    if (getMaxScale(view, style) < neededScale) continue
    const layout = await layoutStatechartView(view, style)
    const isFirst = best.width === Infinity && style.aspectRatio === undefined
    if (isFirst || (getSlideScale(layout) > getSlideScale(best) && areEdgesAttached(layout))) best = layout
  }
  return best
}

/**
 * Lays out a view in the one style that is most likely to fit, or else wrapped into rows. The search for a split tries
 * many views, and has no time for every style.
 */
async function layoutDraft(view: StatechartView): Promise<StatechartLayout> {
  if (view.edges.length > MAX_EDGES) return createUnfitLayout(view)
  const guessScale = (style: LayoutStyle) => getSlideScale({ ...view, ...estimateLayout(view, style).size })
  const possible = COMPACT_STYLES.filter((style) => getMaxScale(view, style) >= MIN_SCALE)
  const [likeliest] = possible.sort((a, b) => guessScale(b) - guessScale(a))
  const layout = likeliest ? await layoutStatechartView(view, likeliest) : createUnfitLayout(view)
  return fitsOnSlide(layout) || !isFlat(view) ? layout : layoutStatechartView(view, WRAPPED_DRAFT_STYLE)
}

/** When ELK wraps a graph, it sometimes loses the part of an edge that is in the next row. */
function areEdgesAttached({ nodes, edges }: StatechartLayout): boolean {
  const touches = (id: string, { x, y } = { x: NaN, y: NaN }) =>
    nodes.some((n) => n.id === id && x > n.x - 1 && x < n.x + n.width + 1 && y > n.y - 1 && y < n.y + n.height + 1)
  return edges.every(({ source, target, points }) => touches(source, points[0]) && touches(target, points.at(-1)))
}

/** An arrow, a row, a box that has neither, or a footnote about the whole view. */
interface GraphPart {
  readonly node?: StatechartViewNode
  readonly edge?: StatechartViewEdge
  readonly exit?: WrittenExit
  readonly note?: StatechartView['notes'][number]
}

/** Lays out any view on as many slides as it needs. The arrows that leave one box stay together if they can. */
export async function layoutViewSlides(view: StatechartView, styles = STYLES): Promise<StatechartLayout[]> {
  requireFewEnoughArrows(view)
  const whole = await layoutLargest(view, styles)
  if (fitsOnSlide(whole)) return [whole]
  const listParts = (node: StatechartViewNode): GraphPart[] => {
    const rows = (node.exits ?? []).map((exit) => ({ node, exit }))
    const arrows = view.edges.filter(({ source }) => source === node.id).map((edge) => ({ node, edge }))
    const exits = [...rows, ...arrows]
    const isDrawnAnyway = node.kind === 'group' || view.edges.some(({ target }) => target === node.id)
    return exits.length > 0 || isDrawnAnyway ? exits : [{ node }]
  }
  const notes = view.notes.filter(({ nodes }) => nodes === undefined).map((note) => ({ note }))
  const parts: GraphPart[] = [...notes, ...view.nodes.flatMap(listParts)]
  // The same parts get the same view, which is therefore laid out only once in each style.
  const views = new Map<string, StatechartView>()
  const drafts = await splitIntoSlidesAsync({
    parts,
    rankBreak: (previous, { node }) => Number(previous.node !== node && previous.node?.kind !== 'initial'),
    isIntact: areEdgesAttached,
    layOut: async (selected) => {
      const range = `${parts.indexOf(selected[0] as GraphPart)} ${selected.length}`
      const page = views.getOrInsertComputed(range, () => selectParts(view, selected))
      return { ...(selected.length === parts.length ? whole : await layoutDraft(page)), page }
    },
  })
  const slides: StatechartLayout[] = []
  // Another style may show a page with larger text. Wrapping is slow, so a page that needs it keeps its draft.
  for (const { page, ...draft } of drafts) {
    const layout = await layoutLargest(page, styles, false)
    const isDraftUsable = fitsOnSlide(draft) && areEdgesAttached(draft)
    slides.push(isDraftUsable && !fitsOnSlide(layout) ? draft : layout)
  }
  return slides
}

/** A state whose arrows and rows are on another slide becomes a reference. */
function selectParts(view: StatechartView, parts: readonly GraphPart[]): StatechartView {
  const edges = parts.flatMap(({ edge }) => edge ?? [])
  const ids = new Set(parts.flatMap(({ node, edge }) => [node?.id, edge?.target]))
  for (const id of ids) ids.add(view.nodes.find((node) => node.id === id)?.parent)
  const nodes = view.nodes
    .filter(({ id }) => ids.has(id))
    .map(({ exits, ...node }): StatechartViewNode => {
      const own = parts.filter((part) => part.node?.id === node.id)
      const rows = own.flatMap(({ exit }) => exit ?? [])
      if (rows.length > 0) return { ...node, exits: rows }
      const canBeLeft = exits !== undefined || view.edges.some(({ source }) => source === node.id)
      const isElsewhere = canBeLeft && own.length === 0
      const isBox = node.kind !== 'group' && node.kind !== 'reference'
      if (node.state === undefined || !isElsewhere || !isBox) return node
      return { ...node, kind: 'reference', title: `to ${node.state.name}`, body: [] }
    })
  const isDrawn = (id: string) => nodes.some((node) => node.id === id && node.kind !== 'reference')
  const notes = view.notes.filter((note) => note.nodes?.some(isDrawn) ?? parts.some((part) => part.note === note))
  return { ...view, nodes, edges, notes }
}

/** The title of a slide names the focus, so its frame is drawn only if it has arrows or regions. */
function createSlideView(statechart: Statechart, options: ViewSelection, opened?: readonly string[]) {
  const view = { ...createStatechartView(statechart, { ...options, isComplete: true }, opened), isSlide: true }
  const [frame, ...inner] = view.nodes
  const headings = { title: frame?.state?.slide?.title ?? view.title, subtitle: frame?.state?.description }
  const hasArrows = view.edges.some(({ source, target }) => source === frame?.id || target === frame?.id)
  if (hasArrows || frame?.state?.type !== 'compound') return { ...view, ...headings }
  return {
    ...view,
    ...headings,
    nodes: inner.map((node) => (node.parent === frame.id ? { ...node, parent: undefined } : node)),
  }
}

/** Returns the view of a slide for a language that has no size. */
export const createTextSlideView = (statechart: Statechart, options: ViewSelection): StatechartView =>
  createSelectedStepsView(statechart, options) ?? createSlideView(statechart, options)

/**
 * Lays out the slides of a statechart. A state that has to be collapsed gets slides of its own.
 * An overlay keeps the side paths, because a run may have taken them.
 */
export async function layoutStatechartSlides(
  statechart: Statechart,
  options: ViewSelection & FlowOptions,
): Promise<StatechartLayout[]> {
  const steps = createOverlaidStepsView(statechart, options)
  if (steps !== undefined) return layoutViewSlides(steps, STEP_STYLES)
  const focus = resolveFocusState(statechart, options.focus).path
  const { main, note } = omitSidePaths(statechart, focus)
  if (options.overlay !== undefined || note.length === 0) return layoutLevels(statechart, { ...options, focus })
  const whole = await layoutLargest(createSlideView(statechart, options))
  if (fitsOnSlide(whole)) return [whole]
  return layoutLevels(main, { ...options, focus }, note)
}

async function layoutLevels(
  statechart: Statechart,
  options: ViewSelection,
  repeatedNotes: StatechartView['notes'] = [],
  followsOverview = false,
): Promise<StatechartLayout[]> {
  const { focus = '', depth = Infinity } = options
  requireDrawableSelection(statechart, { ...options, depth: 1, isComplete: true }, { followsOverview })
  const getLevel = (path: string) => statechart.states.filter((state) => isWithinState(path, state.path)).length
  const getDepthWithin = (path: string) => depth - (getLevel(path) - getLevel(focus))
  const createView = (levels: number, opened: readonly string[] = []): StatechartView => {
    const view = createSlideView(statechart, { ...options, depth: levels }, opened)
    const nodes = view.nodes.map(({ id }) => id)
    return { ...view, notes: [...view.notes, ...repeatedNotes.map((note) => ({ ...note, nodes }))] }
  }
  const listCollapsed = (layouts: readonly StatechartView[]): string[] => {
    const nodes = layouts.flatMap((layout) => layout.nodes.filter(({ kind }) => kind === 'collapsed'))
    return [...new Set(nodes.flatMap(({ state }) => state?.path ?? []))].filter((path) => getDepthWithin(path) > 0)
  }
  const overview = createView(1)
  const whole = listCollapsed([overview]).length > 0 ? await layoutLargest(createView(depth)) : undefined
  if (whole !== undefined && fitsOnSlide(whole)) return [whole]
  const clarified = fitsOnSlide(await layoutLargest(overview)) ? undefined : await layoutIfTangled(overview)
  let slides = await layoutViewSlides(clarified?.view ?? overview)
  const opened: string[] = []
  // An overview on one slide may have room to show the children of some collapsed states after all.
  for (const path of slides.length === 1 ? listCollapsed(slides) : []) {
    const larger = await layoutLargest(createView(1, [...opened, path]))
    if (!fitsOnSlide(larger)) continue
    opened.push(path)
    slides = [larger]
  }
  for (const path of listCollapsed(slides)) {
    const inner = { ...options, focus: path, depth: getDepthWithin(path) }
    slides.push(...(await layoutLevels(selectTransitionsWithin(statechart, path), inner, repeatedNotes, true)))
  }
  return slides
}

/** Leaves out the transitions by which a collapsed state is left as a whole, because an earlier slide shows them. */
function selectTransitionsWithin(statechart: Statechart, path: string): Statechart {
  const isInside = (end: string) => end !== path && isWithinState(end, path)
  const transitions = statechart.transitions.filter(
    ({ source, targets }) => [source, ...targets].some(isInside) || (source === path && targets.length === 0),
  )
  return { ...statechart, transitions }
}
