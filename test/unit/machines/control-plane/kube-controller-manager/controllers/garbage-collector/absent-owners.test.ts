import { expect, test } from 'vitest'
import {
  getAbsentOwnerKeys,
  toAbsentOwnerKey,
} from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/absent-owners'

const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'a', uid: 'u' }
const item = { uid: 'x', resource: 'secrets', apiVersion: 'v1', kind: 'Secret', namespace: 'shop', name: 's' }

test('an absent owner has a cluster-scoped and a namespaced key, both including its UID', () => {
  expect(getAbsentOwnerKeys(owner, item)).toEqual([toAbsentOwnerKey(owner, undefined), toAbsentOwnerKey(owner, 'shop')])
  expect(toAbsentOwnerKey(owner, 'shop')).not.toBe(toAbsentOwnerKey({ ...owner, uid: 'v' }, 'shop'))
})
