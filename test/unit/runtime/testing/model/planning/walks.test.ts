import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { type AnyMachineSnapshot, assign, createMachine, type EventObject } from 'xstate'
import { type ModelVerdict, runModel, testModel } from '#runtime/public-api/testing'

const listTypes = ({ failures }: ModelVerdict) => failures.map(({ events }) => events.map(({ type }) => type).join(' '))

const order = createMachine({
  id: 'order',
  initial: 'open',
  states: { open: { on: { pay: 'paid' } }, paid: { on: { ship: 'shipped' } }, shipped: { on: { renew: 'open' } } },
})
type Order = { status: string }
const move = (from: string, to: string) => (system: Order) => {
  if (system.status === from) system.status = to
}
const shipAlways = (system: Order): void => void (system.status = 'shipped')
const createOrderTest = (ship = move('paid', 'shipped')) => ({
  machine: order,
  setup: (): Order => ({ status: 'open' }),
  events: { pay: move('open', 'paid'), ship, renew: move('shipped', 'open') },
  states: { '*': ({ status }: Order, { value }: { value: unknown }) => status === value },
})
const FEW = { count: 3, length: 20 }

it('takes 50 walks of 100 events by default', async () => {
  const lengths: number[] = []
  const test = createOrderTest()
  const verdict = await runModel({
    ...test,
    setup() {
      lengths.push(-1)
      return test.setup()
    },
    assertions: { '*': () => void lengths.push((lengths.pop() ?? 0) + 1) },
  })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [], coverage: { walks: 50 } })
  expect(lengths.slice(verdict.coverage.paths)).toEqual(Array(50).fill(100))
})

it('sends an ignored event, shrinks the walk, and says how to leave the event out', async () => {
  const verdict = await runModel(createOrderTest(shipAlways))
  expect(listTypes(verdict)).toEqual(['ship'])
  expect(verdict.failures[0]?.details.join('\n')).toMatch(/random walk.*filterEvents.*sendIgnoredEvents: false/s)
})

it('sends events in a final state, and prints the options that repeat the failure', async () => {
  const machine = createMachine({
    initial: 'open',
    states: { open: { on: { pay: 'paid' } }, paid: { on: { ship: 'shipped' } }, shipped: { type: 'final' } },
  })
  const ship = move('paid', 'shipped')
  const correct = { ...createOrderTest(), machine, events: { pay: move('open', 'paid'), ship } }
  const faulty = { ...correct, events: { pay: (system: Order) => (system.status = 'paid'), ship } }
  const verdict = await runModel(faulty)
  expect(listTypes(verdict)).toEqual(['pay ship pay'])

  const planned = { paths: 'shortest', sendIgnoredEvents: true } as const
  expect(listTypes(await runModel({ ...faulty, ...planned }))).toEqual(['pay ship pay'])

  const printed = /set (paths: .*)/.exec(verdict.failures[0]?.details.join('\n') ?? '')?.[1]
  const options: object = new Function(`return { ${printed} }`)()
  expect(listTypes(await runModel({ ...faulty, ...options }))).toEqual(['pay ship pay'])
  expect((await runModel({ ...correct, ...options })).status).toBe('passed')

  const filterEvents = ({ status }: AnyMachineSnapshot) => status === 'active'
  expect((await runModel({ ...faulty, ...FEW, traversal: { filterEvents } })).status).toBe('passed')
})

it.for<[string, object, number]>([
  ['sendIgnoredEvents: false', { sendIgnoredEvents: false }, 1],
  [
    'filterEvents',
    {
      ...FEW,
      traversal: {
        filterEvents: ({ value }: AnyMachineSnapshot, { type }: EventObject) => type !== 'ship' || value === 'paid',
      },
    },
    3,
  ],
  ['explicit paths', { paths: 'transitions' }, 0],
])('%s leaves an ignored event out', async ([, options, walks]) => {
  const verdict = await runModel({ ...createOrderTest(shipAlways), ...options })
  expect(verdict).toMatchObject({ status: 'passed', coverage: { walks } })
  expect(verdict.coverage.skippedWalks).toBeUndefined()
})

const getDetails = ({ failures }: ModelVerdict): string => failures[0]?.details.join('\n') ?? ''

it.for<[string, Error, string, RegExp]>([
  ['an Error', new Error('not paid'), 'passed', /^$/],
  ['a TypeError', new TypeError('not a function'), 'failed', /threw a TypeError.*plain Error.*filterEvents/s],
  ['a failed assertion', new assert.AssertionError({ message: 'differs' }), 'failed', /threw an assertion error/],
])('the action of an ignored event throws %s', async ([, error, status, advice]) => {
  const ship = (system: Order): void => {
    if (system.status !== 'paid') throw error
    system.status = 'shipped'
  }
  const verdict = await runModel({ ...createOrderTest(ship), ...FEW })
  expect(verdict.status).toBe(status)
  expect(getDetails(verdict)).toMatch(advice)
  expect(getDetails(verdict)).not.toContain('must not change')
})

