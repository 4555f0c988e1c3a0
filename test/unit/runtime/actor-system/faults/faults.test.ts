import { describe, expect, test } from 'vitest'
import {
  call,
  monitor,
  openStream,
  pushToStream,
  respond,
  send,
  setTimer,
  spawn,
  syncDisk,
  writeDisk,
} from '#actor-model/contract'
import type { ExternalOperation } from '#runtime/actor-system/actor-system'
import { CONNECTION_HEALTH_CHECK_MS, getHostState } from '#runtime/actor-system/faults/faults'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const HELLO = { type: 'hello' }
const NEWS = { type: 'news' }
const REQUEST = { type: 'request' }
const OPENED = { type: 'opened' }
const createHarness = () => new RuntimeHarness(['client/a', 'server/b'])
const inject = (harness: RuntimeHarness, operation: ExternalOperation): RuntimeHarness => {
  harness.system.operate(operation)
  return harness
}

describe('a partition', () => {
  test('holds messages in both directions and delivers them in order after healing', () => {
    const harness = inject(createHarness(), { op: 'partition', from: 'a', to: 'b' })
    harness
      .perform('client/a', send('server/b', HELLO), send('server/b', NEWS))
      .perform('server/b', send('client/a', HELLO))
    harness
      .wait(1_000)
      .perform('client/a', send('server/b', { type: 'tick' }))
      .wait(1_000)
    expect([harness.receivedTypes('server/b'), harness.receivedTypes('client/a')]).toEqual([[], []])
    inject(harness, { op: 'heal', from: 'b', to: 'a' })
      .perform('client/a', send('server/b', { type: 'tock' }))
      .wait(5)
    expect(harness.receivedTypes('server/b')).toEqual(['hello', 'news', 'tick', 'tock'])
    expect(harness.last('server/b', 'tick').at).toBe(2_000)
    expect(harness.receivedTypes('client/a')).toEqual(['hello'])
  })

  test('in one direction does not block the other', () => {
    const harness = inject(createHarness(), { op: 'partition', from: 'a', to: 'b', oneWay: true })
    harness.perform('client/a', send('server/b', HELLO)).perform('server/b', send('client/a', NEWS)).wait(10)
    expect([harness.receivedTypes('server/b'), harness.receivedTypes('client/a')]).toEqual([[], ['news']])
  })

  test('holds messages that are already in flight', () => {
    const harness = createHarness().perform('client/a', send('server/b', HELLO)).wait(0.5)
    inject(harness, { op: 'partition', from: 'a', to: 'b' }).wait(10)
    expect(harness.receivedTypes('server/b')).toEqual([])
  })

  test('that outlasts the health check notifies both ends and loses held messages', () => {
    const harness = createHarness().perform(
      'client/a',
      call('server/b', REQUEST, 'q'),
      openStream('server/b', OPENED, 'w'),
      monitor('server/b'),
    )
    const number = harness.wait(5).last('server/b', 'opened').call
    inject(harness, { op: 'partition', from: 'a', to: 'b' }).perform('server/b', pushToStream(number, NEWS))
    harness.wait(CONNECTION_HEALTH_CHECK_MS - 1)
    expect(harness.receivedTypes('client/a')).toEqual([])
    harness.wait(1)
    expect(harness.receivedTypes('client/a')).toEqual(['call.lost', 'stream.ended', 'peer.lost'])
    expect(harness.last('client/a', 'peer.lost').event).toMatchObject({ reason: 'unreachable' })
    expect(harness.last('server/b', 'stream.closed').at).toBe(5 + CONNECTION_HEALTH_CHECK_MS)
    inject(harness, { op: 'heal', from: 'a', to: 'b' }).wait(10)
    expect(harness.receivedTypes('client/a')).not.toContain('news')
    expect(harness.system.internals.inbound.size).toBe(0)
  })

  test('in one direction is also detected by both ends', () => {
    const harness = createHarness()
      .perform('client/a', openStream('server/b', OPENED, 'w'))
      .wait(5)
    inject(harness, { op: 'partition', from: 'a', to: 'b', oneWay: true }).wait(CONNECTION_HEALTH_CHECK_MS)
    expect([harness.receivedTypes('client/a'), harness.receivedTypes('server/b')]).toEqual([
      ['stream.ended'],
      ['opened', 'stream.closed'],
    ])
  })

  test('that heals in time is not detected, and the next one restarts the health check', () => {
    const harness = createHarness().perform('client/a', call('server/b', REQUEST)).wait(5)
    inject(harness, { op: 'partition', from: 'a', to: 'b' }).wait(30_000)
    inject(harness, { op: 'heal', from: 'a', to: 'b' })
    inject(harness, { op: 'partition', from: 'a', to: 'b' }).wait(30_000)
    expect(harness.receivedTypes('client/a')).toEqual([])
    harness.wait(15_000)
    expect(harness.receivedTypes('client/a')).toEqual(['call.lost'])
  })
})

