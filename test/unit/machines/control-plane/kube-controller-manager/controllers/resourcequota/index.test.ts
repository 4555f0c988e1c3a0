import { expect, test } from 'vitest'
import { resourceQuotaController } from '#machines/control-plane/kube-controller-manager/controllers/resourcequota/index'
import type { ApiObject } from '#protocol/objects'
import {
  CREATION_TIMESTAMP,
  makeCaches,
  makeObject,
  makeRunningPod,
  makeService,
} from '#test/support/fixtures/controllers'

const quota = (hard: Record<string, string>, status: Record<string, unknown> = {}) =>
  makeObject('v1', 'ResourceQuota', 'q', { metadata: { namespace: 'default' }, spec: { hard }, status })
const view = makeCaches({ resourcequotas: [quota({ pods: '2', services: '1', 'requests.storage': '1Gi' })] })
const enqueuedKeys = (resource: string, previous: ApiObject | undefined, now: ApiObject | undefined) =>
  resourceQuotaController.mapToKeys(resource, { key: 'default/q', previous, current: now }, view)

test('enqueues a quota on creation, deletion and limit changes, but not on status changes', () => {
  const onePodQuota = quota({ pods: '1' })
  expect(enqueuedKeys('resourcequotas', undefined, onePodQuota)).toEqual(['default/q'])
  expect(enqueuedKeys('resourcequotas', onePodQuota, undefined)).toEqual(['default/q'])
  expect(enqueuedKeys('resourcequotas', onePodQuota, quota({ pods: '2' }))).toEqual(['default/q'])
  expect(enqueuedKeys('resourcequotas', onePodQuota, quota({ pods: '1' }, { used: { pods: '1' } }))).toEqual([])
})
test('a deleted object enqueues the quotas that limit it', () => {
  expect(enqueuedKeys('pods', makeRunningPod('a'), undefined)).toEqual(['default/q'])
  expect(
    enqueuedKeys('secrets', makeObject('v1', 'Secret', 's', { metadata: { namespace: 'default' } }), undefined),
  ).toEqual([])
  expect(enqueuedKeys('pods', makeRunningPod('a', { metadata: { namespace: 'other' } }), undefined)).toEqual([])
  expect(enqueuedKeys('pods', undefined, makeRunningPod('a'))).toEqual([])
})
test('a terminated pod, a Service type change and a claim resize enqueue the quota', () => {
  expect(enqueuedKeys('pods', makeRunningPod('a'), makeRunningPod('a', { status: { phase: 'Succeeded' } }))).toEqual([
    'default/q',
  ])
  expect(
    enqueuedKeys(
      'pods',
      makeRunningPod('a'),
      makeRunningPod('a', { metadata: { deletionTimestamp: CREATION_TIMESTAMP } }),
    ),
  ).toEqual([])
  expect(enqueuedKeys('services', makeService('s', { type: 'NodePort' }), makeService('s'))).toEqual(['default/q'])
  expect(enqueuedKeys('services', makeService('s'), makeService('s'))).toEqual([])
  const claim = (storage: string) =>
    makeObject('v1', 'PersistentVolumeClaim', 'c', {
      metadata: { namespace: 'default' },
      spec: { resources: { requests: { storage } } },
    })
  expect(enqueuedKeys('persistentvolumeclaims', claim('1Gi'), claim('2Gi'))).toEqual(['default/q'])
  expect(enqueuedKeys('persistentvolumeclaims', claim('1Gi'), claim('1Gi'))).toEqual([])
  expect(enqueuedKeys('configmaps', makeRunningPod('a'), makeRunningPod('a'))).toEqual([])
})
