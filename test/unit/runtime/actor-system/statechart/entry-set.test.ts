import { expect, test } from 'vitest'
import { listAllStateNodes, type StateTransition } from '#actor-model/base/state-nodes'
import { compileMachine } from '#runtime/actor-system/engines/compile/compile'
import { computeEntrySet } from '#runtime/actor-system/statechart/entry-set'
import { createTestContext, expectMatchesXState, testMachineSetup } from '#test/support/fixtures/compile'

const nested = testMachineSetup.createMachine({
  id: 'nested',
  context: createTestContext,
  entry: 'report entry',
  initial: { target: 'outside', actions: ['send count', 'count up'] },
  states: {
    outside: { on: { go: 'inside', deep: 'inside.right.second', again: '#nested.inside.left' } },
    inside: {
      type: 'parallel',
      entry: ['report entry', 'count at entry'],
      exit: 'report exit',
      on: { back: 'outside', around: { target: 'inside', reenter: true }, within: '.left.second' },
      states: {
        left: {
          entry: 'report entry',
          initial: { target: 'first', actions: ['send and count'] },
          states: { first: { entry: 'note' }, second: { entry: 'count at entry' } },
        },
        right: {
          entry: ['count at entry', 'report entry'],
          exit: 'report exit',
          initial: { target: 'first', actions: 'send count' },
          states: {
            first: { entry: 'note', exit: 'count at exit' },
            second: {
              entry: 'report entry',
              exit: 'report exit',
              on: { up: { target: '#nested.inside.right', reenter: true } },
            },
          },
        },
      },
    },
  },
})

test('entry actions run outermost first, and initial actions run only on default entry', () => {
  expectMatchesXState(nested, 'go', 'deep', 'back', 'around', 'within', 'again', 'up')
})

test('a nested target enters the initial states of its sibling regions', () => {
  const { snapshot } = compileMachine(nested).start({ count: 0 })
  const entered = compileMachine(nested).step(snapshot, { type: 'deep' }).snapshot
  expect(entered.value).toEqual({ inside: { left: 'first', right: 'second' } })
})

test('a targetless transition enters no states', () => {
  const [root] = listAllStateNodes(nested.root as never)
  const targetless = { source: root, target: undefined, reenter: false, actions: [] } as unknown as StateTransition
  expect([...computeEntrySet([targetless], {}).entered]).toEqual([])
})