test('a connection reset loses messages in flight, notifies both ends and allows later messages', () => {
  const harness = createHarness()
    .perform('client/a', call('server/b', REQUEST, 'q'), openStream('server/b', OPENED, 'w'))
    .wait(5)
  harness.perform('client/a', send('server/b', HELLO))
  inject(harness, { op: 'reset', from: 'b', to: 'a' }).wait(0)
  expect(harness.receivedTypes('client/a')).toEqual(['call.lost', 'stream.ended'])
  expect(harness.receivedTypes('server/b')).toEqual(['request', 'opened', 'stream.closed'])
  harness.perform('client/a', send('server/b', NEWS)).wait(5)
  expect(harness.receivedTypes('server/b').slice(3)).toEqual(['news'])
})

describe('a paused process', () => {
  const withPausedServer = () => inject(createHarness(), { op: 'pause', process: 'server/b' })

  test('receives deferred messages and timers in order when it resumes', () => {
    const harness = createHarness().perform(
      'server/b',
      setTimer('t', 50, { type: 'tick' }),
      spawn('part/b/1', 'puppet', {}),
    )
    inject(harness, { op: 'pause', process: 'server/b' }).wait(10).perform('client/a', send('server/b', HELLO))
    harness.wait(100).perform('client/a', send('server/b', NEWS), send('part/b/1', NEWS)).wait(10)
    expect([harness.receivedTypes('server/b'), harness.receivedTypes('part/b/1')]).toEqual([[], []])
    inject(harness, { op: 'resume', process: 'server/b' }).wait(0)
    expect(harness.receivedTypes('server/b')).toEqual(['hello', 'tick', 'news'])
    expect(harness.receivedTypes('part/b/1')).toEqual(['news'])
    expect(harness.received('server/b').map(({ at }) => at)).toEqual([120, 120, 120])
  })

  test('can reuse a timer key after resuming', () => {
    const harness = createHarness().perform('server/b', setTimer('t', 50, { type: 'tick' }))
    inject(harness, { op: 'pause', process: 'server/b' }).wait(100)
    inject(harness, { op: 'resume', process: 'server/b' }).wait(0)
    harness.perform('server/b', setTimer('t', 50, { type: 'tock' })).wait(100)
    expect(harness.receivedTypes('server/b')).toEqual(['tick', 'tock'])
    expect(harness.system.internals.staleTimers).toBe(0)
  })

  test('still has its pending disk sync completed', () => {
    const harness = createHarness().perform('server/b', writeDisk('k', 1), syncDisk())
    inject(harness, { op: 'pause', process: 'server/b' }).wait(100)
    expect(harness.system.internals.disks.get('server/b')?.synced.get('k')).toBe(1)
    expect(inject(harness, { op: 'resume', process: 'server/b' }).wait(0).receivedTypes('server/b')).toEqual([
      'disk.synced',
    ])
  })

  test('that crashes restarts unpaused and without the deferred messages', () => {
    const harness = withPausedServer().perform('client/a', send('server/b', HELLO)).wait(5)
    inject(harness, { op: 'crash', process: 'server/b' }).system.spawn('server/b', 'puppet', {})
    harness.perform('client/a', send('server/b', NEWS)).wait(5)
    expect(harness.receivedTypes('server/b')).toEqual(['news'])
    inject(harness, { op: 'resume', process: 'server/b' }).wait(5)
    expect(harness.receivedTypes('server/b')).toEqual(['news'])
  })

  test('must be the root of a running process', () => {
    const harness = createHarness().perform('server/b', spawn('part/b/1', 'puppet', {}))
    expect(() => inject(harness, { op: 'pause', process: 'missing/b' })).toThrow('missing/b cannot be paused')
    expect(() => inject(harness, { op: 'pause', process: 'part/b/1' })).toThrow('it is not a running process')
    expect(() => inject(harness, { op: 'crash', process: 'missing/b' })).toThrow('it is not running')
    expect(harness.system.recordedOperations).toEqual([])
  })
})

