import { expect, test } from 'vitest'
import { type AnyStateNode, setup } from 'xstate'
import { formatStatePath } from '#runtime/actor-system/statechart/coverage'
import { findReachableStates } from '#runtime/actor-system/statechart/reachable'

const reachablePaths = (config: object): string[] => {
  const machine = setup({}).createMachine({ id: 'map', ...config } as never)
  return [...findReachableStates(machine.root as unknown as AnyStateNode)].map(formatStatePath).sort()
}

test('follows initial states, regions, transition targets and history defaults', () => {
  const states = {
    a: { always: 'b' },
    b: { type: 'parallel', onDone: 'c.where', states: { left: { initial: 'x', states: { x: {}, y: {} } }, right: {} } },
    c: { initial: 'd', after: { 10: 'f' }, states: { d: {}, e: {}, where: { type: 'history', target: 'e' } } },
    f: { type: 'final' },
    lost: { on: { go: 'alsoLost' } },
    alsoLost: {},
  }
  const reached = reachablePaths({ initial: 'a', states })
  expect(reached).toEqual(['a', 'b', 'b.left', 'b.left.x', 'b.right', 'c', 'c.d', 'c.e', 'c.where', 'f', 'map'])
})

test('a nested target makes its ancestors and their other regions reachable', () => {
  const regions = { left: { initial: 'x', states: { x: {}, y: {} } }, right: {} }
  const states = { a: { on: { go: 'b.left.y' } }, b: { type: 'parallel', states: regions } }
  expect(reachablePaths({ initial: 'a', states })).toEqual([
    'a',
    'b',
    'b.left',
    'b.left.x',
    'b.left.y',
    'b.right',
    'map',
  ])
})
