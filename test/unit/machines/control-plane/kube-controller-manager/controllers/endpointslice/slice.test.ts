import { expect, test } from 'vitest'
import {
  hasServiceLabels,
  isPlaceholderEndpointSlice,
  isSliceOwnedBy,
  newEndpointSlice,
  serializeEndpointSliceDraft,
  toEndpointSliceDraft,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/slice'
import type { EndpointSlice } from '#protocol/objects'
import { makeService } from '#test/support/fixtures/controllers'

const web = makeService('web', {}, { labels: { team: 'a' } })

test('a new slice is owned by its Service, copies its labels and uses generateName', () => {
  const slice = newEndpointSlice(web, 'IPv4', [])
  expect(serializeEndpointSliceDraft(slice)).toEqual({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      generateName: 'web-',
      namespace: 'default',
      labels: {
        team: 'a',
        'kubernetes.io/service-name': 'web',
        'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
      },
      ownerReferences: [
        { apiVersion: 'v1', kind: 'Service', name: 'web', uid: 'uid-web', controller: true, blockOwnerDeletion: true },
      ],
    },
    addressType: 'IPv4',
    endpoints: null,
    ports: null,
  })
  expect(isSliceOwnedBy(slice, web)).toBe(true)
  expect(isSliceOwnedBy(slice, makeService('other'))).toBe(false)
})

test('label comparison ignores reserved labels', () => {
  const slice = newEndpointSlice(web, 'IPv4', [])
  expect(hasServiceLabels(slice, web)).toBe(true)
  expect(hasServiceLabels(slice, makeService('web', { clusterIP: 'None' }, { labels: { team: 'a' } }))).toBe(true)
  expect(hasServiceLabels(slice, makeService('web', {}, { labels: { team: 'b' } }))).toBe(false)
  expect(newEndpointSlice(makeService('web', { clusterIP: 'None' }), 'IPv4', []).metadata.labels).toHaveProperty([
    'service.kubernetes.io/headless',
  ])
})

test('an empty slice with the same labels is the placeholder', () => {
  const placeholder = newEndpointSlice(web, 'IPv4', [])
  const stored = serializeEndpointSliceDraft({
    ...placeholder,
    metadata: { ...placeholder.metadata, name: 'web-1' },
  }) as EndpointSlice
  expect(isPlaceholderEndpointSlice(toEndpointSliceDraft(stored), placeholder)).toBe(true)
  expect(isPlaceholderEndpointSlice({ ...toEndpointSliceDraft(stored), ports: [{ port: 80 }] }, placeholder)).toBe(
    false,
  )
})
