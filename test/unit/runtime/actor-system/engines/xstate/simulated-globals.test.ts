import { execFileSync } from 'node:child_process'
import { stripVTControlCharacters } from 'node:util'
import { afterEach, expect, test, vi } from 'vitest'
import { type AnyStateMachine, assign, createMachine } from 'xstate'
import { createSimulation, exploreStateSpace } from '#runtime/public-api/runtime'

const EPOCH_MS = Date.UTC(2026, 0, 1)
const { Now } = Temporal

afterEach(() => {
  vi.restoreAllMocks()
  vi.useRealTimers()
})

/** Returns what `read` gives at the start of a machine, and a second later. */
function readTwice<T>(read: () => T, seed = 1): T[] {
  const machine = createMachine({
    context: () => ({ values: [read()] }),
    after: { 1000: { actions: assign(({ context }) => ({ values: [...context.values, read()] })) } },
  })
  const simulation = createSimulation({ seed })
  const actor = simulation.spawn(machine)
  simulation.run('1s')
  return actor.getSnapshot().context.values
}

test.each<[string, () => number, number]>([
  ['Date.now()', () => Date.now(), EPOCH_MS],
  ['new Date()', () => new Date().getTime(), EPOCH_MS],
  ['Date()', () => Date.parse(Date()), EPOCH_MS],
  ['Temporal.Now.instant()', () => Temporal.Now.instant().epochMilliseconds, EPOCH_MS],
  ['a Temporal.Now that a module has kept', () => Now.instant().epochMilliseconds, EPOCH_MS],
  ['performance.now()', () => performance.now(), 0],
])('%s is simulated', (_, read, startMs) => {
  expect(readTwice(read)).toEqual([startMs, startMs + 1000])
})

test('dates are ordinary, and the clock is simulated under fake timers too', () => {
  const outside = new Date(5)
  expect(readTwice(() => [new Date(5), outside instanceof Date, outside.constructor === Date])[0]).toStrictEqual([
    outside,
    true,
    true,
  ])
  vi.useFakeTimers()
  expect(readTwice(() => Date.now())).toEqual([EPOCH_MS, EPOCH_MS + 1000])
})

test.for(['real', 'fake'])('every method of Temporal.Now is simulated under %s timers', (timers) => {
  if (timers === 'fake') vi.useFakeTimers({ now: 7 })
  const outside = Temporal
  const [, values] = readTwice(() => [
    Temporal.Now.zonedDateTimeISO('Asia/Tokyo').toString(),
    Temporal.Now.plainDateTimeISO('Asia/Tokyo').toString(),
    Temporal.Now.plainDateISO('America/Lima').toString(),
    Temporal.Now.plainTimeISO('America/Lima').toString(),
    Temporal.Now.zonedDateTimeISO().timeZoneId,
  ])
  const local = ['2026-01-01T09:00:01+09:00[Asia/Tokyo]', '2026-01-01T09:00:01', '2025-12-31', '19:00:01']
  expect(values).toEqual([...local, Now.timeZoneId()])
  expect(Temporal).toBe(outside)
})

test('a host without Temporal runs machines and scripts, and gets none', () => {
  const script = `delete globalThis.Temporal
    const { interceptDate, withSimulatedDate } = await import('#runtime/actor-system/engines/xstate/simulated-date')
    const inStep = withSimulatedDate(() => 5, () => Date.now())
    const release = interceptDate(() => ({ read: () => 6, stubs: {} }))
    console.log(inStep, Date.now(), 'Temporal' in globalThis)
    release()`
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', script], { encoding: 'utf8' })
  expect(stripVTControlCharacters(output)).toBe('5 6 false\n')
})

test.each<[string, () => unknown, RegExp]>([
  ['Math.random()', () => Math.random(), /^0\.\d{12,}$/],
  [
    'crypto.randomUUID()',
    () => crypto.randomUUID(),
    /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/,
  ],
])('%s follows the seed', (_, read, format) => {
  const values = Array.from({ length: 50 }, (_, seed) => readTwice(() => [read(), read()], seed)).flat(2)
  expect(new Set(values).size).toBe(200)
  for (const value of values) expect(String(value)).toMatch(format)
  expect(readTwice(read)).toEqual(readTwice(read))
})

test('random numbers are spread over their range', () => {
  const tenths = readTwice(() => Array.from({ length: 100 }, () => Math.floor(Math.random() * 10))).flat()
  expect([...new Set(tenths)].sort()).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])
})

test("a test's own randomness stays in effect", () => {
  vi.spyOn(Math, 'random').mockReturnValue(0.25)
  vi.spyOn(crypto, 'randomUUID').mockReturnValue('a-b-c-d-e')
  expect(readTwice(() => [Math.random(), crypto.randomUUID()])[1]).toEqual([0.25, 'a-b-c-d-e'])
})

test('the globals are restored after an exception, and a kept replacement is real outside steps', async () => {
  const list = () => [
    Date,
    Date.prototype.constructor,
    Object.getOwnPropertyDescriptors(Temporal.Now),
    Math.random,
    performance.now,
    crypto.randomUUID,
    setTimeout,
    setInterval,
  ]
  const before = list()
  expect(() => readTwice(() => JSON.parse(''))).toThrow('JSON')
  expect(list()).toEqual(before)
  const [kept] = readTwice(() => ({ now: Date.now, setTimeout }))
  vi.spyOn(Date, 'now').mockReturnValue(7)
  expect(kept?.now()).toBe(7)
  await new Promise((resolve) => kept?.setTimeout(resolve))
})

test('a parent reads the random value with which its child then runs, and siblings differ', () => {
  const child = createMachine({ context: () => ({ id: Math.random() }) })
  const parent = createMachine({
    context: ({ spawn }) => ({ ids: [spawn(child), spawn(child)].map((each) => each.getSnapshot().context.id) }),
  })
  const simulation = createSimulation()
  const { ids } = simulation.spawn(parent).getSnapshot().context
  expect(simulation.actors(child).map((each) => each.getSnapshot().context.id)).toEqual(ids)
  expect(new Set(ids).size).toBe(2)
})

test('can evaluates a guard in simulated time', () => {
  const simulation = createSimulation()
  const guard = () => Date.now() === EPOCH_MS + 5 && performance.now() === 5
  const actor = simulation.spawn(createMachine({ on: { go: { guard, actions: () => undefined } } }))
  expect(actor.getSnapshot().can({ type: 'go' })).toBe(false)
  simulation.run(5)
  expect(actor.getSnapshot().can({ type: 'go' })).toBe(true)
})

type Self = { self: { send(event: object): void } }

test.each<[string, object, string]>([
  ['a guard reads the clock', { guard: () => Date.now() > 0 }, 'reads Date'],
  [
    'assign reads the clock',
    { actions: [assign(() => ({ at: performance.now() })), () => Date.now()] },
    'reads performance.now',
  ],
  [
    'an action sends the time',
    { actions: ({ self }: Self) => self.send({ type: 'at', at: Date.now() }) },
    'reads Date',
  ],
  [
    'an action would send later',
    { actions: ({ self }: Self) => performance.now() > 5 && self.send({ type: 'late' }) },
    'reads performance.now',
  ],
  ['an action reads randomness', { actions: () => Date.now() + Math.random() }, 'reads Math.random'],
  ['an action only reads the clock', { actions: () => Date.now() + performance.now() }, 'PASS'],
])('a search in which %s', (_, transition, report) => {
  const simulation = createSimulation()
  simulation.spawn(createMachine({ after: { 1: transition } }) as AnyStateMachine)
  expect(exploreStateSpace(simulation, { always: { anything: () => true } }).report).toContain(report)
})
