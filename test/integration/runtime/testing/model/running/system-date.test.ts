import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { BehaviorSubject, debounceTime, firstValueFrom, Subject, timer } from 'rxjs'
import { afterEach, expect, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { createSimulation, type Simulation } from '#runtime/actor-system/simulation/simulation'
import { runModel } from '#runtime/public-api/testing'

const EPOCH_MS = Date.UTC(2026, 0, 1)
const RealDate = Date
const realNow = Date.now
const machine = createMachine({ initial: 'idle', states: { idle: { on: { go: 'gone' } }, gone: {} } })

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

/** Notes by name the simulated time in ms that `Date` and `Temporal.Now` show, or that it is real. */
function createLog() {
  const seen: Record<string, number | 'real'> = {}
  const note = (name: string): true => {
    const isReal = Math.abs(Date.now() - realNow()) < 1_000
    seen[name] = isReal ? 'real' : new Date().getTime() - EPOCH_MS
    const temporalMs = Temporal.Now.instant().epochMilliseconds
    expect(Math.abs(temporalMs - realNow()) < 1_000 ? 'real' : temporalMs - EPOCH_MS).toBe(seen[name])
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

const runAction = (go: (simulation: Simulation) => unknown, options = {}) =>
  runModel({
    ...options,
    machine,
    paths: [[{ type: 'go' }]],
    setup: () => createSimulation(),
    events: { go },
    states: { '*': () => true },
  })

test('async functions have the simulated time after an await, until their path ends', async () => {
  const { seen, note } = createLog()
  const end = new Subject<void>()
  const noteLater = async (name: string) => sleep(1).then(() => note(name))
  let leftover: Promise<unknown> | undefined
  await runModel({
    machine,
    paths: [[{ type: 'go' }]],
    async setup() {
      await noteLater('before creation')
      const simulation = createSimulation()
      await noteLater('setup')
      leftover = firstValueFrom(end).then(() => note('leftover'))
      return simulation
    },
    events: {
      go(simulation) {
        simulation.run('1s')
        return noteLater('action')
      },
    },
    states: { '*': async () => noteLater('condition') },
    teardown: async () => noteLater('teardown'),
  })
  await runAction(async () => {
    end.next()
    await leftover
  })
  const afterAction = { action: 1_000, condition: 1_000, teardown: 1_000 }
  expect(seen).toEqual({ 'before creation': 'real', setup: 0, ...afterAction, leftover: 'real' })
  expect([Date, new Date().constructor]).toEqual([RealDate, RealDate])
})

test.for(['never', 'before', 'meanwhile'])(
  'concurrent models and their test each have a clock (fake timers: %s)',
  async (when) => {
    const { seen, note } = createLog()
    const useFakeTimers = () => vi.useFakeTimers({ now: EPOCH_MS + 7, toFake: ['Date', 'Temporal'] })
    const gate = new Subject<void>()
    if (when === 'before') useFakeTimers()
    const runs = (['1s', '2s'] as const).map((duration) =>
      runAction(async (simulation) => {
        simulation.run(duration)
        await firstValueFrom(gate)
        note(duration)
      }),
    )
    await sleep(1)
    if (when === 'meanwhile') useFakeTimers()
    note('during')
    gate.next()
    await Promise.all(runs)
    note('after')
    vi.useRealTimers()
    note('restored')
    const outside = when === 'never' ? 'real' : 7
    expect(seen).toEqual({ '1s': 1_000, '2s': 2_000, during: outside, after: outside, restored: 'real' })
    // The fake timers have put back the Date that they found, which the end of any path removes.
    await runAction(() => undefined)
    expect(Date).toBe(RealDate)
  },
)

const isEarly = (): boolean => Date.now() < EPOCH_MS + 10
const poll = (stepMs: number) => async (simulation: Simulation) => {
  while (isEarly()) {
    await sleep(10)
    simulation.run(stepMs)
  }
}
function spin(): void {
  while (isEarly()) {}
}

test.for<[string, (simulation: Simulation) => unknown]>([
  ['sleeps', poll(0)],
  ['never yields', spin],
  ['never yields after an await', () => sleep(1).then(spin)],
])('a loop that waits for a later Date and %s ends after realTimeout', async ([, action]) => {
  await expect(runAction(action, { realTimeout: 20 })).rejects.toThrow(
    'over 20 ms of real time. Date shows simulated time',
  )
})

test('a loop may poll Date for longer than realTimeout if it advances the clock', async () => {
  expect((await runAction(poll(1), { realTimeout: 20 })).status).toBe('passed')
})

test.concurrent.for([undefined, 0])(
  'a slow function may log many timestamps (realTimeout: %s)',
  async (realTimeout) => {
    const log: number[] = []
    const work = async () => {
      while (log.push(Date.now()) < 22) await sleep(155)
    }
    assert.equal((await runAction(work, { realTimeout })).status, 'passed')
  },
)

test('without AsyncLocalStorage, only a read after an await is refused', async () => {
  vi.spyOn(process, 'getBuiltinModule').mockReturnValue(undefined)
  expect((await runAction(async () => assert.equal(Date.now(), EPOCH_MS))).status).toBe('passed')
  await expect(runAction(() => Promise.resolve().then(() => Date.now()))).rejects.toThrow(
    'cannot return simulated time',
  )
})

test('RxJS has the time of a simulation in setup and in a synchronous action', async () => {
  const seen: number[] = []
  const note = () => seen.push(Date.now() - EPOCH_MS)
  await runModel({
    machine,
    paths: [[{ type: 'go' }]],
    setup() {
      const simulation = createSimulation()
      timer(10_000).subscribe(note)
      return simulation
    },
    events: { go: (simulation) => [timer(new Date(EPOCH_MS + 20_000)).subscribe(note), simulation.run('1m')] },
    states: { '*': () => true },
  })
  expect(seen).toEqual([10_000, 20_000])
})

test('only an async function can wait for RxJS in real time', async () => {
  const wait = () => firstValueFrom(new BehaviorSubject(1).pipe(debounceTime(5)))
  expect((await runAction(async () => wait())).status).toBe('passed')
  await expect(runAction(wait)).rejects.toThrow('declare the function async')
})

test.for([true, false])('simulated time must not overtake a real RxJS timer (cancelled later: %s)', async (cancels) => {
  const action = async (simulation: Simulation) => {
    const subscription = timer(1_000).subscribe()
    simulation.run('10s')
    if (cancels) subscription.unsubscribe()
  }
  await expect(runAction(action)).rejects.toThrow('Pass the rxjsScheduler')
})

test('an async function may advance simulated time after a real RxJS timer, and across a simulated one', async () => {
  const { status } = await runAction(async (simulation) => {
    await firstValueFrom(timer(1))
    timer(1_000, simulation.rxjsScheduler).subscribe()
    simulation.run('10s')
  })
  expect(status).toBe('passed')
})

test.for<[string, () => unknown]>([
  ['a spy', () => vi.spyOn(Date, 'now').mockReturnValue(5)],
  ['an assignment', () => Object.assign(Date, { now: () => 5 })],
])('%s that stubs Date.now ends with its path', async ([, stub]) => {
  const seen: number[] = []
  await runAction(() => [stub(), seen.push(Date.now())])
  expect(Date.now).toBe(realNow)
  vi.restoreAllMocks()
  expect(Date.now).toBe(realNow)
  await runAction(() => seen.push(Date.now()))
  expect(seen).toEqual([5, EPOCH_MS])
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
