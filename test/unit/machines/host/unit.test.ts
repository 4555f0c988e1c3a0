import { describe, expect, test } from 'vitest'
import { unitMachine } from '#machines/host/unit'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const kubelet = {
  address: 'kubelet/node-1',
  machine: 'kubelet',
  input: { node: 'node-1' },
  restart: { firstMs: 1_000, baseMs: 10_000, maxMs: 300_000, resetMs: 600_000 },
}
const lost = { type: 'peer.lost', address: 'kubelet/node-1', reason: 'crashed' }
const restartDelay = (actor: ReturnType<typeof started>) =>
  actor.effectsOfType('setTimer').map(({ afterMs }) => afterMs)
const started = () => startMachine(unitMachine, kubelet, 'unit/node-1/kubelet', { at: 0 })

describe('a unit', () => {
  test('starts and monitors its process', () => {
    const actor = started()
    expect(actor.state).toBe('active')
    expect(actor.effectsOfType('spawn')).toEqual([
      { do: 'spawn', address: 'kubelet/node-1', machine: 'kubelet', input: { node: 'node-1' }, process: true },
    ])
    expect(actor.effectsOfType('monitor')).toEqual([{ do: 'monitor', address: 'kubelet/node-1' }])
  })

  test('restarts its process with growing delays', () => {
    const first = started().on(lost, { at: 5_000 })
    expect(first.state).toBe('waitingToRestart')
    expect(restartDelay(first)).toEqual([1_000])
    const second = first.after('restart delay', { at: 6_000 }).on(lost, { at: 7_000 })
    expect(restartDelay(second)).toEqual([10_000])
    const third = second.after('restart delay', { at: 17_000 }).on(lost, { at: 18_000 })
    expect(restartDelay(third)).toEqual([20_000])
  })

  test('resets the backoff after the process has run long enough', () => {
    const again = started().on(lost, { at: 1_000 }).after('restart delay', { at: 2_000 }).on(lost, { at: 602_000 })
    expect(again.context.restarts).toBe(0)
    expect(restartDelay(again)).toEqual([1_000])
  })

  test('can be stopped while active or waiting, and started again', () => {
    const stopping = started().on({ type: 'unit.stop' })
    expect(stopping.state).toBe('stopping')
    expect(stopping.effectsOfType('stop')).toEqual([{ do: 'stop', address: 'kubelet/node-1' }])
    const down = stopping.on(lost)
    expect(down.state).toBe('inactive')
    expect(down.on({ type: 'unit.start' }).effectsOfType('spawn')).toHaveLength(1)
    expect(started().on(lost).on({ type: 'unit.stop' }).state).toBe('inactive')
  })

  test('that is started while stopping waits for the old process to exit', () => {
    const restarting = started().on({ type: 'unit.stop' }).on({ type: 'unit.start' })
    expect(restarting.state).toBe('restarting')
    expect(restarting.effects).toEqual([])
    expect(restarting.on(lost).effectsOfType('spawn')).toHaveLength(1)
    expect(restarting.on({ type: 'unit.stop' }).on(lost).state).toBe('inactive')
  })
})

test('a disabled unit starts nothing', () => {
  const actor = startMachine(unitMachine, { ...kubelet, isDisabled: true })
  expect([actor.state, actor.effects]).toEqual(['inactive', []])
})

expectFullCoverage(unitMachine)
