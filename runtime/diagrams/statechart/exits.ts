/**
 * Finds the transitions that can lead out of a state of a statechart, and so what an actor in that state is waiting
 * for. As in XState, a state also has the transitions of its ancestors, unless it handles the same event itself without
 * a guard.
 */
import { isWithinState, listInitialStatePaths, type Statechart, type StatechartTransition } from './model.ts'

export interface StateExits {
  /** The transitions on an event or a timer that lead to another state. */
  readonly onEvent: readonly StatechartTransition[]
  /** The eventless transitions that lead to another state as soon as their guard is true. */
  readonly onCondition: readonly StatechartTransition[]
  /** The events and timers that are handled within the state, and so can make such a guard true. */
  readonly rechecks: readonly string[]
}

const getEvent = ({ replacedTrigger, trigger }: StatechartTransition): string => replacedTrigger ?? trigger

/** Each state has timers of its own, even if their delays are equal, so an inner timer hides no outer one. */
const isTimer = (transition: StatechartTransition): boolean => getEvent(transition).startsWith('after ')

export const isUnguarded = ({ guard }: StatechartTransition): boolean => guard === undefined || guard === 'else'

/** Lists the transitions that an innermost state can take: its own first, and then those of the states around it. */
function listEnabledTransitions(statechart: Statechart, path: string): StatechartTransition[] {
  const enclosing = statechart.states.filter((state) => isWithinState(path, state.path)).toReversed()
  const isFinal = enclosing[0]?.type === 'final'
  if (isFinal && enclosing[0]?.parent === '') return []

  const enabled: StatechartTransition[] = []
  const consumed = new Set<string>()
  for (const state of enclosing)
    for (const transition of statechart.transitions.filter(({ source }) => source === state.path)) {
      const event = getEvent(transition)
      // An enclosing state is done only after a final state has been reached.
      if (consumed.has(event) || (event === 'done' && !isFinal)) continue
      if (isUnguarded(transition) && !isTimer(transition)) consumed.add(event)
      enabled.push(transition)
    }
  return enabled
}

/** Finds what can lead from an innermost state to another. Guards are not evaluated. */
export function findStateExits(statechart: Statechart, path: string): StateExits {
  const enabled = listEnabledTransitions(statechart, path)
  const exits = enabled.filter(({ targets }) => {
    const entered = targets.flatMap((target) => listInitialStatePaths(statechart, target))
    return entered.length > 0 && !entered.includes(path)
  })
  const onCondition = exits.filter(({ trigger }) => trigger === '')
  const internal = enabled.filter((each) => each.trigger !== '' && each.actions.length > 0 && !exits.includes(each))
  return {
    onEvent: exits.filter(({ trigger }) => trigger !== ''),
    onCondition,
    rechecks: onCondition.length === 0 ? [] : [...new Set(internal.map(({ trigger }) => trigger))],
  }
}
