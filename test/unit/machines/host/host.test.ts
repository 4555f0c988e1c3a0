import { expect, test } from 'vitest'
import { hostMachine } from '#machines/host/host'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const restart = { firstMs: 1_000, baseMs: 10_000, maxMs: 300_000, resetMs: 600_000 }
const units = [
  { address: 'containerd/node-1', machine: 'containerd', input: {}, restart },
  { address: 'kubelet/node-1', machine: 'kubelet', input: {}, restart },
]

test('a host boots, then starts one unit for each of its processes', () => {
  const booting = startMachine(hostMachine, { bootMs: 3_000, units }, 'host/node-1')
  expect(booting.state).toBe('booting')
  expect(booting.effectsOfType('setTimer')[0]?.afterMs).toBe(3_000)
  const running = booting.after('boot time')
  expect(running.state).toBe('running')
  expect(running.effectsOfType('spawn').map(({ address }) => address)).toEqual([
    'unit/node-1/containerd',
    'unit/node-1/kubelet',
  ])
})

const boot = () => startMachine(hostMachine, { bootMs: 3_000, units }, 'host/node-1')

test('a shutdown waits for the kubelet, unless it is absent or too slow', () => {
  const waiting = boot().after('boot time').on({ type: 'node.shutdown' })
  expect(waiting.state).toBe('waitingForKubelet')
  for (const host of [
    waiting.on({ type: 'node.shutdownAllowed' }),
    waiting.on({ type: 'send.refused', event: 'node.shutdown' }),
    waiting.after('inhibit delay'),
    boot().on({ type: 'node.shutdown' }),
  ])
    expect(host.after('halt time').effects).toMatchObject([{ host: 'node-1' }])
})

test('an instant boot handles waiting messages before it starts units', () => {
  const loading = startMachine(hostMachine, { bootMs: 0, units }, 'host/node-1').after('boot time')
  expect(loading.after('boot time').state).toBe('running')
  expect(loading.on({ type: 'node.shutdown' }).state).toBe('halting')
})

test('a host repeats its usage for a restarted kubelet', () => {
  const event = { type: 'usage.hostChanged', usage: { diskBytes: 5 } }
  expect(boot().on(event).on({ type: 'usage.request' }).effects).toMatchObject([{ event }])
})

test('a host boots with the units disabled that were not enabled again', () => {
  const change = (process: string, isEnabled: boolean) => ({ type: 'host.enablementChanged', process, isEnabled })
  const host = boot()
    .on(change('kubelet/node-1', false))
    .on(change('containerd/node-1', false))
    .on(change('containerd/node-1', true))
  const [containerd, kubelet] = host.after('boot time').effectsOfType('spawn')
  expect(containerd?.input).not.toHaveProperty('isDisabled')
  expect(kubelet?.input).toHaveProperty('isDisabled', true)
})

expectFullCoverage(hostMachine)
