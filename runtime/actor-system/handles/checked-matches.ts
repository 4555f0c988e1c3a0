/** Makes an unknown or transient state or tag an error. XState's `matches` is false for it, which satisfies many conditions. */
import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode, StateValue } from 'xstate'
import { findSimilarName } from '#actor-model/base/nearest'
import { UsageError } from '#actor-model/options/usage-error'
import { explainMachineCaption } from '../statechart/captions.ts'
import { formatStatePath, listStateNodes } from '../statechart/coverage.ts'
import { formatStateValue } from '../statechart/state-value.ts'
import { isAlwaysTransient } from '../statechart/transient.ts'

const adviseOnSuccessor = (): string =>
  'Check the state that follows it, or the context. For an actor from cluster.actor or cluster.spawn, actor.countEntries(state) counts how often the state is entered.'

interface MatchOptions {
  /** Says how to check the transient state at a dotted path instead. If it returns undefined, the state is not refused. */
  readonly advise?: (path: string) => string | undefined
  /** Is called if the result of `matches` or `hasTag` is true. */
  readonly onMatch?: () => void
  /** Receives the states that `matches` or `hasTag` has asked for, if its result is false. */
  readonly onMismatch?: (nodes: readonly AnyStateNode[]) => void
  /** Lists the machines in which an error looks for a state that this machine lacks. */
  readonly listMachines?: () => readonly AnyStateMachine[]
}

/** A state that more machines have, such as `idle`, says nothing about the one that was meant. */
const MAX_SUGGESTED_MACHINES = 3

/**
 * Returns a copy of the snapshot whose `matches` throws a `UsageError` for a state that the machine lacks or that is
 * always transient. Its `hasTag` throws for a tag that no state has, or only such transient states.
 */
export function withCheckedMatches<S extends Pick<AnyMachineSnapshot, 'machine' | 'matches' | 'hasTag'>>(
  snapshot: S,
  { advise = adviseOnSuccessor, onMatch, onMismatch, listMachines }: MatchOptions = {},
): S {
  const { machine } = snapshot
  const refuseTransient = (call: string, node: AnyStateNode): void => {
    const path = formatStatePath(node)
    const advice = advise(path)
    if (advice === undefined) return
    const problem = `the state "${path}" of the machine "${machine.id}" is transient, so no snapshot shows it`
    throw new UsageError(`${call}: ${problem}. ${advice}`)
  }
  const matches = (value: StateValue): boolean => {
    if (snapshot.matches(value)) {
      onMatch?.()
      return true
    }
    const nodes = resolveStateNodes(machine, value, 'matches', listMachines)
    const transient = nodes.find(isAlwaysTransient)
    if (transient !== undefined) refuseTransient('matches', transient)
    onMismatch?.(nodes)
    return false
  }
  const hasTag = (tag: string): boolean => {
    if (snapshot.hasTag(tag)) {
      onMatch?.()
      return true
    }
    const tagged = listStateNodes(machine).filter(({ tags }) => tags.includes(tag))
    const [first] = tagged
    if (first === undefined) throw createUnknownTagError(machine, tag)
    if (tagged.every(isAlwaysTransient)) refuseTransient(`hasTag("${tag}")`, first)
    onMismatch?.(tagged)
    return false
  }
  return { ...snapshot, matches, hasTag }
}

function createUnknownTagError(machine: AnyStateMachine, tag: string): UsageError {
  const known = new Set(listStateNodes(machine).flatMap(({ tags }) => tags))
  const quoted = [...known].map((each) => `"${each}"`)
  const advice = known.size === 0 ? 'It has no tags at all.' : `Its tags are ${quoted.join(', ')}.`
  return new UsageError(`hasTag: the machine "${machine.id}" has no tag "${tag}". ${advice}`)
}

/**
 * Returns the innermost states that a dotted path or a state value names.
 *
 * @throws {UsageError} When the machine lacks one of them. The message begins with `call`, and names the nearest state,
 *   and those of `listMachines` that have the state.
 */
export function resolveStateNodes(
  machine: AnyStateMachine,
  value: StateValue,
  call: string,
  listMachines?: MatchOptions['listMachines'],
): AnyStateNode[] {
  const nodes = findStateNodes(machine.root, value)
  if (nodes.every((node) => node !== undefined)) return nodes
  const name = formatStateValue(value)
  const problem = `${call}: the machine "${machine.id}" has no state "${name}"`
  const caption = explainMachineCaption(machine, name)
  if (caption !== undefined) throw new UsageError(`${problem}. ${caption}.`)
  const names = listStateNodes(machine).slice(1).map(formatStatePath)
  const nearest = names.find((each) => each.endsWith(`.${name}`)) ?? findSimilarPath(name, names)
  const choices = names.length === 0 ? 'It has no states at all.' : `Its states are: ${names.join(', ')}.`
  const advice = nearest === undefined ? choices : `Did you mean "${nearest}"?`
  throw new UsageError(`${problem}. ${advice}${suggestMachines(listMachines?.() ?? [], value)}`)
}

/** A misspelled name may also lack the states around it. */
function findSimilarPath(name: string, paths: readonly string[]): string | undefined {
  const getKey = (path: string): string => path.slice(path.lastIndexOf('.') + 1)
  const key = findSimilarName(name, paths.map(getKey))
  return findSimilarName(name, paths) ?? paths.find((path) => getKey(path) === key)
}

function suggestMachines(machines: readonly AnyStateMachine[], value: StateValue): string {
  const owners = machines.filter(({ root }) => !findStateNodes(root, value).includes(undefined))
  const ids = new Set(owners.map(({ id }) => `"${id}"`))
  if (ids.size === 0 || ids.size > MAX_SUGGESTED_MACHINES) return ''
  return ` For the state that you named, use an actor of the machine ${[...ids].join(' or ')}.`
}

function findStateNodes(parent: AnyStateNode | undefined, value: StateValue = {}): (AnyStateNode | undefined)[] {
  if (typeof value === 'string') {
    // As in XState, a backslash escapes a dot inside a key.
    const keys = value.split(/(?<!\\)\./).map((key) => key.replaceAll('\\.', '.'))
    return [keys.reduce(findChild, parent)]
  }
  const regions = Object.entries(value)
  if (regions.length === 0) return [parent]
  return regions.flatMap(([key, inner]) => findStateNodes(findChild(parent, key), inner))
}

/** A history state is never active, so it does not count as a child. */
const findChild = (parent: AnyStateNode | undefined, key: string): AnyStateNode | undefined =>
  Object.values(parent?.states ?? {}).find((child) => child.key === key && child.type !== 'history')
