/**
 * The outline of a statechart, which is a compact picture for a small panel of the inspector. It shows the states
 * inside one state, called the focus, with their names only, and has few labels on its arrows.
 */

import { formatTransitionLabel, isWithinState, type Statechart } from './model.ts'
import { createStatechartView, type StatechartView, type StatechartViewEdge } from './view.ts'

/** A view with no more arrows than this has room for all their labels. */
const MAX_LABELLED_EDGES = 6
/** A focus with no more states than this, including itself, has room for all its levels. */
const MAX_STATES_DRAWN_WHOLE = 7

/** Returns whether the outline of a state shows all its levels. */
const isDrawnWhole = ({ states }: Statechart, focus: string): boolean =>
  states.filter(({ path }) => isWithinState(path, focus)).length <= MAX_STATES_DRAWN_WHOLE

/**
 * Returns the outline of the state at the path `focus`.
 *
 * @param taken The IDs of the transitions that the actor has just taken. An arrow with any of them has only their
 *   labels, without actions. The other arrows keep their labels only if the outline has at most `MAX_LABELLED_EDGES`
 *   arrows.
 * @param levels How many levels below the focus are shown. A small focus shows all its levels regardless.
 */
export function createOutlineView(
  statechart: Statechart,
  focus: string,
  taken: readonly number[],
  levels = 1,
): StatechartView {
  const depth = isDrawnWhole(statechart, focus) ? Infinity : levels
  // The transitions for a lost or timed-out request are usually a footnote. An outline has no footnotes, so they need
  // arrows, which can be highlighted when they are taken.
  const view = createStatechartView(statechart, { focus, depth, drawsLostRequests: true })
  // A node of the kind `reference` is a state outside the focus. It is shown only if a taken transition leads from or
  // to it.
  const isTakenAt = (id: string) =>
    view.edges.some(
      (edge) => [edge.source, edge.target].includes(id) && edge.transitions.some((t) => taken.includes(t)),
    )
  const nodes = view.nodes.filter(({ kind, id }) => kind !== 'reference' || isTakenAt(id))
  const edges = view.edges.filter(({ source, target }) =>
    [source, target].every((end) => nodes.some(({ id }) => id === end)),
  )
  const listLabels = ({ transitions, labels }: StatechartViewEdge): readonly string[] => {
    const own = statechart.transitions.filter(({ id }) => transitions.includes(id) && taken.includes(id))
    if (own.length === 0) return edges.length > MAX_LABELLED_EDGES ? [] : labels
    return [...new Set(own.map((transition) => formatTransitionLabel(transition, false)))].filter(Boolean)
  }
  return {
    ...view,
    // The titles lose the numbers of their footnotes.
    nodes: nodes.map((node) => ({ ...node, title: node.title.replace(/( \(\d+\))+$/, ''), body: [] })),
    edges: edges.map((edge) => ({ ...edge, labels: listLabels(edge), transitionsByLabel: undefined })),
    notes: [],
  }
}
