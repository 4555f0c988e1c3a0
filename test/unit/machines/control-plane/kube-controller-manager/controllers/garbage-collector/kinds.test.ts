import { expect, test } from 'vitest'
import { resolveKind } from '#client/discovery'
import {
  isCustomResourceKind,
  listGarbageCollectedKinds,
} from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/kinds'
import { WIDGETS } from '#test/support/fixtures/controllers'

test('watches workload resources and Leases but not Events', () => {
  const resources = listGarbageCollectedKinds('1.32').map(({ resource }) => resource)
  expect(resources).toEqual(expect.arrayContaining(['pods', 'replicasets.apps', 'leases.coordination.k8s.io']))
  expect(resources).not.toContain('events')
  expect(new Set(resources).size).toBe(resources.length)
})

test('resolves a kind by group, regardless of version', () => {
  expect(resolveKind([], 'apps/v1beta1', 'ReplicaSet')).toMatchObject({
    resource: 'replicasets.apps',
    namespaced: true,
  })
  expect(resolveKind([], 'v1', 'Node')).toMatchObject({ resource: 'nodes', namespaced: false })
  expect(resolveKind([], 'v1', 'Nonsense')).toBeUndefined()
  expect(resolveKind([WIDGETS], 'example.com/v1', 'Widget')).toBe(WIDGETS)
})

test('distinguishes custom resources from built-in kinds', () => {
  expect(isCustomResourceKind([WIDGETS], { apiVersion: 'example.com/v2', kind: 'Widget' })).toBe(true)
  expect(isCustomResourceKind([WIDGETS], { apiVersion: 'v1', kind: 'Pod' })).toBe(false)
})
