import { expect, test } from 'vitest'
import {
  endpointsController,
  endpointsRegistration,
} from '#machines/control-plane/kube-controller-manager/controllers/endpoints/index'
import { makeCaches, makeObject, makeRunningPod, makeService } from '#test/support/fixtures/controllers'

const view = makeCaches({ services: [makeService('web')], pods: [], endpoints: [] })
const { mapToKeys } = endpointsController

test('a Service is enqueued when it or its pods change, or its Endpoints are deleted', () => {
  expect(mapToKeys('services', { key: 'default/web', previous: undefined, current: makeService('web') }, view)).toEqual(
    ['default/web'],
  )
  expect(mapToKeys('pods', { key: 'default/a', previous: undefined, current: makeRunningPod('a') }, view)).toEqual([
    'default/web',
  ])
  const existing = makeObject('v1', 'Endpoints', 'web', { metadata: { namespace: 'default' } })
  expect(mapToKeys('endpoints', { key: 'default/web', previous: existing, current: undefined }, view)).toEqual([
    'default/web',
  ])
  expect(mapToKeys('endpoints', { key: 'default/web', previous: undefined, current: existing }, view)).toEqual([])
  expect(endpointsRegistration.machines.map(({ id }) => id)).toEqual(['endpoints-controller', 'service-endpoints'])
})

test('enqueues all Endpoints at startup except leader election records', () => {
  const leader = { 'control-plane.alpha.kubernetes.io/leader': '{}' }
  const existing = [
    makeObject('v1', 'Endpoints', 'web', { metadata: { namespace: 'default' } }),
    makeObject('v1', 'Endpoints', 'old-scheduler', { metadata: { namespace: 'kube-system', annotations: leader } }),
  ]
  expect(endpointsController.initialKeys?.(makeCaches({ endpoints: existing }))).toEqual(['default/web'])
})
