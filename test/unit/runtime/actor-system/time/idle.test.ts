import { describe, expect, test } from 'vitest'
import { createMachine, setup } from 'xstate'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { createSimulation, housekeeping, type PeriodicOptions, periodic } from '#runtime/public-api/runtime'

type Delay = number | ((args: never) => number)

const createLoop = (id: string, period: Delay) =>
  setup({ delays: { period: period as number } }).createMachine({
    id,
    initial: 'waiting',
    states: { waiting: { after: { period: { target: 'waiting', reenter: true } } } },
  })
const createAlarm = (delay: Delay) =>
  setup({ delays: { delay: delay as number } }).createMachine({
    id: 'alarm',
    initial: 'waiting',
    states: { waiting: { after: { delay: 'rung' } }, rung: {} },
  })

const listSkips = ({ recordedOperations }: ActorSystem): number[][] =>
  recordedOperations.flatMap(({ at, operation }) => (operation.op === 'skip' ? [[at, operation.toMs]] : []))

/** Starts a loop that ticks every 10 s. */
function startLoop(options: PeriodicOptions<(context: unknown, at: number) => number> = {}, skipIdle = true) {
  const simulation = createSimulation({ skipIdle })
  const { system } = simulation
  simulation.spawn(createLoop('loop', periodic(10_000, options)))
  const timers: { readonly machine: string; readonly at: number }[] = []
  system.observers.trace.subscribe(({ machine, event }) => {
    if (event.type.startsWith('xstate.after')) timers.push({ machine, at: system.now })
  })
  const listTicks = (id = 'loop'): number[] => timers.filter(({ machine }) => machine === id).map(({ at }) => at)
  return { simulation, system, listTicks }
}

describe('planning a skip', () => {
  test('a skip follows one quiet round, and ends one round before the end of the wait', () => {
    const { simulation, system, listTicks } = startLoop()
    simulation.run(1_005_000)
    expect(listSkips(system)).toEqual([[20_000, 995_000]])
    expect(listTicks()).toEqual([10_000, 20_000, 1_000_000])
    expect([system.now, system.idle.skippedMs]).toEqual([1_005_000, 975_000])
  })

  test.for([
    [40_000, []],
    [40_001, [[20_000, 30_001]]],
  ] as const)('there is a skip only if it saves a tick: in %i ms', ([durationMs, skips]) => {
    const { simulation, system } = startLoop()
    simulation.run(durationMs)
    expect(listSkips(system)).toEqual(skips)
  })

  test.for([
    [7_999, []],
    [8_000, [[2_000, 7_000]]],
  ] as const)('a skip is at least 5 s long: in %i ms', ([durationMs, skips]) => {
    const simulation = createSimulation()
    simulation.spawn(createLoop('loop', periodic(1_000)))
    simulation.run(durationMs)
    expect(listSkips(simulation.system)).toEqual(skips)
  })

  test('round sets the length of the round before and after a skip', () => {
    const { simulation, system } = startLoop({ round: 30_000 })
    simulation.run(1_000_000)
    expect(listSkips(system)).toEqual([[40_000, 970_000]])
  })

  test('catchUpMs shortens only the time after a skip', () => {
    const { simulation, system } = startLoop({ round: 30_000, catchUpMs: 4_000 })
    simulation.run(1_000_000)
    expect(listSkips(system)).toEqual([[40_000, 996_000]])
  })

  test('a watchdog needs a heartbeat and two ticks before a skip, and a heartbeat and one tick after it', () => {
    const { simulation, system } = startLoop({ heartbeat: 25_000 })
    expect([system.idle.roundMs, system.idle.catchUpMs].map((ms) => Math.floor(ms / 1_000))).toEqual([45, 35])
    simulation.run(1_000_000)
    expect(listSkips(system)).toEqual([[60_000, 1_000_000 - system.idle.catchUpMs]])
  })

  test('a loop without a round is postponed too, although no skip waits for it', () => {
    const { simulation, system, listTicks } = startLoop()
    simulation.spawn(createLoop('slow', periodic(300_000, { round: 0 })))
    simulation.run(1_005_000)
    expect([listSkips(system), listTicks('slow')]).toEqual([[[20_000, 995_000]], []])
  })

  test('an ordinary timer fires on time, and a full round follows it', () => {
    const { simulation, system, listTicks } = startLoop()
    simulation.spawn(createAlarm(505_000))
    simulation.run(1_000_000)
    expect(listTicks('alarm')).toEqual([505_000])
    expect(listSkips(system)).toEqual([
      [20_000, 495_000],
      [520_000, 990_000],
    ])
  })

  test('a housekeeping timer fires on time, and no round follows it', () => {
    const { simulation, system, listTicks } = startLoop()
    simulation.spawn(createAlarm(housekeeping(505_000)))
    expect(system.idle.listPendingTimers()).toEqual([])
    simulation.run(1_000_000)
    expect(listTicks('alarm')).toEqual([505_000])
    expect(listSkips(system)[1]).toEqual([505_000, 990_000])
  })

  test('the end of idleFor acts as an ordinary timer, and later ticks are ordinary', () => {
    const { epochMs } = createSimulation().system.internals.options
    const { simulation, system, listTicks } = startLoop({ idleFor: (_, at) => epochMs + 505_000 - at })
    expect(system.idle.listPendingTimers()).toMatchObject([{ dueMs: 505_000 }])
    simulation.run(600_000)
    expect(listSkips(system)).toEqual([[20_000, 495_000]])
    expect(listTicks()).toHaveLength(2 + 11)
  })

  test('a loop that declares nothing prevents skipping', () => {
    const { simulation, system } = startLoop()
    simulation.spawn(createLoop('other', 15_000))
    simulation.run('10m')
    expect(system.idle.skippedMs).toBe(0)
  })

  test('skipIdle: false runs every tick', () => {
    const { simulation, listTicks } = startLoop({}, false)
    simulation.run(1_000_000)
    expect(listTicks()).toHaveLength(100)
  })

  test.for([true, false])('the caller can report activity that the runtime cannot see: %s', (isBusy) => {
    const { system } = startLoop()
    system.run(100_000, () => system.idle.skip(100_000, () => isBusy))
    expect(system.idle.skippedMs > 0).toBe(!isBusy)
  })

  test('a wait without a limit does not skip to infinity', () => {
    const { system } = startLoop()
    system.run(100_000, () => system.idle.skip(Infinity))
    expect(system.now).toBe(100_000)
  })
})

