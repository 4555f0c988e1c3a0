import { expect, test } from 'vitest'
import {
  buildDeleteOwnerRefsMergePatch,
  buildDeleteOwnerRefsStrategicPatch,
  buildRemoveFinalizerPatch,
  buildUnblockOwnersMergePatch,
  buildUnblockOwnersStrategicPatch,
} from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/patches'
import { makeObject } from '#test/support/fixtures/controllers'

test('removes owner references by UID', () => {
  expect(buildDeleteOwnerRefsStrategicPatch('u', ['a', 'b'])).toEqual({
    metadata: {
      uid: 'u',
      ownerReferences: [
        { $patch: 'delete', uid: 'a' },
        { $patch: 'delete', uid: 'b' },
      ],
    },
  })
})

test('unblocking patches only blocking references', () => {
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'a', uid: 'a' }
  expect(buildUnblockOwnersStrategicPatch('u', [{ ...owner, blockOwnerDeletion: true }, owner])).toEqual({
    metadata: { uid: 'u', ownerReferences: [{ ...owner, blockOwnerDeletion: false }] },
  })
})

test('merge patches contain all remaining references and the resourceVersion', () => {
  const [a, b] = ['a', 'b'].map((uid) => ({ apiVersion: 'v1', kind: 'ConfigMap', name: uid, uid }))
  const owned = makeObject('example.com/v1', 'Widget', 'w', {
    metadata: { ownerReferences: [a, b], resourceVersion: '7' },
  })
  const expectedPatch = (ownerReferences: unknown) => ({ metadata: { resourceVersion: '7', ownerReferences } })
  expect(buildDeleteOwnerRefsMergePatch(owned, ['a'])).toEqual(expectedPatch([b]))
  expect(buildDeleteOwnerRefsMergePatch(owned, ['a', 'b'])).toEqual(expectedPatch(null))
  expect(buildUnblockOwnersMergePatch(owned)).toEqual(
    expectedPatch([a, b].map((owner) => ({ ...owner, blockOwnerDeletion: false }))),
  )
})

test('removes one finalizer, conditional on the resourceVersion', () => {
  const withFinalizers = makeObject('v1', 'ConfigMap', 'a', {
    metadata: { finalizers: ['orphan', 'x'], resourceVersion: '7' },
  })
  expect(buildRemoveFinalizerPatch(withFinalizers, 'orphan')).toEqual({
    metadata: { resourceVersion: '7', finalizers: ['x'] },
  })
})
