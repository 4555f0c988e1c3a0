import { expect, test } from 'vitest'
import { plegMachine } from '#machines/node/kubelet/pleg'
import {
  callLostEvent,
  createContainerStatus,
  createSandboxStatus,
  criFailure,
  criResponse,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startPleg = () =>
  startMachine(
    plegMachine,
    { kubelet: 'kubelet/node-1', runtime: 'containerd/node-1', since: START_TIME_MS + 250 },
    'pleg/node-1',
    {
      at: START_TIME_MS + 1_000,
    },
  )
const startIdle = () =>
  startPleg()
    .on(criResponse({ sandboxes: [createSandboxStatus()] }))
    .on(criResponse({ containers: [createContainerStatus()] }))
const started = {
  type: 'cri.events',
  events: [
    { kind: 'CONTAINER_STARTED_EVENT', pod: createSandboxStatus().metadata, container: createContainerStatus() },
  ],
}

test('sends the kubelet a full list at startup', () => {
  const actor = startIdle()
  expect(actor.state).toBe('idle')
  expect(actor.effectsOfType('send')).toMatchObject([{ to: 'kubelet/node-1', event: { type: 'runtime.listed' } }])
})

test('notifies the pod worker of a container event at the next tick', () => {
  const actor = startIdle().on(started)
  expect(actor.state).toBe('waitingForTick')
  const ticked = actor.after('relist period', { at: START_TIME_MS + 1_250 })
  expect(ticked.state).toBe('idle')
  expect(ticked.effectsOfType('send')).toMatchObject([
    { to: 'kubelet/node-1', event: { type: 'runtime.podChanged' } },
    { to: 'pod-worker/node-1/default/web', event: { type: 'pod.relisted', changed: { containers: [{ id: 'c0' }] } } },
  ])
})

test('tells the kubelet of a sandbox that becomes ready between the two lists', () => {
  const sandbox = createSandboxStatus()
  const actor = startPleg()
    .on(criResponse({ sandboxes: [createSandboxStatus('NOTREADY')] }))
    .on({ type: 'cri.events', events: [{ kind: 'CONTAINER_STARTED_EVENT', pod: sandbox.metadata, sandbox }] })
    .on(criResponse({ containers: [] }))
    .after('relist period')
  expect(actor.effectsOfType('send')[0]?.event).toMatchObject({
    type: 'runtime.podChanged',
    changed: { sandboxes: [sandbox] },
  })
})

test('notifies a waiting worker even if nothing changed', () => {
  const actor = startIdle().on({ type: 'relist.awaited' }, { from: 'pod-worker/node-1/default/other' })
  expect(actor.state).toBe('waitingForTick')
  expect(actor.after('relist period').effectsOfType('send')).toMatchObject([
    { to: 'pod-worker/node-1/default/other', event: { changed: { containers: [], sandboxes: [] } } },
  ])
})

test('retries an unreachable runtime at every tick with a full list', () => {
  for (const unreachable of [
    startPleg().on(criFailure('not ready')),
    startPleg().on(callLostEvent('list')),
    startPleg().after('runtime request timeout'),
  ]) {
    expect(unreachable.state).toBe('runtimeUnreachable')
    expect(unreachable.after('relist period').state).toBe('connecting.listingSandboxes')
  }
  expect(startIdle().on({ type: 'stream.ended', channel: 'events', reason: 'reset' }).state).toBe('runtimeUnreachable')
})

expectFullCoverage(plegMachine)
