import { describe, expect, test } from 'vitest'
import { call, openStream, respond, send, withConnectTimeout } from '#actor-model/contract'
import type { ExternalOperation } from '#runtime/actor-system/actor-system'
import { CONNECTION_HEALTH_CHECK_MS } from '#runtime/actor-system/faults/faults'
import { DIAL_TIMEOUT_MS, TLS_HANDSHAKE_TIMEOUT_MS } from '#runtime/actor-system/messaging/connection-timeouts'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const HELLO = { type: 'hello' }
const NEWS = { type: 'news' }
const REQUEST = { type: 'request' }
const OPENED = { type: 'opened' }
const createHarness = (healthCheckMsByRole: Readonly<Record<string, number | null>> = {}) =>
  new RuntimeHarness(['client/a', 'server/b'], { healthCheckMsByRole })
const inject = (harness: RuntimeHarness, operation: ExternalOperation): RuntimeHarness => {
  harness.system.operate(operation)
  return harness
}
const OUTAGES = {
  'a host without power': [
    { op: 'powerOff', host: 'b' },
    { op: 'powerOn', host: 'b' },
  ],
  'a host that is cut off': [
    { op: 'partition', from: 'a', to: 'b' },
    { op: 'heal', from: 'a', to: 'b' },
  ],
  'a host whose answers are cut off': [
    { op: 'partition', from: 'b', to: 'a', oneWay: true },
    { op: 'heal', from: 'b', to: 'a' },
  ],
} satisfies Record<string, readonly [ExternalOperation, ExternalOperation]>
const clientFailures = (harness: RuntimeHarness) =>
  harness.received('client/a').map(({ at, event }) => {
    const { type, channel, reason } = event as { type: string; channel?: string; reason?: string }
    return [type, channel, reason, at]
  })

describe.each(Object.entries(OUTAGES))('%s', (name, [begin, end]) => {
  const withOutage = () => inject(createHarness(), begin)

  test('a request on an existing connection fails at the health check', () => {
    const harness = withOutage()
      .wait(1_000)
      .perform('client/a', call('server/b', REQUEST, 'q'), openStream('server/b', OPENED, 's'))
    harness.wait(CONNECTION_HEALTH_CHECK_MS - 1_001)
    expect(clientFailures(harness)).toEqual([])
    harness.wait(1)
    expect(clientFailures(harness)).toEqual([
      ['call.lost', 'q', 'reset', CONNECTION_HEALTH_CHECK_MS],
      ['stream.ended', 's', 'reset', CONNECTION_HEALTH_CHECK_MS],
    ])
    expect(harness.last('client/a', 'stream.ended').event).toMatchObject({ unresponsive: true })
    expect([harness.system.internals.streams.size, harness.system.internals.inbound.size]).toEqual([0, 0])
  })

  test('a later request needs a new connection and fails at the dial timeout', () => {
    const harness = withOutage()
      .wait(60_000)
      .perform('client/a', call('server/b', REQUEST, 'q'), openStream('server/b', OPENED, 's'))
    harness.wait(DIAL_TIMEOUT_MS + 0.9)
    expect(clientFailures(harness)).toEqual([])
    harness.wait(0.1)
    expect(clientFailures(harness)).toEqual([
      ['call.lost', 'q', 'refused', 60_001 + DIAL_TIMEOUT_MS],
      ['stream.ended', 's', 'refused', 60_001 + DIAL_TIMEOUT_MS],
    ])
    inject(harness, end).wait(10)
    expect(harness.receivedTypes('server/b')).not.toContain('request')
    expect([harness.system.internals.streams.size, harness.system.internals.inbound.size]).toEqual([0, 0])
  })

  test('a request from a process started during the outage fails at the dial timeout', () => {
    const harness = withOutage().wait(1_000)
    harness.system.spawn('newcomer/a', 'puppet', {})
    harness.perform('newcomer/a', call('server/b', REQUEST)).wait(DIAL_TIMEOUT_MS + 1)
    expect(harness.last('newcomer/a', 'call.lost')).toMatchObject({
      at: 1_001 + DIAL_TIMEOUT_MS,
      event: { reason: 'refused' },
    })
  })

  test('a request on a dedicated connection uses its own connect timeout', () => {
    const harness = withOutage()
      .perform('client/a', withConnectTimeout(call('server/b', REQUEST, 'q'), 5_000))
      .wait(5_001)
    expect(clientFailures(harness)).toEqual([['call.lost', 'q', 'refused', 5_001]])
    harness
      .perform('client/a', withConnectTimeout(openStream('server/b', OPENED, 's'), 5_000))
      .wait(CONNECTION_HEALTH_CHECK_MS * 2)
    expect(clientFailures(harness)[1]).toEqual(['stream.ended', 's', 'refused', 10_002])
    expect(harness.received('client/a')).toHaveLength(2)
  })

  test('an external client is also notified', () => {
    const harness = withOutage().wait(60_000)
    const received: [string, number][] = []
    harness.system.bindExternal('gate/a', ({ event }) => received.push([event.type, harness.system.now]))
    harness.system.operate({ op: 'call', to: 'server/b', from: 'gate/a', event: REQUEST })
    harness.wait(DIAL_TIMEOUT_MS * 2)
    expect(received).toEqual([['call.lost', 60_001 + DIAL_TIMEOUT_MS]])
  })

  test('a request is delivered or refused if the outage ends before the dial timeout', () => {
    const harness = withOutage()
      .wait(60_000)
      .perform('client/a', call('server/b', REQUEST, 'q'))
      .wait(10_000)
    inject(harness, end)
    harness.wait(5)
    if (name === 'a host without power')
      expect(clientFailures(harness)).toEqual([['call.lost', 'q', 'refused', 70_000]])
    else {
      const number = harness.last('server/b', 'request').call
      harness
        .wait(DIAL_TIMEOUT_MS * 2)
        .perform('server/b', respond('client/a', number, { type: 'response' }))
        .wait(5)
      expect(harness.receivedTypes('client/a')).toEqual(['response'])
    }
  })

  test('a superseded call gets no failure notice', () => {
    const harness = withOutage()
      .wait(60_000)
      .perform('client/a', call('server/b', REQUEST, 'q'))
    harness.wait(5).perform('client/a', call('server/b', { type: 'tock' }, 'q'))
    harness.wait(DIAL_TIMEOUT_MS * 2)
    expect(harness.receivedTypes('client/a')).toEqual(['call.lost'])
  })
})

