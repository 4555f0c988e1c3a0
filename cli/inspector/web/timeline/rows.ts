/** Chooses the rows of the Timeline pane. */

import type { TimelineDiagram, TimelineLane } from '#runtime/diagrams/timeline/types'
import { createActorLane, listComponentLanes } from '#runtime/inspection/pictures/component-lanes'
import { listNodeLanes } from '#runtime/inspection/pictures/object-lanes'
import { shortenTimelineNames } from '#runtime/inspection/pictures/rows/names'
import { createModelLane, PLOT_TITLES, selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { listWorkloadLanes } from '#runtime/inspection/pictures/workload-lanes'
import { listProcesses } from '#runtime/inspection/summaries/processes'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'

export interface LaneRow extends TimelineLane {
  /** Set for a workload: the lanes that it unfolds into. */
  readonly pods?: readonly TimelineLane[]
}

const hasFailure = ({ segments, pods = [] }: LaneRow): boolean =>
  segments.some(({ tone }) => tone === 'failed') || pods.some(hasFailure)

const changes = ({ segments }: LaneRow): boolean => segments.length > 1

/** Returns what does not depend on the selection. */
export function readTimeline(trace: ClusterTrace) {
  const diagram = shortenTimelineNames(trace, selectTimeline(trace, {}, { isInteractive: true }))
  const components = trace.isCluster
    ? listComponentLanes(trace)
    : listProcesses(trace).map(({ address }) => createActorLane(trace, address))
  const plots = diagram.sections
    .filter(({ title }) => PLOT_TITLES.includes(title))
    .flatMap(({ title, plots: each }) => each.map((plot) => ({ title, plot })))
  return {
    diagram,
    model: { ...createModelLane(trace), label: 'Model' },
    components,
    nodes: listNodeLanes(trace),
    workloads: listWorkloadLanes(trace).sort(
      (a, b) => Number(hasFailure(b)) - Number(hasFailure(a)) || Number(changes(b)) - Number(changes(a)),
    ),
    plots,
  }
}

/** Lists the lanes that every selection has, and those of the selected actor and object. */
export function listRows(
  trace: ClusterTrace,
  { model, components, nodes, workloads }: ReturnType<typeof readTimeline>,
  actor: string | undefined,
  object: string | undefined,
): LaneRow[] {
  const isSelected = (lane: TimelineLane) => object !== undefined && lane.object === object
  const needsLane = actor !== undefined && !components.some((lane) => lane.actor === actor)
  const rows: LaneRow[] = [
    model,
    ...components,
    ...(needsLane ? [createActorLane(trace, actor)] : []),
    ...nodes.filter((lane) => isSelected(lane) || hasFailure(lane) || changes(lane)),
    ...workloads.filter((lane) => !lane.isAddon || isSelected(lane) || lane.pods.some(isSelected)),
  ]
  return rows.filter(({ segments }) => segments.length > 0)
}

/** Returns the timeline that `orrery draw` gives, with those of the pane's rows that it lacks, and the cursor. */
export function createSavedTimeline(trace: ClusterTrace, rows: readonly LaneRow[], step: number): TimelineDiagram {
  const diagram = selectTimeline(trace)
  const drawnActors = new Set(diagram.sections.flatMap(({ lanes }) => lanes.map(({ actor }) => actor)))
  const added = [
    { title: 'Actors', plots: [], lanes: rows.filter(({ actor }) => actor !== undefined && !drawnActors.has(actor)) },
    { title: 'Workloads', plots: [], lanes: rows.filter(({ pods }) => pods !== undefined) },
  ]
  const sections = [...added.filter(({ lanes }) => lanes.length > 0), ...diagram.sections]
  const atMs = trace.getTimeMs(step)
  const cursor = { kind: 'cursor', step, atMs, label: 'The moment shown' } as const
  return shortenTimelineNames(trace, { ...diagram, sections, marks: [...diagram.marks, cursor] })
}
