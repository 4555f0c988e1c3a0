import { describe, expect, test } from 'vitest'
import { choose, send, setTimer, spawn } from '#actor-model/contract'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'
import { createLeaseSystem } from '#test/support/systems/sample-systems'
import { createSeededDriver } from '#test/support/systems/seeded-driver'

const HELLO = { type: 'hello' }
const EVENT_TYPES = ['hello', 'news', 'tick'] as const
const seeds = Array.from({ length: 40 }, (_, seed) => seed)
const runToEnd = (harness: RuntimeHarness, seed: number): RuntimeHarness => {
  const driver = createSeededDriver(seed)
  while (driver(harness.system));
  return harness
}

describe('with simultaneous events', () => {
  test('the seed determines which runs first', () => {
    const firsts = seeds.map((seed) => {
      const harness = new RuntimeHarness(['one/a', 'two/a', 'three/a', 'far/b'])
      for (const from of ['one/a', 'two/a', 'three/a']) harness.perform(from, send('far/b', HELLO))
      harness.perform('far/b', setTimer('x', 1, HELLO))
      return runToEnd(harness, seed).received('far/b')[0]?.from
    })
    expect(new Set(firsts)).toEqual(new Set(['one/a', 'two/a', 'three/a', 'far/b']))
  })

  test('order is preserved per connection and within a process', () => {
    for (const seed of seeds) {
      const harness = new RuntimeHarness(['one/a', 'two/a', 'far/b']).perform('one/a', spawn('part/a', 'puppet', {}))
      harness.perform('one/a', ...EVENT_TYPES.flatMap((type) => [send('far/b', { type }), send('part/a', { type })]))
      harness.perform('two/a', send('far/b', { type: 'tock' }))
      runToEnd(harness, seed)
      expect(harness.receivedTypes('far/b').filter((type) => type !== 'tock')).toEqual(EVENT_TYPES)
      expect(harness.receivedTypes('part/a')).toEqual(EVENT_TYPES)
    }
  })

  test('the same seed gives the same run, including after a fork', () => {
    const [system, other] = [createLeaseSystem(), createLeaseSystem()]
    const driver = createSeededDriver(3)
    for (let i = 0; i < 20; i++) driver(system)
    const fork = system.fork()
    for (let i = 0; i < 20; i++) driver(system)
    for (let i = 0; i < 20; i++) driver(fork)
    for (let i = 0; i < 40; i++) createSeededDriver(3)(other)
    expect(fork.counts).toEqual(system.counts)
    expect([fork.now, other.now]).toEqual([system.now, system.now])
  })

  test('a pending choice is resolved first', () => {
    const harness = new RuntimeHarness(['one/a', 'far/b']).perform(
      'one/a',
      setTimer('x', 0, HELLO),
      choose('bread', ['rye']),
    )
    expect(runToEnd(harness, 1).receivedTypes('one/a')).toEqual(['chosen', 'hello'])
  })
})

test('returns false when no events are left', () => {
  expect(createSeededDriver(1)(new RuntimeHarness(['one/a']).system)).toBe(false)
})
