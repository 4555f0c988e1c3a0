import { expect, test } from 'vitest'
import { call, choose, monitor, openStream, send, setTimer, spawn, writeDisk } from '#actor-model/contract'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

/** Creates a system with actors, channels, timers, disk writes, faults and a pending choice. */
function createPopulatedHarness(): RuntimeHarness {
  const harness = new RuntimeHarness(['one/a', 'far/b', 'third/c'])
  harness.perform('one/a', spawn('part/a', 'puppet', {}), call('far/b', { type: 'request' }), monitor('far/b'))
  harness.perform(
    'one/a',
    openStream('far/b', { type: 'opened' }, 'w'),
    writeDisk('k', 1),
    setTimer('t', 500, { type: 'tick' }),
  )
  harness.wait(5)
  harness.system.bindExternal('gate/outside', () => undefined)
  harness.system.operate({ op: 'stream', to: 'far/b', from: 'gate/outside', event: { type: 'opened' } })
  harness.system.operate({ op: 'partition', from: 'a', to: 'c' })
  harness.system.operate({ op: 'delay', from: 'a', to: 'b', ms: 5 })
  harness.system.operate({ op: 'pause', process: 'third/c' })
  harness.perform('one/a', send('third/c', { type: 'hello' })).wait(5)
  return harness.perform('one/a', choose('bread', ['rye', 'wheat']))
}
const serializeState = ({ system }: RuntimeHarness): string =>
  JSON.stringify(system.internals, (key, value) => {
    if (key === 'logics' || key === 'logic' || key === 'configuration') return undefined
    return value instanceof Map ? [...value] : value
  })

test('a fork and its original do not affect each other', () => {
  const harness = createPopulatedHarness()
  const before = serializeState(harness)
  const fork = harness.fork()
  expect(serializeState(fork)).toBe(before)
  fork.wait(100_000).perform('one/a', writeDisk('k', 2))
  fork.system.operate({ op: 'powerOff', host: 'b' })
  fork.system.operate({ op: 'resume', process: 'third/c' })
  fork.system.bindExternal('other/outside', () => undefined)
  expect(serializeState(harness)).toBe(before)
  const other = harness.fork()
  harness.wait(100_000)
  expect(serializeState(other)).toBe(before)
})

test('two forks given the same operations reach the same state', () => {
  const harness = createPopulatedHarness()
  const finalStates = [harness.fork(), harness.fork()].map((fork) => {
    fork.system.operate({ op: 'resume', process: 'third/c' })
    fork.system.operate({ op: 'heal', from: 'a', to: 'c' })
    return serializeState(fork.wait(60_000))
  })
  expect(finalStates[0]).toBe(finalStates[1])
})
