import { expect, it } from 'vitest'
import { type AnyStateMachine, assign, createActor, createMachine, SimulatedClock } from 'xstate'
import { runModel } from '#runtime/public-api/testing'
import { formatPath } from '#runtime/testing/model/paths/path'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'

const session = createMachine({
  id: 'session',
  initial: 'out',
  states: {
    out: { on: { login: 'in' } },
    in: { after: { 1000: 'out' }, on: { use: { target: 'in', reenter: true } } },
  },
})
const TIMER = { type: 'xstate.after.1000.session.in' }

function createSessionTest({ lifetimeMs = 1000, renews = true } = {}) {
  const setup = () => ({ nowMs: 0, endMs: 0 })
  type System = ReturnType<typeof setup>
  const isIn = ({ nowMs, endMs }: System): boolean => nowMs < endMs
  const renew = (system: System): number => (system.endMs = system.nowMs + lifetimeMs)
  return {
    machine: session,
    setup,
    advance: (system: System, ms: number) => (system.nowMs += ms),
    events: {
      login: (system: System) => isIn(system) || renew(system),
      use: (system: System) => isIn(system) && renews && renew(system),
    },
    states: { in: isIn, out: (system: System) => !isIn(system) },
  }
}

it.for<[number, object, string | undefined]>([
  [999, {}, 'the state "in" ended early, at least 1ms before its timer was due'],
  [1000, {}, undefined],
  [1001, {}, 'the condition for "out" is not true'],
  [990, { timerTolerance: 10 }, undefined],
  [989, { timerTolerance: 10 }, 'ended early'],
])('a timer of 1000 ms meets a system with %i ms (%j)', async ([lifetimeMs, options, message]) => {
  const { failures } = await runModel({ ...createSessionTest({ lifetimeMs }), ...options, paths: 'transitions' })
  expect(failures.map((failure) => failure.message)).toEqual(message ? [expect.stringContaining(message)] : [])
})

it('checks the assertions of the old state too', async () => {
  const { states, ...test } = createSessionTest({ lifetimeMs: 999 })
  const assertions = {
    '*': (system: ReturnType<typeof test.setup>, { value }: { value: unknown }) =>
      expect(states.in(system)).toBe(value === 'in'),
  }
  expect((await runModel({ ...test, assertions })).failures[0]?.message).toContain('ended early')
})

it('finds an event that does not restart its timer, and the failure repeats as a listed path', async () => {
  const test = createSessionTest({ renews: false })
  const [failure] = (await runModel(test)).failures
  expect(failure?.steps.map(({ event }) => event)).toEqual([
    'setup',
    'login',
    expect.stringMatching(/^wait \d+ms$/),
    'use',
    expect.any(String),
  ])
  const paths = [failure?.events ?? []]
  expect((await runModel({ ...test, paths })).failures[0]?.events).toEqual(failure?.events)
  expect((await runModel({ ...createSessionTest(), paths })).status).toBe('passed')
})

it.for<[string, object, string]>([
  ['a cluster', { setup: undefined, cluster: {} }, 'the test itself lets time pass in a cluster'],
  ['an action for a timer', { events: { 'after 1s': () => undefined } }, 'remove the action for the timer'],
  [
    'a wait that a timer overtakes',
    { paths: [[{ type: 'login' }, { type: 'orrery.wait', ms: 1000 }, TIMER]] },
    'wait 1s cannot follow login',
  ],
])('refuses advance with %s', async ([, options, message]) => {
  await expect(runModel({ ...createSessionTest(), ...options })).rejects.toThrow(message)
})