describe('held streams', () => {
  const withOpenStream = () =>
    createHarness()
      .perform('client/a', openStream('server/b', OPENED, 'w'))
      .wait(5)
  const pushEvents = (harness: RuntimeHarness, ...types: readonly string[]) => {
    const number = harness.last('server/b', 'opened').call
    return harness.perform('server/b', ...types.map((type) => pushToStream(number, { type }))).wait(5)
  }

  test('buffer their events until released without blocking other messages', () => {
    const harness = pushEvents(inject(withOpenStream(), { op: 'hold', to: 'client/a' }), 'tick', 'tock')
    harness.perform('server/b', send('client/a', HELLO)).wait(5)
    expect(harness.receivedTypes('client/a')).toEqual(['hello'])
    inject(harness, { op: 'release', to: 'client/a' }).wait(5)
    expect(harness.receivedTypes('client/a')).toEqual(['hello', 'tick', 'tock'])
    expect(pushEvents(harness, 'news').receivedTypes('client/a').at(-1)).toBe('news')
  })

  test('deliver stream.ended after the buffered events', () => {
    const harness = pushEvents(inject(withOpenStream(), { op: 'hold', to: 'client/a' }), 'tick')
    inject(harness, { op: 'crash', process: 'server/b' }).wait(5)
    expect(harness.receivedTypes('client/a')).toEqual([])
    inject(harness, { op: 'release', to: 'client/a' }).wait(5)
    expect(harness.receivedTypes('client/a')).toEqual(['tick', 'stream.ended'])
  })

  test('do not deliver buffered events to a later incarnation', () => {
    const harness = pushEvents(inject(withOpenStream(), { op: 'hold', to: 'client/a' }), 'tick')
    inject(harness, { op: 'crash', process: 'client/a' }).system.spawn('client/a', 'puppet', {})
    inject(harness, { op: 'release', to: 'client/a' }).wait(5)
    expect(harness.receivedTypes('client/a')).toEqual([])
  })
})

