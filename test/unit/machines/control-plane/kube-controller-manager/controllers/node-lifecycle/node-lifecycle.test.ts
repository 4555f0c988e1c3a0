import { expect, test } from 'vitest'
import { nodeLifecycleDescriptor } from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/index'
import { nodeLifecycleControllerMachine } from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/node-lifecycle'
import {
  cacheChangedEvent,
  cacheFilledEvent,
  controllerInput,
  makeCaches,
  makeNode,
  makeRunningPod,
} from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const LEASES = 'leases.coordination.k8s.io'
const leaseCacheResponse = { type: 'cache.response', resource: LEASES, cache: makeCaches({ [LEASES]: [] })[LEASES] }
const start = () => startMachine(nodeLifecycleControllerMachine, controllerInput, 'node-lifecycle-controller/cp-1')
const fetchingLeases = () =>
  start()
    .on(cacheFilledEvent('nodes', [makeNode('a'), makeNode('node-1', 'Unknown')]))
    .on(cacheFilledEvent('pods', [makeRunningPod('p')]))
    .on(cacheFilledEvent(LEASES, []))

test('checks nodes once the caches have synced, and then every 5 s', () => {
  expect(start().on(cacheFilledEvent('nodes', [makeNode('a')])).state).toBe('waitingForCaches')
  const first = fetchingLeases()
  expect(first.effectsOfType('call')).toMatchObject([
    { to: `${controllerInput.reflectors}/${LEASES}`, event: { type: 'cache.request' } },
  ])
  const afterPass = first.on(leaseCacheResponse)
  expect(afterPass.state).toBe('idle')
  expect(afterPass.effectsOfType('send').map(({ event }) => event.type)).toContain('taint.allowed')
  expect(afterPass.after('node monitor period').state).toBe('fetchingLeases')
})

test('skips a pass if the Lease reflector does not respond', () => {
  expect(fetchingLeases().on({ type: 'call.lost', channel: '', reason: 'refused' }).state).toBe('idle')
  expect(fetchingLeases().after('request timeout').effectsOfType('closeChannel')).toHaveLength(1)
})

test('handles pod and zone events between passes', () => {
  const afterPass = fetchingLeases().on(leaseCacheResponse)
  const afterPodAdded = afterPass.on(cacheChangedEvent('pods', [makeRunningPod('p')], [undefined, makeRunningPod('p')]))
  expect(afterPodAdded.effectsOfType('send')).toMatchObject([
    { to: 'node-lifecycle-controller/cp-1/node-1', event: { type: 'pod.markNotReady' } },
  ])
  expect(afterPass.on({ type: 'zone.due', zone: '' }).effects).toEqual([])
  expect(afterPass.on({ type: 'pods.markFailed', node: 'node-1' }).context.nodesToRetry.keys()).toEqual(['node-1'])
  expect(nodeLifecycleDescriptor.caches).toContainEqual({ resource: LEASES, only: 'deletions' })
})

expectFullCoverage(nodeLifecycleControllerMachine)
