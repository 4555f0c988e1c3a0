/** Makes a misspelled state an error. XState's `matches` returns false for it, which satisfies many conditions. */
import { type AnyMachineSnapshot, type AnyStateNode, matchesState, type StateValue } from 'xstate'
import { formatStatePath, listStateNodes } from '../coverage.ts'
import { findNearestName } from '../nearest.ts'
import { UsageError } from '../options/usage-error.ts'
import { formatStateValue } from './state.ts'

/** Returns a copy of the snapshot whose `matches` throws a `UsageError` for a state that the machine lacks. */
export function withCheckedMatches<S extends Pick<AnyMachineSnapshot, 'machine' | 'matches'>>(snapshot: S): S {
  const { machine } = snapshot
  const matches = (value: StateValue): boolean => {
    if (snapshot.matches(value)) return true
    if (matchesState(value, toValueWithAllStates(machine.root))) return false
    const name = formatStateValue(value)
    const names = listStateNodes(machine).slice(1).map(formatStatePath)
    const nearest = names.find((each) => each.endsWith(`.${name}`)) ?? findNearestName(name, names)
    const advice = nearest === undefined ? 'It has no states at all.' : `Did you mean "${nearest}"?`
    throw new UsageError(`matches: the machine "${machine.id}" has no state "${name}". ${advice}`)
  }
  return { ...snapshot, matches }
}

const toValueWithAllStates = ({ states }: AnyStateNode): StateValue =>
  Object.fromEntries(Object.entries(states).map(([key, child]) => [key, toValueWithAllStates(child)]))
