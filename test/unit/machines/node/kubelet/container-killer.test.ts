import { expect, test } from 'vitest'
import { containerKillerMachine } from '#machines/node/kubelet/container-killer'
import type { core } from '#protocol/objects'
import {
  callLostEvent,
  criFailure,
  criResponse,
  KUBELET_DEPENDENCIES,
  makePendingPod,
  POD_WORKER_ADDRESS,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startKiller = (preStop?: core.LifecycleHandler, overrides: object = {}) =>
  startMachine(
    containerKillerMachine,
    {
      parts: KUBELET_DEPENDENCIES,
      worker: POD_WORKER_ADDRESS,
      pod: makePendingPod({
        containers: [{ name: 'c', image: 'x', ...(preStop === undefined ? {} : { lifecycle: { preStop } }) }],
      }),
      name: 'c',
      containerId: 'c0',
      podIP: '10.0.0.1',
      graceSeconds: 30,
      after: [],
      ...overrides,
    },
    'container-killer/node-1/default/web/c',
  )
const exec = { exec: { command: ['x'] } }

test('stops the container with its grace period and notifies the pod worker', () => {
  const actor = startKiller()
  expect(actor.effectsOfType('call')).toMatchObject([{ event: { call: 'StopContainer', timeoutSeconds: 30 } }])
  const ended = actor.on(criResponse())
  expect(ended.done).toBe(true)
  expect(ended.effectsOfType('send')).toMatchObject([
    { to: POD_WORKER_ADDRESS, event: { type: 'container.killed', name: 'c' } },
  ])
})

test('uses a minimum grace period of 2 s', () => {
  expect(startKiller(undefined, { graceSeconds: 1 }).effectsOfType('call')).toMatchObject([
    { event: { timeoutSeconds: 2 } },
  ])
})

test('subtracts the preStop hook duration from the grace period', () => {
  const actor = startKiller(exec)
  expect(actor.effectsOfType('call')).toMatchObject([{ event: { call: 'ExecSync' } }])
  const after = actor.on(criResponse({ exitCode: 0, stdout: '', stderr: '' }), { at: START_TIME_MS + 10_400 })
  expect(after.effectsOfType('call')).toMatchObject([{ event: { call: 'StopContainer', timeoutSeconds: 20 } }])
  expect(
    startKiller({ sleep: { seconds: 5 } })
      .after('hook sleep', { at: START_TIME_MS + 5_000 })
      .effectsOfType('call'),
  ).toMatchObject([{ event: { timeoutSeconds: 25 } }])
})

test('records FailedPreStopHook and still stops the container when the hook fails', () => {
  for (const event of [
    criResponse({ exitCode: 1, stdout: '', stderr: '' }),
    criFailure('no such file'),
    callLostEvent('runtime'),
  ]) {
    const actor = startKiller(exec).on(event)
    expect(actor.effectsOfType('send')).toMatchObject([
      { event: { reason: 'FailedPreStopHook', message: 'PreStopHook failed' } },
    ])
    expect(actor.state).toBe('stopping')
  }
  const http = startKiller({ httpGet: { port: 80 } })
  expect(http.on({ type: 'probe.response', statusCode: 200 }).effectsOfType('send')).toHaveLength(0)
  expect(http.on({ type: 'probe.response', error: 'connection refused' }).effectsOfType('send')).toHaveLength(1)
})

test('allows 2 s to stop when the hook exceeds the grace period', () => {
  const actor = startKiller(exec).after('grace period', { at: START_TIME_MS + 30_000 })
  expect(actor.effectsOfType('send')).toMatchObject([{ event: { reason: 'FailedPreStopHook' } }])
  expect(actor.effectsOfType('call')).toMatchObject([{ event: { timeoutSeconds: 2 } }])
})

test('a sleep that outlasts the grace period is not a failure', () => {
  const actor = startKiller({ sleep: { seconds: 40 } }).after('grace period', { at: START_TIME_MS + 30_000 })
  expect(actor.effectsOfType('send')).toEqual([])
  expect(actor.state).toBe('stopping')
})

test('a sidecar waits for the other containers until the grace period ends', () => {
  const actor = startKiller(undefined, { after: ['a', 'b'] })
  expect(actor.state).toBe('waitingForTerminationOrder')
  const afterFirstKill = actor.on({ type: 'container.killed', name: 'a' })
  expect(afterFirstKill.on({ type: 'container.killed', name: 'b' }).state).toBe('stopping')
  expect(afterFirstKill.after('grace period').state).toBe('stopping')
})

test('retries a failed StopContainer', () => {
  const waiting = startKiller().on(criFailure('busy')).after('retry interval')
  expect(waiting.effectsOfType('send')).toMatchObject([{ event: { type: 'relist.awaited' } }])
  const checking = waiting.on({ type: 'pod.relisted' })
  expect(checking.on(criResponse({ container: { state: 'EXITED' } })).state).toBe('stopped')
  expect(checking.on(criFailure('not found')).state).toBe('stopping')
  expect(checking.on(callLostEvent('runtime')).state).toBe('backingOff')
  expect(startKiller().on(callLostEvent('runtime')).state).toBe('backingOff')
})

test('a retry runs the preStop hook again, and has the whole grace period', () => {
  const later = { at: START_TIME_MS + 25_000 }
  const retrying = startKiller(exec)
    .on(criResponse({ exitCode: 0 }))
    .on(callLostEvent('runtime'))
    .after('retry interval')
    .on({ type: 'pod.relisted' }, later)
    .on(criResponse({ container: { state: 'RUNNING' } }), later)
  expect(retrying.state).toBe('runningHook.calling')
  expect(retrying.on(criResponse({ exitCode: 0 }), later).effectsOfType('call')).toMatchObject([
    { event: { call: 'StopContainer', timeoutSeconds: 30 } },
  ])
})

expectFullCoverage(containerKillerMachine)
