/** Finds the steps of a model that were planned, but that nothing has checked. */

import { groupBy } from '#base/collections/group-by'
import { isWarningOn, type WarningLevels } from '#cluster/options/warnings'
import { formatStateValue } from '#runtime/inspect/state'
import type { TestRun } from '../engine/run.ts'
import { createWarning, type Warning } from '../engine/verdict.ts'
import {
  formatModelEvent,
  formatPath,
  formatSnapshot,
  formatStepState,
  getStateKey,
  type PlannedPath,
  type PlannedStep,
} from './path.ts'
import type { PathOutcome } from './path-run.ts'
import type { LoggedStep } from './step-log.ts'

const MAX_LISTED_STEPS = 10

/** A step whose conditions were true before it and never turned false. */
export interface UnseenStep {
  readonly path: PlannedPath
  readonly index: number
  readonly cause: NonNullable<LoggedStep['unseen']>
}

/**
 * Selects one unseen step for each event type and target state. A later step may notice what an action has done, so it
 * is the one with the most steps after it.
 *
 * @param levels The steps whose warning is off are left out.
 */
export function selectUnseenSteps(
  passed: readonly Pick<PathOutcome, 'path' | 'steps'>[],
  levels: WarningLevels | undefined,
): UnseenStep[] {
  const getStep = ({ path, index }: UnseenStep) => path[index] as PlannedStep
  const countLaterSteps = ({ path, index }: UnseenStep): number => path.length - index
  const unseen = passed
    .filter(({ path }) => path.every(({ overlap }) => overlap === undefined))
    .flatMap(({ path, steps }) => steps.flatMap(({ unseen: cause }, index) => (cause ? [{ path, index, cause }] : [])))
    .filter((each) => isWarningOn(levels, `unseen-step:${getStep(each).event.type}`))
    .sort((a, b) => countLaterSteps(b) - countLaterSteps(a))
  return groupBy(unseen, (each) => `${getStep(each).event.type} ${getStateKey(getStep(each))}`).map(([first]) => first)
}

export function describeUnseenStep({ path, index, cause }: UnseenStep): Warning {
  const [from, step] = path.slice(index - 1) as [PlannedStep, PlannedStep]
  const { type } = step.event
  const source = formatSnapshot(from.state)
  const problem = {
    action: `the model passes even if \`${type}\` does nothing in ${source}. Give ${formatSnapshot(step.state)} a condition that is false before the action.`,
    timer: `after: the delay of ${source} was not confirmed: no condition changed when it was due. Give the state a condition that turns false when it ends.`,
  }
  return createWarning({
    id: `unseen-step:${type}`,
    property: `unseen ${type} to ${formatStepState(step)}`,
    message: `${problem[cause]} If nothing is meant to change, turn this warning off.`,
    details: [`Step ${index} of the path: ${formatPath(path)}`],
  })
}

/** Returns a warning that lists the planned steps which no run has got to, if there are any. */
export function warnOfStepsNotRun(planned: readonly PlannedPath[], taken: readonly PlannedPath[]): Warning[] {
  if (planned.every((path, i) => path.length === taken[i]?.length)) return []
  const tried = new Set(taken.flatMap(listEdges).map(({ id }) => id))
  const untried = planned.flatMap(listEdges).filter(({ id }) => !tried.has(id))
  const missed = [...new Set(untried.map(({ label }) => label))]
  if (missed.length === 0) return []
  const details = missed.slice(0, MAX_LISTED_STEPS)
  if (missed.length > details.length) details.push(`and ${missed.length - details.length} more`)
  const message = 'these steps were not checked, because their paths ended at an earlier step that did not pass.'
  return [createWarning({ id: 'steps-not-run', property: 'steps not run', message, details })]
}

/** A label has neither payload nor context, because a secret in them is redacted only once an action has stored it. */
function listEdges(path: PlannedPath): { readonly id: string; readonly label: string }[] {
  return path.slice(1).map(({ event }, i) => {
    const { state } = path[i] as PlannedStep
    const name = Object.keys(event).length > 1 ? `${event.type} {…}` : event.type
    const source = formatStateValue(state.value)
    return {
      id: `${formatModelEvent(event)} in ${formatSnapshot(state)}`,
      label: source === '' ? name : `${name} in "${source}"`,
    }
  })
}

/** Warns of each state that a run with faults could not check. */
export function warnOfMissedStates(run: TestRun, path: PlannedPath, steps: readonly LoggedStep[]): void {
  for (const [i, step] of path.entries()) {
    if (steps[i]?.status !== 'missed') continue
    const state = formatStepState(step)
    const message = `the state "${state}" was not checked in every run with faults: a timer fired while the run waited for a fault to end, so its conditions and assertions were skipped.`
    run.warn({ id: 'missed-state', property: `state ${state} under faults`, message })
  }
}
