/** Shows a run on a main flow, whose arrows stand for ways between steps and not for single transitions. */
import type { StatechartLayout } from './layout.ts'
import { isWithinState } from './model.ts'

/**
 * Finds the arrows of the latest pass through a main flow. A pass goes back to the first step, or once round a loop
 * that ends at the present step. An earlier loop is left out, because it may have taken another branch. A pass
 * also begins after a move that the flow does not draw, because the earlier arrows would seem to end at a step that has failed.
 *
 * @param visitedStates The paths of the states that an actor has been in, newest first.
 * @returns The flow with an id on each arrow, and the ids to highlight in it.
 */
export function markLatestPass(flow: StatechartLayout, visitedStates: readonly string[]) {
  const firstStep = flow.edges.find(({ source }) => source.startsWith('initial:'))?.target
  const pass: string[] = []
  for (const path of visitedStates) {
    const step = flow.nodes.findLast(({ state }) => state !== undefined && isWithinState(path, state.path))
    if (step === undefined || step.id === pass[0]) continue
    const isDrawn = flow.edges.some(({ source, target }) => source === step.id && target === pass[0])
    if (pass.length > 0 && !isDrawn) break
    const isRepeated = pass.includes(step.id)
    if (isRepeated && step.id !== pass.at(-1)) {
      pass.splice(0, pass.indexOf(step.id))
      continue
    }
    pass.unshift(step.id)
    if (isRepeated || (step.id === firstStep && pass.length > 1)) break
  }
  const edges = flow.edges.map((edge, id) => ({ ...edge, transitions: [id] }))
  const taken = edges.filter(({ source, target }) => pass.some((id, i) => id === source && pass[i + 1] === target))
  return { layout: { ...flow, edges }, takenTransitions: taken.flatMap(({ transitions }) => transitions) }
}
