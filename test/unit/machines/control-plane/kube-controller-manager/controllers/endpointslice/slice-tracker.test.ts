import { expect, test } from 'vitest'
import {
  EMPTY_SLICE_TRACKER,
  hasStaleEndpointSlices,
  trackEndpointSliceDeletion,
  trackEndpointSliceWrite,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/slice-tracker'
import type { EndpointSlice } from '#protocol/objects'
import { makeObject } from '#test/support/fixtures/controllers'

const slice = (generation: number, resourceVersion = '5') =>
  makeObject('discovery.k8s.io/v1', 'EndpointSlice', 's', {
    metadata: { generation, resourceVersion },
  }) as EndpointSlice

test('the cache is stale until it shows the written generation', () => {
  const tracker = trackEndpointSliceWrite(EMPTY_SLICE_TRACKER, slice(2))
  expect(hasStaleEndpointSlices(EMPTY_SLICE_TRACKER, [], '1')).toBe(false)
  expect(hasStaleEndpointSlices(tracker, [slice(1)], '4')).toBe(true)
  expect(hasStaleEndpointSlices(tracker, [slice(2)], '5')).toBe(false)
  expect(hasStaleEndpointSlices(tracker, [], '4')).toBe(true)
})

test('a slice that is missing from a newer cache does not make it stale', () => {
  expect(hasStaleEndpointSlices(trackEndpointSliceWrite(EMPTY_SLICE_TRACKER, slice(2)), [], '6')).toBe(false)
})

test('the cache is stale while it shows a deleted slice', () => {
  const tracker = trackEndpointSliceDeletion(EMPTY_SLICE_TRACKER, 'uid-s')
  expect(hasStaleEndpointSlices(tracker, [slice(2)], '9')).toBe(true)
  expect(hasStaleEndpointSlices(tracker, [], '9')).toBe(false)
})
