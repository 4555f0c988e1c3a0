/**
 * Turns a view of a statechart into the input of the layout library ELK: boxes and labels with their sizes, arrows that
 * all point forwards, and the options of a style. Start with `createElkInput`.
 */

import type { ElkExtendedEdge, ElkNode } from 'elkjs'
import type { Size } from '../svg.ts'
import { LINE_HEIGHT_PX, measureText, wrapText } from '../text.ts'
import { measureExits, wrapExit } from './exit-rows.ts'
import { findReachable, groupBySource, type Link, liftToSiblings } from './graph.ts'
import { measureEdgeLabel } from './labels.ts'
import { type LayoutStyle, SPACIOUS } from './layout-style.ts'
import type { StatechartView, StatechartViewEdge, StatechartViewNode } from './view.ts'

/** A label counts as long from this share of the width at which text wraps. */
const LONG_LABEL_RATIO = 0.75
/** By default, ELK orders the boxes of each group separately, and does not try to swap neighbours afterwards. */
const UNTANGLING_OPTIONS = {
  'elk.layered.crossingMinimization.hierarchicalSweepiness': '1',
  'elk.layered.crossingMinimization.greedySwitchHierarchical.type': 'TWO_SIDED',
}
/** One attempt to avoid crossings, and one of four ways to align boxes. Shortening wrapped arrows often loses them. */
const HASTY_OPTIONS = {
  'elk.layered.thoroughness': '1',
  'elk.layered.nodePlacement.bk.fixedAlignment': 'LEFTUP',
  'elk.layered.wrapping.multiEdge.improveWrappedEdges': 'false',
}
const ORDER_OPTIONS = {
  'elk.layered.considerModelOrder.strategy': 'NODES_AND_EDGES',
  'elk.layered.crossingMinimization.forceNodeModelOrder': 'true',
}
const REGIONS_PER_ROW = 4
export const PADDING_PX = 12
const HEADER_HEIGHT_PX = 32
/** What the style `hasLowBoxes` takes from the top and from the bottom of a box. */
const LOW_BOX_TRIM_PX = 5
const LOW_BOX_OPTIONS = {
  'elk.padding': '[top=2,left=2,bottom=2,right=2]',
  'elk.layered.spacing.nodeNodeBetweenLayers': '10',
  'elk.layered.spacing.edgeNodeBetweenLayers': '9',
  'elk.layered.spacing.edgeEdgeBetweenLayers': '5',
}
/** The lines below the title of a group wrap at this width, unless its arrows leave less room. */
const MAX_HEADER_WIDTH_PX = 560
const KEEP_STRAIGHT = { 'elk.layered.priority.straightness': '10' }

export interface ElkInput extends Pick<StatechartView, 'nodes' | 'edges'> {
  readonly graph: ElkNode
  /** For each edge, whether `graph` has it the other way round. */
  readonly isReversed: readonly boolean[]
}

/** Returns the graph for ELK, and the nodes and edges of the view with their text wrapped into lines. */
export function createElkInput(view: StatechartView, style: LayoutStyle): ElkInput {
  const nodes = view.nodes.map((node) => ({
    ...node,
    body: wrapBody(node, style),
    ...(node.exits && { exits: node.exits.map((exit) => wrapExit(exit, style.textWidthPx)) }),
  }))
  const edges = view.edges.map((edge) => {
    const lines = edge.labels.map((label, i) => wrapLabel(i < edge.labels.length - 1 ? `${label};` : label, style))
    const transitionsByLabel = edge.transitionsByLabel?.flatMap((ids, i) => lines[i]?.map(() => ids) ?? [])
    return { ...edge, labels: lines.flat(), transitionsByLabel }
  })

  // ELK gets every edge pointing forwards.
  const isReversed = listBackEdges(view).map((isBackEdge, i) => edges[i]?.pointsBack ?? isBackEdge)
  const forwardEdges = edges.map((edge, i) =>
    isReversed[i] ? { ...edge, source: edge.target, target: edge.source } : edge,
  )
  return { graph: toElkGraph({ ...view, nodes, edges: forwardEdges }, style), nodes, edges, isReversed }
}

/** Lists a graph and its descendants, in an order that a layout keeps. */
export const listElkNodes = (node: ElkNode): ElkNode[] => [node, ...(node.children ?? []).flatMap(listElkNodes)]

