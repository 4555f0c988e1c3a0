import { describe, expect, test } from 'vitest'
import type { AnyStateNode } from 'xstate'
import { compileMachine } from '#runtime/actor-system/engines/compile/compile'
import { getEffectiveTargetStates, resolveHistoryDefaultTransition } from '#runtime/actor-system/statechart/targets'
import { createTestContext, expectMatchesXState, testMachineSetup } from '#test/support/fixtures/compile'

const historyMachine = testMachineSetup.createMachine({
  id: 'remembering',
  context: createTestContext,
  initial: 'outside',
  states: {
    outside: {
      on: {
        shallow: 'inside.where',
        deep: '#remembering.inside.exactly',
        first: '#remembering.inside.byName',
        into: 'inside',
      },
    },
    inside: {
      entry: 'report entry',
      exit: ['report exit', 'count at exit'],
      initial: { target: 'one', actions: 'send count' },
      on: { leave: 'outside' },
      states: {
        one: { entry: 'report entry', on: { go: 'two' } },
        two: {
          entry: 'report entry',
          initial: { target: 'a', actions: 'send and count' },
          on: { go: 'one' },
          states: { a: { entry: 'count at entry', on: { in: 'b' } }, b: { entry: 'report entry' } },
        },
        where: { type: 'history' },
        exactly: { type: 'history', history: 'deep' },
        byName: { type: 'history', history: 'shallow', target: 'two.b' },
      },
    },
  },
})

describe('a history state', () => {
  test('of any kind matches XState, with and without recorded history', () => {
    expectMatchesXState(historyMachine, 'shallow', 'deep', 'first', 'into', 'leave', 'go', 'in')
  })

  test.each([
    ['remembers the child when shallow', 'shallow', { inside: { two: 'a' } }],
    ['remembers all when deep', 'deep', { inside: { two: 'b' } }],
  ])('%s', (_, back, value) => {
    const compiled = compileMachine(historyMachine)
    let { snapshot } = compiled.start({ count: 0 })
    for (const type of ['into', 'go', 'in', 'leave', back]) snapshot = compiled.step(snapshot, { type }).snapshot
    expect(snapshot.value).toEqual(value)
  })

  test('falls back to its default target or the initial state when no history is recorded', () => {
    const inside = historyMachine.root.states.inside as unknown as AnyStateNode
    const { one, two, where, byName } = inside.states as Record<string, AnyStateNode>
    expect(resolveHistoryDefaultTransition(where as AnyStateNode).target).toEqual([one])
    expect(getEffectiveTargetStates([byName as AnyStateNode], {})).toEqual([two?.states.b])
    expect(getEffectiveTargetStates([where as AnyStateNode], { [where?.id as string]: [two as AnyStateNode] })).toEqual(
      [two],
    )
  })

  test('of a parallel state restores all regions', () => {
    expectMatchesXState(
      testMachineSetup.createMachine({
        id: 'regions',
        context: createTestContext,
        initial: 'both',
        states: {
          both: {
            type: 'parallel',
            on: { leave: 'outside' },
            entry: 'report entry',
            exit: 'report exit',
            states: {
              left: {
                entry: 'report entry',
                initial: 'a',
                states: { a: { on: { left: 'b' } }, b: { exit: 'report exit' } },
              },
              right: {
                initial: 'a',
                states: {
                  a: { on: { right: 'b' } },
                  b: { entry: 'count at entry', initial: 'x', states: { x: { on: { right: 'y' } }, y: {} } },
                },
              },
              where: { type: 'history' },
              exactly: { type: 'history', history: 'deep' },
            },
          },
          outside: { on: { shallow: 'both.where', deep: 'both.exactly', into: 'both' } },
        },
      }),
      'leave',
      'left',
      'right',
      'shallow',
      'deep',
      'into',
    )
  })

  test('used as the initial state restores the previous child', () => {
    expectMatchesXState(
      testMachineSetup.createMachine({
        id: 'back-again',
        context: createTestContext,
        initial: 'part',
        states: {
          part: {
            initial: 'where',
            on: { leave: 'other' },
            states: {
              where: { type: 'history', target: 'one' },
              one: { entry: 'report entry', on: { go: 'two' } },
              two: { exit: 'note' },
            },
          },
          other: { on: { back: 'part' } },
        },
      }),
      'leave',
      'go',
      'back',
    )
  })
})
