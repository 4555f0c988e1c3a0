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
import type { StatechartViewNode } from '#runtime/diagrams/statechart/view'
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

/**
 * For each step with an arrow "otherwise", the ends of its branches that have no arrow from it. Each has the words with
 * which the picture excludes that branch from "otherwise".
 */
const EXCLUDED_FROM_OTHERWISE: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'cloud-node-lifecycle-controller': { 'checkingExistence > choosingNode': 'if it is stopped' },
  deployment: {
    'preparing > finishing': 'unless being deleted',
    'preparing > scalingUpNew': 'if the template is new',
    'preparing > scalingDownOld': 'if the template is new',
  },
  'disruption-budget': { 'counting > idle': 'if the numbers changed' },
  'garbage-attempt': { 'starting > done': 'if it has owners', 'checkingOwners > done': 'any owners that are gone' },
  'persistent-volume-claim': { 'deciding > idle': 'if it changed' },
  'token-secret': { 'deciding > idle': 'if it lacks' },
}

/** A main flow need not show that the work ends because of an error, or because its object no longer exists. */
const UNREMARKABLE_ENDS = ['failed', 'panicked', 'refused', 'notFound', 'absent', 'deleted', 'removed']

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

  test('has a box or a side path for every outcome', () => {
    const ends = leaves.filter(({ type, parent }) => type === 'final' && parent === '').map(({ path }) => path)
    const hidden = ends.filter((path) => !findBox(flow, path) && !isOnSidePath(statechart, path))
    expect(hidden.filter((path) => !UNREMARKABLE_ENDS.includes(path))).toEqual([])
  })

  /** Lists the boxes that can follow a box if no error occurs. */
  function listNextBoxes(source: StatechartViewNode): StatechartViewNode[] {
    const boxes = new Set<StatechartViewNode>()
    const reached = new Set(source.ownedStates)
    for (const path of reached) {
      const state = leaves.find((leaf) => leaf.path === path)
      const box = findBox(flow, path)
      if (state === undefined || (box === undefined && isOnSidePath(statechart, path))) continue
      if (box === undefined || box === source) for (const next of listSuccessors(statechart, state)) reached.add(next)
      else boxes.add(box)
    }
    return [...boxes]
  }

  test('has arrows for every move without an error, apart from the known ones', () => {
    const undrawn = flow.nodes.flatMap((source) =>
      listNextBoxes(source)
        .filter((box) => !isDrawn(flow, source, box))
        .map((box) => formatMove(source, box)),
    )
    expect(undrawn.sort()).toEqual(Object.keys(UNDRAWN_MOVES[id] ?? {}).sort())
  })

  test('says "otherwise" only if every other branch has an arrow, or is excluded in words', () => {
    const exclusions = EXCLUDED_FROM_OTHERWISE[id] ?? {}
    const undrawn: string[] = []
    for (const source of flow.nodes) {
      const arrows = flow.edges.filter((edge) => edge.source === source.id)
      const fallback = arrows.find(({ labels }) => /\b(otherwise|else)\b/.test(labels.join(' ')))
      if (fallback === undefined) continue
      const words = [...fallback.labels, ...(flow.nodes.find((node) => node.id === fallback.target)?.body ?? [])]
      for (const box of listNextBoxes(source)) {
        if (arrows.some(({ target }) => target === box.id)) continue
        const move = formatMove(source, box)
        undrawn.push(move)
        expect(words.join(' '), move).toContain(exclusions[move] ?? 'words that exclude this move')
      }
    }
    expect(undrawn.sort()).toEqual(Object.keys(exclusions).sort())
  })
})
