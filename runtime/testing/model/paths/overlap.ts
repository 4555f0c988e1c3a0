/** Plans the paths of the option `overlap`, in which an event does not wait for the previous one to settle. */
import {
  addOverlap,
  getLastStep,
  getStateKey,
  OVERLAPS,
  type PathSource,
  type PlannedPath,
  type PlannedStep,
} from './path.ts'

/** Returns two paths for each pair of consecutive events in each state value: one for each moment in `OVERLAPS`. */
export function planOverlaps(source: PathSource): PlannedPath[] {
  const pathsByPair = new Map<string, PlannedPath>()
  for (const path of listCandidates(source).sort((a, b) => a.length - b.length)) {
    const [from, first, second] = path.slice(-3) as [PlannedStep, PlannedStep, PlannedStep]
    const pair = JSON.stringify([getStateKey(from), ...identify(first), ...identify(second)])
    if (!pathsByPair.has(pair)) pathsByPair.set(pair, path)
  }
  return [...pathsByPair.values()].flatMap((path) => {
    const prefix = path.slice(0, -1)
    const steps = OVERLAPS.flatMap((overlap) => addOverlap(prefix, getLastStep(path), overlap) ?? [])
    return steps.map((step) => [...prefix, step])
  })
}

/** Random payloads rarely repeat, so they do not make a pair different. */
const identify = (step: PlannedStep): string[] => [step.drawn ? step.event.type : step.key, getStateKey(step)]

/** Lists paths that end with a pair of events: all pairs of a finite model, and otherwise those of the planned paths. */
function listCandidates({ paths, shortestPaths, listEdges }: PathSource): PlannedPath[] {
  if (shortestPaths === undefined || listEdges === undefined)
    return paths.flatMap((path) => path.slice(2).map((_, i) => path.slice(0, i + 3)))
  const extend = (path: PlannedPath): PlannedPath[] => listEdges(getLastStep(path)).map((edge) => [...path, edge])
  return shortestPaths.flatMap(extend).flatMap(extend)
}
