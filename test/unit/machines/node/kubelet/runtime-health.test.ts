import { expect, test } from 'vitest'
import { runtimeHealthMachine } from '#machines/node/kubelet/runtime-health'
import { callLostEvent, criFailure, criResponse, START_TIME_MS } from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startRuntimeHealth = () =>
  startMachine(runtimeHealthMachine, { kubelet: 'kubelet/node-1', runtime: 'containerd/node-1' })
const RUNTIME_LOST = { type: 'peer.lost', address: 'containerd/node-1', reason: 'crashed' }
const statusResponse = (networkReady: boolean) =>
  criResponse({
    conditions: [
      { type: 'RuntimeReady', status: true, reason: '', message: '' },
      {
        type: 'NetworkReady',
        status: networkReady,
        reason: 'NetworkPluginNotReady',
        message: 'Network plugin returns error: cni plugin not initialized',
      },
    ],
  })

test('reports a ready runtime once and monitors its process', () => {
  const actor = startRuntimeHealth().on(statusResponse(true))
  expect(actor.state).toContain('ready')
  expect(actor.effectsOfType('send')).toMatchObject([{ event: { type: 'runtime.readiness', problems: [] } }])
  expect(actor.effectsOfType('monitor')).toHaveLength(1)
  const again = actor.on({ type: 'poll.due' }).on(statusResponse(true))
  expect([...again.effectsOfType('send'), ...again.effectsOfType('monitor')]).toEqual([])
  const restarted = actor.on({ type: 'poll.due' }).on(RUNTIME_LOST).on(statusResponse(true))
  expect(restarted.effectsOfType('monitor')).toHaveLength(1)
})

test('polls every 5 s while the network is not ready', () => {
  const actor = startRuntimeHealth().on(statusResponse(false))
  expect(actor.effectsOfType('send')).toMatchObject([
    {
      event: {
        problems: [
          'container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady ' +
            'message:Network plugin returns error: cni plugin not initialized',
        ],
      },
    },
  ])
  expect(actor.after('poll interval').state).toContain('polling')
})

test('counts 30 s from the last poll that would have succeeded', () => {
  const exited = startRuntimeHealth()
    .on(statusResponse(true))
    .on(RUNTIME_LOST, { at: START_TIME_MS + 62_000 })
  expect(exited.effectsOfType('setTimer')[0]).toMatchObject({ afterMs: 28_000, event: { type: 'runtime.overdue' } })
  const polling = startRuntimeHealth().on(statusResponse(true)).on({ type: 'poll.due' })
  expect(polling.effectsOfType('setTimer')[0]).toMatchObject({ afterMs: 25_000, event: { type: 'runtime.overdue' } })
  expect(polling.after('stall time').effectsOfType('send')).toMatchObject([{ event: { type: 'runtime.stalled' } }])
  for (const failed of [polling.on(criFailure('x')), polling.after('runtime request timeout')])
    expect(failed.effectsOfType('setTimer')).toMatchObject([{ afterMs: 5_000 }])
})

test('reconnects with a backoff of up to 3 s, and then waits for the next poll', () => {
  let actor = startRuntimeHealth().on(callLostEvent('status'))
  for (const backoffMs of [100, 160, 256, 410, 655, 1_049, 1_678, 2_684, 3_000, 3_000]) {
    const afterMs = actor.effectsOfType('setTimer')[0]?.afterMs ?? 0
    expect(Math.abs(afterMs / backoffMs - 1)).toBeLessThanOrEqual(0.2)
    actor = actor.after('reconnect backoff').on(callLostEvent('status'))
  }
  const dialing = actor.after('reconnect backoff')
  expect(dialing.after('connect timeout').state).toContain('disconnected')
  for (const response of [statusResponse(true), criFailure('not initialized')])
    expect(dialing.on(response).after('next poll').state).toContain('polling')
})

test('suspends the sync loop while the runtime is down, and resumes it after a backoff', () => {
  let actor = startRuntimeHealth().on({ type: 'runtime.overdue' })
  expect(actor.effectsOfType('send')).toMatchObject([
    { event: { problems: ['container runtime is down'] } },
    { event: { type: 'syncLoop.suspended' } },
  ])
  for (const afterMs of [200, 400, 800, 1_600, 3_200, 5_000]) {
    actor = actor.after('sync backoff')
    expect(actor.effectsOfType('setTimer')).toMatchObject([{ afterMs }])
  }
  expect(actor.on({ type: 'relist.overdue' }).context.problems[1]).toContain('PLEG is not healthy')
  expect(actor.on(statusResponse(true)).after('sync backoff').effectsOfType('send')).toMatchObject([
    { event: { type: 'syncLoop.resumed' } },
  ])
})

expectFullCoverage(runtimeHealthMachine)
