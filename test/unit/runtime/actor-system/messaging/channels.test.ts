import { describe, expect, test } from 'vitest'
import {
  call,
  closeChannel,
  endStream,
  openStream,
  pushToStream,
  reset,
  respond,
  send,
  spawn,
} from '#actor-model/contract'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const REQUEST = { type: 'request' }
const RESPONSE = { type: 'response' }
const OPENED = { type: 'opened' }
const NEWS = { type: 'news' }
const createHarness = () => new RuntimeHarness(['client/a', 'server/b'])
const deadLetters = ({ system }: RuntimeHarness): number => system.counts.deadLetters

describe('a call', () => {
  test('receives its response on its channel', () => {
    const harness = createHarness()
      .perform('client/a', call('server/b', REQUEST, 'left'))
      .wait(1)
    const request = harness.last('server/b', 'request')
    expect(request.call).toBeGreaterThan(0)
    harness.perform('server/b', respond('client/a', request.call, RESPONSE)).wait(1)
    expect(harness.last('client/a', 'response')).toMatchObject({ channel: 'left', from: 'server/b', call: 0, at: 2 })
  })

  test('accepts one response and treats a second as a dead letter', () => {
    const harness = createHarness().perform('client/a', call('server/b', REQUEST)).wait(1)
    const number = harness.last('server/b', 'request').call
    harness.perform('server/b', respond('client/a', number, RESPONSE), respond('client/a', number, RESPONSE)).wait(1)
    expect(harness.receivedTypes('client/a')).toEqual(['response'])
    expect(deadLetters(harness)).toBe(1)
  })

  test('is closed by a later call on the same channel only', () => {
    const harness = createHarness()
      .perform('client/a', call('server/b', REQUEST, 'one'), call('server/b', REQUEST, 'two'))
      .wait(1)
    const [one, two] = harness.received('server/b').map(({ call: number }) => number) as [number, number]
    harness.perform('client/a', call('server/b', REQUEST, 'one'))
    harness.perform('server/b', respond('client/a', one, RESPONSE), respond('client/a', two, RESPONSE)).wait(1)
    expect(harness.received('client/a').map(({ channel }) => channel)).toEqual(['two'])
    expect(deadLetters(harness)).toBe(1)
  })

  test('receives no response after its channel, or every channel, is closed', () => {
    for (const closeEffect of [closeChannel('one'), closeChannel()]) {
      const harness = createHarness()
        .perform('client/a', call('server/b', REQUEST, 'one'))
        .wait(1)
      const number = harness.last('server/b', 'request').call
      harness
        .perform('client/a', closeEffect)
        .perform('server/b', respond('client/a', number, RESPONSE))
        .wait(1)
      expect([harness.receivedTypes('client/a'), deadLetters(harness)]).toEqual([[], 1])
      expect(harness.system.internals.inbound.size).toBe(0)
    }
  })

  test('does not deliver its response to a later incarnation', () => {
    const harness = createHarness().perform('client/a', call('server/b', REQUEST)).wait(1)
    const number = harness.last('server/b', 'request').call
    harness.system.operate({ op: 'crash', process: 'client/a' })
    harness.system.spawn('client/a', 'puppet', {})
    harness.perform('client/a', call('server/b', REQUEST))
    harness.perform('server/b', respond('client/a', number, RESPONSE)).wait(5)
    expect(harness.receivedTypes('client/a')).toEqual([])
    expect(deadLetters(harness)).toBe(1)
  })

  test('to an unused address is refused', () => {
    const harness = createHarness()
      .perform('client/a', call('missing/b', REQUEST, 'left'))
      .wait(2)
    expect(harness.last('client/a', 'call.lost').event).toEqual({
      type: 'call.lost',
      channel: 'left',
      reason: 'refused',
    })
    expect(harness.last('client/a', 'call.lost').at).toBe(2)
  })

  test('is reset when the server crashes', () => {
    const harness = createHarness()
      .perform('client/a', call('server/b', REQUEST, 'left'))
      .wait(1)
    harness.system.operate({ op: 'crash', process: 'server/b' })
    harness.wait(1)
    expect(harness.last('client/a', 'call.lost').event).toEqual({ type: 'call.lost', channel: 'left', reason: 'reset' })
  })

  test('can be reset by the server', () => {
    const harness = createHarness()
      .perform('client/a', call('server/b', REQUEST, 'left'))
      .wait(1)
    harness.perform('server/b', reset('client/a', harness.last('server/b', 'request').call)).wait(1)
    expect(harness.last('client/a', 'call.lost').event).toMatchObject({ reason: 'reset' })
    harness.perform('server/b', reset('client/a', 12_345)).wait(1)
    expect(harness.receivedTypes('client/a')).toHaveLength(1)
  })

  test('can get its response from another actor in the server process', () => {
    const harness = createHarness().perform('server/b', spawn('request/b/1', 'puppet', {}))
    harness.perform('client/a', call('server/b', REQUEST)).wait(1)
    harness.perform('request/b/1', respond('client/a', harness.last('server/b', 'request').call, RESPONSE)).wait(1)
    expect(harness.last('client/a', 'response').from).toBe('request/b/1')
  })
})

