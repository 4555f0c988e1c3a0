import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  buildOwnershipPatch,
  canAdopt,
  computeOwnershipChanges,
  isOwnershipPatchDone,
} from '#client/controller/ref-manager'
import type { ApiObject } from '#protocol/objects'

const owner: ApiObject = { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata: { name: 'web', uid: 'u' } }
const pod = (name: string, app: string, deleted = false): ApiObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name,
    uid: name,
    labels: { app },
    ...(deleted ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {}),
  },
})
const toPodMap = (...pods: ApiObject[]) => SortedMap.of(pods.map((item) => [item.metadata.name, item] as const))
const matches = ({ metadata }: ApiObject) => metadata.labels?.app === 'web'

describe('adoption and release', () => {
  test('adopts matching orphans that are not terminating and releases dependents that no longer match', () => {
    const changes = computeOwnershipChanges(
      owner,
      toPodMap(pod('a', 'web'), pod('b', 'debug')),
      toPodMap(pod('c', 'web'), pod('d', 'other'), pod('e', 'web', true)),
      matches,
    )
    expect(changes.map(({ action, object }) => [action, object.metadata.name])).toEqual([
      ['release', 'b'],
      ['adopt', 'c'],
    ])
    expect(computeOwnershipChanges(owner, undefined, undefined, matches)).toEqual([])
  })

  test('an owner that is being deleted neither adopts nor releases', () => {
    const terminating = { ...owner, metadata: { ...owner.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } }
    expect(
      computeOwnershipChanges(terminating, toPodMap(pod('b', 'debug')), toPodMap(pod('c', 'web')), matches),
    ).toEqual([])
    expect(canAdopt(owner, terminating)).toBe(false)
    expect(canAdopt(owner, owner)).toBe(true)
    expect(canAdopt(owner, { ...owner, metadata: { name: 'web', uid: 'another' } })).toBe(false)
  })

  test('patches include the UID of the target object', () => {
    expect(buildOwnershipPatch(owner, { action: 'adopt', object: pod('c', 'web') })).toMatchObject({
      metadata: { uid: 'c', ownerReferences: [{ uid: 'u', controller: true, blockOwnerDeletion: true }] },
    })
    expect(buildOwnershipPatch(owner, { action: 'release', object: pod('b', 'web') })).toEqual({
      metadata: { uid: 'b', ownerReferences: [{ $patch: 'delete', uid: 'u' }] },
    })
  })

  test.each([
    ['adopt', 200, true],
    ['adopt', 404, true],
    ['adopt', 422, false],
    ['release', 422, true],
    ['release', 500, false],
  ] as const)('%s with response code %i: done is %s', (action, code, settled) => {
    expect(isOwnershipPatchDone({ action, object: owner }, code)).toBe(settled)
  })
})
