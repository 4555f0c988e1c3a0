/** Lists the simple paths of a finite model, which are those that visit no snapshot twice. */
import type { AnyMachineSnapshot } from 'xstate'
import { getLastStep, type PlannedPath, type PlannedStep } from './path.ts'
import type { SnapshotGraph } from './tours.ts'

/** The number of simple paths grows factorially: 12 states that all lead to each other have over 100 million. */
export const MAX_SIMPLE_PATHS = 100_000

/** The end of a path. It links to the step before, so that nothing is copied for a model that has too many paths. */
interface PathEnd {
  readonly step: PlannedStep
  readonly previous: PathEnd | undefined
}

/**
 * Returns the paths in the order of `getSimplePaths` of `@xstate/graph`, or undefined if there are more than
 * `MAX_SIMPLE_PATHS`. That function cannot be stopped at a limit.
 */
export function listSimplePaths(
  graph: SnapshotGraph,
  shortestPaths: readonly PlannedPath[],
): PlannedPath[] | undefined {
  const endsByState = new Map(shortestPaths.map((path) => [getLastStep(path).state, [] as PathEnd[]]))
  const visited = new Set<AnyMachineSnapshot>()
  let count = 0
  const visit = (end: PathEnd): void => {
    const { state } = end.step
    if (visited.has(state) || ++count > MAX_SIMPLE_PATHS) return
    endsByState.get(state)?.push(end)
    visited.add(state)
    for (const step of graph.listEdges(end.step)) visit({ step, previous: end })
    visited.delete(state)
  }
  visit({ step: graph.root, previous: undefined })
  return count > MAX_SIMPLE_PATHS ? undefined : [...endsByState.values()].flat().map(toPath)
}

function toPath(end: PathEnd): PlannedPath {
  const steps: PlannedStep[] = []
  for (let each: PathEnd | undefined = end; each !== undefined; each = each.previous) steps.push(each.step)
  return steps.reverse()
}