test('a one-way message held by a partition expires after the dial timeout', () => {
  const harness = inject(createHarness(), { op: 'partition', from: 'a', to: 'b' }).perform(
    'client/a',
    send('server/b', { type: 'tick' }),
  )
  harness.wait(60_000).perform('client/a', send('server/b', HELLO)).wait(DIAL_TIMEOUT_MS)
  harness.perform('client/a', send('server/b', NEWS)).wait(1_000)
  inject(harness, { op: 'heal', from: 'a', to: 'b' }).wait(5)
  expect(harness.receivedTypes('server/b')).toEqual(['news'])
})

describe('a paused process', () => {
  const PAUSE: ExternalOperation = { op: 'pause', process: 'server/b' }
  const RESUME: ExternalOperation = { op: 'resume', process: 'server/b' }

  test('fails the health checks of its clients and sees the closed streams when it resumes', () => {
    const harness = createHarness()
      .perform('client/a', call('server/b', REQUEST, 'q'), openStream('server/b', OPENED, 's'))
      .wait(5)
    const { call: number } = harness.last('server/b', 'request')
    inject(harness, PAUSE).wait(CONNECTION_HEALTH_CHECK_MS - 1)
    expect(clientFailures(harness)).toEqual([])
    harness.wait(1)
    expect(clientFailures(harness).map(([, line, reason]) => [line, reason])).toEqual([
      ['q', 'reset'],
      ['s', 'reset'],
    ])
    expect(harness.receivedTypes('server/b')).toEqual(['request', 'opened'])
    inject(harness, RESUME)
      .wait(0)
      .perform('server/b', respond('client/a', number, { type: 'response' }))
      .wait(5)
    expect(harness.receivedTypes('server/b')).toEqual(['request', 'opened', 'stream.closed'])
    expect(harness.receivedTypes('client/a')).not.toContain('response')
  })

  test('that resumes before the health check keeps its connections', () => {
    const harness = inject(createHarness().perform('client/a', call('server/b', REQUEST, 'q')), PAUSE).wait(30_000)
    inject(inject(harness, RESUME).wait(5), PAUSE).wait(30_000)
    expect(harness.receivedTypes('client/a')).toEqual([])
    expect(harness.wait(15_000).receivedTypes('client/a')).toEqual(['call.lost'])
  })

  test('makes new connections fail at the TLS handshake timeout', () => {
    const harness = inject(createHarness(), PAUSE)
      .wait(60_000)
      .perform('client/a', call('server/b', REQUEST, 'q'))
    expect(clientFailures(harness.wait(TLS_HANDSHAKE_TIMEOUT_MS + 1))).toEqual([
      ['call.lost', 'q', 'refused', 60_001 + TLS_HANDSHAKE_TIMEOUT_MS],
    ])
    expect(inject(harness, RESUME).wait(5).receivedTypes('server/b')).toEqual([])
  })

  test('keeps its outbound streams, because servers do not ping', () => {
    const harness = createHarness()
      .perform('server/b', openStream('client/a', OPENED, 's'))
      .wait(5)
    expect(
      inject(harness, PAUSE)
        .wait(CONNECTION_HEALTH_CHECK_MS * 2)
        .receivedTypes('client/a'),
    ).toEqual(['opened'])
    expect(harness.system.internals.streams.size).toBe(1)
  })

  test('uses the health check timeout configured for its role', () => {
    const shortCheck = createHarness({ server: 40_000 })
      .perform('client/a', call('server/b', REQUEST, 'q'))
      .wait(5)
    expect(clientFailures(inject(shortCheck, PAUSE).wait(60_000)).map(([, , , at]) => at)).toEqual([40_005])
    const noCheck = createHarness({ server: null })
      .perform('client/a', call('server/b', REQUEST, 'q'))
      .wait(5)
    inject(noCheck, PAUSE).wait(60_000).system.spawn('newcomer/b', 'puppet', {})
    noCheck.perform('newcomer/b', call('server/b', REQUEST)).wait(60_000)
    expect([noCheck.receivedTypes('client/a'), noCheck.receivedTypes('newcomer/b')]).toEqual([[], []])
    expect(inject(noCheck, RESUME).wait(5).receivedTypes('server/b')).toEqual(['request', 'request'])
  })

  test('times out in the same way in a fork', () => {
    const harness = inject(createHarness(), PAUSE)
      .wait(60_000)
      .perform('client/a', call('server/b', REQUEST, 'q'))
      .wait(5_000)
    const fork = harness.fork()
    for (const copy of [harness, fork])
      expect(copy.wait(TLS_HANDSHAKE_TIMEOUT_MS).receivedTypes('client/a')).toEqual(['call.lost'])
  })
})
