import { describe, expect, test } from 'vitest'
import { setup } from 'xstate'
import {
  call,
  createActionHelpers,
  deriveRandom,
  monitor,
  openStream,
  send,
  setTimer,
  syncDisk,
  writeDisk,
} from '#actor-model/contract'
import { ActorSystem, type ExternalOperation } from '#runtime/actor-system/actor-system'
import { createCompiledLogic, createInterpretedLogic } from '#runtime/actor-system/engines/logic'
import {
  forkSystemWithExplorationChoice,
  formatExplorationChoice,
  listEnabledExplorationChoices,
} from '#runtime/actor-system/simulation/choices'
import { fingerprintSystem } from '#test/support/state-fingerprint'
import { counterMachine, incrementerMachine } from '#test/support/systems/counter'
import { leaseContenderMachine, leaseKeeperMachine } from '#test/support/systems/lease'
import { countingServerMachine, retryingClientMachine } from '#test/support/systems/request'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'
import { createTestSystem } from '#test/support/systems/sample-systems'

/** Disables jitter, which depends on the number of earlier messages and is not covered by the fingerprint. */
const NO_JITTER = { latencies: { loopback: { baseMs: 0.1, jitterMs: 0 }, lan: { baseMs: 1, jitterMs: 0 } } }
const HELLO = { type: 'hello' }
const createHarness = () => new RuntimeHarness(['one/a', 'two/a', 'far/b'])
const fingerprint = ({ system }: RuntimeHarness): string => fingerprintSystem(system)
const inject = (harness: RuntimeHarness, ...operations: readonly ExternalOperation[]): RuntimeHarness => {
  for (const operation of operations) harness.system.operate(operation)
  return harness
}

describe('systems with equal fingerprints', () => {
  const faults = (system: ActorSystem): readonly ExternalOperation[] => [
    ...system.hosts
      .filter((host) => system.isUp(host))
      .map((host) => ({ op: 'powerOff', host, survivingWrites: 0 }) as const),
    ...system.hosts.filter((host) => !system.isUp(host)).map((host) => ({ op: 'powerOn', host }) as const),
    { op: 'partition', from: system.hosts[0] as string, to: system.hosts[1] as string },
    { op: 'heal', from: system.hosts[0] as string, to: system.hosts[1] as string },
    { op: 'reset', from: system.hosts[0] as string, to: system.hosts[1] as string },
  ]

  test.each([
    [
      'a request',
      () => createTestSystem({ 'server/b': countingServerMachine, 'asker/a': retryingClientMachine }, NO_JITTER),
    ],
    [
      'a counter',
      () => createTestSystem({ 'counter/b': counterMachine, 'incrementer/a': incrementerMachine }, NO_JITTER),
    ],
    [
      'a lease',
      () =>
        createTestSystem(
          {
            'keeper/k': leaseKeeperMachine,
            'contender/a': leaseContenderMachine,
            'contender/b': leaseContenderMachine,
          },
          NO_JITTER,
        ),
    ],
  ])('enable the same choices and have the same successors: %s', (_, createSystem) => {
    const visited = new Map<string, { readonly system: ActorSystem; readonly labels: readonly string[] }>()
    let revisits = 0
    for (let walk = 0; walk < 60; walk++) {
      let system = createSystem()
      for (let step = 0; step < 25; step++) {
        const mayInjectFault = deriveRandom(walk, 'fault', step) % 8 === 0
        const choices = [...listEnabledExplorationChoices(system), ...(mayInjectFault ? faults(system) : [])]
        const labels = listEnabledExplorationChoices(system).map(formatExplorationChoice).sort()
        const hash = fingerprintSystem(system)
        const other = visited.get(hash)
        if (other !== undefined && other.system !== system) {
          revisits++
          expect(labels).toEqual(other.labels)
          if (revisits % 4 === 0) expect(listSuccessors(system)).toEqual(listSuccessors(other.system))
        }
        visited.set(hash, { system, labels })
        const choice = choices[deriveRandom(walk, 'choice', step) % Math.max(1, choices.length)]
        if (choice === undefined) break
        system = 'op' in choice ? system.fork() : forkSystemWithExplorationChoice(system, choice)
        if ('op' in choice) system.operate(choice)
      }
    }
    expect(revisits).toBeGreaterThan(100)
  })

  test('may have reached their state in different orders', () => {
    const forward = createHarness()
      .perform('one/a', monitor('far/b'), writeDisk('k', 1))
      .perform('two/a', monitor('one/a'), writeDisk('k', 1))
    const reversed = createHarness()
      .perform('two/a', monitor('one/a'), writeDisk('k', 1))
      .perform('one/a', monitor('far/b'), writeDisk('k', 1))
    expect(fingerprint(forward)).toBe(fingerprint(reversed))
    const timers = ['x', 'y'].map((key) => setTimer(key, 5, HELLO))
    expect(fingerprint(createHarness().perform('one/a', ...timers))).toBe(
      fingerprint(createHarness().perform('one/a', ...timers.toReversed())),
    )
    const streams = (first: string, second: string) =>
      [first, second].reduce((harness, from) => harness.perform(from, openStream('far/b', HELLO, 'w')), createHarness())
    expect(fingerprint(streams('one/a', 'two/a'))).toBe(fingerprint(streams('two/a', 'one/a')))
  })

  test('may have different clocks when no state depends on time', () => {
    const harness = createHarness()
    expect(fingerprintSystem(createHarness().wait(1_000).system)).toBe(fingerprintSystem(harness.system))
  })
})

