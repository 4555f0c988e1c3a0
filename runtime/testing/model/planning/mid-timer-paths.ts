/**
 * Plans the paths that show whether an event restarts a timer on a cluster. For example, a session ends 30 minutes
 * after its last `use`. Steps follow each other within a minute, which is less than the tolerance of that timer, so a
 * system that counts from the `login` would pass. The path `login → use (mid-timer) → after 30m` sends `use` after 15
 * minutes, and then tells the two apart. `TimedStep` lets that time pass.
 */
import { uniqueBy } from '#actor-model/base/collections'
import type { ParsedModelTest } from '../options/test-options.ts'
import {
  getLastStep,
  isTimerEvent,
  markMidTimer,
  type PathSource,
  type PlannedPath,
  type PlannedStep,
} from '../paths/path.ts'
import { listStepTransitions } from '../steps/step-claims.ts'
import { hasTimers } from '../timers/has-timers.ts'

/** Returns a path for each transition that leaves a timer pending, restarted or not, and for each such timer. */
export function planMidTimerPaths(test: ParsedModelTest, source: PathSource): PlannedPath[] {
  const { machine } = test
  if (!hasTimers(machine)) return []
  const plannedTypes = new Set(source.paths.flat().map(({ event }) => event.type))
  // A timer's own action decides when it fires, however much time has passed before.
  const isAwaitedTimer = ({ event }: PlannedStep): boolean =>
    isTimerEvent(event) && plannedTypes.has(event.type) && !Object.hasOwn(test.events, event.type)
  const listTimers = (step: PlannedStep): PlannedStep[] => (source.listEdges?.(step) ?? []).filter(isAwaitedTimer)

  const candidates = listPlannedEvents(source).flatMap(({ prefix, step }) => {
    const from = getLastStep(prefix)
    const earlierTimers = new Set(listTimers(from).map(({ key }) => key))
    const timers = listTimers(step).filter(({ key }) => earlierTimers.has(key))
    return timers.map((timer) => {
      const transitions = listStepTransitions(machine, from, step).map((transition) => {
        const siblings = transition.source.transitions.get(transition.eventType)
        return [transition.source.id, siblings?.indexOf(transition)]
      })
      const id = JSON.stringify([step.event.type, transitions, timer.key])
      return { id, path: [...prefix, markMidTimer(step), timer] }
    })
  })
  candidates.sort((a, b) => a.path.length - b.path.length)
  return uniqueBy(candidates, ({ id }) => id).map(({ path }) => path)
}

/** Describes an entry of `coverage.skippedMidTimerPaths`. */
export const describeSkippedMidTimerPath = (path: string): string =>
  `The path "${path}" was inconclusive, so it is not known whether its late event restarts the timer.`

/** Lists the steps of the planned paths that send an event, each with the shortest known way to it. */
function listPlannedEvents({ paths, shortestPaths = [] }: PathSource): { prefix: PlannedPath; step: PlannedStep }[] {
  const shortestByState = new Map(shortestPaths.map((path) => [getLastStep(path).state, path]))
  const events = paths.flatMap((path) =>
    path.slice(1).map((step, i) => {
      const from = path[i] as PlannedStep
      return { prefix: shortestByState.get(from.state) ?? path.slice(0, i + 1), step }
    }),
  )
  return uniqueBy(events, ({ step }) => step).filter(({ step }) => isOrdinaryEvent(step))
}

/** The timers of a built-in machine's recorded events, which have `$delivery`, are no claims of the user. */
const isOrdinaryEvent = ({ event, isIgnored, overlap }: PlannedStep): boolean =>
  !isTimerEvent(event) && !isIgnored && overlap === undefined && !('$delivery' in event)
