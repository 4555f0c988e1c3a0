import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { createInformerCache, replaceCacheContents } from '#client/cache/store'
import { findAdopterKeys, getOwnerKeys } from '#client/controller/owner-keys'
import { newControllerRef } from '#client/controller/owner-references'
import type { ApiObject } from '#protocol/objects'

const buildSet = (name: string, uid = name): ApiObject => ({
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { name, namespace: 'default', uid },
})
const [a, b] = [buildSet('a'), buildSet('b')]
const { cache: owners } = replaceCacheContents(createInformerCache('replicasets.apps', []), {
  objects: SortedMap.of<ApiObject>().set('default/a', a).set('default/b', b),
  view: 'replicasets@1',
  resourceVersion: '1',
})
const pod = (metadata: object = {}): ApiObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p', namespace: 'default', uid: 'p', labels: { app: 'a' }, ...metadata },
})
const ownedBy = (owner: ApiObject) => pod({ ownerReferences: [newControllerRef(owner)] })

test.each([
  ['is created', undefined, ownedBy(a), ['default/a'], []],
  ['is updated', ownedBy(a), ownedBy(a), ['default/a'], []],
  ['is deleted', ownedBy(a), undefined, ['default/a'], []],
  ['changes its owner', ownedBy(a), ownedBy(b), ['default/a', 'default/b'], []],
  ['belongs to an earlier owner of the same name', ownedBy(buildSet('a', 'old')), undefined, [], []],
  ['names another kind', undefined, ownedBy({ ...a, kind: 'Job' }), [], []],
  ['has lost its owner', undefined, ownedBy(buildSet('c')), [], []],
  ['is a new orphan', undefined, pod(), [], ['default/a']],
  ['is released', ownedBy(b), pod(), ['default/b'], ['default/a']],
  ['is relabelled', pod({ labels: undefined }), pod(), [], ['default/a']],
  ['replaces an orphan', pod({ uid: 'old' }), pod(), [], ['default/a']],
  ['stays an orphan', pod(), pod(), [], []],
  ['is a terminating orphan', undefined, pod({ deletionTimestamp: '2026-01-01T00:00:00Z' }), [], []],
  ['is in another namespace', undefined, pod({ namespace: 'other' }), [], []],
])('the owners and adopters of a pod that %s', (_, previous, current, ownerKeys, adopterKeys) => {
  const delta = { key: 'default/p', previous, current }
  expect(getOwnerKeys(delta, owners)).toEqual(ownerKeys)
  expect(findAdopterKeys(delta, owners, ({ metadata }) => ({ matchLabels: { app: metadata.name } }))).toEqual(
    adopterKeys,
  )
})