/**
 * Numbers the boxes of a graph, so that graphs that differ only in their names share a cached layout. A large machine
 * often repeats one pattern, and styles that differ only in where text wraps give the same graph if the text is short.
 */
export function removeNames(graph: ElkNode): ElkNode {
  const numbers = new Map(listElkNodes(graph).map(({ id }, i) => [id, String(i)]))
  const toNumber = (id: string): string => numbers.get(id) ?? id
  const rename = ({ id, children, edges, ...rest }: ElkNode): ElkNode => ({
    ...rest,
    id: toNumber(id),
    ...(children && { children: children.map(rename) }),
    ...(edges && {
      edges: edges.map((edge) => ({
        ...edge,
        sources: edge.sources.map(toNumber),
        targets: edge.targets.map(toNumber),
      })),
    }),
  })
  return rename(graph)
}

/** Wraps the lines below the title of a box. */
function wrapBody(node: StatechartViewNode, style: LayoutStyle): string[] {
  const headerWidthPx = style.headers?.[node.id]?.widthPx ?? MAX_HEADER_WIDTH_PX
  const preferredWidthPx = node.kind === 'group' ? headerWidthPx : style.textWidthPx
  // A title or a long event name widens the box anyway, so the other lines use that room.
  const unbreakable = node.body.flatMap((line) => line.match(/^on \S+|\S+/g) ?? []).map((text) => measureText(text))
  const widthPx = Math.max(measureTitle(node), ...unbreakable, preferredWidthPx)
  // Nothing separates the lines in a box, so a wrapped `event → answer` would read as two entries.
  return node.body.flatMap((line) => (/^\S+ → /.test(line) ? [line] : wrapText(line, widthPx)))
}

/**
 * Wraps the label of an arrow. A long label breaks before its answer, and before its guard unless that takes more
 * lines.
 */
