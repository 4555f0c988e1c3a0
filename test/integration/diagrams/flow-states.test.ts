/** Compares each built-in main flow with everything that its machine can do, whatever the guards say. */
import { describe, expect, test } from 'vitest'
import { builtInMachines } from '#machines/catalogue'
import {
  areInParallelRegions,
  describeStatechart,
  isWithinState,
  listInitialStatePaths,
  type Statechart,
  type StatechartState,
} from '#runtime/diagrams/statechart/model'
import { createSelectedStepsView } from '#runtime/diagrams/statechart/slide'
import {
  findBox,
  formatMove,
  handlesError,
  isDrawn,
  isOnSidePath,
  UNDRAWN_MOVES,
} from '#test/support/picture-oracle/flow-moves'

const flows = builtInMachines.map(describeStatechart).flatMap((statechart) => {
  const flow = createSelectedStepsView(statechart)
  return flow === undefined ? [] : { id: statechart.id, statechart, flow }
})

/** Lists the states that can follow a state if no error occurs. */
function listSuccessors(statechart: Statechart, state: StatechartState): string[] {
  const enabled = statechart.transitions.filter(({ source, trigger }) => {
    if (trigger === 'done') return state.type === 'final' && source === state.parent
    if (source === state.path) return true
    // A work queue starts a sync only after the last one has ended.
    if (trigger === 'sync.requested' && state.path !== 'idle') return false
    return !state.isTransient && isWithinState(state.path, source)
  })
  return enabled
    .filter((transition) => !handlesError(statechart, transition))
    .flatMap(({ targets }) => targets.flatMap((target) => listInitialStatePaths(statechart, target)))
}

test('the name of each delay can follow the word "after", as it does on an arrow', () => {
  const names = builtInMachines.flatMap(({ implementations }) => Object.keys(implementations.delays))
  expect(names).toContain('request timeout')
  expect(names.filter((name) => /^(until|after|before) /.test(name))).toEqual([])
})

describe.each(flows)('the main flow of $id', ({ id, statechart, flow }) => {
  const leaves = statechart.states
    .filter(({ type }) => type === 'atomic' || type === 'final')
    .filter(({ path }) => !areInParallelRegions(statechart, path, flow.nodes[0]?.state?.path ?? ''))

  test('has a box or a side path for every state in which an actor can wait', () => {
    const waiting = leaves.filter(({ type, isTransient }) => type === 'atomic' && !isTransient).map(({ path }) => path)
    expect(waiting).not.toEqual([])
    expect(waiting.filter((path) => !findBox(flow, path) && !isOnSidePath(statechart, path))).toEqual([])
  })

  test('has arrows for every move without an error, apart from the known ones', () => {
    const undrawn = new Set<string>()
    for (const source of flow.nodes) {
      const reached = new Set(source.ownedStates)
      for (const path of reached) {
        const state = leaves.find((leaf) => leaf.path === path)
        const box = findBox(flow, path)
        if (state === undefined || (box === undefined && isOnSidePath(statechart, path))) continue
        if (box === undefined || box === source) for (const next of listSuccessors(statechart, state)) reached.add(next)
        else if (!isDrawn(flow, source, box)) undrawn.add(formatMove(source, box))
      }
    }
    expect([...undrawn].sort()).toEqual(Object.keys(UNDRAWN_MOVES[id] ?? {}).sort())
  })
})
