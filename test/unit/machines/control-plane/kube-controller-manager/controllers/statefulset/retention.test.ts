import { expect, test } from 'vitest'
import {
  computePvcOwnerReferences,
  hasUnexpectedController,
} from '#machines/control-plane/kube-controller-manager/controllers/statefulset/retention'
import type { OwnerReference } from '#protocol/objects'
import { makePvc, makeStatefulPod, makeStatefulSet } from './fixtures.ts'

type Policy = readonly [whenDeleted: string, whenScaled: string]
const setWith = ([whenDeleted, whenScaled]: Policy) =>
  makeStatefulSet({ replicas: 1, persistentVolumeClaimRetentionPolicy: { whenDeleted, whenScaled } })
const makeReplica = (ordinal: number) => ({ ordinal, object: makeStatefulPod(ordinal) })
const reference = (kind: string, name: string, uid: string, controller = true): OwnerReference => ({
  apiVersion: kind === 'StatefulSet' ? 'apps/v1' : 'v1',
  ...{ kind, name, uid, controller },
})
const SET = reference('StatefulSet', 'db', 'set')
const POD = (ordinal: number) => reference('Pod', `db-${ordinal}`, `uid-db-${ordinal}`)
const getOwnerKinds = (policy: Policy, ordinal: number, ownerReferences: readonly OwnerReference[] = []) =>
  computePvcOwnerReferences(setWith(policy), makeReplica(ordinal), makePvc(ordinal, { ownerReferences }))?.map(
    ({ kind }) => kind,
  )

test.each<[Policy, string[] | undefined, string[] | undefined]>([
  [['Retain', 'Retain'], undefined, undefined],
  [['Delete', 'Retain'], ['StatefulSet'], ['StatefulSet']],
  [['Retain', 'Delete'], undefined, ['Pod']],
  [['Delete', 'Delete'], ['StatefulSet'], ['Pod']],
])(
  'with policy %j, a PVC is owned by %j if its pod stays and by %j if it is scaled down',
  (policy, inRangeOwners, condemnedOwners) => {
    expect([getOwnerKinds(policy, 0), getOwnerKinds(policy, 1)]).toEqual([inRangeOwners, condemnedOwners])
  },
)

test('correct owner references are kept and incorrect ones are fixed', () => {
  expect(getOwnerKinds(['Delete', 'Retain'], 0, [SET])).toBeUndefined()
  expect(getOwnerKinds(['Delete', 'Retain'], 0, [{ ...SET, controller: false }])).toEqual(['StatefulSet'])
  expect(getOwnerKinds(['Retain', 'Retain'], 0, [SET, reference('Other', 'x', 'x', false)])).toEqual(['Other'])
  expect(getOwnerKinds(['Delete', 'Delete'], 0, [POD(0)])).toEqual(['StatefulSet'])
})

test('the retention policy is ignored for a PVC with another controller', () => {
  const other = reference('Other', 'x', 'x')
  expect(getOwnerKinds(['Delete', 'Delete'], 0, [other])).toBeUndefined()
  expect(getOwnerKinds(['Delete', 'Delete'], 0, [other, SET])).toEqual(['Other'])
  const isUnexpected = (...references: OwnerReference[]) =>
    hasUnexpectedController(setWith(['Delete', 'Delete']), makeStatefulPod(0), references)
  expect([
    isUnexpected(SET),
    isUnexpected({ ...SET, uid: 'old' }),
    isUnexpected({ ...POD(0), uid: 'old' }),
    isUnexpected(POD(0)),
  ]).toEqual([false, true, true, false])
})
