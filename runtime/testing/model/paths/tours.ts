/** Plans transition tours: long paths that together take every edge of a finite model. */
import type { AnyMachineSnapshot } from 'xstate'
import { getLastStep, isTimerEvent, type PlannedPath, type PlannedStep } from './path.ts'

/** A finite model. Equal snapshots are the same object, and so are equal edges. */
export interface SnapshotGraph {
  readonly root: PlannedStep
  listEdges(from: PlannedStep): readonly PlannedStep[]
}

export interface TourOptions {
  /** Whether a path may end in a snapshot. */
  readonly toState: (snapshot: AnyMachineSnapshot) => boolean
  /** Whether the machine can follow a path of the graph. It may not, if the graph has merged different snapshots. */
  readonly canFollow: (path: PlannedPath) => boolean
}

/** The number of events after which a tour ends, unless the way to its first new edge, which does not count, is longer. */
const MAX_TOUR_EVENTS = 20

/** Yields `start`, and then its shortest continuation to each snapshot that it can reach, nearest first. */
export function* listShortestPaths(graph: SnapshotGraph, start: PlannedPath = [graph.root]): Generator<PlannedPath> {
  const paths = new Map([[getLastStep(start).state, start]])
  for (const path of paths.values()) {
    yield path
    for (const edge of graph.listEdges(getLastStep(path)))
      if (!paths.has(edge.state)) paths.set(edge.state, [...path, edge])
  }
}

/** Returns tours that take every edge from which a snapshot of `toState` can be reached. */
export function planTours(graph: SnapshotGraph, { toState, canFollow }: TourOptions): PlannedPath[] {
  const shortestPaths = new Map([...listShortestPaths(graph)].map((path) => [getLastStep(path).state, path]))
  const walkToEnd = (start: PlannedPath): PlannedPath | undefined => {
    for (const path of listShortestPaths(graph, start)) if (toState(getLastStep(path).state)) return path
    return undefined
  }
  const edges = [...shortestPaths.values()].flatMap((path) => graph.listEdges(getLastStep(path)))
  const untaken = new Set(edges.filter((edge) => walkToEnd([edge]) !== undefined))

  const walkToUntakenEdge = (start: PlannedPath): PlannedPath | undefined => {
    for (const path of listShortestPaths(graph, start)) {
      const choices = graph.listEdges(getLastStep(path)).filter((edge) => untaken.has(edge))
      // An edge to a dead end is left until last, because it ends the tour.
      const edge = choices.find((choice) => graph.listEdges(choice).length > 0) ?? choices[0]
      if (edge !== undefined) return [...path, edge]
    }
    return undefined
  }
  // Steps take time, so a tour that lingers in a state with a timer would be overtaken by that timer.
  const lingersUnderTimer = (path: PlannedPath): boolean =>
    path.slice(0, -1).some(({ state }, i) => {
      const neededSteps = countStepsUnderTimer(graph, shortestPaths.get(state) as PlannedPath)
      return countStepsUnderTimer(graph, path.slice(0, i + 1)) > neededSteps
    })

  const tours: PlannedPath[] = []
  while (untaken.size > 0) {
    let tour = walkToUntakenEdge([graph.root]) as PlannedPath
    // A long way to the first new edge would be repeated by many short tours.
    const maxLength = tour.length - 1 + Math.max(MAX_TOUR_EVENTS, tour.length)
    for (;;) {
      untaken.delete(getLastStep(tour))
      const longer = walkToUntakenEdge(tour)
      if (longer === undefined || longer.length > maxLength || lingersUnderTimer(longer) || !canFollow(longer)) break
      tour = longer
    }
    tour = walkToEnd(tour) as PlannedPath
    if (canFollow(tour)) tours.push(tour)
  }
  return tours
}

/** Lists the event types of the timers that are pending after a step. */
export function listPendingTimers(graph: SnapshotGraph, step: PlannedStep): string[] {
  const events = graph.listEdges(step).map(({ event }) => event)
  return events.filter(isTimerEvent).map(({ type }) => type)
}

/** Counts the last steps of a path through which the oldest of its pending timers has been running. */
function countStepsUnderTimer(graph: SnapshotGraph, path: PlannedPath): number {
  const counts = listPendingTimers(graph, getLastStep(path)).map((timer) => {
    const startIndex = path.findLastIndex(({ event }, i) => {
      const previous = path[i - 1]
      return previous === undefined || event.type === timer || !listPendingTimers(graph, previous).includes(timer)
    })
    return path.length - 1 - startIndex
  })
  return Math.max(0, ...counts)
}
