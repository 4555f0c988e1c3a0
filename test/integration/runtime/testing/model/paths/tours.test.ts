import { getSimplePaths } from '@xstate/graph'
import { describe, expect, test } from 'vitest'
import { type AnyMachineSnapshot, type AnyStateMachine, assign, createMachine, raise } from 'xstate'
import type { ModelTest } from '#runtime/testing/model/options/test-options'
import {
  followEvents,
  formatPath,
  getLastStep,
  type PlannedPath,
  type PlannedStep,
} from '#runtime/testing/model/paths/path'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import { getStepClaims, listLastingStates } from '#runtime/testing/model/steps/step-claims'

type Options = Partial<ModelTest<AnyStateMachine, unknown>>

function plan(machine: AnyStateMachine, options: Options = {}) {
  const types = (machine.events as string[]).filter((type) => !type.startsWith('xstate.'))
  const events = Object.fromEntries(types.map((type) => [type, () => undefined]))
  return planModelTest({ machine, setup: () => ({}), events, states: { '*': () => true }, ...options })
}
const listPaths = (machine: AnyStateMachine, options?: Options): string[] =>
  plan(machine, options).paths.map((path) => formatPath(path).replaceAll(/xstate\.after\.(\d+)\S*/g, '$1'))

const star = createMachine({
  initial: 'home',
  states: {
    home: { on: { quit: 'gone', a: 'atA', b: 'atB' } },
    atA: { on: { back: 'home' } },
    atB: { on: { back: 'home' } },
    gone: {},
  },
})
const createCounter = (max: number) =>
  createMachine({
    context: { n: 0 },
    on: {
      up: { guard: ({ context }) => context.n < max, actions: assign({ n: ({ context }) => context.n + 1 }) },
      down: { guard: ({ context }) => context.n > 0, actions: assign({ n: ({ context }) => context.n - 1 }) },
    },
  })

describe('the default paths', () => {
  test('go on after a return, leave a dead end until last, and end in every state', () => {
    expect(listPaths(star)).toEqual(['a → back → b → back → quit', 'initial state', 'a', 'b'])
  })

  test('end after 20 events, and take every edge', () => {
    expect(plan(createCounter(10)).paths.map((path) => path.length - 1)).toEqual([20])
    const { paths } = plan(createCounter(11))
    expect(paths.map((path) => path.length - 1)).toEqual([20, 5])
    const edges = paths.flatMap((path) => path.slice(1).map(({ event, state }) => event.type + state.context.n))
    expect(new Set(edges).size).toBe(22)
  })

  test('are longer if the way to a new edge is, so that it is seldom repeated', () => {
    const steps = plan(createCounter(200)).paths.flatMap((path) => path.slice(1))
    expect(steps.length).toBeLessThan(4 * 400)
  })

  test('all end in toState', () => {
    expect(listPaths(star, { traversal: { toState: (snapshot) => snapshot.matches('atA') } })).toEqual(['b → back → a'])
  })

  test('can be followed if serializeState hides what a guard reads', () => {
    const spend = { guard: ({ context }: { context: { n: number } }) => context.n < 2, actions: 'count' }
    const machine = createMachine({ context: { n: 0 }, on: { a: spend, b: spend, c: spend } }).provide({
      actions: { count: assign({ n: ({ context }) => context.n + 1 }) },
    })
    expect(listPaths(machine, { traversal: { serializeState: () => 'same' } })).toEqual(['a → b', 'c'])
  })

  test('do not linger while a timer runs, and add no ending there', () => {
    const machine = createMachine({
      initial: 'idle',
      states: { idle: { on: { start: 'busy' } }, busy: { on: { a: 'busy', b: 'busy' }, after: { 1000: 'idle' } } },
    })
    expect(listPaths(machine)).toEqual(['start → a', 'start → b', 'start → 1000'])
  })

  test.each([
    ['is taken', { target: 'early' }, ['1000']],
    ['is refused', { target: 'early', guard: () => false }, ['2000']],
    ['stays in the state', { actions: () => undefined }, ['1000 → 2000']],
  ])('follow the order of two timers if the earlier %s', (_, earlier, expected) => {
    const states = { waiting: { after: { 1000: earlier, 2000: 'late' } }, early: {}, late: {} }
    expect(listPaths(createMachine({ initial: 'waiting', states }))).toEqual(expected)
  })
})