describe('the skip operation', () => {
  test.for([
    [500_000, 500_000],
    [500_001, 510_000],
  ] as const)('a loop keeps its phase: after a skip to %i ms, it ticks at %i ms', ([toMs, tickMs]) => {
    const { system } = startLoop()
    system.operate({ op: 'skip', toMs })
    expect(system.due).toBe(tickMs)
  })

  test('a loop that is longer than its round ticks within that round', () => {
    const { system } = startLoop({ round: 1_000 })
    system.operate({ op: 'skip', toMs: 500_500 })
    expect(system.due).toBe(501_000)
  })

  test('a watchdog waits for one heartbeat period', () => {
    const { system } = startLoop({ heartbeat: 25_000 })
    system.operate({ op: 'skip', toMs: 500_000 })
    expect(system.due).toBe(530_000)
  })

  test('it cannot pass an ordinary timer', () => {
    const { simulation, system } = startLoop()
    simulation.spawn(createAlarm(50_000))
    expect(() => system.fork().operate({ op: 'skip', toMs: 50_000 })).not.toThrow()
    expect(() => system.fork().operate({ op: 'skip', toMs: 50_001 })).toThrow('cannot skip to 50001 ms')
  })

  test('it leaves a fork as it was', () => {
    const { system } = startLoop()
    const fork = system.fork()
    system.operate({ op: 'skip', toMs: 500_000 })
    expect([fork.now, fork.due, fork.idle.skippedMs]).toEqual([0, 10_000, 0])
  })
})

describe('a heartbeat and its watchdog', () => {
  const sender = setup({
    types: {} as { context: { to: { send(event: { type: 'heartbeat' }): void } }; input: { to: never } },
    delays: { interval: periodic(1_000) },
  }).createMachine({
    id: 'sender',
    context: ({ input }) => input,
    initial: 'beating',
    states: {
      beating: {
        entry: ({ context }) => context.to.send({ type: 'heartbeat' }),
        after: { interval: { target: 'beating', reenter: true } },
      },
    },
  })

  function startPair(timeout: Delay) {
    const simulation = createSimulation()
    const machine = createMachine({
      id: 'watchdog',
      initial: 'alive',
      states: {
        alive: { on: { heartbeat: { target: 'alive', reenter: true } }, after: { timeout: 'lost' } },
        lost: {},
      },
    }).provide({ delays: { timeout: timeout as number } })
    const watchdog = simulation.spawn(machine, { host: 'a' })
    simulation.spawn(sender, { host: 'b', input: { to: watchdog as never } })
    return { simulation, system: simulation.system, getState: () => watchdog.getSnapshot().value }
  }

  const DECLARATIONS = [
    ['with heartbeat', periodic(5_000, { heartbeat: '1s' })],
    ['without it', periodic(5_000)],
  ] as const

  test.for(DECLARATIONS)('a skip is not taken for silence, and silence is noticed on time, %s', ([, timeout]) => {
    const { simulation, system, getState } = startPair(timeout)
    simulation.run(86_400_500)
    expect(system.idle.skippedMs).toBeGreaterThan(86_000_000)
    expect(getState()).toBe('alive')
    let lostAtMs = 0
    system.observers.trace.subscribe(({ machine }) => void (lostAtMs = machine === 'watchdog' ? system.now : lostAtMs))
    simulation.inject({ kind: 'power', host: 'b' })
    simulation.run('1d')
    expect(getState()).toBe('lost')
    expect(lostAtMs).toBeCloseTo(86_405_000, -1)
  })

  test('a heartbeat that the network delays still arrives first after a skip', () => {
    const { simulation, system, getState } = startPair(periodic(1_700, { heartbeat: '1s' }))
    system.operate({ op: 'delay', from: 'b', to: 'a', ms: 600 })
    for (let i = 0; i < 100; i++) simulation.run(100_000 + 137 * i)
    expect(system.idle.skippedMs).toBeGreaterThan(0)
    expect(getState()).toBe('alive')
  })

  test('a watchdog that declares nothing prevents skipping', () => {
    const { simulation, system, getState } = startPair(5_000)
    simulation.run('2m')
    expect([system.idle.skippedMs, getState()]).toEqual([0, 'alive'])
  })
})