/** Lists each enabled choice with the fingerprint of its successor. */
const listSuccessors = (system: ActorSystem): readonly string[] =>
  listEnabledExplorationChoices(system)
    .map(
      (choice) =>
        `${formatExplorationChoice(choice)}: ${fingerprintSystem(forkSystemWithExplorationChoice(system, choice))}`,
    )
    .sort()

describe('a fingerprint distinguishes', () => {
  const expectDifferent = (first: RuntimeHarness, other: RuntimeHarness): void =>
    expect(fingerprint(first)).not.toBe(fingerprint(other))

  test('active monitors', () => {
    expectDifferent(createHarness().perform('one/a', monitor('far/b')), createHarness())
    const respawn = (harness: RuntimeHarness): RuntimeHarness => {
      harness.system.spawn('one/a', 'puppet', {})
      return harness
    }
    const monitored = inject(createHarness().perform('one/a', monitor('far/b')), { op: 'crash', process: 'one/a' })
    const unmonitored = inject(createHarness(), { op: 'crash', process: 'one/a' })
    expect(respawn(monitored).system.internals.monitors.size).toBe(1)
    expect(respawn(unmonitored).system.internals.monitors.size).toBe(0)
  })

  test('messages to a previous incarnation from messages to the current one', () => {
    const restart = (harness: RuntimeHarness): RuntimeHarness => {
      inject(harness, { op: 'crash', process: 'far/b' }).system.spawn('far/b', 'puppet', {})
      return harness
    }
    expectDifferent(
      restart(createHarness().perform('one/a', send('far/b', HELLO))),
      restart(createHarness()).perform('one/a', send('far/b', HELLO)),
    )
  })

  test('messages lost to a connection reset from messages that will arrive', () => {
    const lost = inject(createHarness().perform('one/a', send('far/b', HELLO)), { op: 'reset', from: 'a', to: 'b' })
    const intact = inject(createHarness(), { op: 'reset', from: 'a', to: 'b' }).perform('one/a', send('far/b', HELLO))
    expectDifferent(lost, intact)
  })

  test('full disks, unsynced writes and pending syncs', () => {
    expectDifferent(inject(createHarness(), { op: 'fillDisk', host: 'a' }), createHarness())
    expectDifferent(createHarness().perform('one/a', writeDisk('k', 1)), createHarness())
    expectDifferent(
      createHarness().perform('one/a', writeDisk('k', 1), syncDisk()),
      createHarness().perform('one/a', syncDisk(), writeDisk('k', 1)),
    )
  })

  test('partitions, paused processes and open external calls', () => {
    expectDifferent(
      inject(createHarness(), { op: 'partition', from: 'a', to: 'b' }),
      inject(createHarness(), { op: 'partition', from: 'a', to: 'b', oneWay: true }),
    )
    expectDifferent(inject(createHarness(), { op: 'pause', process: 'one/a' }), createHarness())
    const open = createHarness()
    const number = open.system.operate({ op: 'call', to: 'far/b', from: 'gate/outside', event: HELLO })
    expectDifferent(inject(open.fork(), { op: 'closeChannel', number, from: 'gate/outside' }), open)
  })

  test('no network or disk delay', () => {
    const slow: readonly ExternalOperation[] = [
      { op: 'delay', from: 'a', to: 'b', ms: 5 },
      { op: 'slowDisk', host: 'a', ms: 70 },
    ]
    for (const operation of slow) {
      const harness = inject(createHarness(), operation)
      expect(fingerprint(harness)).toBe(fingerprint(createHarness()))
    }
  })

  test('calls by channel but not by ID', () => {
    const withCalls = (...channels: readonly string[]) =>
      channels.reduce((harness, channel) => harness.perform('one/a', call('far/b', HELLO, channel)), createHarness())
    expectDifferent(withCalls('x', 'y'), withCalls('x', 'z'))
    const later = createHarness().perform('two/a', setTimer('x', 5, HELLO), { do: 'cancel', key: 'x' })
    expect(fingerprint(later.perform('one/a', call('far/b', HELLO, 'x')))).toBe(fingerprint(withCalls('x')))
  })
})

test('history states are part of the fingerprint, compiled or interpreted', () => {
  const { update } = createActionHelpers<{ readonly turns: number }, { type: 'left' | 'right' | 'away' | 'back' }>()
  const walker = setup({
    types: { context: {} as { turns: number }, events: {} as { type: 'left' | 'right' | 'away' | 'back' } },
    actions: { turn: update(() => ({ turns: 1 })) },
  }).createMachine({
    id: 'walker',
    context: { turns: 0 },
    initial: 'walking',
    states: {
      walking: {
        initial: 'left',
        states: { left: { on: { right: 'right' } }, right: { on: { left: 'left' } }, again: { type: 'history' } },
        on: { away: { target: 'away', actions: 'turn' } },
      },
      away: { on: { back: '#walker.walking.again' } },
    },
  })
  for (const logic of [createCompiledLogic, createInterpretedLogic]) {
    const fingerprintAfter = (...types: readonly string[]): string => {
      const system = new ActorSystem(new Map([['walker', logic(walker)]]))
      system.spawn('walker/a', 'walker', {})
      for (const type of types) system.send('walker/a', { type })
      system.run(100)
      return fingerprintSystem(system)
    }
    expect(fingerprintAfter('right', 'away')).not.toBe(fingerprintAfter('away'))
    expect(fingerprintAfter('right', 'left', 'away')).toBe(fingerprintAfter('away'))
    expect(fingerprintAfter('right', 'away', 'back')).toBe(fingerprintAfter('away', 'back', 'right', 'away', 'back'))
  }
})
