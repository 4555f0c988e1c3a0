import { describe, expect, test } from 'vitest'
import { monitor, send, setTimer, spawn, spawnProcess, stop, syncDisk, writeDisk } from '#actor-model/contract'
import { listActorSubtree } from '#runtime/actor-system/processes/lifecycle'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const HELLO = { type: 'hello' }
const FINISH = { type: 'finish' }
const crash = (harness: RuntimeHarness, process: string): RuntimeHarness => {
  harness.system.operate({ op: 'crash', process })
  return harness
}
/** Creates `boss/a` with two children, one grandchild and a separate child process. */
const createActorTree = () =>
  new RuntimeHarness(['boss/a', 'friend/b'])
    .perform(
      'boss/a',
      spawn('left/a', 'puppet', {}),
      spawn('right/a', 'puppet', {}),
      spawnProcess('child/a', 'puppet', {}),
    )
    .perform('left/a', spawn('under/a', 'puppet', {}))

describe('an in-process child', () => {
  test('terminates with its parent, along with its descendants', () => {
    const harness = createActorTree().perform('boss/a', stop('left/a'))
    expect(harness.system.addresses).toEqual(['boss/a', 'friend/b', 'right/a', 'child/a'])
    expect(listActorSubtree(harness.system.internals, 'boss/a')).toEqual(['boss/a', 'right/a'])
  })

  test('terminates when its parent reaches a final state', () => {
    const harness = createActorTree().deliver('left/a', FINISH)
    expect([harness.isRunning('under/a'), harness.isRunning('boss/a')]).toEqual([false, true])
  })

  test('terminates when the process crashes', () => {
    expect(crash(createActorTree(), 'boss/a').system.addresses).toEqual(['friend/b', 'child/a'])
  })

  test('can restart immediately at the same address as a new incarnation', () => {
    const harness = createActorTree()
    const before = harness.context('left/a')?.seed
    harness.perform('boss/a', stop('left/a'), spawn('left/a', 'puppet', {}))
    expect(harness.isRunning('under/a')).toBe(false)
    expect(harness.context('left/a')?.seed).not.toBe(before)
    expect(harness.system.internals.incarnations.get('left/a')).toBe(2)
  })

  test('has the same actor seed in every run with the same seed', () => {
    expect(createActorTree().context('left/a')?.seed).toBe(createActorTree().context('left/a')?.seed)
    expect(createActorTree().context('left/a')?.seed).not.toBe(
      new RuntimeHarness(['left/a'], { seed: 7 }).context('left/a')?.seed,
    )
  })
})

describe('a process', () => {
  test('outlives its parent, whether the parent finishes or crashes', () => {
    expect(createActorTree().deliver('boss/a', FINISH).isRunning('child/a')).toBe(true)
    expect(crash(createActorTree(), 'boss/a').isRunning('child/a')).toBe(true)
  })

  test('can be stopped by its parent', () => {
    expect(createActorTree().perform('boss/a', stop('child/a')).isRunning('child/a')).toBe(false)
  })

  test('receives its disk contents at start, but its children do not', () => {
    const harness = createActorTree().perform('left/a', writeDisk('k', 1)).perform('boss/a', writeDisk('l', 2))
    crash(harness, 'boss/a').system.spawn('boss/a', 'puppet', {})
    expect(harness.context('boss/a')?.disk).toEqual([
      ['k', 1],
      ['l', 2],
    ])
    expect(harness.perform('boss/a', spawn('left/a', 'puppet', {})).context('left/a')?.disk).toBeUndefined()
  })

  test('completes a disk sync requested by a child that has terminated', () => {
    const harness = createActorTree()
      .perform('left/a', writeDisk('k', 1), syncDisk())
      .perform('boss/a', stop('left/a'))
      .wait(5)
    expect(harness.system.internals.disks.get('boss/a')?.synced.toJSON()).toEqual({ k: 1 })
    expect([...harness.system.internals.disks.keys()]).toEqual(['boss/a'])
    expect(harness.system.counts.deadLetters).toBe(0)
  })
})

