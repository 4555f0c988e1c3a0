/**
 * Untangles a view by writing transitions as rows into the box of their source, as in `RESET → idle`, instead of
 * drawing them. Most tangles come from hubs: states such as `failed` or `idle`, to which arrows lead from everywhere.
 * Every state keeps the arrow by which the main flow enters it, unless even those arrows do not fit side by side.
 */

import { findReachable, groupBySource } from './graph.ts'
import type { StatechartView, StatechartViewEdge, StatechartViewNode, WrittenExit } from './view.ts'

/**
 * The arrows that stay:
 * - `neighbours`: those of the main flow, and those between neighbouring states unless they enter a hub;
 * - `main-flow`: one into each state;
 * - `trunk`: the same, but where the main flow fans out, only those to its largest branches.
 */
export type KeptArrows = 'neighbours' | 'main-flow' | 'trunk'

/** A state that this many arrows enter is a hub. */
const MIN_HUB_ENTRIES = 4
const MAX_TRUNK_BRANCHES = 2
const NOTE = 'A row such as "EVENT → state" is a transition without an arrow. Its target counts it as a way in.'

type Boxes = ReadonlyMap<string, StatechartViewNode>

/** Returns the view with rows in place of some arrows. If it has no arrow to replace, it is returned itself. */
export function writeExits(view: StatechartView, kept: KeptArrows): StatechartView {
  const boxes: Boxes = new Map(view.nodes.map((node) => [node.id, node]))
  const entries = Map.groupBy(view.edges, ({ target }) => target)
  const { mainArrows, ranks } = findMainFlow(view, boxes)
  const keptArrows = new Set(kept === 'trunk' ? selectTrunk(mainArrows) : mainArrows)
  const getDrop = ({ source, target }: StatechartViewEdge) => (ranks.get(target) ?? 0) - (ranks.get(source) ?? 0)
  const isWritten = (edge: StatechartViewEdge): boolean => {
    const source = boxes.get(edge.source)?.kind
    // The arrows of initial and history states are no transitions, and a source outside the view has no box.
    if (edge.transitions.length === 0 || source === 'reference' || source === 'history') return false
    if (boxes.get(edge.target)?.kind === 'reference') return true
    if (keptArrows.has(edge)) return false
    const isShort = source !== 'any' && joinsSiblings(edge, boxes) && Math.abs(getDrop(edge)) === 1
    const entersHub = (entries.get(edge.target)?.length ?? 0) >= MIN_HUB_ENTRIES
    return kept !== 'neighbours' || !isShort || entersHub
  }
  const written = view.edges.filter(isWritten)
  if (written.length === 0) return view

  const edges = view.edges
    .filter((edge) => !isWritten(edge))
    .map((edge) => (joinsSiblings(edge, boxes) ? { ...edge, pointsBack: getDrop(edge) < 0 } : edge))
  const rows = written.flatMap((edge) => listRows(edge, boxes))
  const hasArrow = (id: string) => edges.some(({ source, target }) => source === id || target === id)
  const nodes = view.nodes
    .filter(({ id, kind }) => kind !== 'reference' || hasArrow(id))
    .flatMap((node) => addRows(node, rows))
  const explained = nodes.filter(({ exits }) => exits !== undefined).map(({ id }) => id)
  const notes = view.notes.filter((note) => !note.explainsFaintArrows || edges.some(({ isFaint }) => isFaint))
  return { ...view, nodes, edges, notes: [...notes, { text: NOTE, transitions: [], nodes: explained }] }
}

const joinsSiblings = ({ source, target }: StatechartViewEdge, boxes: Boxes): boolean =>
  boxes.get(source)?.parent === boxes.get(target)?.parent

/**
 * Chooses for each box the arrow that enters it from the nearest earlier state, if possible from a sibling and without
 * an error. The rank of a box is the number of these arrows that lead to it.
 */
