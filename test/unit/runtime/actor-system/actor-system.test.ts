import { describe, expect, test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { ActorSystem, type ExternalOperation, MachineCrashedError } from '#runtime/actor-system/actor-system'
import { createCompiledLogic } from '#runtime/actor-system/engines/logic'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import { counterMachine, incrementerMachine } from '#test/support/systems/counter'
import { leaseContenderMachine, leaseKeeperMachine } from '#test/support/systems/lease'
import { countingServerMachine, retryingClientMachine } from '#test/support/systems/request'
import { puppetMachine, RuntimeHarness } from '#test/support/systems/runtime-harness'
import {
  createCounterSystem,
  createLeaseSystem,
  createRequestSystem,
  createTestSystem,
} from '#test/support/systems/sample-systems'

/** Returns an array that collects the system's subsequent log lines. */
function captureLog(system: ActorSystem): string[] {
  const lines: string[] = []
  system.observers.trace.subscribe((record) => lines.push(formatTraceRecord(record)))
  return lines
}
const SAMPLE_SYSTEMS: readonly (readonly [string, Readonly<Record<string, AnyStateMachine>>])[] = [
  ['a request', { 'server/b': countingServerMachine, 'asker/a': retryingClientMachine }],
  ['a counter', { 'counter/b': counterMachine, 'incrementer/a': incrementerMachine }],
  [
    'a lease',
    { 'keeper/k': leaseKeeperMachine, 'contender/a': leaseContenderMachine, 'contender/b': leaseContenderMachine },
  ],
]
/** The faults to inject, each with its simulated time in ms. */
const FAULT_SCHEDULE: readonly (readonly [number, (hosts: readonly string[]) => ExternalOperation])[] = [
  [0.3, ([a, b]) => ({ op: 'partition', from: b as string, to: a as string })],
  [1_500, ([a, b]) => ({ op: 'heal', from: a as string, to: b as string })],
  [1_500.1, ([a, b]) => ({ op: 'delay', from: a as string, to: b as string, ms: 3 })],
  [12_345.678, ([a]) => ({ op: 'powerOff', host: a as string })],
  [70_000, ([a]) => ({ op: 'powerOn', host: a as string })],
  [80_000, ([, b]) => ({ op: 'slowDisk', host: b as string, ms: 50 })],
]
const END_MS = 90_000

/** Injects the scheduled faults, using `run` to advance time, and returns the log. */
function runFaultSchedule(system: ActorSystem, run: (system: ActorSystem, untilMs: number) => void): string[] {
  const lines = captureLog(system)
  for (const [at, operation] of FAULT_SCHEDULE) {
    run(system, at)
    system.operate(operation(system.hosts))
  }
  run(system, END_MS)
  return [...lines, `ended at ${system.now} with ${JSON.stringify(system.counts)}`]
}
const runInOneCall = (system: ActorSystem, untilMs: number): void => system.run(untilMs)
function runByMillisecond(system: ActorSystem, untilMs: number): void {
  for (let at = system.now + 1; at < untilMs; at += 1) system.run(at)
  system.run(untilMs)
}
function runStepByStep(system: ActorSystem, untilMs: number): void {
  while (system.due !== undefined && system.due <= untilMs) system.step()
  system.sleep(untilMs)
}

describe.each(SAMPLE_SYSTEMS)('%s', (_, roles) => {
  const reference = runFaultSchedule(createTestSystem(roles), runInOneCall)

  test('produces the same log for any step size', () => {
    expect(reference.length).toBeGreaterThan(5)
    expect(runFaultSchedule(createTestSystem(roles), runByMillisecond)).toEqual(reference)
    expect(runFaultSchedule(createTestSystem(roles), runStepByStep)).toEqual(reference)
  })

  test('produces the same log compiled and interpreted', () => {
    expect(runFaultSchedule(createTestSystem(roles, { interpreted: true }), runInOneCall)).toEqual(reference)
  })

  test('produces a different log with a different seed', () => {
    expect(runFaultSchedule(createTestSystem(roles, { seed: 7 }), runInOneCall)).not.toEqual(reference)
  })

  test('a fork taken at any time produces the same log as the original', () => {
    for (const at of [0, 0.5, 5_000]) {
      const system = createTestSystem(roles)
      system.run(at)
      const fork = system.fork()
      const [originalLog, forkLog] = [captureLog(system), captureLog(fork)]
      fork.run(END_MS)
      system.run(END_MS)
      expect(forkLog).toEqual(originalLog)
    }
  })
})

describe('ActorSystem', () => {
  test('reports the next due time, or undefined when nothing is scheduled', () => {
    const system = createRequestSystem()
    expect(system.due).toBeGreaterThan(0)
    system.run(60_000)
    expect([system.due, system.step(), system.now]).toEqual([undefined, false, 60_000])
  })

  test('sleep does not advance past a due event', () => {
    const system = createRequestSystem()
    const { due } = system
    system.sleep(10_000)
    expect(system.now).toBe(due)
    system.sleep(0)
    expect(system.now).toBe(due)
  })

  test('notifies observers until they unsubscribe, and never from a fork', () => {
    const system = createLeaseSystem()
    const lines: string[] = []
    const unsubscribe = system.observers.trace.subscribe((record) => lines.push(formatTraceRecord(record)))
    system.run(3_000)
    const observedCount = lines.length
    system.fork().run(20_000)
    unsubscribe()
    system.run(20_000)
    expect(observedCount).toBeGreaterThan(3)
    expect(lines).toHaveLength(observedCount)
  })

  test('counts deliveries, actor starts, dead letters and steps', () => {
    const system = createCounterSystem()
    system.run(1_000)
    expect(system.counts).toEqual({ count: 8, delivered: 6, started: 2, deadLetters: 0, steps: 6 })
    expect(system.addresses).toEqual(['counter/b', 'incrementer/a'])
    expect(system.hosts).toEqual(['b', 'a'])
    expect([system.isUp('a'), system.isUp('b')]).toEqual([true, true])
  })

  test('numbers trace records consecutively, with causes before effects', () => {
    const system = createLeaseSystem()
    const numbers: (readonly [number, number])[] = []
    system.observers.trace.subscribe(({ n, cause }) => numbers.push([n, cause]))
    system.run(30_000)
    expect(numbers.map(([n]) => n)).toEqual(numbers.map((_, i) => i + 4))
    expect(numbers.every(([n, cause]) => cause < n)).toBe(true)
  })

  test('has no snapshot for an unknown address', () => {
    expect(createCounterSystem().snapshot('missing/b')).toBeUndefined()
  })

  test('uses the seed and epoch from its options', () => {
    const system = new ActorSystem(new Map([['puppet', createCompiledLogic(puppetMachine)]]), {
      epochMs: 5_000,
      seed: 3,
    })
    system.run(250)
    expect([system.clock('anywhere'), system.seed]).toEqual([5_250, 3])
  })

  test('reports the seed and address when a spawned actor throws at start', () => {
    expect(() => new RuntimeHarness([]).system.spawn('failing/a', 'throw-on-start', {})).toThrow(MachineCrashedError)
    expect(() => new RuntimeHarness([], { interpreted: true }).system.spawn('failing/a', 'throw-on-start', {})).toThrow(
      'At 0.000s (seed 42, delivery 1), actor failing/a (throw-on-start) crashed on the event actor.started: startup failed',
    )
  })
})