it('does not blame the action if an assertion of the state fails after an ignored event', async () => {
  const verdict = await runModel({
    ...createOrderTest(shipAlways),
    states: {},
    assertions: { '*': ({ status }, { value }) => assert(status === value) },
  })
  expect(getDetails(verdict)).toContain('must not change')
})

it('prints the options that repeat a failing random path, and those to remove', async () => {
  const test = createOrderTest(() => undefined)
  const verdict = await runModel({ ...test, ...FEW, paths: 'random' })
  const printed = /remove count, length and set (paths: .*)/.exec(getDetails(verdict))?.[1]
  const options: object = new Function(`return { ${printed} }`)()
  expect(listTypes(await runModel({ ...test, ...options }))).toEqual(['pay ship'])
})

const faulty = createOrderTest(shipAlways)
it.for<[string, object]>([
  ['setup', { setup: async () => faulty.setup() }],
  ['teardown', { teardown: async () => undefined }],
  ['an action', { events: { ...faulty.events, ship: async (system: Order) => shipAlways(system) } }],
  ['a condition', { states: { ...faulty.states, paid: async () => true } }],
  ['an invariant', { always: { holds: async () => true } }],
])('if %s is async, walks need random paths', async ([, options]) => {
  expect(await runModel({ ...faulty, ...options })).toMatchObject({
    status: 'passed',
    coverage: { walks: 0, skippedWalks: expect.stringContaining("set paths: 'random'") },
  })
  expect(listTypes(await runModel({ ...faulty, ...options, paths: 'random' }))).toEqual(['ship'])
})

it('warns of options for walks that are skipped', async () => {
  const { warnings } = await runModel({ ...faulty, ...FEW, seed: 2, teardown: async () => undefined })
  expect(warnings).toMatchObject([{ id: 'ignored-options', message: expect.stringContaining('count, length, seed') }])
})

it.for<[string, object]>([
  ['the default paths', {}],
  ['merged snapshots', { traversal: { serializeState: ({ value }: { value: unknown }) => String(value) } }],
])('finds a counter that the model lacks, with %s', async ([, options]) => {
  const verdict = await runModel({
    machine: createMachine({ initial: 'off', states: { off: { on: { flip: 'on' } }, on: { on: { flip: 'off' } } } }),
    setup: () => ({ flips: 0 }),
    events: { flip: (system) => (system.flips = Math.min(6, system.flips + 1)) },
    states: { on: ({ flips }) => flips % 2 === 1, off: ({ flips }) => flips % 2 === 0 },
    ...options,
  })
  expect(listTypes(verdict)).toEqual([Array(7).fill('flip').join(' ')])
})

it('takes the walks in the last test case', async () => {
  const bodies: (() => Promise<void>)[] = []
  testModel({ ...faulty, test: (_, body) => bodies.push(body) })
  const results = await Promise.allSettled(bodies.map((body) => body()))
  expect(results.findIndex(({ status }) => status === 'rejected')).toBe(bodies.length - 1)
})

it('does not let filterEvents waive a state', async () => {
  const traversal = { filterEvents: (_: unknown, { type }: { type: string }) => type !== 'ship' }
  const test = { ...createOrderTest(), ...FEW, traversal }
  expect((await runModel(test)).inconclusive).toMatchObject([{ property: 'state shipped' }])
  expect((await runModel({ ...test, allowUnreached: ['shipped'] })).status).toBe('passed')
})

it('walks beyond maxDepth only where the test has checks', async () => {
  const verdict = await runModel({
    machine: createMachine({
      context: { n: 0 },
      initial: 'open',
      states: {
        open: {
          on: {
            add: [
              { guard: ({ context }) => context.n === 5, target: 'full' },
              { actions: assign({ n: ({ context }) => context.n + 1 }) },
            ],
          },
        },
        full: {},
      },
    }),
    traversal: { maxDepth: 2 },
    allowUnreached: ['full'],
    setup: () => ({ n: 0 }),
    events: { add: (system) => assert(++system.n <= 5) },
    states: { open: ({ n }, { context }) => n === context.n },
  })
  expect(verdict).toMatchObject({ status: 'passed', coverage: { walks: 1 } })
})

it('counts what the walks reach beyond the short random paths', async () => {
  const chain = Array.from({ length: 12 }, (_, i) => [`s${i}`, { on: { next: `s${i + 1}` } }])
  const verdict = await runModel({
    machine: createMachine({ initial: 's0', states: { ...Object.fromEntries(chain), s12: { type: 'final' } } }),
    paths: 'random',
    setup: () => ({ n: 0 }),
    events: { next: async (system) => (system.n = Math.min(12, system.n + 1)) },
    states: { '*': ({ n }, { value }) => value === `s${n}` },
  })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [], coverage: { states: { unreached: [] } } })
})
