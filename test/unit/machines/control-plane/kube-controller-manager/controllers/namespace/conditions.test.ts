import { expect, test } from 'vitest'
import { computeNamespaceConditions } from '#machines/control-plane/kube-controller-manager/controllers/namespace/conditions'
import { NOW_MS } from '#test/support/fixtures/controllers'

const EMPTY_OUTCOME = { remaining: {}, finalizers: {}, failures: [] }

test('a clean pass sets five False conditions, and does not rewrite them', () => {
  const first = computeNamespaceConditions(undefined, EMPTY_OUTCOME, NOW_MS)
  expect(first?.map(({ type, status, reason }) => [type, status, reason])).toEqual([
    ['NamespaceDeletionDiscoveryFailure', 'False', 'ResourcesDiscovered'],
    ['NamespaceDeletionGroupVersionParsingFailure', 'False', 'ParsedGroupVersions'],
    ['NamespaceDeletionContentFailure', 'False', 'ContentDeleted'],
    ['NamespaceContentRemaining', 'False', 'ContentRemoved'],
    ['NamespaceFinalizersRemaining', 'False', 'ContentHasNoFinalizers'],
  ])
  expect(computeNamespaceConditions(first, EMPTY_OUTCOME, NOW_MS + 5_000)).toBeUndefined()
})

test('lists remaining content, and changes lastTransitionTime only with the status', () => {
  const finalizerCounts = { 'example.com/b': 1, 'example.com/a': 2 }
  const remains = {
    ...EMPTY_OUTCOME,
    remaining: { 'pods.': 2, 'deployments.apps': 1 },
    finalizers: finalizerCounts,
  }
  const first = computeNamespaceConditions([], remains, NOW_MS)
  expect(first?.slice(3).map(({ message }) => message)).toEqual([
    'Some resources are remaining: deployments.apps has 1 resource instances, pods. has 2 resource instances',
    'Some content in the namespace has finalizers remaining: example.com/a in 2 resource instances, example.com/b in 1 resource instances',
  ])
  const fewer = computeNamespaceConditions(first, { ...remains, remaining: { 'pods.': 1 } }, NOW_MS + 5_000)
  expect(fewer?.[3]?.lastTransitionTime).toBe('2026-01-01T00:00:00Z')
  const none = computeNamespaceConditions(fewer, EMPTY_OUTCOME, NOW_MS + 5_000)
  expect(none?.[3]?.lastTransitionTime).toBe('2026-01-01T00:00:05Z')
})

test('reports deletion failures and their count', () => {
  const conditions = computeNamespaceConditions([], { ...EMPTY_OUTCOME, failures: ['b', 'a'] }, NOW_MS)
  expect(conditions?.[2]).toMatchObject({
    status: 'True',
    reason: 'ContentDeletionFailed',
    message: 'Failed to delete all resource types, 2 remaining: a, b',
  })
})

test('reports a discovery failure', () => {
  const conditions = computeNamespaceConditions([], { ...EMPTY_OUTCOME, discoveryError: 'no' }, NOW_MS)
  expect(conditions?.[0]).toMatchObject({ status: 'True', reason: 'DiscoveryFailed', message: 'no' })
})
