import { describe, expect, test } from 'vitest'
import {
  busy,
  call,
  cancelTimer,
  choose,
  closeChannel,
  openStream,
  pushToStream,
  respond,
  send,
  setTimer,
  spawn,
  stop,
} from '#actor-model/contract'
import { RuntimeHarness, WORK_DURATION_MS } from '#test/support/systems/runtime-harness'

const HELLO = { type: 'hello' }
const WORK = { type: 'work' }
const createHarness = () => new RuntimeHarness(['one/a', 'far/b'])
const receivedTimes = (harness: RuntimeHarness, address: string): readonly (readonly [string, number])[] =>
  harness.received(address).map((received) => [received.type, received.at])

describe('a send to an unused address', () => {
  test('delivers send.refused to a sender in another process', () => {
    const harness = createHarness().perform('one/a', send('missing/b', HELLO)).wait(5)
    expect(harness.last('one/a', 'send.refused').event).toEqual({
      type: 'send.refused',
      to: 'missing/b',
      event: 'hello',
    })
    expect(harness.system.counts.deadLetters).toBe(1)
  })

  test('is not reported to a machine that does not handle send.refused', () => {
    const harness = createHarness()
    harness.system.spawn('send-only/a', 'send-only', {})
    harness.perform('send-only/a', send('missing/b', HELLO))
    harness.perform('one/a', spawn('part/a', 'puppet', {}), stop('part/a'), send('part/a', HELLO)).wait(5)
    expect(harness.receivedTypes('one/a')).toEqual(['send.refused'])
    expect(harness.system.counts.deadLetters).toBe(2)
  })

  test('is not reported to a later incarnation of the sender', () => {
    const harness = createHarness().perform('one/a', send('missing/b', HELLO))
    harness.system.operate({ op: 'crash', process: 'one/a' })
    harness.system.spawn('one/a', 'puppet', {})
    expect(harness.wait(5).receivedTypes('one/a')).toEqual([])
  })
})

describe('a busy actor', () => {
  test('receives queued messages one at a time as it becomes idle', () => {
    const harness = createHarness()
      .deliver('far/b', WORK)
      .perform('one/a', send('far/b', WORK), send('far/b', WORK), send('far/b', HELLO))
    harness.wait(100)
    expect(receivedTimes(harness, 'far/b')).toEqual([
      ['work', 0],
      ['work', WORK_DURATION_MS],
      ['work', 2 * WORK_DURATION_MS],
      ['hello', 3 * WORK_DURATION_MS],
    ])
  })

  test('receives queued messages before a timer that fires just as it becomes idle', () => {
    const harness = createHarness()
      .perform('far/b', setTimer('t', 10, { type: 'tick' }), busy(10))
      .perform('one/a', send('far/b', HELLO))
    harness.wait(100)
    expect(receivedTimes(harness, 'far/b')).toEqual([
      ['hello', 10],
      ['tick', 10],
    ])
  })

  test('is not delayed by rounding of sub-microsecond busy times', () => {
    const harness = createHarness()
      .perform('far/b', busy(0.1), busy(0.2), busy(0.000_000_4))
      .perform('one/a', send('far/b', HELLO))
    expect(receivedTimes(harness.wait(5), 'far/b')).toEqual([['hello', 1]])
    harness
      .perform('far/b', busy(0.1 + 0.2))
      .perform('one/a', send('far/b', WORK), send('far/b', HELLO))
      .wait(50)
    expect(receivedTimes(harness, 'far/b')).toEqual([
      ['hello', 1],
      ['work', 6],
      ['hello', 16],
    ])
  })

  test('does not receive a queued timer or response that was cancelled meanwhile', () => {
    const harness = createHarness()
      .perform('one/a', call('far/b', { type: 'request' }, 'q'))
      .wait(2)
    const number = harness.last('far/b', 'request').call
    harness.perform('one/a', setTimer('t', 3, { type: 'tick' }), setTimer('u', 5, { type: 'tock' }), busy(10))
    harness
      .perform('one/a', cancelTimer('t'), closeChannel('q'))
      .perform('far/b', respond('one/a', number, { type: 'response' }))
      .wait(50)
    expect(receivedTimes(harness, 'one/a')).toEqual([['tock', 12]])
    expect(harness.system.internals.staleTimers).toBe(0)
  })

  test('loses its mailbox when it crashes', () => {
    const harness = createHarness().perform('far/b', busy(10)).perform('one/a', send('far/b', HELLO)).wait(5)
    harness.system.operate({ op: 'crash', process: 'far/b' })
    harness.system.spawn('far/b', 'puppet', {})
    expect(harness.wait(50).receivedTypes('far/b')).toEqual([])
  })
})

