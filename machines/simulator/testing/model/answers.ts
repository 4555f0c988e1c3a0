/** Compares what an action returns with the `meta.answer` of the transition that its step takes. */

import type { AnyStateMachine, AnyTransitionDefinition } from 'xstate'
import { UsageError } from '#runtime/base/options/usage-error'
import { listTransitionDefinitions } from '#runtime/diagrams/statechart/model'
import { RunEndedError } from '../engine/errors.ts'
import { isDeepEqual } from '../engine/script/assertions.ts'
import { formatData } from './changed-context.ts'
import { getLastStep, type PlannedPath } from './path.ts'
import { hasAnswer, listStepTransitions } from './step-claims.ts'
import type { ParsedModelTest } from './test-options.ts'

/** What the action of a step must return. The value may be undefined, if a function has computed it. */
export interface ExpectedAnswer {
  readonly eventType: string
  readonly value: unknown
}

export const hasAnswers = (machine: AnyStateMachine): boolean => listTransitionDefinitions(machine).some(hasAnswer)

/** Whether every step of a model is checked by its answer, so that its states need no conditions. */
export function answersEveryEvent(machine: AnyStateMachine): boolean {
  const transitions = listTransitionDefinitions(machine).filter(({ eventType }) => eventType !== '')
  return transitions.length > 0 && transitions.every(hasAnswer)
}

/**
 * Returns the answer of the last step of `path`, or undefined if the model gives none.
 *
 * @throws {UsageError} When the step has different answers, or has no action that could return one.
 */
export function findExpectedAnswer(test: ParsedModelTest, path: PlannedPath): ExpectedAnswer | undefined {
  const from = path.at(-2)
  const step = getLastStep(path)
  // An overlapping event meets a system that has not reached the state for which the answer was written.
  if (from === undefined || step.overlap !== undefined) return undefined

  const { event } = step
  const compute = ({ meta }: AnyTransitionDefinition): unknown =>
    typeof meta.answer === 'function' ? meta.answer({ context: from.state.context, event }) : meta.answer
  const values = listStepTransitions(test.machine, from, step).filter(hasAnswer).map(compute)
  if (values.length === 0) return undefined

  if (!Object.hasOwn(test.events, event.type))
    throw new UsageError(`events: add an action for "${event.type}", which returns the answer of its transition`)
  if (values.some((value) => !isDeepEqual(value, values[0])))
    throw new UsageError(
      `"${event.type}" takes transitions with different answers, ${values.map(formatData).join(' and ')}; keep one meta.answer`,
    )
  return { eventType: event.type, value: values[0] }
}

/** @throws {RunEndedError} When `actual` is not the expected answer. */
export function assertAnswer(actual: unknown, { eventType, value }: ExpectedAnswer): void {
  if (isDeepEqual(actual, value)) return
  throw new RunEndedError('failed', {
    kind: 'assertion',
    property: `answer to ${eventType}`,
    message: `${eventType} answered ${formatData(actual)}, but the model expects ${formatData(value)}`,
    details: actual === undefined ? [`The action for "${eventType}" must return the answer.`] : [],
  })
}