describe('a stream', () => {
  const open = (): { harness: RuntimeHarness; number: number } => {
    const harness = createHarness()
      .perform('client/a', openStream('server/b', OPENED, 'watch'))
      .wait(1)
    return { harness, number: harness.last('server/b', 'opened').call }
  }

  test('delivers pushed events in order until the server ends it', () => {
    const { harness, number } = open()
    harness
      .perform('server/b', pushToStream(number, NEWS), pushToStream(number, { type: 'hello' }), endStream(number))
      .wait(1)
    expect(harness.receivedTypes('client/a')).toEqual(['news', 'hello', 'stream.ended'])
    expect(harness.received('client/a').map(({ channel }) => channel)).toEqual(['watch', 'watch', 'watch'])
    expect(harness.last('client/a', 'stream.ended').event).toMatchObject({ channel: 'watch', reason: 'ended' })
    harness.perform('server/b', pushToStream(number, NEWS)).wait(1)
    expect([harness.receivedTypes('client/a').length, deadLetters(harness)]).toEqual([3, 1])
  })

  test('is closed at the server when the client closes or reuses the channel, finishes or crashes', () => {
    const closers: ((harness: RuntimeHarness) => unknown)[] = [
      (harness) => harness.perform('client/a', closeChannel('watch')),
      (harness) => harness.perform('client/a', openStream('server/b', OPENED, 'watch')),
      (harness) => harness.deliver('client/a', { type: 'finish' }),
      (harness) => harness.system.operate({ op: 'crash', process: 'client/a' }),
    ]
    for (const close of closers) {
      const { harness, number } = open()
      close(harness)
      harness.wait(1)
      expect(harness.last('server/b', 'stream.closed').event).toEqual({ type: 'stream.closed', stream: number })
      expect([...harness.system.internals.streams.keys()]).not.toContain(number)
    }
  })

  test('delivers stream.closed after earlier messages from the client', () => {
    const { harness } = open()
    harness.perform('client/a', send('server/b', { type: 'hello' }), closeChannel('watch')).wait(1)
    expect(harness.receivedTypes('server/b')).toEqual(['opened', 'hello', 'stream.closed'])
  })

  test('is reset when the server crashes, and refused for an unused address', () => {
    const { harness } = open()
    harness.system.operate({ op: 'crash', process: 'server/b' })
    harness.wait(1)
    expect(harness.last('client/a', 'stream.ended').event).toMatchObject({ reason: 'reset' })
    harness.perform('client/a', openStream('server/b', OPENED, 'watch')).wait(2)
    expect(harness.last('client/a', 'stream.ended').event).toMatchObject({ reason: 'refused' })
    expect([harness.system.internals.streams.size, harness.system.internals.inbound.size]).toEqual([0, 0])
  })

  test('can be reset by the server', () => {
    const { harness, number } = open()
    harness.perform('server/b', reset('client/a', number)).wait(1)
    expect(harness.last('client/a', 'stream.ended').event).toMatchObject({ reason: 'reset' })
  })

  test('delivers all pushed events before stream.ended when the server terminates', () => {
    const harness = new RuntimeHarness(['client/a', 'server/b'], {
      latencies: { loopback: { baseMs: 0, jitterMs: 0 }, lan: { baseMs: 1, jitterMs: 50 } },
    })
    harness.perform('server/b', spawn('watch/b/1', 'puppet', {}))
    harness.perform('client/a', openStream('watch/b/1', OPENED, 'watch')).wait(100)
    const number = harness.last('watch/b/1', 'opened').call
    harness.perform('watch/b/1', ...Array.from({ length: 20 }, () => pushToStream(number, NEWS)))
    harness.deliver('watch/b/1', { type: 'finish' }).wait(1_000)
    expect(harness.receivedTypes('client/a')).toEqual([...Array.from({ length: 20 }, () => 'news'), 'stream.ended'])
  })
})

