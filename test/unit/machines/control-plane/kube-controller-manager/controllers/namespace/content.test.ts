import { expect, test } from 'vitest'
import type { DiscoveredResource } from '#client/discovery'
import {
  computeDeletionRequeueMs,
  EMPTY_NAMESPACE_DELETION_PASS,
  estimateGracefulTerminationSeconds,
  listNamespacedKinds,
  recordRemainingNamespaceContent,
  withNamespaceDeletionFailure,
} from '#machines/control-plane/kube-controller-manager/controllers/namespace/content'
import type { Namespace } from '#protocol/objects'
import { makeObject, makeRunningPod, NOW_MS, WIDGETS } from '#test/support/fixtures/controllers'

const terminating = makeObject('v1', 'Namespace', 'team', { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } })

const resources = listNamespacedKinds('1.32').map(({ resource }) => resource)
const kind = (resource: string): DiscoveredResource =>
  listNamespacedKinds('1.32')[resources.indexOf(resource)] as DiscoveredResource

test('lists each deletable namespaced kind once', () => {
  expect(resources).toContain('pods')
  expect(resources).toContain('deployments.apps')
  expect(resources).not.toContain('nodes')
  expect(new Set(resources).size).toBe(resources.length)
})

test('the estimate is the longest grace period until that has elapsed', () => {
  const slow = makeRunningPod('a', { spec: { terminationGracePeriodSeconds: 30 } })
  const failedPod = makeRunningPod('b', { spec: { terminationGracePeriodSeconds: 90 }, status: { phase: 'Failed' } })
  expect(estimateGracefulTerminationSeconds([slow, failedPod], terminating as Namespace, NOW_MS + 5_000)).toBe(30)
  expect(estimateGracefulTerminationSeconds([slow, failedPod], terminating as Namespace, NOW_MS + 30_000)).toBe(0)
})

test('estimates the grace period for pods and 15 s for objects with finalizers', () => {
  const stopping = recordRemainingNamespaceContent(
    EMPTY_NAMESPACE_DELETION_PASS,
    'team',
    kind('pods'),
    [makeRunningPod('a'), makeRunningPod('b')],
    30,
  )
  expect([stopping.remaining, computeDeletionRequeueMs(stopping)]).toEqual([{ 'pods.': 2 }, 16_000])
  const withFinalizer = makeObject('v1', 'ConfigMap', 'c', { metadata: { finalizers: ['x'] } })
  const both = recordRemainingNamespaceContent(stopping, 'team', kind('leases.coordination.k8s.io'), [withFinalizer], 0)
  expect(both.finalizers).toEqual({ x: 1 })
  expect(
    computeDeletionRequeueMs(
      recordRemainingNamespaceContent(EMPTY_NAMESPACE_DELETION_PASS, 'team', kind('configmaps'), [withFinalizer], 0),
    ),
  ).toBe(8_000)
  expect(recordRemainingNamespaceContent(EMPTY_NAMESPACE_DELETION_PASS, 'team', kind('configmaps'), [], 0)).toBe(
    EMPTY_NAMESPACE_DELETION_PASS,
  )
})

test('content that remains without a grace period or finalizer is a failure', () => {
  const { failures, remaining } = recordRemainingNamespaceContent(
    EMPTY_NAMESPACE_DELETION_PASS,
    'team',
    kind('replicasets.apps'),
    [makeObject('apps/v1', 'ReplicaSet', 'r')],
    0,
  )
  expect(failures).toEqual(['unexpected items still remain in namespace: team for gvr: apps/v1, Resource=replicasets'])
  expect(remaining).toEqual({ 'replicasets.apps': 1 })
  expect(withNamespaceDeletionFailure(EMPTY_NAMESPACE_DELETION_PASS, 'no').failures).toEqual(['no'])
  const customPass = recordRemainingNamespaceContent(
    EMPTY_NAMESPACE_DELETION_PASS,
    'team',
    WIDGETS,
    [makeObject('example.com/v1', 'Widget', 'w')],
    0,
  )
  expect(customPass.failures[0]).toContain('gvr: example.com/v1, Resource=widgets')
})
