import { describe, expect, test } from 'vitest'
import {
  endpointSliceMirroringController,
  mirroredEndpointsMachine,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice-mirroring/index'
import { planMirroredSlices } from '#machines/control-plane/kube-controller-manager/controllers/endpointslice-mirroring/reconciler'
import type { ApiObject, Endpoints } from '#protocol/objects'
import {
  makeCaches,
  makeObject,
  makeService,
  objectInput,
  syncRequestedEvent,
} from '#test/support/fixtures/controllers'
import { startMachine } from '#test/support/machine-harness'
import { okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const endpoints = (metadata: Record<string, unknown> = {}, ip = '198.51.100.1') =>
  makeObject('v1', 'Endpoints', 'ext', {
    metadata: { namespace: 'default', ...metadata },
    subsets: [{ addresses: [{ ip }], ports: [{ port: 80 }] }],
  } as never) as Endpoints
const { selector: _, ...specWithoutSelector } = makeService('ext').spec
const selectorless = { ...makeService('ext'), spec: specWithoutSelector } as ApiObject
const planned = planMirroredSlices(endpoints(), []).created[0]
const slice = { ...planned, metadata: { ...planned?.metadata, name: 'ext-abcde' } } as ApiObject
const syncWith = (objects: Readonly<Record<string, readonly ApiObject[]>>) =>
  startMachine(mirroredEndpointsMachine, objectInput('default/ext')).on(
    syncRequestedEvent(makeCaches({ endpoints: [], services: [], 'endpointslices.discovery.k8s.io': [], ...objects })),
  )
const SLICES = { 'endpointslices.discovery.k8s.io': [slice] }
const verb = (actor: ReturnType<typeof syncWith>) =>
  (actor.effectsOfType('call')[0]?.event as { verb?: string } | undefined)?.verb

describe('Endpoints of a Service without a selector', () => {
  test('are mirrored', () => {
    const actor = syncWith({ endpoints: [endpoints()], services: [selectorless] })
    expect(actor.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'create',
      body: { metadata: { generateName: 'ext-' } },
    })
    expect(actor.on(okResponse()).effectsOfType('send')).toMatchObject([{ event: { outcome: 'done' } }])
    expect(verb(syncWith({ endpoints: [endpoints({}, '198.51.100.2')], services: [selectorless], ...SLICES }))).toBe(
      'update',
    )
    expect(verb(syncWith({ endpoints: [endpoints()], services: [selectorless], ...SLICES }))).toBe(undefined)
  })
  test('get no new slice while terminating', () => {
    expect(
      verb(
        syncWith({ endpoints: [endpoints({ deletionTimestamp: '2026-01-01T00:00:00Z' })], services: [selectorless] }),
      ),
    ).toBe(undefined)
  })
  test('get a Warning Event for addresses that cannot be mirrored', () => {
    const invalid = endpoints({}, 'nonsense')
    expect(syncWith({ endpoints: [invalid], services: [selectorless] }).effectsOfType('send')[0]).toMatchObject({
      event: { reason: 'InvalidIPAddress', message: 'Skipped 1 invalid IP addresses when mirroring to EndpointSlices' },
    })
    const addresses = Array.from({ length: 1_001 }, (_, i) => ({ ip: `10.0.${i >> 8}.${i & 255}` }))
    const many = { ...endpoints(), subsets: [{ addresses, ports: [{ port: 80 }] }] }
    expect(syncWith({ endpoints: [many], services: [selectorless] }).effectsOfType('send')[0]).toMatchObject({
      event: {
        reason: 'TooManyAddressesToMirror',
        message:
          'A max of 1000 addresses can be mirrored to EndpointSlices per Endpoints subset. 1 addresses were skipped',
      },
    })
  })
})

test.each([
  ['no Endpoints', {}],
  ['no Service', { endpoints: [endpoints()] }],
  ['a Service with a selector', { endpoints: [endpoints()], services: [makeService('ext')] }],
  [
    'the skip-mirror label',
    {
      endpoints: [endpoints({ labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } })],
      services: [selectorless],
    },
  ],
  [
    'the leader election annotation',
    {
      endpoints: [endpoints({ annotations: { 'control-plane.alpha.kubernetes.io/leader': '{}' } })],
      services: [selectorless],
    },
  ],
])('deletes the mirrored slice given %s', (_name, objects) => {
  const actor = syncWith({ ...objects, ...SLICES })
  expect(verb(actor)).toBe('delete')
  expect(actor.on(okResponse()).done).toBe(true)
})

test('enqueues only changes that affect mirroring', () => {
  const enqueuedKeys = (
    resource: string,
    previous: ApiObject | undefined,
    now: ApiObject | undefined,
    services = [selectorless],
  ) =>
    endpointSliceMirroringController.mapToKeys(
      resource,
      { key: 'default/ext', previous, current: now },
      makeCaches({ services }),
    )
  expect(enqueuedKeys('endpoints', undefined, endpoints())).toEqual(['default/ext'])
  expect(enqueuedKeys('endpoints', undefined, endpoints(), [makeService('ext')])).toEqual([])
  expect(enqueuedKeys('services', undefined, selectorless)).toEqual(['default/ext'])
  expect(enqueuedKeys('services', undefined, makeService('ext'))).toEqual([])
  expect(enqueuedKeys('services', makeService('ext'), selectorless)).toEqual(['default/ext'])
  expect(enqueuedKeys('services', selectorless, selectorless)).toEqual([])
  expect(enqueuedKeys('endpointslices.discovery.k8s.io', slice, undefined)).toEqual(['default/ext'])
  const other = { ...slice, metadata: { ...slice.metadata, labels: {} } }
  expect(enqueuedKeys('endpointslices.discovery.k8s.io', other, undefined)).toEqual([])
})