function findMainFlow({ nodes, edges }: StatechartView, boxes: Boxes) {
  const order = new Map(nodes.map(({ id }, i) => [id, i]))
  const targets = new Set(edges.filter(({ source, target }) => source !== target).map(({ target }) => target))
  const rate = (edge: StatechartViewEdge): number => {
    const source = boxes.get(edge.source)
    if (source?.kind === 'initial') return 0
    const position = order.get(edge.target) ?? 0
    // An arrow from `any state`, or from a state that nothing enters, is the last choice.
    const startsNowhere = !targets.has(edge.source) && source?.kind !== 'group'
    if (startsNowhere) return (edge.isFaint ? 5 : 4) * nodes.length + position
    const distance = position - (order.get(edge.source) ?? 0)
    const flaws = [edge.isFaint, distance < 0, !joinsSiblings(edge, boxes)].filter(Boolean)
    return flaws.length * nodes.length + Math.abs(distance)
  }
  const candidates = edges.filter(({ source, target }) => source !== target).sort((a, b) => rate(a) - rate(b))

  const ranks = new Map<string, number>()
  /** Entering a box also enters the groups around it, and starts what no arrow leads to inside it. */
  const enter = (id: string | undefined, rank: number): void => {
    if (id === undefined || ranks.has(id)) return
    ranks.set(id, rank)
    enter(boxes.get(id)?.parent, rank)
    for (const node of nodes) if (node.parent === id && !targets.has(node.id)) enter(node.id, rank)
  }
  for (const { id, parent } of nodes) if (parent === undefined && !targets.has(id)) enter(id, 0)

  const mainArrows: StatechartViewEdge[] = []
  while (true) {
    const open = candidates.filter(({ target }) => !ranks.has(target))
    // States that the initial one never leads to keep an arrow too.
    const next = open.find(({ source }) => ranks.has(source)) ?? open[0]
    if (next === undefined) return { mainArrows, ranks }
    mainArrows.push(next)
    enter(next.target, (ranks.get(next.source) ?? 0) + 1)
  }
}

function selectTrunk(mainArrows: readonly StatechartViewEdge[]): StatechartViewEdge[] {
  const fans = groupBySource(mainArrows)
  const countStates = ({ target }: StatechartViewEdge): number => findReachable(fans, target).size
  return [...fans.values()].flatMap((fan) =>
    fan.toSorted((a, b) => countStates(b) - countStates(a)).slice(0, MAX_TRUNK_BRANCHES),
  )
}

interface Row {
  readonly edge: StatechartViewEdge
  readonly exit: WrittenExit
}

/** Returns a row for each label of an arrow. */
function listRows(edge: StatechartViewEdge, boxes: Boxes): Row[] {
  const target = nameBox(edge.target, boxes)
  if (edge.labels.length === 0) return [{ edge, exit: { label: 'always', target, transitions: edge.transitions } }]
  return edge.labels.map((label, i) => ({
    edge,
    exit: { label, target, transitions: edge.transitionsByLabel?.[i] ?? edge.transitions },
  }))
}

/** Returns the name by which a reader finds a box, or the path of its state if the name would not be enough. */
function nameBox(id: string, boxes: Boxes): string {
  const { kind, state, parent, title } = boxes.get(id) as StatechartViewNode
  const { path = '', name = title } = state ?? {}
  // The box of a history state shows no name.
  if (kind === 'history') return parent === undefined ? title : `${title} in ${nameBox(parent, boxes)}`
  const hasNamesake = [...boxes.values()].some((other) => other.state?.name === name && other.state.path !== path)
  if (hasNamesake && state?.parent === '') return `${name} (top level)`
  return (hasNamesake || kind === 'reference' ? path : name) || name
}

/** Gives a box its rows, and the number of rows that lead to it. The rows of a group get a box inside that group. */
function addRows(node: StatechartViewNode, rows: readonly Row[]): StatechartViewNode[] {
  // With its one arrow, a state such as `failed` would seem to be entered in only that way.
  const waysIn = rows.filter(({ edge }) => edge.target === node.id && edge.source !== node.id).length
  const isCounted = waysIn > 0 && node.kind !== 'history'
  const box = isCounted ? { ...node, body: [...node.body, `+${waysIn} ${waysIn === 1 ? 'way' : 'ways'} in`] } : node
  // The order of the machine is the order in which guards are tried.
  const exits = rows
    .filter(({ edge }) => edge.source === node.id)
    .map(({ exit }) => exit)
    .sort((a, b) => (a.transitions[0] ?? 0) - (b.transitions[0] ?? 0))
  if (exits.length === 0) return [box]
  if (node.kind !== 'group') return [{ ...box, exits }]
  const title = `exits of ${node.state?.name}`
  return [box, { id: `exits:${node.id}`, kind: 'any', parent: node.id, title, body: [], exits }]
}
