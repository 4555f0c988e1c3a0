import { describe, expect, test } from 'vitest'
import { send } from '#actor-model/contract'
import type { ExternalOperation } from '#runtime/actor-system/actor-system'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const createHarness = () => new RuntimeHarness(['one/a', 'far/b'])

describe('an operation', () => {
  test('can send, spawn and stop, and is recorded with its position in the run', () => {
    const harness = createHarness().wait(10)
    harness.system.operate({ op: 'spawn', address: 'new/a', machine: 'puppet', input: {} })
    harness.system.send('new/a', { type: 'hello' })
    harness.wait(5).system.operate({ op: 'stop', process: 'one/a' })
    expect(harness.last('new/a', 'hello')).toMatchObject({ from: 'outside/outside', at: 11 })
    expect(harness.system.addresses).toEqual(['far/b', 'new/a'])
    expect(harness.system.recordedOperations).toEqual([
      { after: 2, steps: 0, at: 10, operation: { op: 'spawn', address: 'new/a', machine: 'puppet', input: {} } },
      {
        after: 3,
        steps: 0,
        at: 10,
        operation: { op: 'send', to: 'new/a', event: { type: 'hello' }, from: 'outside/outside' },
      },
      { after: 4, steps: 1, at: 15, operation: { op: 'stop', process: 'one/a' } },
    ])
  })

  const UNKNOWN_HOST_OPERATIONS: readonly (readonly [string, ExternalOperation])[] = [
    ['partition', { op: 'partition', from: 'a', to: 'nowhere' }],
    ['heal', { op: 'heal', from: 'nowhere', to: 'a' }],
    ['reset', { op: 'reset', from: 'a', to: 'nowhere' }],
    ['delay', { op: 'delay', from: 'a', to: 'nowhere', ms: 1 }],
    ['skew', { op: 'skew', host: 'nowhere', ms: 1 }],
    ['slowDisk', { op: 'slowDisk', host: 'nowhere', ms: 1 }],
    ['fillDisk', { op: 'fillDisk', host: 'nowhere' }],
    ['powerOff', { op: 'powerOff', host: 'nowhere' }],
    ['powerOn', { op: 'powerOn', host: 'nowhere' }],
  ]
  test.each(UNKNOWN_HOST_OPERATIONS)(
    '%s on an unknown host throws, lists the hosts and is not recorded',
    (_, operation) => {
      const { system } = createHarness()
      expect(() => system.operate(operation)).toThrow('there is no host "nowhere"; the hosts are a, b')
      expect(system.recordedOperations).toEqual([])
    },
  )

  test('that spawns at an address in use is not recorded', () => {
    const { system } = createHarness()
    const duplicate: ExternalOperation = { op: 'spawn', address: 'one/a', machine: 'puppet', input: {} }
    expect(() => system.operate(duplicate)).toThrow('one/a is running already')
    expect(system.recordedOperations).toEqual([])
  })

  test('appears in the trace as cause 0', () => {
    const harness = createHarness()
    const causes: number[] = []
    harness.system.observers.trace.subscribe(({ cause }) => causes.push(cause))
    harness.perform('one/a', send('far/b', { type: 'hello' })).wait(5)
    harness.system.send('far/b', { type: 'news' })
    harness.wait(5)
    expect(causes).toEqual([0, 3, 0])
  })
})
