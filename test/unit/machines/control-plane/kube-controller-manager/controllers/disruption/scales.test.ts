import { describe, expect, test } from 'vitest'
import {
  getExpectedScale,
  getScaleSubresourceRef,
  parseScaleResponse,
} from '#machines/control-plane/kube-controller-manager/controllers/disruption/scales'
import { makeCaches, makeRunningPod } from '#test/support/fixtures/controllers'
import { makeOwnedPod, makeOwnerReference, makeWorkload } from '#test/support/fixtures/disruption'

const rs = makeOwnerReference('ReplicaSet', 'rs')
const view = makeCaches({
  'replicasets.apps': [
    makeWorkload('ReplicaSet', 'rs', 3),
    makeWorkload('ReplicaSet', 'of', 2, makeOwnerReference('Deployment', 'web')),
  ],
  'deployments.apps': [makeWorkload('Deployment', 'web', 7)],
  'statefulsets.apps': [makeWorkload('StatefulSet', 'db', 5)],
  replicationcontrollers: [makeWorkload('ReplicationController', 'rc', 4)],
})
const sum = (...pods: readonly ReturnType<typeof makeRunningPod>[]) => getExpectedScale(pods, view, {})

describe('the expected scale', () => {
  test('is the sum of the desired replicas of distinct owners', () => {
    expect(sum(makeOwnedPod('a', rs), makeOwnedPod('b', rs))).toEqual({ expected: 3, unmanaged: false })
    const [ownedReplicaSet, db] = [makeOwnerReference('ReplicaSet', 'of'), makeOwnerReference('StatefulSet', 'db')]
    const rc = makeOwnerReference('ReplicationController', 'rc', 'v1')
    expect(sum(makeOwnedPod('a', ownedReplicaSet), makeOwnedPod('b', db), makeOwnedPod('c', rc))).toEqual({
      expected: 16,
      unmanaged: false,
    })
  })
  test('excludes pods without a controller and flags them as unmanaged', () => {
    expect(sum(makeOwnedPod('a', rs), makeRunningPod('bare'))).toEqual({ expected: 3, unmanaged: true })
    expect(sum()).toEqual({ expected: 0, unmanaged: false })
  })
})

describe('an uncached owner', () => {
  const missingOwner = makeOwnerReference('ReplicaSet', 'gone')
  test('must be fetched, as must a ReplicaSet whose Deployment is not cached', () => {
    expect(sum(makeOwnedPod('a', missingOwner))).toEqual({
      scaleToFetch: { ...missingOwner, resource: 'replicasets.apps' },
    })
    expect(sum(makeOwnedPod('a', { ...rs, uid: 'another' }))).toMatchObject({ scaleToFetch: { uid: 'another' } })
    const orphan = makeCaches({
      'replicasets.apps': [makeWorkload('ReplicaSet', 'of', 2, makeOwnerReference('Deployment', 'away'))],
    })
    expect(getExpectedScale([makeOwnedPod('a', makeOwnerReference('ReplicaSet', 'of'))], orphan, {})).toMatchObject({
      scaleToFetch: { name: 'of' },
    })
    const foreign = makeOwnerReference('Deployment', 'web', 'example.com/v1')
    const foreignCaches = makeCaches({
      'replicasets.apps': [makeWorkload('ReplicaSet', 'of', 2, foreign)],
      'deployments.apps': [],
    })
    expect(
      getExpectedScale([makeOwnedPod('a', makeOwnerReference('ReplicaSet', 'of'))], foreignCaches, {}),
    ).toMatchObject({ scaleToFetch: { name: 'of' } })
  })
  test('uses the fetched scale, or fails if none was found', () => {
    const fetchedScales = { 'uid-gone': { uid: 'uid-gone', replicas: 6 } }
    expect(getExpectedScale([makeOwnedPod('a', missingOwner)], view, fetchedScales)).toEqual({
      expected: 6,
      unmanaged: false,
    })
    expect(getExpectedScale([makeOwnedPod('a', missingOwner)], view, { 'uid-gone': null })).toEqual({
      error: 'found no controllers for pod "a"',
    })
  })
  test('fails if its kind is unknown or has no scale subresource', () => {
    expect(sum(makeOwnedPod('a', makeOwnerReference('Job', 'j', 'batch/v1')))).toEqual({
      error: 'jobs.batch does not implement the scale subresource',
    })
    expect(sum(makeOwnedPod('a', makeOwnerReference('Node', 'n', 'v1')))).toEqual({
      error: 'nodes does not implement the scale subresource',
    })
    expect(sum(makeOwnedPod('a', makeOwnerReference('Fleet', 'f', 'example.com/v1')))).toEqual({
      error: 'no matches for kind "Fleet" in version "example.com/v1"',
    })
  })
  test('is fetched by name and accepted only if the UID matches', () => {
    expect(getScaleSubresourceRef({ ...missingOwner, resource: 'replicasets.apps' }, 'default')).toEqual({
      ...{ resource: 'replicasets.apps', namespace: 'default', name: 'gone', subresource: 'scale' },
    })
    expect(parseScaleResponse(missingOwner, makeWorkload('ReplicaSet', 'gone', 2))).toEqual({
      uid: 'uid-gone',
      replicas: 2,
    })
    expect([
      parseScaleResponse(missingOwner, makeWorkload('ReplicaSet', 'other', 2)),
      parseScaleResponse(missingOwner, undefined),
    ]).toEqual([null, null])
  })
})
