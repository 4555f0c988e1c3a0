import { expect, test } from 'vitest'
import {
  endpointSliceController,
  endpointSliceRegistration,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/index'
import {
  newEndpointSlice,
  serializeEndpointSliceDraft,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/slice'
import type { ApiObject, Node } from '#protocol/objects'
import { makeCaches, makeNode, makeRunningPod, makeService } from '#test/support/fixtures/controllers'

const view = makeCaches({ services: [makeService('web')], pods: [], nodes: [], 'endpointslices.discovery.k8s.io': [] })
const { mapToKeys } = endpointSliceController

test('a Service is enqueued by changes to itself, its pods and its slices, but not to nodes', () => {
  expect(mapToKeys('services', { key: 'default/web', previous: undefined, current: makeService('web') }, view)).toEqual(
    ['default/web'],
  )
  expect(mapToKeys('pods', { key: 'default/a', previous: makeRunningPod('a'), current: undefined }, view)).toEqual([
    'default/web',
  ])
  const slice = serializeEndpointSliceDraft(newEndpointSlice(makeService('web'), 'IPv4', [])) as ApiObject
  const delta = { key: 'default/s', previous: undefined, current: slice }
  expect(mapToKeys('endpointslices.discovery.k8s.io', delta, view)).toEqual([{ key: 'default/web', afterMs: 1_000 }])
  expect(mapToKeys('nodes', { key: 'node-1', previous: undefined, current: makeNode('node-1') }, view)).toEqual([])
  expect(endpointSliceRegistration.machines.map(({ id }) => id)).toEqual(['endpointslice-controller', 'service-slices'])
})

test('a node change enqueues the Services whose zones it overloads', () => {
  const makeZonedNode = (name: string, zone: string) =>
    makeNode(name, 'True', {
      metadata: { labels: { 'topology.kubernetes.io/zone': zone } },
      status: { allocatable: { cpu: '4' } },
    })
  const aware = makeService('web', {}, { annotations: { 'service.kubernetes.io/topology-mode': 'Auto' } })
  const makeHintedSlice = (...zones: string[]) =>
    serializeEndpointSliceDraft({
      ...newEndpointSlice(aware, 'IPv4', []),
      endpoints: zones.map((name) => ({ addresses: ['1.1.1.1'], hints: { forZones: [{ name }] } })),
    }) as ApiObject
  const enqueuedKeys = (nodes: readonly Node[], ...zones: string[]) =>
    mapToKeys(
      'nodes',
      { key: 'n', previous: undefined, current: makeZonedNode('n', 'zb') },
      makeCaches({
        services: [aware, makeService('x')],
        pods: [],
        nodes,
        'endpointslices.discovery.k8s.io': [makeHintedSlice(...zones)],
      }),
    )
  const even = [makeZonedNode('a', 'za'), makeZonedNode('n', 'zb')]
  expect(enqueuedKeys(even, 'za', 'za', 'za', 'zb')).toEqual(['default/web'])
  expect(enqueuedKeys(even, 'za', 'zb')).toEqual([])
  expect(enqueuedKeys(even)).toEqual([])
  expect(enqueuedKeys([makeZonedNode('a', 'za')], 'za')).toEqual(['default/web'])
  const delta = { key: 'n', previous: makeZonedNode('n', 'zb'), current: makeZonedNode('n', 'zb') }
  expect(mapToKeys('nodes', delta, view), 'neither readiness nor zone changed').toEqual([])
})

test('ignores slices managed by another controller', () => {
  const slice = {
    ...newEndpointSlice(makeService('web'), 'IPv4', []),
    metadata: { name: 's', labels: {} },
  } as unknown as ApiObject
  const delta = { key: 'default/s', previous: undefined, current: slice }
  expect(mapToKeys('endpointslices.discovery.k8s.io', delta, view)).toEqual([])
})
