import { describe, expect, test } from 'vitest'
import { serviceSlicesMachine } from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/service-slices'
import {
  newEndpointSlice,
  serializeEndpointSliceDraft,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/slice'
import type { ApiResponse } from '#protocol/api'
import type { ApiObject, EndpointSlice, Service } from '#protocol/objects'
import {
  makeCaches,
  makeNode,
  makeRunningPod,
  makeService,
  objectInput,
  syncRequestedEvent,
} from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const SLICES = 'endpointslices.discovery.k8s.io'
const web = makeService('web')
const stored = (name: string, owner: Service = web, generation = 1): EndpointSlice => {
  const slice = newEndpointSlice(owner, 'IPv4', [{ name: '', port: 8080, protocol: 'TCP' }])
  const metadata = { ...slice.metadata, name, uid: `uid-${name}`, generation, resourceVersion: '12' }
  return serializeEndpointSliceDraft({ ...slice, metadata }) as EndpointSlice
}
const cachesWith = (
  slices: readonly ApiObject[] = [],
  pods: readonly ApiObject[] = [makeRunningPod('a')],
  services = [web],
) => makeCaches({ services, pods, nodes: [makeNode('node-1')], [SLICES]: slices })
const start = () => startMachine(serviceSlicesMachine, objectInput('default/web'))
const outcome = (outcomes: string) => [{ event: { type: 'sync.finished', outcome: outcomes } }]
const terminating: ApiResponse = {
  ...errorResponse(403, 'Forbidden'),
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

describe('the slices of a Service', () => {
  test('are created with the trigger time annotation', () => {
    const creating = start().on(syncRequestedEvent(cachesWith()))
    expect(creating.state).toBe('writing.creating')
    expect(creating.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'create',
      namespace: 'default',
      body: {
        metadata: { annotations: { 'endpoints.kubernetes.io/last-change-trigger-time': '2026-01-01T00:00:00Z' } },
        endpoints: [{ addresses: ['10.244.0.2'] }],
      },
    })
    const created = creating.on(okResponse(stored('web-1')))
    expect([created.state, created.effectsOfType('send')]).toMatchObject(['idle', outcome('done')])
    const withStaleCache = created.on(syncRequestedEvent(cachesWith()))
    expect(withStaleCache.effectsOfType('send')).toMatchObject(outcome('failed'))
    expect(withStaleCache.on(syncRequestedEvent(cachesWith([stored('web-1')], []))).state).toBe('writing.updating')
  })

  test('cause a Warning Event when topology hints cannot be assigned', () => {
    const aware = makeService('web', {}, { annotations: { 'service.kubernetes.io/topology-mode': 'Auto' } })
    const sent = start()
      .on(syncRequestedEvent(cachesWith([], [makeRunningPod('a')], [aware])))
      .effectsOfType('send')
    expect(sent).toMatchObject([{ event: { kind: 'Warning', reason: 'TopologyAwareHintsDisabled' } }])
  })

  test('are updated before any are deleted', () => {
    const foreign = stored('web-0', makeService('web', {}, { uid: 'old' }))
    const updating = start().on(syncRequestedEvent(cachesWith([stored('web-1'), foreign])))
    expect(updating.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'update', name: 'web-1' })
    const deleting = updating.on(okResponse(stored('web-1', web, 2)))
    expect(deleting.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'delete', name: 'web-0' })
    expect(deleting.on(errorResponse(404, 'NotFound')).effectsOfType('send')).toMatchObject(outcome('done'))
    expect(deleting.on(errorResponse(500, 'InternalError', 'broken')).effectsOfType('send')).toMatchObject([
      {
        event: {
          reason: 'FailedToUpdateEndpointSlices',
          message:
            'Error updating Endpoint Slices for Service default/web: failed to delete web-0 EndpointSlice for Service default/web: broken',
        },
      },
      ...outcome('failed'),
    ])
    expect(updating.on(errorResponse(409, 'Conflict', 'stale')).effectsOfType('send')).toMatchObject([
      { event: { kind: 'Warning' } },
      ...outcome('failed'),
    ])
  })

  test('are not changed if the Service has no selector or is deleted', () => {
    expect(
      start()
        .on(syncRequestedEvent(cachesWith([], [], [makeService('web', { selector: undefined })])))
        .effectsOfType('send'),
    ).toMatchObject(outcome('done'))
    const gone = start().on(syncRequestedEvent(cachesWith([], [], [])))
    expect([gone.done, gone.effectsOfType('send')]).toMatchObject([true, outcome('gone')])
  })

  test('are written before the sync fails for a pod on an unknown node', () => {
    const creating = start().on(
      syncRequestedEvent(cachesWith([], [makeRunningPod('a', { spec: { nodeName: 'lost' } })])),
    )
    expect(creating.on(okResponse(stored('web-1'))).effectsOfType('send')).toMatchObject([
      { event: { reason: 'FailedToUpdateEndpointSlices' } },
      ...outcome('failed'),
    ])
  })

  test('are not created in a namespace that is being deleted', () => {
    const creating = start().on(syncRequestedEvent(cachesWith()))
    expect(creating.on(terminating).effectsOfType('send')).toMatchObject(outcome('done'))
    expect(creating.on(errorResponse(403, 'Forbidden', 'no')).effectsOfType('send')).toMatchObject([
      { event: { message: expect.stringContaining('failed to create EndpointSlice for Service default/web: no') } },
      ...outcome('failed'),
    ])
    expect(creating.on(callLostEvent()).effectsOfType('send')).toMatchObject(outcome('failed'))
    const timedOut = creating.after('request timeout')
    expect([timedOut.state, timedOut.effectsOfType('closeChannel')]).toMatchObject(['idle', [{}]])
  })
})

expectFullCoverage(serviceSlicesMachine)
