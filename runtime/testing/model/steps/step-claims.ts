/**
 * Derives from the statechart of a model-based test what one step claims about the system, besides its target state.
 * For example, a transition from `serving.v1` to `serving.v2` claims that something changes, which some check should
 * notice, and that the condition of `serving` holds throughout. See docs/reference/models.md#rules.
 */

import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode, AnyTransitionDefinition, EventObject } from 'xstate'
import { formatStatePath } from '#runtime/actor-system/statechart/coverage'
import { getActiveStates } from '#runtime/actor-system/statechart/xstate-internals'
import { fingerprintValue } from '../../graph/identity.ts'
import { startMachine } from '../../graph/machine-model.ts'
import { type ModelEvent, stepMachine } from '../../graph/step.ts'
import { isWithin } from '../../graph/unreached.ts'
import type { ParsedModelTest } from '../options/test-options.ts'
import { getStateKey, type PlannedStep } from '../paths/path.ts'

export interface StepClaims {
  /** Whether the step changes the snapshot or reenters a state, so that some check should notice its action. */
  readonly isChange: boolean
  /** Whether the step reenters a state, and changes nothing else. */
  readonly isReentry?: boolean
  /** Whether the step takes a transition that has no target. */
  readonly isTargetless?: boolean
  /** Whether the step's action must return an answer other than undefined, which shows that the action has run. */
  readonly hasAnswer?: boolean
  /** The paths of the states that the step happens inside, whose conditions should hold throughout it. */
  readonly keptStates: readonly string[]
}

export const NO_CLAIMS: StepClaims = { isChange: false, keptStates: [] }

export function getStepClaims(machine: AnyStateMachine, from: PlannedStep, step: PlannedStep): StepClaims {
  // The recorded events of a built-in machine are no claims of the user.
  if ('$delivery' in step.event) return NO_CLAIMS
  const transitions = listStepTransitions(machine, from, step)
  const isKept = (state: AnyStateNode): boolean => {
    // A transition of an ancestor reenters the state, even if an eventless transition inside it follows.
    if (transitions.some(({ source, target }) => target?.length && isWithin(state.parent, source))) return false
    const related = transitions.filter(({ source }) => isWithin(source, state) || isWithin(state, source))
    // A transition without a target leaves neither its source nor the states above and below that.
    if (related.length > 0 && related.every(lacksTarget)) return true
    const inner = transitions.filter(({ source }) => isWithin(source, state))
    // The step says nothing about another parallel region. A transition to itself claims only that a state returns.
    const involvesChild = inner.some(({ source, target = [] }) => [source, ...target].some((end) => end !== state))
    return step.isIgnored || (involvesChild && inner.every((transition) => staysIn(state, transition)))
  }
  const stillActive = getActiveStates(step.state).filter(
    (state) => state.parent && getActiveStates(from.state).includes(state),
  )
  const isSameContext = fingerprintValue(from.state.context) === fingerprintValue(step.state.context)
  const isSameSnapshot = isSameContext && getStateKey(from) === getStateKey(step)
  const isReentry = isSameSnapshot && transitions.some(({ reenter }) => reenter)
  return {
    isChange: !isSameSnapshot || isReentry,
    isReentry,
    isTargetless: transitions.some(lacksTarget),
    hasAnswer: computeAnswers(transitions, from.state, step.event).some((answer) => answer !== undefined),
    keptStates: stillActive.filter(isKept).map(formatStatePath),
  }
}

/** Lists the transitions that `step` takes after `from`, including eventless ones. */
export function listStepTransitions(
  machine: AnyStateMachine,
  from: PlannedStep,
  step: PlannedStep,
): readonly AnyTransitionDefinition[] {
  if (step.isIgnored) return []
  const { $delivery: delivery, ...event } = step.event as ModelEvent
  const { transitions } = stepMachine(machine, startMachine(machine, undefined, from.state), { event, delivery })
  return transitions as readonly AnyTransitionDefinition[]
}

/** Whether a transition whose source is within `state` does not leave that state. */
function staysIn(state: AnyStateNode, { source, target = [], reenter }: AnyTransitionDefinition): boolean {
  if (!target.every((end) => isWithin(end, state))) return false
  // XState exits and reenters a target that is an ancestor of the source.
  return source === state ? !reenter : !target.includes(state)
}

export const hasAnswer = ({ meta }: AnyTransitionDefinition): boolean => meta?.answer !== undefined

/** Returns the answers of the transitions that `event` takes from a snapshot. */
export function computeAnswers(
  transitions: readonly AnyTransitionDefinition[],
  { context }: AnyMachineSnapshot,
  event: EventObject,
): unknown[] {
  return transitions
    .filter(hasAnswer)
    .map(({ meta }) => (typeof meta.answer === 'function' ? meta.answer({ context, event }) : meta.answer))
}

const lacksTarget = ({ target = [] }: AnyTransitionDefinition): boolean => target.length === 0

/**
 * Lists the keys of the conditions that should last when a path ends in `snapshot`. A state with an `after` or a
 * `stableFor` may end by itself, and take its children and its parents with it.
 */
export function listLastingStates({ states }: Pick<ParsedModelTest, 'states'>, snapshot: AnyMachineSnapshot): string[] {
  const getKey = (state: AnyStateNode): string => (state.parent ? formatStatePath(state) : '*')
  const timers = getActiveStates(snapshot).flatMap(({ after }) => after) as AnyTransitionDefinition[]
  const isTemporary = (state: AnyStateNode): boolean => {
    if (state.after.length > 0 || states[getKey(state)]?.stableFor !== undefined) return true
    // A timer that leaves a parallel state ends the other regions too.
    return timers.some((timer) => isWithin(timer.source, state) && !staysIn(state, timer))
  }
  const temporary = getActiveStates(snapshot).filter(isTemporary)
  const mayEnd = (state: AnyStateNode): boolean =>
    temporary.some((other) => isWithin(state, other) || isWithin(other, state))
  return getActiveStates(snapshot)
    .filter((state) => !mayEnd(state))
    .map(getKey)
}
