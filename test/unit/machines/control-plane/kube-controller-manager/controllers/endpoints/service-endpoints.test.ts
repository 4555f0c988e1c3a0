import { describe, expect, test } from 'vitest'
import { computeDesiredEndpoints } from '#machines/control-plane/kube-controller-manager/controllers/endpoints/desired-endpoints'
import { serviceEndpointsMachine } from '#machines/control-plane/kube-controller-manager/controllers/endpoints/service-endpoints'
import type { ApiResponse } from '#protocol/api'
import type { ApiObject, Endpoints } from '#protocol/objects'
import {
  makeCaches,
  makeRunningPod,
  makeService,
  objectInput,
  syncRequestedEvent,
} from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { features } from '#test/support/profile'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const web = makeService('web')
const cachesWith = (pods: readonly ApiObject[], endpoints: readonly ApiObject[] = [], services = [web]) =>
  makeCaches({ services, pods, endpoints })
const stored = (resourceVersion: string): Endpoints => {
  const desired = computeDesiredEndpoints(web, [makeRunningPod('a')], undefined, undefined, features) as Endpoints
  return { ...desired, metadata: { ...desired.metadata, uid: 'uid-web', resourceVersion } }
}
const start = () => startMachine(serviceEndpointsMachine, objectInput('default/web'))
const outcome = (outcomes: string) => [{ event: { type: 'sync.finished', outcome: outcomes } }]
const terminating: ApiResponse = {
  type: 'api.response',
  code: 403,
  status: {
    kind: 'Status',
    apiVersion: 'v1',
    status: 'Failure',
    code: 403,
    reason: 'Forbidden',
    message: 'no',
    details: { causes: [{ reason: 'NamespaceTerminating', message: '' }] },
  },
}

describe('the Endpoints of a Service', () => {
  test('are created, with a Warning Event on failure', () => {
    const creating = start().on(syncRequestedEvent(cachesWith([makeRunningPod('a')])))
    expect(creating.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'create', name: 'web' })
    expect(creating.on(okResponse(stored('5'))).effectsOfType('send')).toMatchObject(outcome('done'))
    expect(creating.on(terminating).effectsOfType('send')).toMatchObject(outcome('done'))
    expect(creating.on(errorResponse(403, 'Forbidden', 'no')).effectsOfType('send')).toMatchObject([
      { event: { reason: 'FailedToCreateEndpoint', message: 'Failed to create endpoint for service default/web: no' } },
      ...outcome('failed'),
    ])
    expect(creating.on(callLostEvent()).effectsOfType('send')).toMatchObject(outcome('failed'))
    expect(creating.after('request timeout').effectsOfType('closeChannel')).toHaveLength(1)
  })

  test('are updated, but not from a stale cache', () => {
    const updating = start().on(syncRequestedEvent(cachesWith([], [stored('5')])))
    expect(updating.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'update',
      body: { metadata: { resourceVersion: '5' } },
    })
    const updated = updating.on(okResponse(stored('6')))
    expect(updated.effectsOfType('send')).toMatchObject(outcome('done'))
    expect(updated.on(syncRequestedEvent(cachesWith([], [stored('5')]))).effectsOfType('send')).toMatchObject(
      outcome('failed'),
    )
    expect(
      updated.on(syncRequestedEvent(cachesWith([makeRunningPod('a')], [stored('6')]))).effectsOfType('send'),
    ).toMatchObject(outcome('done'))
    const afterNoOpUpdate = updating.on(okResponse(stored('5')))
    expect(afterNoOpUpdate.on(syncRequestedEvent(cachesWith([], [stored('5')]))).state).toBe('updating')
    expect(updating.on(errorResponse(409, 'Conflict', 'stale')).effectsOfType('send')).toMatchObject([
      { event: { reason: 'FailedToUpdateEndpoint', message: 'Failed to update endpoint default/web: stale' } },
      ...outcome('failed'),
    ])
    expect(updating.on(callLostEvent()).effectsOfType('send')).toMatchObject(outcome('failed'))
    expect(updating.after('request timeout').effectsOfType('closeChannel')).toHaveLength(1)
  })

  test('are not managed for an ExternalName Service, and are deleted with the Service', () => {
    expect(
      start()
        .on(syncRequestedEvent(cachesWith([], [], [makeService('web', { type: 'ExternalName' })])))
        .effectsOfType('send'),
    ).toMatchObject(outcome('done'))
    const deleting = start().on(syncRequestedEvent(cachesWith([], [], [])))
    expect(deleting.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'delete' })
    const gone = deleting.on(errorResponse(404, 'NotFound'))
    expect([gone.done, gone.effectsOfType('send')]).toMatchObject([true, outcome('gone')])
    expect(deleting.on(errorResponse(500, 'InternalError')).effectsOfType('send')).toMatchObject(outcome('failed'))
    expect(deleting.on(callLostEvent()).effectsOfType('send')).toMatchObject(outcome('failed'))
    expect(deleting.after('request timeout').effectsOfType('closeChannel')).toHaveLength(1)
  })
})

expectFullCoverage(serviceEndpointsMachine)
