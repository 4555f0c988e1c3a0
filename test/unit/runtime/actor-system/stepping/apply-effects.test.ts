import { describe, expect, test } from 'vitest'
import { monitor, send, spawn, spawnProcess, writeDisk } from '#actor-model/contract'
import { MachineCrashedError } from '#runtime/actor-system/actor-system'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const HELLO = { type: 'hello' }
const createMonitoredHarness = (strict: boolean) => {
  const harness = new RuntimeHarness(['one/a', 'far/b'], { strict }).perform('far/b', monitor('one/a'))
  const records: TraceRecord[] = []
  harness.system.observers.trace.subscribe((record) => records.push(record))
  return { harness, records }
}

describe('a machine that throws', () => {
  test('fails a strict system with the address, time, delivery and seed', () => {
    const { harness } = createMonitoredHarness(true)
    harness.wait(30)
    expect(() => harness.deliver('one/a', { type: 'fail' })).toThrow(MachineCrashedError)
    expect(() => createMonitoredHarness(true).harness.wait(30).deliver('one/a', { type: 'fail' })).toThrow(
      'At 0.030s (seed 42, delivery 4), actor one/a (puppet) crashed on the event fail from director/stage: injected failure',
    )
  })

  test('crashes its process in a non-strict system, with no effects and its stack in the trace', () => {
    const { harness, records } = createMonitoredHarness(false)
    harness
      .perform('one/a', spawn('part/a', 'puppet', {}))
      .deliver('part/a', { type: 'fail' })
      .wait(5)
    expect(harness.system.addresses).toEqual(['far/b'])
    expect(harness.last('far/b', 'peer.lost').event).toMatchObject({ reason: 'crashed' })
    const [crash] = records.filter((record) => record.crash !== undefined)
    expect(crash).toMatchObject({ to: 'part/a', before: 'running', effects: [] })
    expect(crash?.after).toBeUndefined()
    expect(crash?.crash).toMatch(/injected failure\n +at /)
  })

  test('at start crashes its parent only if they share a process', () => {
    const inProcess = createMonitoredHarness(false)
    inProcess.harness.perform('one/a', spawn('failing/a', 'throw-on-start', {}), send('far/b', HELLO)).wait(5)
    expect([inProcess.harness.isRunning('one/a'), inProcess.harness.receivedTypes('far/b')]).toEqual([
      false,
      ['peer.lost'],
    ])
    const separateProcess = createMonitoredHarness(false)
    separateProcess.harness
      .perform('one/a', spawnProcess('failing/a', 'throw-on-start', {}), send('far/b', HELLO))
      .wait(5)
    expect([separateProcess.harness.isRunning('one/a'), separateProcess.harness.receivedTypes('far/b')]).toEqual([
      true,
      ['hello'],
    ])
    expect(() =>
      createMonitoredHarness(true).harness.perform('one/a', spawn('failing/a', 'throw-on-start', {})),
    ).toThrow('startup failed')
  })
})

describe('an invalid effect:', () => {
  const INVALID_EFFECTS = [
    ['spawning an unregistered machine', spawn('new/a', 'no-such-machine', {}), 'no machine is registered'],
    ['a spawn on another host', spawn('new/b', 'puppet', {}), 'may not spawn new/b: the address is on another host'],
    ['spawning at an address in use', spawn('one/a', 'puppet', {}), 'one/a is running already'],
    ['spawning a process at an address in use', spawnProcess('two/a', 'puppet', {}), 'two/a is running already'],
  ] as const

  test.each(INVALID_EFFECTS)('%s fails a strict system with the seed and address', (_, effect, message) => {
    const { harness } = createMonitoredHarness(true)
    harness.system.spawn('two/a', 'puppet', {})
    expect(() => harness.perform('one/a', effect)).toThrow(message)
    expect(() => createMonitoredHarness(true).harness.perform('one/a', INVALID_EFFECTS[0][1])).toThrow(
      /^At 0\.000s \(seed 42, delivery 4\), actor one\/a \(puppet\)/,
    )
  })

  test.each(INVALID_EFFECTS)('%s crashes only the requesting process', (_, effect, message) => {
    const { harness, records } = createMonitoredHarness(false)
    harness.system.spawn('two/a', 'puppet', {})
    harness.perform('one/a', writeDisk('k', 1), send('far/b', HELLO), effect, send('far/b', { type: 'news' })).wait(5)
    expect(harness.system.addresses).toEqual(['far/b', 'two/a'])
    expect(harness.receivedTypes('far/b')).toEqual(['hello', 'peer.lost'])
    expect(records.find(({ crash }) => crash?.includes(message))).toMatchObject({
      to: 'one/a',
      event: { type: 'crashed' },
    })
    expect(records.map(({ n }) => n)).toEqual(records.map((_, i) => (records[0] as TraceRecord).n + i))
  })
})
