import { afterEach, expect, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { runModel } from '#machines/testing'
import { createSimulation } from '#runtime/simulation/simulation'

const EPOCH_MS = Date.UTC(2026, 0, 1)
const RealDate = Date
const machine = createMachine({ initial: 'idle', states: { idle: { on: { go: 'gone' } }, gone: {} } })

afterEach(() => vi.useRealTimers())

/** Notes by name the virtual time in ms that `Date` shows, or that it is real. */
function createLog() {
  const seen: Record<string, number | 'real'> = {}
  const note = (name: string): true => {
    const isReal = Math.abs(Date.now() - RealDate.now()) < 1_000
    seen[name] = isReal ? 'real' : new Date().getTime() - EPOCH_MS
    return true
  }
  return { seen, note }
}

test('the synchronous functions of a model have the time of its simulation', async () => {
  const { seen, note } = createLog()
  const base = createSimulation()
  base.run('1s')
  await runModel({
    machine,
    paths: [[{ type: 'go' }]],
    setup() {
      note('before the fork')
      const simulation = base.fork()
      simulation.run('1s')
      note('setup')
      return simulation
    },
    events: { go: (simulation) => [simulation.run('1s'), note('action')] },
    states: { '*': () => note('condition') },
    assertions: { gone: () => note('assertion') },
    always: { holds: () => note('always') },
    teardown: () => note('teardown'),
  })
  const afterAction = { action: 3_000, condition: 3_000, assertion: 3_000, always: 3_000, teardown: 3_000 }
  expect(seen).toEqual({ 'before the fork': 'real', setup: 2_000, ...afterAction })
  expect([Date, new Date().constructor]).toEqual([RealDate, RealDate])
})

test('an async function has the real time throughout, and so has other code while it waits', async () => {
  const { seen, note } = createLog()
  await runModel({
    machine,
    async setup() {
      const simulation = createSimulation()
      note('setup')
      return simulation
    },
    events: {
      async go() {
        note('before await')
        await Promise.resolve().then(() => note('other code'))
        note('after await')
      },
    },
    states: { '*': () => note('condition') },
  })
  expect(seen).toEqual({
    setup: 'real',
    'before await': 'real',
    'other code': 'real',
    'after await': 'real',
    condition: 0,
  })
})

test.for<[string, () => object]>([
  ['is not simulated', () => ({})],
  [
    'has a wall clock',
    () => ({ simulation: createSimulation(), clock: { now: () => Date.now(), sleep: async () => 0 } }),
  ],
])('a model has the real time if its system %s', async ([, setup]) => {
  const { seen, note } = createLog()
  await runModel({ machine, setup, events: { go: () => note('action') }, assertions: { '*': () => undefined } })
  expect(seen).toEqual({ action: 'real' })
})

test('the fake timers that the setup of another system installs stay in effect', async () => {
  const verdict = await runModel({
    machine,
    setup: () => void vi.useFakeTimers({ now: 5, toFake: ['Date'] }),
    events: { go: () => undefined },
    states: { '*': () => Date.now() === 5 },
  })
  expect(verdict.status).toBe('passed')
})
