import { expect, test } from 'vitest'
import {
  createNamespaceRegistration,
  namespaceController,
} from '#machines/control-plane/kube-controller-manager/controllers/namespace/index'
import { makeCaches, makeObject, WIDGETS } from '#test/support/fixtures/controllers'

test('enqueues a namespace 5 s after it starts terminating, and again when it is removed', () => {
  const active = makeObject('v1', 'Namespace', 'team')
  const terminating = makeObject('v1', 'Namespace', 'team', { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } })
  const view = makeCaches({ namespaces: [] })
  const { mapToKeys } = namespaceController
  expect(mapToKeys('namespaces', { key: 'team', previous: undefined, current: active }, view)).toEqual([])
  expect(mapToKeys('namespaces', { key: 'team', previous: active, current: terminating }, view)).toEqual([
    { key: 'team', afterMs: 5_000 },
  ])
  expect(mapToKeys('namespaces', { key: 'team', previous: terminating, current: undefined }, view)).toEqual(['team'])
  expect(mapToKeys('namespaces', { key: 'team', previous: active, current: undefined }, view)).toEqual([])
  expect(createNamespaceRegistration('1.32', [WIDGETS]).machines.map(({ id }) => id)).toEqual([
    'namespace-controller',
    'namespace-deletion',
  ])
})
