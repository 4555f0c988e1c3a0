/** Finds the steps of a model that were planned, but that nothing has checked. */

import { uniqueBy } from '#actor-model/base/collections'
import { isWarningOn, type WarningLevels } from '#runtime/cluster/config/warnings'
import type { TestRun } from '../../engine/run.ts'
import { createWarning, type Warning } from '../../engine/verdict.ts'
import {
  formatPath,
  formatSnapshot,
  formatStepState,
  getStateKey,
  type PlannedPath,
  type PlannedStep,
} from '../paths/path.ts'
import type { LoggedStep } from '../steps/step-log.ts'
import type { PathOutcome } from './path-run.ts'

/** A step whose conditions were true as soon as its action had returned. */
export interface UnseenStep {
  readonly outcome: PathOutcome
  readonly index: number
  readonly cause: NonNullable<LoggedStep['unseen']>
}

/**
 * Selects one unseen step for each event type and target state. A later step may notice what an action has done, so it
 * is the one with the most steps after it.
 *
 * @param levels The steps whose warning is off are left out.
 */
export function selectUnseenSteps(passed: readonly PathOutcome[], levels: WarningLevels | undefined): UnseenStep[] {
  const getStep = ({ outcome, index }: UnseenStep) => outcome.path[index] as PlannedStep
  const countLaterSteps = ({ outcome, index }: UnseenStep): number => outcome.path.length - index
  const unseen = passed
    .filter(({ path }) => path.every(({ overlap }) => overlap === undefined))
    .flatMap((outcome) =>
      outcome.steps.flatMap(({ unseen: cause }, index) => (cause ? [{ outcome, index, cause }] : [])),
    )
    .filter((each) => isWarningOn(levels, `unseen-step:${getStep(each).event.type}`))
    .sort((a, b) => countLaterSteps(b) - countLaterSteps(a))
  return uniqueBy(unseen, (each) => `${getStep(each).event.type} ${getStateKey(getStep(each))}`)
}

/** A run without the step's action is made only where it cannot hang. */
export const mayOmitAction = ({ cause, index, outcome: { systemKind, lastAsyncIndex = -1 } }: UnseenStep): boolean =>
  cause === 'action' && systemKind === 'simulated' && lastAsyncIndex < index

export function describeUnseenStep({ outcome: { path }, index, cause }: UnseenStep): Warning {
  const [from, step] = path.slice(index - 1) as [PlannedStep, PlannedStep]
  const { type } = step.event
  const source = formatSnapshot(from.state)
  const turnOff = `set warnings: { 'unseen-step:${type}': 'off' }.`
  const texts = {
    action: {
      message: `Nothing checks the effect of the event \`${type}\` in the state ${source}.`,
      why: `The conditions of the next state are true without it, so the test would pass even if \`events.${type}\` did nothing.`,
      fix: `in \`states\`, make ${formatSnapshot(step.state)} check something that is false until \`${type}\` has happened. If \`${type}\` should change nothing, ${turnOff}`,
    },
    timer: {
      message: `Nothing checks the \`after\` delay of the state ${source}.`,
      why: 'No condition changed when the timer was due, so the test would pass with any other delay.',
      fix: `in \`states\`, give ${source} a condition that turns false when the state ends. If nothing should change, ${turnOff}`,
    },
  }
  return createWarning({
    id: `unseen-step:${type}`,
    property: `unseen ${type} to ${formatStepState(step)}`,
    ...texts[cause],
    details: [`Step ${index} of the path: ${formatPath(path)}`],
  })
}

/** Warns of each state that a run with faults could not check. */
export function warnOfMissedStates(run: TestRun, path: PlannedPath, steps: readonly LoggedStep[]): void {
  for (const [i, step] of path.entries()) {
    if (steps[i]?.status !== 'missed') continue
    const state = formatStepState(step)
    run.warn({
      id: 'missed-state',
      property: `state ${state} under faults`,
      message: `The state "${state}" was not checked in every run with faults.`,
      why: 'An `after` timer ended the state while the run waited for a fault to end, so its conditions and assertions were skipped.',
      fix: 'use shorter faults, or give the state a longer `after` delay.',
    })
  }
}