describe('timers', () => {
  test('are not delivered to a later incarnation', () => {
    const harness = createActorTree()
      .perform('friend/b', setTimer('t', 100, { type: 'tick' }))
      .wait(50)
    crash(harness, 'friend/b').system.spawn('friend/b', 'puppet', {})
    harness.perform('friend/b', setTimer('t', 100, { type: 'tock' })).wait(200)
    expect(harness.received('friend/b').map(({ type, at }) => [type, at])).toEqual([['tock', 150]])
    expect(harness.system.counts.deadLetters).toBe(0)
  })
})

describe('a message', () => {
  test('to a previous incarnation is refused', () => {
    const harness = createActorTree().perform('friend/b', send('boss/a', HELLO))
    crash(harness, 'boss/a').system.spawn('boss/a', 'puppet', {})
    harness.wait(5)
    expect([harness.receivedTypes('boss/a'), harness.receivedTypes('friend/b')]).toEqual([[], ['send.refused']])
  })
})

describe('a monitor', () => {
  const withMonitor = () => createActorTree().perform('friend/b', monitor('boss/a'), monitor('boss/a'))

  test('is notified once when the actor ends, crashes or becomes unreachable', () => {
    const ended = withMonitor().deliver('boss/a', FINISH).wait(5)
    const crashed = crash(withMonitor(), 'boss/a').wait(5)
    const unreachable = withMonitor()
    unreachable.system.operate({ op: 'powerOff', host: 'a' })
    unreachable.wait(60_000)
    for (const [harness, reason] of [
      [ended, 'ended'],
      [crashed, 'crashed'],
      [unreachable, 'unreachable'],
    ] as const) {
      expect(harness.receivedTypes('friend/b')).toEqual(['peer.lost'])
      expect(harness.last('friend/b', 'peer.lost').event).toEqual({ type: 'peer.lost', address: 'boss/a', reason })
    }
  })

  test('of an unused address is notified immediately', () => {
    const harness = createActorTree().perform('friend/b', monitor('missing/a')).wait(5)
    expect(harness.last('friend/b', 'peer.lost').event).toMatchObject({ address: 'missing/a', reason: 'ended' })
    expect(harness.system.internals.monitors.size).toBe(0)
  })

  test('ends with the incarnation that created it', () => {
    const harness = crash(withMonitor(), 'friend/b')
    harness.system.spawn('friend/b', 'puppet', {})
    crash(harness, 'boss/a').wait(5)
    expect(harness.receivedTypes('friend/b')).toEqual([])
  })

  test('of an earlier incarnation is not notified of a lost host', () => {
    const harness = crash(withMonitor(), 'friend/b')
    harness.system.spawn('friend/b', 'puppet', {})
    harness.system.operate({ op: 'powerOff', host: 'a' })
    expect(harness.wait(60_000).receivedTypes('friend/b')).toEqual([])
  })

  test('that has ended is forgotten when another is added', () => {
    const harness = crash(withMonitor().perform('left/a', monitor('boss/a')), 'friend/b')
    harness.system.spawn('other/b', 'puppet', {})
    harness.perform('other/b', monitor('boss/a'))
    expect(harness.system.internals.monitors.get('boss/a')).toMatchObject([
      { address: 'left/a' },
      { address: 'other/b' },
    ])
  })

  test('recreated by the next incarnation is notified once', () => {
    const harness = crash(withMonitor(), 'friend/b')
    harness.system.spawn('friend/b', 'puppet', {})
    crash(harness.perform('friend/b', monitor('boss/a')), 'boss/a').wait(5)
    expect(harness.receivedTypes('friend/b')).toEqual(['peer.lost'])
  })

  test('is notified after all earlier messages from the process', () => {
    const harness = withMonitor().perform('left/a', send('friend/b', HELLO), send('friend/b', { type: 'news' }))
    crash(harness, 'boss/a').wait(5)
    expect(harness.receivedTypes('friend/b')).toEqual(['hello', 'news', 'peer.lost'])
  })

  test('within a process is notified without delay', () => {
    const harness = createActorTree().perform('boss/a', monitor('left/a')).deliver('left/a', FINISH).wait(0)
    expect(harness.receivedTypes('boss/a')).toEqual(['peer.lost'])
  })
})

test('spawn throws for an unregistered machine or an address in use', () => {
  const harness = createActorTree()
  expect(() => harness.system.spawn('new/a', 'no-such-machine', {})).toThrow(
    'no machine is registered as "no-such-machine"',
  )
  expect(() => harness.system.spawn('boss/a', 'puppet', {})).toThrow('boss/a is running already')
})
