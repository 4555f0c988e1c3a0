import { describe, expect, test } from 'vitest'
import { type AnyStateMachine, type EventObject, setup } from 'xstate'
import { createActionHelpers } from '#actor-model/contract'
import { findCompileProblems, lintMachine } from '#runtime/actor-system/engines/lint'

const { update, when, delay } = createActionHelpers<Record<string, never>, EventObject>()
const declared = {
  actions: { 'switch on': update(() => ({})) },
  guards: { 'it is dark': when(() => true) },
  delays: { 'a while': delay(() => 5) },
}
/** Builds a deliberately invalid machine, bypassing type checks. */
const buildMachine = (config: object, implementations: object = {}): AnyStateMachine =>
  setup(implementations as never).createMachine({ id: 'lamp', ...config } as never) as unknown as AnyStateMachine

const off = { on: { 'evening.came': { guard: 'it is dark', target: 'on', actions: 'switch on' } } }
const lamp = buildMachine({ initial: 'off', states: { off, on: { after: { 'a while': 'off' } } } }, declared)
const flow = { initial: 'a', states: { a: { on: { go: 'b' } }, b: { type: 'final' } } }

test('a valid machine has no problems and compiles', () => {
  expect(lintMachine(lamp)).toEqual([])
  expect(findCompileProblems(lamp)).toEqual([])
})

test('an invalid machine reports all its problems', () => {
  const machine = buildMachine({ id: 'Lamp', entry: 'swich on', on: { go: {} } }, declared)
  expect(findCompileProblems(machine).slice(0, 2)).toEqual([
    expect.stringContaining('Lamp: the machine ID'),
    expect.stringContaining('Lamp: the action "swich on" is not declared in setup().'),
  ])
})

describe('reports', () => {
  test.each([
    ['an id that is not in kebab-case', { id: 'deskLamp', ...flow }, 'deskLamp: the machine ID must be its role name'],
    ['a missing action', { ...flow, exit: 'wave' }, 'lamp: the action "wave" is not declared in setup().'],
    ['an inline action', { ...flow, entry: () => undefined }, 'lamp: inline action: declare it by name in setup().'],
    [
      'an inline guard',
      { ...flow, on: { up: { guard: () => true } } },
      'lamp: inline guard: declare it by name in setup()',
    ],
    [
      'a missing guard',
      { ...flow, on: { up: { guard: 'late' } } },
      'lamp: the guard "late" is not declared in setup().',
    ],
    [
      'a missing delay',
      { ...flow, after: { 'a whlie': '.b' } },
      'lamp: the delay "a whlie" is not declared in setup().',
    ],
    ['a numeric delay', { ...flow, after: { 100: '.b' } }, 'lamp: the delay 100 has no name.'],
    ['a wildcard', { ...flow, on: { 'x.*': '.b' } }, 'lamp: the wildcard event "x.*" is not supported'],
    ['invoke', { ...flow, invoke: { src: 'x' } }, 'lamp: invoke is not supported: use the spawn effect.'],
    [
      'a dead end',
      { initial: 'a', states: { a: { on: { go: 'b' } }, b: {} } },
      'lamp, state b: dead end: the state handles no event and is not final (tag it "at rest" if intended).',
    ],
    [
      'a transition shadowed by an unguarded one',
      { ...flow, on: { up: [{ target: '.a' }, { target: '.b' }] } },
      'lamp: transitions after the unguarded transition on "up" are never taken.',
    ],
    [
      'an unreachable cycle of states',
      {
        initial: 'a',
        states: { a: { on: { go: {} } }, b: { on: { go: 'c' } }, c: { on: { go: 'b' } } },
        on: { x: '.a' },
      },
      'lamp, state b: unreachable from the initial state.',
    ],
  ])('%s', (_, config, problem) => {
    expect(lintMachine(buildMachine(config))).toContainEqual(expect.stringContaining(problem))
  })

  test('unused actions, guards and delays', () => {
    expect(lintMachine(buildMachine(flow, declared))).toEqual([
      'lamp: "switch on" is declared in actions but never used.',
      'lamp: "it is dark" is declared in guards but never used.',
      'lamp: "a while" is declared in delays but never used.',
    ])
  })
})

test('a state is not a dead end if it is tagged or an ancestor handles an event other than onDone', () => {
  expect(lintMachine(buildMachine({ initial: 'a', states: { a: { tags: 'at rest' } } }))).toEqual([])
  const inside = { initial: 'b', states: { b: {} } }
  expect(lintMachine(buildMachine({ initial: 'a', states: { a: inside }, on: { go: '.a' } }))).toEqual([])
  expect(lintMachine(buildMachine({ initial: 'a', states: { a: { ...inside, onDone: 'a' } } }))).toHaveLength(1)
})
