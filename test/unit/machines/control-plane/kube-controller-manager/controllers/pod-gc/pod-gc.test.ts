import { describe, expect, test } from 'vitest'
import { podGcRegistration } from '#machines/control-plane/kube-controller-manager/controllers/pod-gc/index'
import { podGarbageCollectorControllerMachine } from '#machines/control-plane/kube-controller-manager/controllers/pod-gc/pod-gc'
import { cacheFilledEvent, controllerInput, makeNode, makeRunningPod, NOW_MS } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const orphanedPods = [makeRunningPod('p'), makeRunningPod('done', { status: { phase: 'Succeeded' } })]
const start = (pods = orphanedPods) =>
  startMachine(podGarbageCollectorControllerMachine, controllerInput, 'pod-garbage-collector-controller/cp-1', {
    at: NOW_MS,
  })
    .on(cacheFilledEvent('nodes', [makeNode('other')]))
    .on(cacheFilledEvent('pods', pods))
const tick = 'check period'
/** Advances past the 40 s quarantine of a missing node. */
const afterQuarantine = (pods = orphanedPods) =>
  start(pods)
    .after(tick, { at: NOW_MS + 20_000 })
    .after(tick, { at: NOW_MS + 40_000 })
const notFound = errorResponse(404, 'NotFound')

test('deletes the oldest terminated pods beyond the configured threshold', () => {
  const finished = ['a', 'b'].map((name) => makeRunningPod(name, { status: { phase: 'Succeeded' } }))
  const actor = startMachine(
    podGarbageCollectorControllerMachine,
    { ...controllerInput, terminatedThreshold: 1 },
    'pod-garbage-collector-controller/cp-1',
    {
      at: NOW_MS,
    },
  )
    .on(cacheFilledEvent('nodes', [makeNode('node-1')]))
    .on(cacheFilledEvent('pods', finished))
  expect(actor.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'delete', name: 'a' })
  expect(actor.on(okResponse()).state).toBe('idle')
})

describe('pods without a node', () => {
  test('are deleted after the quarantine, once a live read confirms that the node is deleted', () => {
    expect(start().state).toBe('idle')
    const suspected = afterQuarantine()
    expect(suspected.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'get', resource: 'nodes', name: 'node-1' })
    const deleting = suspected.on(notFound)
    expect(deleting.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'delete',
      name: 'done',
      options: { gracePeriodSeconds: 0 },
    })
    const failing = deleting.on(okResponse())
    expect(failing.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'patch',
      name: 'p',
      subresource: 'status',
      body: {
        metadata: { uid: 'uid-p' },
        status: {
          phase: 'Failed',
          conditions: [
            { type: 'DisruptionTarget', reason: 'DeletionByPodGC', message: 'PodGC: node no longer exists' },
          ],
        },
      },
    })
    const last = failing.on(okResponse())
    expect(last.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'delete', name: 'p' })
    expect(last.on(okResponse()).state).toBe('idle')
    expect(last.on(callLostEvent()).state).toBe('idle')
    expect(failing.on(callLostEvent()).state).toBe('idle')
    expect(failing.on(errorResponse(409, 'Conflict')).state).toBe('idle')
    expect(failing.after('request timeout').effectsOfType('closeChannel')).toHaveLength(1)
  })

  test('are kept if the node exists or cannot be read', () => {
    expect(afterQuarantine().on(okResponse(makeNode('node-1'))).state).toBe('idle')
    expect(afterQuarantine().on(callLostEvent()).state).toBe('idle')
    expect(afterQuarantine().after('request timeout').state).toBe('idle')
  })

  test('that were never scheduled are marked Failed without a condition', () => {
    const metadata = { deletionTimestamp: '2026-01-01T00:00:30Z' }
    const failing = start([makeRunningPod('p', { metadata, spec: { nodeName: undefined } })])
    expect(failing.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'patch',
      body: { status: { phase: 'Failed' } },
    })
    expect(podGcRegistration.descriptor.name).toBe('pod-garbage-collector')
  })
})

expectFullCoverage(podGarbageCollectorControllerMachine)