/** XState itself is the system. Its simulated clock jumps, so it is moved in steps that no timer falls between. */
function createXStateTest(machine: AnyStateMachine) {
  function setup() {
    const time = new SimulatedClock()
    return { time, actor: createActor(machine, { clock: time }).start() }
  }
  type System = ReturnType<typeof setup>
  const types: string[] = machine.events.filter((type: string) => !type.startsWith('xstate.'))
  return {
    machine,
    setup,
    advance({ time }: System, ms: number) {
      time.increment(0)
      for (let i = 0; i < ms; i++) time.increment(1)
    },
    events: Object.fromEntries(types.map((type) => [type, ({ actor }: System) => actor.send({ type })])),
    states: { '*': ({ actor }: System, { value }: { value: unknown }) => actor.getSnapshot().matches(value) },
  }
}

const createRegion = (event: string, delayMs: number) => ({
  initial: 'off',
  states: { off: { on: { [event]: 'on' } }, on: { after: { [delayMs]: 'off' } } },
})
const twoTimers = { id: 'm', type: 'parallel', states: { a: createRegion('x', 30), b: createRegion('y', 10) } } as const

it.for<[string, object]>([
  ['timers in two regions', twoTimers],
  ['timers that are due together', { type: 'parallel', states: { a: createRegion('x', 8), b: createRegion('x', 8) } }],
  ['a delay of 0', createRegion('x', 0)],
  [
    'a deadline around a repeating timer',
    {
      initial: 'idle',
      states: {
        idle: { on: { start: 'busy' } },
        busy: {
          after: { 20: 'idle' },
          initial: 'a',
          states: { a: { after: { 7: 'b' } }, b: { after: { 3: 'a' }, on: { skip: 'a' } } },
        },
      },
    },
  ],
  [
    'a timer that a guard refuses',
    {
      context: { isArmed: false },
      initial: 'a',
      states: {
        a: {
          after: { 8: { guard: ({ context }: { context: { isArmed: boolean } }) => context.isArmed, target: 'b' } },
          on: { arm: { actions: assign({ isArmed: true }) }, again: { target: 'a', reenter: true } },
        },
        b: { entry: assign({ isArmed: false }), on: { again: 'a' } },
      },
    },
  ],
])('agrees with XState about %s', async ([, config]) => {
  const verdict = await runModel({ ...createXStateTest(createMachine(config)), count: 10, length: 30 })
  expect(verdict).toMatchObject({ failures: [], inconclusive: [], coverage: { transitions: { unreached: [] } } })
  expect(verdict.coverage.walks).toBeGreaterThan(0)
})

it('inserts the wait that lets an older, longer timer fire first', () => {
  const paths = [[{ type: 'x' }, { type: 'y' }, { type: 'xstate.after.30.m.a.on' }]]
  const plan = planModelTest({ ...createXStateTest(createMachine(twoTimers)), paths })
  expect(plan.paths.map(formatPath)).toEqual(['x → wait 21ms → y → xstate.after.30.m.a.on'])
})

it('says that a path ends early if no wait makes its order of timers possible', async () => {
  const both = createMachine({ type: 'parallel', states: { a: createRegion('x', 30), b: createRegion('x', 10) } })
  const traversal = { serializeState: ({ value }: { value: unknown }) => JSON.stringify(value) }
  const { warnings, failures } = await runModel({ ...createXStateTest(both), traversal, paths: 'transitions' })
  expect(failures).toEqual([])
  expect(warnings.map(({ message }) => message)).toContainEqual(expect.stringContaining('Some paths end early'))
})

it('does not warn of a path that ends early if the walks leave no transition out', async () => {
  // The planner tries both orders of two timers that are due together, but the older one fires first.
  const machine = createMachine({
    type: 'parallel',
    states: {
      lamp: createRegion('x', 20),
      ticker: {
        initial: 'a',
        states: { a: { after: { 20: 'b' } }, b: { after: { 6: 'c' } }, c: { after: { 20: 'a' } } },
      },
    },
  })
  const test = createXStateTest(machine)
  expect(planModelTest(test).warnings).toMatchObject([{ id: 'timer-order' }])
  expect(await runModel({ ...test, count: 5, length: 30 })).toMatchObject({ status: 'passed', warnings: [] })
})