function wrapLabel(label: string, { textWidthPx }: LayoutStyle): string[] {
  const wrap = (parts: readonly string[]) => parts.flatMap((part) => wrapText(part, textWidthPx))
  const lines = wrap(measureText(label) > textWidthPx ? label.split(/ (?=→ )/) : [label])
  // A word as short as `always` does not get a line of its own.
  const stacked = wrap(label.split(/ (?=→ )|(?<=^[^[]{7,}) (?=\[)/))
  const isLong = measureText(label) > LONG_LABEL_RATIO * textWidthPx
  return isLong && stacked.length <= Math.max(2, lines.length) ? stacked : lines
}

/**
 * Returns for each edge whether it points up. The initial state is drawn at the top, so an edge to it does. Within a
 * cycle, the other states are drawn downwards in the order of their declaration.
 */
function listBackEdges({ nodes, edges }: StatechartView): boolean[] {
  const parents = new Map(nodes.map(({ id, parent }) => [id, parent]))
  // An edge that crosses the border of a group points the same way as one between the siblings that contain its ends.
  // If ELK reversed such an edge itself, it would lead the edge around the group.
  const lifted = edges.map((edge) => liftToSiblings(edge, parents))
  const exits = groupBySource(lifted)
  const initials = new Set(edges.filter(({ source }) => source.startsWith('initial:')).map(({ target }) => target))
  const order = new Map(nodes.map(({ id }, i) => [id, i]))
  return lifted.map(({ source, target }) => {
    const areSiblings = parents.get(source) === parents.get(target)
    if (!areSiblings || source.startsWith('initial:') || initials.has(source)) return false
    const isDeclaredEarlier = (order.get(target) ?? 0) < (order.get(source) ?? 0)
    return initials.has(target) || (isDeclaredEarlier && findReachable(exits, target).has(source))
  })
}

/**
 * Returns ELK's input. The edges of the view come first and keep their order, so their routes can be found by index.
 */
function toElkGraph({ nodes, edges, isSlide }: StatechartView, style: LayoutStyle): ElkNode {
  const { placement, direction, stacksRegions, titleColumns = [], aspectRatio, isCompact, isNarrow, seed } = style
  const layoutOptions = {
    'elk.direction': direction,
    'elk.layered.cycleBreaking.strategy': 'DEPTH_FIRST',
    'elk.layered.nodePlacement.strategy': placement,
    'elk.layered.spacing.nodeNodeBetweenLayers': isCompact ? '11' : '16',
    'elk.layered.spacing.edgeNodeBetweenLayers': isCompact ? '10' : '14',
    'elk.layered.spacing.edgeEdgeBetweenLayers': isCompact ? '6' : '10',
    'elk.spacing.nodeNode': isNarrow ? '8' : '24',
    'elk.spacing.edgeNode': isNarrow ? '8' : '14',
    'elk.spacing.nodeSelfLoop': '16',
    'elk.json.shapeCoords': 'ROOT',
    'elk.json.edgeCoords': 'ROOT',
    ...(style.isHasty && HASTY_OPTIONS),
    ...(style.hasLowBoxes && LOW_BOX_OPTIONS),
    ...(seed && { ...UNTANGLING_OPTIONS, 'elk.randomSeed': String(seed) }),
    ...(aspectRatio && { 'elk.layered.wrapping.strategy': 'MULTI_EDGE', 'elk.aspectRatio': String(aspectRatio) }),
  }
  const createChildren = (parent: string | undefined): ElkNode[] =>
    nodes
      .filter((node) => node.parent === parent)
      .map((node) => {
        if (node.kind !== 'group') return { id: node.id, ...measureNode(node, style) }
        const children = createChildren(node.id)
        // ELK ignores the minimum size of nested graphs in vertical layouts, so padding makes room for the title.
        const overhangPx = (measureTitle(node) - Math.max(...children.map(({ width = 100 }) => width))) / 2
        const sidePx = PADDING_PX + Math.max(4, overhangPx) + (style.headers?.[node.id]?.paddingPx ?? 0)
        const leftPx = titleColumns.includes(node.id) ? measureHeader(node).width + 2 * PADDING_PX : sidePx
        const padding = `[top=${HEADER_HEIGHT_PX + 4 + node.body.length * LINE_HEIGHT_PX},left=${leftPx},bottom=16,right=${sidePx}]`
        return { id: node.id, children, layoutOptions: { ...layoutOptions, 'elk.padding': padding } }
      })
  // Two labels side by side need a wider gap than the one between an event and its guard, unless room is scarce.
  const isRoomScarce = isSlide || isCompact || style.hasTightLabels || style.textWidthPx < SPACIOUS.textWidthPx
  const hasTransitionLabels = edges.some(({ transitionsByLabel }) => transitionsByLabel !== undefined)
  const labelMarginPx = hasTransitionLabels && !isRoomScarce ? 8 : 4
  const isMainLine = ({ source, target }: StatechartViewEdge) =>
    nodes.some(({ id }, i) => id === source && nodes[i + 1]?.id === target)
  const columnEdges = style.columns ? listColumnEdges(nodes, edges, style.columns) : []
  const invisibleEdges = [
    ...listRankingEdges(nodes, [...edges, ...columnEdges]),
    ...(stacksRegions ? listStackingEdges(nodes) : []),
    ...columnEdges,
  ]
  return {
    id: 'view',
    layoutOptions: {
      ...layoutOptions,
      ...(style.keepsOrder && ORDER_OPTIONS),
      'elk.algorithm': 'layered',
      'elk.hierarchyHandling': 'INCLUDE_CHILDREN',
    },
    children: createChildren(undefined),
    edges: [...edges, ...invisibleEdges].map((edge, i) => ({
      ...toElkEdge(edge, i, labelMarginPx),
      ...(isSlide && isMainLine(edge) && { layoutOptions: KEEP_STRAIGHT }),
    })),
  }
}

/** Returns an edge that is never drawn, and only makes ELK place its target after its source. */
const createInvisibleEdge = (source: string, target: string): StatechartViewEdge => ({
  source,
  target,
  labels: [],
  transitions: [],
})

/** Puts each initial state above the siblings that it does not lead to. */
function listRankingEdges(
  nodes: readonly StatechartViewNode[],
  edges: readonly StatechartViewEdge[],
): StatechartViewEdge[] {
  const parents = new Map(nodes.map(({ id, parent }) => [id, parent]))
  const starts = new Map<string | undefined, { initial: string; reachable: Set<string> }>()
  for (const { source, target: initial } of edges) {
    const group = parents.get(source)
    if (source !== `initial:${group}`) continue
    const inward = edges.filter(({ target }) => parents.get(target) === group)
    starts.set(group, { initial, reachable: findReachable(groupBySource(inward), initial) })
  }
  // Rows detach many states. An edge to each would take room, although most are below another state anyway.
  const links = nodes.some(({ exits }) => exits !== undefined) ? listSiblingLinks(nodes, edges) : []
  const below = new Set(links.filter(({ source }) => source.startsWith('state:')).map(({ target }) => target))
  return nodes.flatMap(({ id, parent }) => {
    const start = starts.get(parent)
    const isDetached = start !== undefined && id.startsWith('state:') && !start.reachable.has(id)
    return isDetached && !below.has(id) ? createInvisibleEdge(start.initial, id) : []
  })
}

/** Puts each state that no arrow enters, and the states to which it leads, at the foot of a column. */
function listColumnEdges(
  nodes: readonly StatechartViewNode[],
  edges: readonly StatechartViewEdge[],
  columns: number,
): StatechartViewEdge[] {
  const links = listSiblingLinks(nodes, edges)
  const exits = groupBySource(links)
  const entered = new Set(links.map(({ target }) => target))
  const findFoot = (id: string): string => [...findReachable(exits, id)].at(-1) ?? id
  const loose = nodes.filter(({ id, isRegion }) => id.startsWith('state:') && !isRegion && !entered.has(id))
  return [...Map.groupBy(loose, ({ parent }) => parent)].flatMap(([group, states]) => {
    const start = nodes.find(({ kind, parent }) => kind === 'initial' && parent === group)
    return states.flatMap(({ id }, i) => {
      const above = states[i - columns] ?? start
      return above === undefined ? [] : createInvisibleEdge(findFoot(above.id), id)
    })
  })
}

function listSiblingLinks(nodes: readonly StatechartViewNode[], edges: readonly StatechartViewEdge[]): Link[] {
  const parents = new Map(nodes.map(({ id, parent }) => [id, parent]))
  return edges.map((edge) => liftToSiblings(edge, parents)).filter(({ source, target }) => source !== target)
}

/** Puts each open region below the previous one, and then the collapsed ones in rows. */
const listStackingEdges = (nodes: readonly StatechartViewNode[]): StatechartViewEdge[] =>
  nodes.flatMap(({ id }) => {
    const regions = nodes.filter(({ parent, isRegion }) => parent === id && isRegion)
    const open = regions.filter(({ kind }) => kind === 'group')
    const collapsed = regions.filter(({ kind }) => kind !== 'group')
    return regions.flatMap((region) => {
      const above = open.includes(region)
        ? open[open.indexOf(region) - 1]
        : (collapsed[collapsed.indexOf(region) - REGIONS_PER_ROW] ?? open.at(-1))
      return above === undefined ? [] : createInvisibleEdge(above.id, region.id)
    })
  })

function toElkEdge({ source, target, labels }: StatechartViewEdge, index: number, marginPx: number): ElkExtendedEdge {
  const label = {
    // ELK reads only the size of a label, but ignores a label without text.
    text: labels.join('') && 'label',
    width: measureEdgeLabel(labels) + 2 * marginPx,
    height: labels.length * LINE_HEIGHT_PX + 2,
    layoutOptions: { 'elk.edgeLabels.inline': String(source !== target) },
  }
  return { id: `edge:${index}`, sources: [source], targets: [target], labels: labels.length === 0 ? [] : [label] }
}

export const measureTitle = ({ kind, title }: StatechartViewNode): number =>
  measureText(title, kind === 'any' || kind === 'reference' ? 'body' : 'heading')

/** Measures the title of a group together with the lines below it. */
export const measureHeader = (group: StatechartViewNode): Size => ({
  width: Math.max(measureTitle(group), ...group.body.map((line) => measureText(line))),
  height: (1 + group.body.length) * LINE_HEIGHT_PX + (group.body.length === 0 ? 0 : 4),
})

export const getTrimPx = ({ hasLowBoxes }: LayoutStyle): number => (hasLowBoxes ? LOW_BOX_TRIM_PX : 0)

function measureNode(node: StatechartViewNode, style: LayoutStyle): Size {
  if (node.kind === 'initial') return { width: 14, height: 14 }
  if (node.kind === 'history') return { width: HEADER_HEIGHT_PX, height: HEADER_HEIGHT_PX }
  const exits = measureExits(node.exits)
  const bodyPx = node.body.length === 0 ? 0 : node.body.length * LINE_HEIGHT_PX + 4
  return {
    width:
      Math.max(60, measureTitle(node), ...node.body.map((line) => measureText(line)), exits.width) + 2 * PADDING_PX,
    height: HEADER_HEIGHT_PX - 2 * getTrimPx(style) + bodyPx + exits.height,
  }
}
