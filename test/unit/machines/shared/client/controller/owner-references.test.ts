import { describe, expect, test } from 'vitest'
import {
  affectsOwnership,
  getControllerOf,
  isControlledBy,
  newControllerRef,
  resolveControllerRef,
} from '#client/controller/owner-references'
import type { ApiObject } from '#protocol/objects'
import { makeCaches } from '#test/support/fixtures/controllers'

const replicaSet: ApiObject = {
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { name: 'web', namespace: 'default', uid: 'u' },
}
const pod: ApiObject = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: 'web-1',
    namespace: 'default',
    ownerReferences: [{ apiVersion: 'v1', kind: 'Other', name: 'x', uid: 'x' }, newControllerRef(replicaSet)],
  },
}

test('finds the controller among several owners', () => {
  expect(getControllerOf(pod)).toEqual({
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    name: 'web',
    uid: 'u',
    controller: true,
    blockOwnerDeletion: true,
  })
  expect(isControlledBy(pod, replicaSet)).toBe(true)
  expect(isControlledBy(pod, { ...replicaSet, metadata: { ...replicaSet.metadata, uid: 'another' } })).toBe(false)
})

test('resolves a controller by name, kind and UID', () => {
  const resolveAmong = (owner: ApiObject) =>
    resolveControllerRef(pod, makeCaches({ 'replicasets.apps': [owner] })['replicasets.apps'])
  expect(resolveAmong(replicaSet)).toBe(replicaSet)
  expect(resolveAmong({ ...replicaSet, kind: 'Job' })).toBeUndefined()
  expect(resolveAmong({ ...replicaSet, metadata: { ...replicaSet.metadata, uid: 'another' } })).toBeUndefined()
})

describe('affectsOwnership', () => {
  const configMap = (metadata: object = {}): ApiObject => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: 'a',
      uid: 'uid-a',
      resourceVersion: '1',
      ownerReferences: [newControllerRef(replicaSet)],
      ...metadata,
    },
  })
  const terminating = (finalizer: string) =>
    configMap({ deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: [finalizer] })
  test.each([
    ['ignores a data change', configMap(), configMap({ resourceVersion: '2' }), false],
    ['detects changed owners', configMap(), configMap({ ownerReferences: [] }), true],
    ['detects the start of deletion', configMap(), terminating('x'), true],
    ['detects changed finalizers during deletion', terminating('x'), terminating('orphan'), true],
    ['ignores changed finalizers before deletion', configMap(), configMap({ finalizers: ['x'] }), false],
    ['detects a changed UID', configMap(), configMap({ uid: 'other' }), true],
    ['detects creation', undefined, configMap(), true],
    ['detects removal', configMap(), undefined, true],
  ])('%s', (_, previous, current, expected) => {
    expect(affectsOwnership(previous, current)).toBe(expected)
  })
})