describe('a powered-off host', () => {
  const powerOffServer = (harness: RuntimeHarness) => inject(harness, { op: 'powerOff', host: 'b' })

  test('does not respond, and calls to it fail at the health check', () => {
    const harness = createHarness()
      .perform('client/a', call('server/b', REQUEST, 'old'), monitor('server/b'))
      .wait(5)
    powerOffServer(harness)
      .perform('client/a', call('server/b', REQUEST, 'new'), send('server/b', HELLO))
      .wait(CONNECTION_HEALTH_CHECK_MS - 1)
    expect(harness.receivedTypes('client/a')).toEqual([])
    harness.wait(60_000)
    expect(harness.receivedTypes('client/a')).toEqual(['call.lost', 'peer.lost', 'call.lost'])
    expect(harness.received('client/a').map(({ at, event }) => [at, event])).toEqual([
      [5 + CONNECTION_HEALTH_CHECK_MS, { type: 'call.lost', channel: 'old', reason: 'reset' }],
      [5 + CONNECTION_HEALTH_CHECK_MS, { type: 'peer.lost', address: 'server/b', reason: 'unreachable' }],
      [5 + CONNECTION_HEALTH_CHECK_MS, { type: 'call.lost', channel: 'new', reason: 'reset' }],
    ])
    expect(harness.last('client/a', 'peer.lost').event).toMatchObject({ reason: 'unreachable' })
  })

  test('resets old streams immediately if it boots before the health check', () => {
    const harness = powerOffServer(
      createHarness()
        .perform('client/a', openStream('server/b', OPENED, 'w'))
        .wait(5),
    ).wait(1_000)
    inject(harness, { op: 'powerOn', host: 'b' }).wait(0)
    expect(harness.last('client/a', 'stream.ended')).toMatchObject({ at: 1_005, event: { reason: 'reset' } })
    expect(harness.wait(CONNECTION_HEALTH_CHECK_MS).receivedTypes('client/a')).toHaveLength(1)
    expect(harness.system.internals.inbound.size).toBe(0)
  })

  test('has its outbound streams closed at the health check', () => {
    const harness = inject(
      createHarness()
        .perform('client/a', openStream('server/b', OPENED, 'w'))
        .wait(5),
      { op: 'powerOff', host: 'a' },
    )
    expect(harness.wait(1_000).receivedTypes('server/b')).toEqual(['opened'])
    expect(harness.wait(CONNECTION_HEALTH_CHECK_MS).receivedTypes('server/b')).toEqual(['opened', 'stream.closed'])
  })

  test('fails external calls at the health check', () => {
    const harness = createHarness()
    const received: string[] = []
    harness.system.bindExternal('gate/outside', ({ event }) => received.push(event.type))
    harness.system.operate({ op: 'call', to: 'server/b', from: 'gate/outside', event: REQUEST })
    powerOffServer(harness.wait(5)).wait(1_000)
    expect(received).toEqual([])
    harness.wait(CONNECTION_HEALTH_CHECK_MS)
    expect(received).toEqual(['call.lost'])
  })

  test('starts its boot actor once when powered on', () => {
    const harness = createHarness()
    harness.system.addHost('c', { address: 'unit/c', machine: 'puppet', input: {} })
    expect([harness.system.isUp('c'), harness.isRunning('unit/c')]).toEqual([false, false])
    inject(inject(harness, { op: 'powerOn', host: 'c' }), { op: 'powerOn', host: 'c' })
    expect([harness.system.isUp('c'), harness.isRunning('unit/c')]).toEqual([true, true])
    inject(inject(harness, { op: 'powerOff', host: 'c' }), { op: 'powerOff', host: 'c' })
    expect([harness.system.isUp('c'), harness.isRunning('unit/c')]).toEqual([false, false])
  })

  test('keeps all synced writes and a prefix of the rest', () => {
    const survivingKeys = Array.from({ length: 30 }, (_, seed) => {
      const harness = new RuntimeHarness(['server/b'], { seed })
        .perform('server/b', writeDisk('1', 1), syncDisk())
        .wait(5)
      harness.perform('server/b', writeDisk('2', 2), writeDisk('3', 3), syncDisk()).wait(1)
      powerOffServer(harness).system.operate({ op: 'powerOn', host: 'b' })
      harness.system.spawn('server/b', 'puppet', {})
      return harness
        .context('server/b')
        ?.disk?.map(([key]) => key)
        .join('')
    })
    expect(new Set(survivingKeys)).toEqual(new Set(['1', '12', '123']))
    const harness = createHarness().perform('server/b', writeDisk('1', 1), writeDisk('2', 2))
    inject(harness, { op: 'powerOff', host: 'b', survivingWrites: 1 })
    expect(harness.system.internals.disks.get('server/b')?.written.toJSON()).toEqual({ 1: 1 })
  })
})

describe('a clock', () => {
  test('can be skewed on one host without affecting timers', () => {
    const harness = inject(createHarness(), { op: 'skew', host: 'b', ms: -60_000 })
    for (const address of ['client/a', 'server/b']) harness.perform(address, setTimer('t', 100, { type: 'tick' }))
    harness.wait(100)
    expect([harness.last('client/a', 'tick').at, harness.last('server/b', 'tick').at]).toEqual([100, -59_900])
    expect(harness.system.clock('a') - harness.system.clock('b')).toBe(60_000)
  })
})