describe('an external address', () => {
  const withExternalHandler = () => {
    const harness = createHarness()
    const received: unknown[] = []
    harness.system.bindExternal('gate/outside', ({ kind, event, number }) => received.push([kind, event, number]))
    return { play: harness, received }
  }

  test('receives exactly one response to a call', () => {
    const { play: harness, received } = withExternalHandler()
    const number = harness.system.operate({ op: 'call', to: 'server/b', from: 'gate/outside', event: REQUEST })
    harness.wait(1)
    harness
      .perform('server/b', respond('gate/outside', number, RESPONSE), respond('gate/outside', number, RESPONSE))
      .wait(1)
    expect(received).toEqual([['respond', RESPONSE, number]])
    expect(deadLetters(harness)).toBe(1)
  })

  test('is notified when its call is refused or reset, or the server crashes', () => {
    const { play: harness, received } = withExternalHandler()
    const callFromOutside = (to: string) =>
      harness.system.operate({ op: 'call', to, from: 'gate/outside', event: REQUEST })
    const refused = callFromOutside('missing/b')
    harness.wait(2)
    const aborted = callFromOutside('server/b')
    harness.wait(1)
    harness.perform('server/b', reset('gate/outside', aborted)).wait(1)
    const lost = callFromOutside('server/b')
    harness.wait(1)
    harness.system.operate({ op: 'crash', process: 'server/b' })
    harness.wait(1)
    expect(received).toEqual([
      ['respond', { type: 'call.lost', channel: '', reason: 'refused' }, refused],
      ['respond', { type: 'call.lost', channel: '', reason: 'reset' }, aborted],
      ['respond', { type: 'call.lost', channel: '', reason: 'reset' }, lost],
    ])
    expect(harness.system.internals.externalChannels.size).toBe(0)
  })

  test('receives stream events and stream.ended, and can close the stream', () => {
    const { play: harness, received } = withExternalHandler()
    const open = () => harness.system.operate({ op: 'stream', to: 'server/b', from: 'gate/outside', event: OPENED })
    const first = open()
    harness.wait(1)
    harness.perform('server/b', pushToStream(first, NEWS), endStream(first)).wait(1)
    expect(received).toEqual([
      ['push', NEWS, first],
      ['respond', { type: 'stream.ended', channel: '', reason: 'ended' }, first],
    ])
    const second = open()
    harness.wait(1)
    harness.system.operate({ op: 'closeChannel', number: second, from: 'gate/outside' })
    harness.perform('server/b', pushToStream(second, NEWS)).wait(1)
    expect(harness.last('server/b', 'stream.closed').event).toEqual({ type: 'stream.closed', stream: second })
    expect(received).toHaveLength(2)
    const third = open()
    harness.wait(1)
    harness.system.operate({ op: 'crash', process: 'server/b' })
    harness.wait(1)
    expect(received.at(-1)).toEqual(['respond', { type: 'stream.ended', channel: '', reason: 'reset' }, third])
    expect([harness.system.internals.externalChannels.size, harness.system.internals.inbound.size]).toEqual([0, 0])
  })

  test('can respond to calls, and learn that a stream is closed', () => {
    const { play: harness, received } = withExternalHandler()
    harness.perform('client/a', call('gate/outside', REQUEST, 'one'), openStream('gate/outside', OPENED, 'two')).wait(1)
    const [callId, streamId] = received.map((entry) => (entry as [string, unknown, number])[2]) as [number, number]
    const from = 'gate/outside'
    harness.system.operate({ op: 'respond', to: 'client/a', from, number: callId, event: RESPONSE })
    harness.wait(1)
    expect(harness.received('client/a').map(({ type, channel }) => [type, channel])).toEqual([['response', 'one']])
    harness.perform('client/a', closeChannel('two')).wait(1)
    expect(received.at(-1)).toEqual(['message', { type: 'stream.closed', stream: streamId }, 0])
  })
})