describe('a choice', () => {
  const BREAD = choose('bread', ['rye', 'wheat'])

  test('is resolved before any other message, even if the actor is busy', () => {
    const harness = createHarness().perform(
      'one/a',
      spawn('part/a', 'puppet', {}),
      busy(50),
      send('one/a', HELLO),
      BREAD,
    )
    expect(harness.system.due).toBe(0)
    harness.wait(0)
    expect(harness.last('one/a', 'chosen')).toMatchObject({ at: 0, from: 'one/a', event: { key: 'bread' } })
    expect(harness.receivedTypes('one/a')).toEqual(['chosen'])
  })

  test('is determined by the seed and key', () => {
    const option = (seed: number, key: string): unknown => {
      const harness = new RuntimeHarness(['one/a'], { seed }).perform('one/a', choose(key, ['rye', 'wheat'])).wait(0)
      return (harness.last('one/a', 'chosen').event as unknown as { option: string }).option
    }
    expect(option(1, 'bread')).toBe(option(1, 'bread'))
    const options = Array.from({ length: 20 }, (_, i) => option(1, `bread ${i}`))
    expect(new Set(options)).toEqual(new Set(['rye', 'wheat']))
  })

  test('can be resolved from outside, but only with an offered option', () => {
    const harness = createHarness().perform('one/a', BREAD)
    const { system } = harness
    const resolve = (option: string) =>
      system.internals.pendingChoices.map((each) => system.resolveChoice(each, option))
    expect(() => resolve('cake')).toThrow('"cake" is not an option of one/a bread: rye, wheat')
    resolve('wheat')
    expect(harness.last('one/a', 'chosen').event).toMatchObject({ option: 'wheat' })
  })

  test('is not delivered to a later incarnation', () => {
    const harness = createHarness().perform('one/a', BREAD)
    harness.system.operate({ op: 'crash', process: 'one/a' })
    harness.system.spawn('one/a', 'puppet', {})
    expect(harness.wait(5).receivedTypes('one/a')).toEqual([])
  })
})

describe('an external handler', () => {
  test('receives messages to its address when they are due', () => {
    const harness = createHarness()
    const received: unknown[] = []
    harness.system.bindExternal('gate/outside', ({ from, event, due }) => received.push([from, event.type, due]))
    harness.perform('one/a', send('gate/outside', HELLO)).wait(5)
    expect(received).toEqual([['one/a', 'hello', 1]])
    expect([harness.system.counts.deadLetters, harness.receivedTypes('one/a')]).toEqual([0, []])
  })

  test('is not called by a fork, which drops the messages', () => {
    const harness = createHarness()
    const received: unknown[] = []
    harness.system.bindExternal('gate/outside', (item) => received.push(item))
    const fork = harness.fork().perform('one/a', send('gate/outside', HELLO)).wait(5)
    expect([received, fork.receivedTypes('one/a')]).toEqual([[], []])
  })
})

test('an event pushed to a closed stream is a dead letter', () => {
  const harness = createHarness()
    .perform('one/a', openStream('far/b', { type: 'opened' }, 'w'))
    .wait(2)
  const number = harness.last('far/b', 'opened').call
  harness.perform('far/b', pushToStream(number, HELLO)).perform('one/a', { do: 'closeChannel', channel: 'w' }).wait(5)
  expect([harness.receivedTypes('one/a'), harness.system.counts.deadLetters]).toEqual([[], 1])
})

test('every trace record names its cause, including send.refused', () => {
  const harness = createHarness()
  const causes: string[] = []
  harness.system.observers.trace.subscribe(({ n, cause, to, event }) =>
    causes.push(`${n} ${to} ${event.type} because of ${cause}`),
  )
  harness
    .perform('one/a', send('missing/b', HELLO))
    .perform('far/b', setTimer('t', 1.5, { type: 'tick' }))
    .wait(5)
  expect(causes).toEqual([
    '3 one/a do because of 0',
    '4 far/b do because of 0',
    '5 far/b tick because of 4',
    '6 one/a send.refused because of 3',
  ])
})
