/**
 * Lists the events that can come next in a model-based test, so that a user can build a path by hand: by clicks in the
 * inspector, or with `--path`. An event that has several payloads, called samples, is offered once for each, as in
 * `scale#1` and `scale#2`.
 */
import type { AnyStateMachine } from 'xstate'
import { groupBy } from '#actor-model/base/collections'
import { UsageError } from '#actor-model/options/usage-error'
import { listTransitionDefinitions } from '#runtime/diagrams/statechart/model'
import { listStepTimes } from '../paths/model-clock.ts'
import {
  followEvents,
  formatModelEvent,
  formatSnapshot,
  getLastStep,
  isTimerEvent,
  isWaitEvent,
  listPlannedSteps,
  type PathSource,
  type PlannedPath,
  type PlannedStep,
  takeEvent,
} from '../paths/path.ts'
import { listStepTransitions } from '../steps/step-claims.ts'
import { findWalksOf, hasCheck, type ModelPlan } from './test-plan.ts'

/** Random paths draw a new payload for nearly every step, so only this many are offered for each event. */
const MAX_DRAWN_SAMPLES = 5

export interface NextStep {
  readonly step: PlannedStep
  /** The index among the next steps that have this type of event. */
  readonly sample: number
}

/** Lists the steps that can follow `path`, planned or not, which the test can take and check. */
export function listNextSteps(plan: ModelPlan, path: PlannedPath): NextStep[] {
  const { test } = plan
  const from = getLastStep(path)
  const source: PathSource = findWalksOf(plan, path) ?? plan
  const time = test.advance && listStepTimes(test.machine, path).at(-1)
  const candidates: PlannedStep[] = [
    ...(source.listEdges?.(from) ?? []),
    ...listPlannedSteps(source, path).filter(({ overlap }) => overlap === undefined),
    ...(source.listChoices?.(from) ?? []).flatMap((choice) => takeEvent(source, path, choice) ?? []),
  ]
  const steps = groupBy(candidates, ({ key }) => key)
    .map(([first]) => first)
    .filter(({ event }) => isTimerEvent(event) || isWaitEvent(event) || Object.hasOwn(test.events, event.type))
    .filter(({ state }) => hasCheck(test, state))
    .filter((step) => time?.allows(step) !== false)
  return groupBy(steps, ({ event }) => event.type).flatMap((samples) =>
    samples
      .filter(({ drawn }, i) => drawn === undefined || i < MAX_DRAWN_SAMPLES)
      .map((step, sample) => ({ step, sample })),
  )
}

/**
 * Builds a path from the names of its events. `scale#2` is the second sample of `scale`, and `scale` the first.
 *
 * @throws {UsageError} When an event cannot follow those before it; lists the events that can.
 */
export function followNamedEvents(plan: ModelPlan, names: readonly string[]): PlannedPath {
  const path = [...followEvents(plan, [])]
  for (const name of names) {
    const from = path.at(-1) as PlannedStep
    const choices = listNextSteps(plan, path)
    const chosen = choices.find((choice) => [name, `${name}#1`].includes(formatSampleName(choice)))
    if (chosen === undefined) {
      const advice = choices.length === 0 ? 'no event can' : `choose from ${choices.map(formatChoice).join(', ')}`
      throw new UsageError(
        `event ${path.length} of the path, "${name}", cannot follow in ${formatSnapshot(from.state)}; ${advice}`,
      )
    }
    path.push(chosen.step)
  }
  return path
}

const formatSampleName = ({ step, sample }: NextStep): string => `${step.event.type}#${sample + 1}`

function formatChoice(choice: NextStep): string {
  const { event } = choice.step
  const label = formatModelEvent(event)
  return label === event.type && choice.sample === 0 ? label : `${formatSampleName(choice)} (${label})`
}

/** Lists the ids, in the machine's statechart, of the transitions that `edge` takes after `from`. */
export function listTakenTransitions(machine: AnyStateMachine, from: PlannedStep, edge: PlannedStep): number[] {
  const transitions = listStepTransitions(machine, from, edge)
  const definitions: readonly object[] = listTransitionDefinitions(machine)
  return transitions.map((transition) => definitions.indexOf(transition)).filter((id) => id >= 0)
}
