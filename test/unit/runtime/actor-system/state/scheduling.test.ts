import { describe, expect, test } from 'vitest'
import { cancelTimer, periodic, send, setTimer, spawn, stop } from '#actor-model/contract'
import { getProcessAddress } from '#runtime/actor-system/state/scheduling'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const TICK = { type: 'tick' }
const TOCK = { type: 'tock' }
const createHarness = () =>
  new RuntimeHarness(['one/a', 'two/a', 'far/b']).perform('one/a', spawn('part/a', 'puppet', {}))

describe('a message', () => {
  test('has no latency within a process, loopback latency within a host and LAN latency across hosts', () => {
    const harness = createHarness().perform(
      'one/a',
      ...['part/a', 'two/a', 'far/b'].map((to) => send(to, { type: 'hello' })),
    )
    harness.wait(0)
    expect(harness.receivedTypes('part/a')).toEqual(['hello'])
    harness.wait(5)
    expect(['part/a', 'two/a', 'far/b'].map((to) => harness.last(to, 'hello').at)).toEqual([0, 0.1, 1])
  })

  test('within a process is delivered in send order', () => {
    const events = ['hello', 'news', 'tick', 'tock', 'hello'].map((type) => ({ type }))
    const harness = createHarness()
      .perform('one/a', ...events.map((event) => send('part/a', event)))
      .wait(0)
    expect(harness.receivedTypes('part/a')).toEqual(events.map(({ type }) => type))
  })

  test('carries its sender and cause', () => {
    const harness = createHarness()
    const causes: [number, number, string][] = []
    harness.system.observers.trace.subscribe(({ n, cause, to }) => causes.push([n, cause, to]))
    harness.perform('one/a', send('far/b', { type: 'hello' })).wait(5)
    expect(harness.last('far/b', 'hello').from).toBe('one/a')
    expect(causes).toEqual([
      [6, 0, 'one/a'],
      [7, 6, 'far/b'],
    ])
  })
})

describe('a timer', () => {
  test('replaces only an earlier timer with the same key', () => {
    const harness = createHarness()
      .perform('one/a', setTimer('x', 10, TICK), setTimer('y', 20, TICK), setTimer('x', 30, TOCK))
      .wait(100)
    expect(harness.received('one/a').map(({ type, at, from }) => [type, at, from])).toEqual([
      ['tick', 20, 'one/a'],
      ['tock', 30, 'one/a'],
    ])
  })

  test('does not fire once cancelled, and cancelling an unknown key does nothing', () => {
    const harness = createHarness()
      .perform('one/a', setTimer('x', 10, TICK), cancelTimer('x'), cancelTimer('y'))
      .wait(100)
    expect(harness.receivedTypes('one/a')).toEqual([])
    expect(harness.system.counts.deadLetters).toBe(0)
  })

  test('with a zero or negative delay fires immediately', () => {
    const harness = createHarness()
      .wait(50)
      .perform('one/a', setTimer('x', 0, TICK), setTimer('y', -5, TOCK))
      .wait(0)
    expect(harness.received('one/a').map(({ type, at }) => [type, at])).toEqual([
      ['tick', 50],
      ['tock', 50],
    ])
  })

  test('rejects a delay of NaN', () => {
    expect(() => createHarness().perform('one/a', setTimer('x', Number.NaN, TICK))).toThrow(
      'Timer "x" has an invalid delay',
    )
  })
})

test('stale timers are swept from the queue while active timers remain', () => {
  const harness = createHarness().perform('two/a', setTimer('kept', 5_000, TOCK))
  for (let i = 0; i < 1_500; i++)
    harness.perform('one/a', setTimer('x', 2_000, TICK), setTimer('y', 99, TOCK), cancelTimer('y'))
  expect(harness.system.internals.eventQueue.size).toBeLessThan(600)
  harness.wait(10_000)
  expect([harness.receivedTypes('one/a'), harness.receivedTypes('two/a')]).toEqual([['tick'], ['tock']])
})

test('an unused address counts as its own process', () => {
  const { internals } = createHarness().system
  expect([getProcessAddress(internals, 'part/a'), getProcessAddress(internals, 'missing/b')]).toEqual([
    'one/a',
    'missing/b',
  ])
})

test('a promptly cancelled timeout leaves nothing in the event queue', () => {
  const harness = createHarness().perform('one/a', setTimer('x', 5_000, TICK), cancelTimer('x'))
  expect([harness.system.internals.eventQueue.size, harness.system.internals.staleTimers]).toEqual([0, 0])
})

test('cancelling a timer or stopping an actor does not affect a fork', () => {
  const harness = createHarness().perform('one/a', setTimer('x', 5_000, TICK))
  const fork = harness.system.fork()
  harness.perform('one/a', cancelTimer('x'), stop('part/a')).wait(10_000)
  fork.run(10_000)
  expect(harness.receivedTypes('one/a')).toEqual([])
  expect(JSON.stringify(fork.snapshot('one/a')?.context)).toContain('tick')
  expect(fork.internals.actors.get('one/a')?.children).toEqual(new Set(['part/a']))
})

describe('a timer that skips ticks', () => {
  const TIMER = periodic(setTimer('t', 97, TICK), { tickMs: 10 })
  const injectFault = (harness: RuntimeHarness): RuntimeHarness => {
    harness.system.operate({ op: 'slowDisk', host: 'b', ms: 5 })
    return harness
  }
  const listTicks = (harness: RuntimeHarness) =>
    harness
      .wait(500)
      .received('one/a')
      .map(({ at }) => at)

  test('fires only at its due time', () => {
    expect(listTicks(createHarness().perform('one/a', TIMER))).toEqual([97])
  })
  test.each([
    [36, 37],
    [37, 47],
    [96, 97],
  ])('is brought forward by a fault at %i ms to the tick at %i ms', (faultMs, tickMs) => {
    expect(listTicks(injectFault(createHarness().perform('one/a', TIMER).wait(faultMs)))).toEqual([tickMs])
  })
  test.each([
    [10, 17],
    [11, 108],
  ])('that is set %i ms after a fault fires at %i ms', (delayMs, tickMs) => {
    expect(listTicks(injectFault(createHarness()).wait(delayMs).perform('one/a', TIMER))).toEqual([tickMs])
  })
})
