import { expect, test } from 'vitest'
import { type AnyStateMachine, createMachine, setup } from 'xstate'
import { createSimulation } from '#runtime/actor-system/simulation/simulation'
import { type ModelTest, runModel } from '#runtime/public-api/testing'
import { expandTimerNames } from '#runtime/testing/model/options/timer-names'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'

const breaker = setup({ types: { events: {} as { type: 'trip' } }, delays: { cooldown: 5_000 } }).createMachine({
  id: 'breaker',
  initial: 'closed',
  states: {
    closed: { on: { trip: 'open' } },
    open: { after: { 30000: 'probing' } },
    probing: { after: { cooldown: 'closed' } },
  },
})
const OPEN = 'xstate.after.30000.breaker.open'
const PROBING = 'xstate.after.cooldown.breaker.probing'

const expand = (machine: AnyStateMachine, events: Record<string, unknown>, allowUnreached: string[] = []) =>
  expandTimerNames({ machine, events, allowUnreached }, 'model')

test.for([
  ['after 30000', OPEN],
  ['30000', OPEN],
  ['after 30s', OPEN],
  ['after 30 s', OPEN],
  ['cooldown', PROBING],
  ['after cooldown', PROBING],
  ['after 5 s (cooldown)', PROBING],
  [OPEN, OPEN],
  ['trip', 'trip'],
] as const)('"%s" is the name of %s', ([name, type]) => {
  const { events, allowUnreached } = expand(breaker, { [name]: 'action' }, [name])
  expect([events, allowUnreached]).toEqual([{ [type]: 'action' }, [type]])
})

const twins = createMachine({
  id: 'm',
  initial: 'a',
  states: { a: { after: { 1: 'b', 5: 'b' } }, b: { after: { 5: 'c' } }, c: {} },
})

test('a short name serves every timer with that delay, unless the event type has its own action', () => {
  const [first, second] = ['xstate.after.5.m.a', 'xstate.after.5.m.b']
  expect(expand(twins, { 'after 5': 'short' }).events).toEqual({ [first]: 'short', [second]: 'short' })
  expect(expand(twins, { [first]: 'own', 'after 5': 'short' }).events).toEqual({ [first]: 'own', [second]: 'short' })
})

test('a shared action leaves no gap if one of its timers never fires', () => {
  const events = { 'after 1': () => undefined, 'after 5': () => undefined }
  expect(planModelTest({ machine: twins, cluster: {}, events, states: { '*': () => true } }).gaps).toEqual([])
})

test.for(['timeout', '*'])('an event that "%s" handles keeps its name, and the timer needs "after"', (descriptor) => {
  const config = { id: 'm', after: { timeout: {} }, on: { [descriptor]: {} } }
  const machine = createMachine(config, { delays: { timeout: 1 } })
  expect(expand(machine, { timeout: 'event', 'after timeout': 'timer' }).events).toEqual({
    timeout: 'event',
    'xstate.after.timeout.m': 'timer',
  })
})

test('a state keeps its name in allowUnreached', () => {
  const config = { initial: 'rest', states: { rest: { after: { rest: {} } } } }
  expect(expand(createMachine(config, { delays: { rest: 1 } }), {}, ['rest']).allowUnreached).toEqual(['rest'])
})

test.for<[string[], string]>([
  [['cooldown', 'after cooldown'], '"cooldown" and "after cooldown" name the same timer'],
  [['after 3000'], 'there is no timer "after 3000"; choose from "after 30000", "after cooldown"'],
  [['3000'], 'there is no timer "3000"'],
])('the keys %j are refused', ([names, message]) => {
  expect(() => expand(breaker, Object.fromEntries(names.map((name) => [name, 'action'])))).toThrow(message)
})

function startBreaker() {
  const simulation = createSimulation()
  return { simulation, actor: simulation.spawn(breaker) }
}
type BreakerTest = ModelTest<typeof breaker, ReturnType<typeof startBreaker>>

const runBreaker = (options: Partial<BreakerTest>) =>
  runModel({
    machine: breaker,
    setup: startBreaker,
    events: {
      trip({ simulation, actor }) {
        actor.send({ type: 'trip' })
        simulation.run(0)
      },
    },
    states: { '*': ({ actor }, { value }) => actor.getSnapshot().value === value },
    ...options,
  })

test('the error for a timer without a cluster has a line that cures it', async () => {
  const line = 'advance: ({ simulation }, ms) => simulation.run(ms),'
  await expect(runBreaker({})).rejects.toThrow(`beside setup:\n  ${line}`)
  expect(await runBreaker({ count: 2, ...new Function(`return { ${line} }`)() })).toMatchObject({ status: 'passed' })
})

test('without a cluster, an action for a timer must give way to advance', async () => {
  const events = { 'after 1': () => undefined }
  const running = runModel({ machine: twins, setup: () => ({}), events, states: { '*': () => true } })
  await expect(running).rejects.toThrow('in place of the actions for timers:\n  advance: (system, ms) =>')
})

test('the types accept short names, and still reject a misspelt event', () => {
  const action = () => undefined
  const plain = createMachine({ types: { events: {} as { type: 'trip' } } })
  const accepted: BreakerTest['events'] = { 'after 30000': action, 30000: action, cooldown: action }
  // @ts-expect-error The machine has no such event or delay.
  const misspelt: BreakerTest['events'] = { trap: action }
  // @ts-expect-error A machine without `setup` has no known delays, which must not allow every key.
  const unknown: ModelTest<typeof plain, object>['events'] = { trap: action }
  expect([accepted, misspelt, unknown].map((events) => Object.keys(events).length)).toEqual([3, 1, 1])
})