test('a tour may enter a state with a timer again, and go on after a timer that restarts', () => {
  const busy = { on: { a: 'idle', b: 'idle' }, after: { 1000: { target: 'busy', reenter: true } } }
  const machine = createMachine({ initial: 'idle', states: { idle: { on: { start: 'busy' } }, busy } })
  expect(listPaths(machine)).toEqual(['start → a → start → b → start → 1000', 'initial state'])
  const toState = (snapshot: AnyMachineSnapshot) => snapshot.matches('idle')
  expect(listPaths(machine, { traversal: { toState, stopWhen: () => false } })).toEqual([
    'start → a → start → b → start → 1000 → a',
  ])
})

test('shortest paths take the direct way, omit prefixes in the same state, and end in toState', () => {
  const states = { a: { on: { toB: 'b', toC: 'c' } }, b: { on: { onward: 'c' } }, c: {} }
  const machine = createMachine({ initial: 'a', states })
  expect(listPaths(machine, { paths: 'shortest' })).toEqual(['toB', 'toC', 'initial state'])
  expect(listPaths(machine, { paths: 'shortest', traversal: { toState: (s) => s.matches('c') } })).toEqual(['toC'])
  expect(listPaths(createCounter(3), { paths: 'shortest' })).toEqual(['up → up → up'])
})

test('a listed path runs even if another begins with it', () => {
  const paths = [[{ type: 'a' }, { type: 'back' }], [{ type: 'a' }]]
  expect(listPaths(star, { paths })).toEqual(['a → back', 'a'])
})

describe('simple paths', () => {
  /** Each state has a transition to every other one. */
  function createClique(size: number): AnyStateMachine {
    const names = Array.from({ length: size }, (_, i) => `s${i}`)
    const on = Object.fromEntries(names.map((name) => [`to-${name}`, name]))
    return createMachine({ initial: 's0', states: Object.fromEntries(names.map((name) => [name, { on }])) })
  }

  test('are the longest of those of @xstate/graph, in its order', () => {
    const machine = createClique(5)
    const expected = getSimplePaths(machine)
      .filter(({ steps }) => steps.length === 5)
      .map(({ steps }) =>
        steps
          .slice(1)
          .map(({ event }) => event.type)
          .join(' → '),
      )
    expect(expected).toHaveLength(24)
    expect(listPaths(machine, { paths: 'simple' })).toEqual([...expected, 'initial state'])
  })

  test('are generated for 13,700 routes without a cycle', () => {
    expect(plan(createClique(8), { paths: 'simple' }).paths).toHaveLength(5_040 + 1)
  })

  test.each([9, 30])('are refused for %i states that all lead to each other', (size) => {
    expect(() => plan(createClique(size), { paths: 'simple' })).toThrow(
      /paths: 'simple' would generate more than 100000 paths.*Remove the option/,
    )
  })
})

describe('a list of payloads', () => {
  const machine = createMachine({
    context: { n: 0 },
    on: { set: { actions: assign({ n: ({ event }) => event['n'] }) } },
  })

  test.each(['transitions', 'shortest', 'simple', 'random'] as const)(
    'serves %s paths beside traversal.events',
    (paths) => {
      const options = {
        paths,
        payloads: { set: [{ n: 1 }, { n: 2 }] },
        traversal: { events: () => [{ type: 'set', n: 3 }] },
      }
      const values = plan(machine, options).paths.flatMap((path) => path.map(({ state }) => state.context.n))
      expect(new Set(values)).toEqual(new Set([0, 1, 2, 3]))
    },
  )

  test.each([
    [{ set: [] }, 'the list is empty'],
    [{ set: [1] }, 'the fields of an event'],
    [{ sett: [{}] }, 'no action for "sett"'],
  ])('rejects %j', (payloads, message) => {
    expect(() => plan(machine, { payloads } as Options)).toThrow(message)
  })
})

describe('overlap', () => {
  test('adds each pair of events twice, and a replay finds those paths by their keys', () => {
    const planned = plan(star, { overlap: true })
    const added = planned.paths.slice(plan(star).paths.length)
    expect(added.slice(0, 2).map(formatPath)).toEqual(['a → back (at once)', 'a → back (halfway)'])
    expect(added).toHaveLength(2 * (2 + 2 * 3))
    for (const path of added)
      expect(
        followEvents(
          planned,
          path.slice(1).map(({ key }) => ({ key })),
        ),
      ).toEqual(path)
  })

  test('takes the pairs of a list from that list', () => {
    const paths = [['a', 'back', 'a', 'back'].map((type) => ({ type }))]
    const added = listPaths(star, { paths, overlap: true }).filter((name) => name.endsWith('(at once)'))
    expect(added).toEqual(['a → back (at once)', 'a → back → a (at once)'])
  })

  test('takes the shortest listed way to a pair', () => {
    const paths = [['b', 'back', 'a', 'back'], ['a', 'back'], ['quit']].map((path) => path.map((type) => ({ type })))
    const added = listPaths(star, { paths, overlap: true }).filter((name) => name.endsWith('a → back (at once)'))
    expect(added).toEqual(['a → back (at once)'])
  })

  test('is refused if only timers follow events', () => {
    const states = { idle: { on: { start: 'busy' } }, busy: { after: { 1000: 'idle' } } }
    expect(() => plan(createMachine({ initial: 'idle', states }), { overlap: true })).toThrow('no two events')
  })
})

