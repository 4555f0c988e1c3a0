/** Finds the states in which a machine is stuck, although it is not done. */

import { getShortestPaths } from '@xstate/graph'
import { type AnyMachineSnapshot, type AnyStateMachine, type AnyStateNode } from 'xstate'
import { AT_REST_TAG } from '#runtime/actor-system/engines/lint'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import { getActiveStates } from '#runtime/actor-system/statechart/xstate-internals'
import type { MachineModel, ModelPath } from './machine-model.ts'
import { listHandledEventTypes, matchesEventType } from './step.ts'

type Model = MachineModel<AnyStateMachine>

/**
 * Finds a path to each dead end: a state that is never left, and accepts no event itself. An event that an ancestor
 * handles counts only if it leads out of the state, at once or after further events.
 */
export function findDeadEnds(model: Model): Map<string, ModelPath> {
  const paths = getShortestPaths(model.logic, model.options)
  const snapshots = paths.map(({ state }) => state)
  // In an incomplete model, a snapshot may lack edges only because the search ended there.
  const live = model.complete ? findLiveSnapshots(model, snapshots) : new Set(snapshots.filter(mayBeLive))
  const deadEnds = new Map<string, ModelPath>()
  for (const path of paths) {
    const { state } = path
    const isStuck = state.status === 'active' && !live.has(state) && !isAtRest(state)
    const name = formatStateValue(state.value) || model.logic.id
    if (isStuck && !deadEnds.has(name)) deadEnds.set(name, path)
  }
  return deadEnds
}

const listAtomicStates = (snapshot: AnyMachineSnapshot): AnyStateNode[] =>
  getActiveStates(snapshot).filter(({ type }) => type === 'atomic')

function isAtRest(snapshot: AnyMachineSnapshot): boolean {
  const states = listAtomicStates(snapshot)
  return states.length > 0 && states.every(({ tags }) => tags.includes(AT_REST_TAG))
}

function findLiveSnapshots(
  { logic, options }: Model,
  snapshots: readonly AnyMachineSnapshot[],
): Set<AnyMachineSnapshot> {
  const live = new Set<AnyMachineSnapshot>()
  const predecessors = new Map<AnyMachineSnapshot, AnyMachineSnapshot[]>(snapshots.map((snapshot) => [snapshot, []]))
  for (const snapshot of snapshots)
    for (const event of options.events(snapshot)) {
      // The logic only looks up an edge of the graph, so it needs no actor scope.
      const next = logic.transition(snapshot, event, undefined as never)
      const isOwnEvent = listAtomicStates(snapshot).some(({ transitions }) =>
        [...transitions.keys()].some((descriptor) => matchesEventType(descriptor, event.type)),
      )
      if (isOwnEvent || !next.matches(snapshot.value)) live.add(snapshot)
      predecessors.get(next)?.push(snapshot)
    }
  for (const snapshot of live) for (const predecessor of predecessors.get(snapshot) ?? []) live.add(predecessor)
  return live
}

/** Decides from the statechart alone, on the assumption that any guard may pass. */
function mayBeLive(snapshot: AnyMachineSnapshot): boolean {
  if (listHandledEventTypes(snapshot).size === 0) return false
  return getActiveStates(snapshot)
    .flatMap(({ transitions, always = [] }) => [...transitions.values(), always].flat())
    .some(({ source, target = [] }) => source.type === 'atomic' || target.length > 0)
}
