import { describe, expect, test } from 'vitest'
import type { AnyStateNode } from 'xstate'
import type { StateTransition } from '#actor-model/base/state-nodes'
import {
  computeInitialMicrostep,
  computeMicrostep,
  removeConflictingTransitions,
} from '#runtime/actor-system/engines/compile/microstep'
import { createTestContext, expectMatchesXState, testMachineSetup } from '#test/support/fixtures/compile'

const conflictMachine = testMachineSetup.createMachine({
  id: 'rivals',
  context: createTestContext,
  initial: 'both',
  states: {
    both: {
      type: 'parallel',
      exit: 'report exit',
      states: {
        left: {
          exit: 'report exit',
          initial: 'first',
          states: {
            first: {
              exit: 'report exit',
              on: { go: { target: '#rivals.outside', actions: 'send and count' }, up: 'second' },
            },
            second: {
              on: {
                again: { target: 'first', actions: 'send count' },
                up: { target: '#rivals.both.right.second' },
              },
            },
          },
        },
        right: {
          entry: 'report entry',
          exit: 'count at exit',
          initial: 'first',
          states: {
            first: {
              on: { go: { target: '#rivals.elsewhere', actions: ['note', 'count up'] }, up: { target: 'second' } },
            },
            second: { exit: 'report exit', on: { go: { target: '#rivals.outside', actions: 'note' }, back: 'first' } },
          },
        },
      },
    },
    outside: { entry: 'report entry', on: { back: 'both' } },
    elsewhere: {
      entry: 'count at entry',
      on: { back: { target: ['#rivals.both.left.second', '#rivals.both.right.second'] } },
    },
  },
})

describe('conflicting transitions', () => {
  test('the first region wins, and exiting a parallel state exits all regions', () => {
    expectMatchesXState(conflictMachine, 'go', 'up', 'back', 'again')
  })

  test('a transition from a descendant wins over one from its ancestor', () => {
    const root = conflictMachine.root as unknown as AnyStateNode
    const { to } = computeInitialMicrostep(root)
    const [left, right] = ['left', 'right'].map((key) => root.states.both?.states[key] as AnyStateNode)
    const from = (source: AnyStateNode | undefined): StateTransition =>
      ({ source, target: [root.states.outside], reenter: false, actions: [] }) as unknown as StateTransition
    const [outer, deep, other] = [from(left), from(left?.states.first), from(right)] as const
    expect(removeConflictingTransitions([outer, deep], to)).toEqual([deep])
    expect(removeConflictingTransitions([deep, outer], to)).toEqual([deep])
    expect(removeConflictingTransitions([deep, other], to)).toEqual([deep])
  })

  test('targetless transitions never conflict', () => {
    const root = conflictMachine.root as unknown as AnyStateNode
    const { to } = computeInitialMicrostep(root)
    const stay = (): StateTransition => ({ source: root, target: undefined, reenter: false, actions: [] })
    expect(removeConflictingTransitions([stay(), stay()], to)).toHaveLength(2)
    expect(computeMicrostep(to, [stay()]).moved).toBe(false)
  })
})

test('reenter exits and enters the source for self, descendant and ancestor targets', () => {
  expectMatchesXState(
    testMachineSetup.createMachine({
      id: 'again',
      context: createTestContext,
      entry: ['report entry', 'count at entry'],
      exit: 'report exit',
      initial: 'outer',
      on: {
        root: { target: '.outer', reenter: true, actions: 'send count' },
        stay: { target: '.outer', actions: 'send count' },
      },
      states: {
        outer: {
          entry: ['report entry', 'count up'],
          exit: 'report exit',
          initial: 'first',
          after: { short: { target: '.second', reenter: true } },
          on: {
            self: { target: 'outer', reenter: true, actions: 'note' },
            same: { target: 'outer', actions: 'note' },
            inside: { target: '.second', reenter: true },
            within: { target: '.second' },
          },
          states: {
            first: {
              entry: 'report entry',
              exit: 'count at exit',
              on: { around: { target: '#again.outer', reenter: true } },
            },
            second: { entry: 'count at entry', exit: 'report exit', on: { around: '#again.outer', top: '#again' } },
          },
        },
      },
    }),
    'root',
    'stay',
    'self',
    'same',
    'inside',
    'within',
    'around',
    'top',
  )
})

describe('a final state', () => {
  test('completes its parent and then its parallel ancestors, one done event at a time', () => {
    expectMatchesXState(
      testMachineSetup.createMachine({
        id: 'chain',
        context: createTestContext,
        initial: 'work',
        exit: ['report exit', 'count at exit'],
        states: {
          work: {
            type: 'parallel',
            exit: ['report exit', 'note'],
            onDone: { target: 'after', actions: ['send and count', 'note'] },
            states: {
              left: {
                initial: 'busy',
                exit: 'report exit',
                onDone: { actions: ['note', 'send count'] },
                states: {
                  busy: { on: { left: 'over' } },
                  over: { type: 'final', entry: 'count at entry', exit: 'report exit' },
                },
              },
              right: {
                type: 'parallel',
                onDone: { actions: 'send and count' },
                states: {
                  up: { initial: 'busy', states: { busy: { on: { right: 'over' } }, over: { type: 'final' } } },
                  down: { initial: 'busy', states: { busy: { on: { right: 'over' } }, over: { type: 'final' } } },
                },
              },
            },
          },
          after: { initial: 'rest', onDone: 'end', states: { rest: { on: { go: 'over' } }, over: { type: 'final' } } },
          end: { type: 'final', entry: ['report entry', 'note'], exit: 'report exit' },
        },
      }),
      'left',
      'right',
      'go',
    )
  })

  test('an unhandled done event still triggers evaluation of always transitions', () => {
    expectMatchesXState(
      testMachineSetup.createMachine({
        id: 'unheard-end',
        context: createTestContext,
        initial: 'part',
        states: {
          part: {
            always: { guard: 'count is large', target: 'next', actions: 'note' },
            initial: 'busy',
            states: {
              busy: { on: { go: 'over', up: { actions: 'count up' } } },
              over: { type: 'final', entry: 'report entry' },
            },
            on: { up: { actions: ['count up', 'note'] } },
          },
          next: { type: 'final', exit: 'report exit' },
        },
      }),
      'go',
      'up',
    )
  })

  test('in the last region of a parallel root completes the machine and exits states innermost first', () => {
    expectMatchesXState(
      testMachineSetup.createMachine({
        id: 'all-over',
        context: createTestContext,
        type: 'parallel',
        exit: 'report exit',
        states: {
          left: {
            initial: 'busy',
            exit: 'count at exit',
            states: { busy: { on: { left: 'over' } }, over: { type: 'final' } },
          },
          right: {
            initial: 'busy',
            exit: 'report exit',
            after: { short: '.over' },
            states: { busy: { on: { right: 'over' } }, over: { type: 'final', exit: 'count at exit' } },
          },
        },
      }),
      'left',
      'right',
    )
  })
})
