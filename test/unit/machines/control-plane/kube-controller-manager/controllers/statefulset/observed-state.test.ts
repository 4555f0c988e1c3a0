import { expect, test } from 'vitest'
import {
  applyStatefulSetPodOwnershipChange,
  getCachedStatefulSet,
  getStatefulSetPods,
  planAdoptionsAndReleases,
} from '#machines/control-plane/kube-controller-manager/controllers/statefulset/observed-state'
import type { Pod } from '#protocol/objects'
import { FIRST_REVISION, makeStatefulPod, makeStatefulSet, makeStatefulSetCaches } from './fixtures.ts'

const set = makeStatefulSet()
const orphan = makeStatefulPod(2, { owner: undefined })
const foreign = { ...makeStatefulPod(0), metadata: { ...makeStatefulPod(0).metadata, name: 'other-0' } } as Pod
const getNames = (pods: readonly Pod[]) => pods.map(({ metadata }) => metadata.name)

test("a StatefulSet's pods are the owned pods with a member name, sorted by ordinal", () => {
  const view = makeStatefulSetCaches([set], [makeStatefulPod(10), makeStatefulPod(9), orphan, foreign])
  expect(getCachedStatefulSet('default/db', view)).toBe(set)
  expect(getNames(getStatefulSetPods(set, view))).toEqual(['db-9', 'db-10'])
})

test('revisions are adopted before pods, and non-member pods are released', () => {
  const orphanedRevision = { ...FIRST_REVISION, metadata: { ...FIRST_REVISION.metadata, ownerReferences: [] } }
  const view = makeStatefulSetCaches([set], [makeStatefulPod(0), orphan, foreign])
  const claims = planAdoptionsAndReleases(set, [orphanedRevision, FIRST_REVISION], view)
  expect(claims.map(({ action, object }) => `${action} ${object.metadata.name}`)).toEqual([
    `adopt ${FIRST_REVISION.metadata.name}`,
    'release other-0',
    'adopt db-2',
  ])
  expect(
    planAdoptionsAndReleases(makeStatefulSet({}, {}, { deletionTimestamp: 'now' }), [orphanedRevision], view),
  ).toEqual([])
})

test('adopted pods join the pod list and released pods leave it', () => {
  const pods = [makeStatefulPod(0), makeStatefulPod(3)]
  expect(getNames(applyStatefulSetPodOwnershipChange(pods, { action: 'adopt', object: orphan }, true))).toEqual([
    'db-0',
    'db-2',
    'db-3',
  ])
  expect(getNames(applyStatefulSetPodOwnershipChange(pods, { action: 'adopt', object: orphan }, false))).toEqual([
    'db-0',
    'db-3',
  ])
  expect(
    getNames(applyStatefulSetPodOwnershipChange(pods, { action: 'release', object: makeStatefulPod(3) }, true)),
  ).toEqual(['db-0'])
  expect(applyStatefulSetPodOwnershipChange(pods, { action: 'adopt', object: FIRST_REVISION }, true)).toBe(pods)
})