describe('a delay', () => {
  test('adds latency in one direction, and 0 removes it', () => {
    const harness = inject(createHarness(), { op: 'delay', from: 'a', to: 'b', ms: 200 })
    harness.perform('client/a', send('server/b', HELLO)).perform('server/b', send('client/a', HELLO)).wait(300)
    expect([harness.last('server/b', 'hello').at, harness.last('client/a', 'hello').at]).toEqual([201, 1])
    inject(harness, { op: 'delay', from: 'a', to: 'b', ms: 0 }).perform('client/a', send('server/b', NEWS)).wait(10)
    expect([harness.last('server/b', 'news').at, harness.system.internals.network.delays.size]).toEqual([301, 0])
  })
})

describe('a disk', () => {
  test('can be slow', () => {
    const harness = inject(createHarness(), { op: 'slowDisk', host: 'b', ms: 700 })
      .perform('server/b', writeDisk('k', 1), syncDisk('x'))
      .wait(699)
    expect([harness.receivedTypes('server/b'), harness.system.internals.disks.get('server/b')?.synced.size]).toEqual([
      [],
      0,
    ])
    expect(harness.wait(1).last('server/b', 'disk.synced').event).toEqual({ type: 'disk.synced', key: 'x' })
  })

  test('can be erased, and an earlier sync does not cover later writes', () => {
    const harness = createHarness().perform('server/b', writeDisk('1', 1), writeDisk('2', 2), syncDisk())
    inject(inject(harness, { op: 'loseDisk', process: 'server/b' }), { op: 'crash', process: 'server/b' })
    harness.system.spawn('server/b', 'puppet', {})
    expect(harness.context('server/b')?.disk).toEqual([])
    harness.perform('server/b', writeDisk('3', 3)).wait(5)
    expect(harness.system.internals.disks.get('server/b')?.synced.size).toBe(0)
    expect(() => inject(harness, { op: 'loseDisk', process: 'missing/b' })).not.toThrow()
  })

  test('when full, crashes the process at the next sync, even in strict mode, and loses unsynced writes', () => {
    const harness = createHarness()
      .perform('client/a', monitor('server/b'))
      .perform('server/b', writeDisk('1', 1), syncDisk())
      .wait(5)
    const crashes: (string | undefined)[] = []
    harness.system.observers.trace.subscribe(({ crash }) => crash !== undefined && crashes.push(crash.split('\n')[0]))
    inject(harness, { op: 'fillDisk', host: 'b' }).perform('server/b', writeDisk('2', 2))
    expect(harness.isRunning('server/b')).toBe(true)
    harness.perform('server/b', syncDisk(), send('client/a', HELLO)).wait(5)
    expect([harness.isRunning('server/b'), crashes]).toEqual([false, ['DiskFullError: no space left on device']])
    expect(harness.receivedTypes('client/a')).toEqual(['peer.lost'])
    inject(harness, { op: 'freeDisk', host: 'b' }).system.spawn('server/b', 'puppet', {})
    expect(harness.context('server/b')?.disk).toEqual([['1', 1]])
    expect(harness.perform('server/b', writeDisk('2', 2), syncDisk()).wait(5).receivedTypes('server/b')).toEqual([
      'disk.synced',
    ])
  })
})

test('faults between two hosts do not affect a third', () => {
  const harness = new RuntimeHarness(['client/a', 'server/b', 'other/c']).perform('client/a', call('other/c', REQUEST))
  for (const op of ['partition', 'reset'] as const) inject(harness, { op, from: 'a', to: 'b' })
  const number = harness.wait(CONNECTION_HEALTH_CHECK_MS * 2).last('other/c', 'request').call
  harness.perform('other/c', respond('client/a', number, { type: 'response' })).wait(5)
  expect(harness.receivedTypes('client/a')).toEqual(['response'])
})

test('an undeclared host is up and has the default disk latency', () => {
  expect(getHostState(createHarness().system.internals, 'unknown')).toMatchObject({
    up: true,
    diskMs: 5,
    skewMs: 0,
    boots: 0,
  })
})
