/** Shows a run on a main flow, whose arrows stand for ways between steps and not for single transitions. */
import type { StatechartLayout } from './layout.ts'
import { isWithinState } from './model.ts'

/**
 * Finds the arrows of the latest pass through a main flow. A pass goes back until a step repeats.
 *
 * @param visitedStates The paths of the states that an actor has been in, newest first.
 * @returns The flow with an id on each arrow, and the ids to highlight in it.
 */
export function markLatestPass(flow: StatechartLayout, visitedStates: readonly string[]) {
  const pass: string[] = []
  for (const path of visitedStates) {
    const step = flow.nodes.findLast(({ state }) => state !== undefined && isWithinState(path, state.path))
    if (step === undefined || step.id === pass[0]) continue
    const closesLoop = pass.includes(step.id)
    pass.unshift(step.id)
    if (closesLoop) break
  }
  const edges = flow.edges.map((edge, id) => ({ ...edge, transitions: [id] }))
  const taken = edges.filter(({ source, target }) => pass.some((id, i) => id === source && pass[i + 1] === target))
  return { layout: { ...flow, edges }, takenTransitions: taken.flatMap(({ transitions }) => transitions) }
}
