import { expect, test } from 'vitest'
import { findReplicaSetsToCleanUp } from '#machines/control-plane/kube-controller-manager/controllers/deployment/history'
import { makeDeployment, makeReplicaSet } from './fixtures.ts'

const makeOldReplicaSet = (revision: number, metadata = {}, status = {}) =>
  makeReplicaSet(`img:${revision}`, 0, status, { revision, ...metadata })
const getDeletedRevisions = (limit: number | undefined, sets: ReturnType<typeof makeOldReplicaSet>[]) => {
  const owner = makeDeployment(limit === undefined ? {} : { revisionHistoryLimit: limit })
  return findReplicaSetsToCleanUp(owner, sets).map(
    ({ metadata }) => metadata.annotations?.['deployment.kubernetes.io/revision'],
  )
}

test('deletes the lowest revisions beyond the limit', () => {
  expect(getDeletedRevisions(1, [makeOldReplicaSet(3), makeOldReplicaSet(1), makeOldReplicaSet(2)])).toEqual(['1', '2'])
  expect(getDeletedRevisions(0, [makeOldReplicaSet(3)])).toEqual(['3'])
  expect(getDeletedRevisions(5, [makeOldReplicaSet(3), makeOldReplicaSet(1)])).toEqual([])
  expect(getDeletedRevisions(2_147_483_647, [makeOldReplicaSet(1)])).toEqual([])
})

test('keeps ReplicaSets that have replicas, have an unobserved generation or are being deleted', () => {
  expect(
    getDeletedRevisions(0, [
      makeReplicaSet('a', 1),
      makeOldReplicaSet(2, {}, { replicas: 1 }),
      makeOldReplicaSet(3, { generation: 2 }),
    ]),
  ).toEqual([])
  expect(getDeletedRevisions(0, [makeOldReplicaSet(1, { deletionTimestamp: '1970-01-01T00:00:00Z' })])).toEqual([])
})