describe('the claims of a statechart', () => {
  const machine = createMachine({
    type: 'parallel',
    context: { n: 0 },
    on: { rootTargetless: { actions: () => undefined } },
    states: {
      app: {
        initial: 'up',
        states: {
          up: {
            id: 'up',
            initial: 'v1',
            on: { toChild: '.v2', parentTargetless: { actions: () => undefined } },
            states: {
              v1: {
                on: {
                  sibling: 'v2',
                  siblingReenter: { target: 'v2', reenter: true },
                  self: 'v1',
                  selfReenter: { target: 'v1', reenter: true },
                  targetless: { actions: () => undefined },
                  toParent: '#up',
                  count: { actions: assign({ n: 1 }) },
                  countInSelf: { target: 'v1', actions: assign({ n: 1 }) },
                  viaTransient: '#transient',
                  both: 'v2',
                  refused: { guard: () => false, target: 'v2' },
                },
              },
              v2: { after: { 1000: 'v1' } },
            },
          },
          transient: { id: 'transient', always: 'up' },
        },
      },
      other: { on: { both: { actions: () => undefined } } },
    },
  })
  const follow = (type: string) => plan(machine, { paths: [[{ type }]] }).paths[0] as PlannedPath

  test.each([
    ['sibling', true, ['app', 'app.up']],
    ['toChild', true, ['app', 'app.up']],
    ['siblingReenter', true, ['app', 'app.up']],
    ['self', false, ['app', 'app.up']],
    ['targetless', false, ['app', 'app.up', 'app.up.v1']],
    ['parentTargetless', false, ['app', 'app.up', 'app.up.v1']],
    ['rootTargetless', false, ['app', 'app.up', 'app.up.v1', 'other']],
    ['selfReenter', true, ['app', 'app.up']],
    ['toParent', false, ['app']],
    ['viaTransient', false, ['app']],
    ['count', true, ['app', 'app.up', 'app.up.v1']],
    ['countInSelf', true, ['app', 'app.up']],
    ['both', true, ['app', 'app.up', 'other']],
    ['refused', false, ['app', 'app.up', 'app.up.v1', 'other']],
  ])('%s', (type, isChange, keptStates) => {
    const claims = getStepClaims(machine, ...(follow(type) as [PlannedStep, PlannedStep]))
    expect({ isChange: claims.isChange, keptStates: claims.keptStates.toSorted() }).toEqual({ isChange, keptStates })
  })

  test.each(['fromAncestor', 'outAndBack', 'raising'])('%s reenters a state, whatever else the step does', (type) => {
    const reentering = createMachine({
      initial: 'up',
      on: { fromAncestor: '.up' },
      states: {
        up: {
          initial: 'starting',
          on: { outAndBack: 'down', raising: { actions: raise({ type: 'outAndBack' }) } },
          states: { starting: { always: 'ready' }, ready: {} },
        },
        down: { always: 'up' },
      },
    })
    const path = plan(reentering, { paths: [[{ type }]] }).paths[0] as PlannedPath
    expect(getStepClaims(reentering, ...(path as [PlannedStep, PlannedStep])).keptStates).toEqual([])
  })

  test.each([
    ['self', { isTargetless: false, isReentry: false }],
    ['selfReenter', { isTargetless: false, isReentry: true }],
    ['siblingReenter', { isTargetless: false, isReentry: false }],
    ['both', { isTargetless: true, isReentry: false }],
  ])('%s has %j', (type, expected) => {
    expect(getStepClaims(machine, ...(follow(type) as [PlannedStep, PlannedStep]))).toMatchObject(expected)
  })

  test.each([
    ['self', {}, ['*', 'app', 'app.up', 'app.up.v1', 'other']],
    ['self', { 'app.up': { condition: () => true, stableFor: 0 } }, ['other']],
    ['sibling', {}, ['other']],
  ])('after %s with %j, these states last: %j', (type, states, expected) => {
    expect(listLastingStates({ states }, getLastStep(follow(type)).state).sort()).toEqual(expected)
  })
})
