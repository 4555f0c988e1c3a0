import { expect, test } from 'vitest'
import {
  getPodOrdinal,
  hasPodIdentityLabel,
  isOrdinalInRange,
  isStatefulSetMember,
} from '#machines/control-plane/kube-controller-manager/controllers/statefulset/identity'
import type { Pod } from '#protocol/objects'
import { makeStatefulPod, makeStatefulSet } from './fixtures.ts'

const makeNamedPod = (name: string) => ({ ...makeStatefulPod(0), metadata: { name } }) as Pod

test.each([
  ['db-0', 0, true],
  ['db-12', 12, true],
  ['db-2147483648', -1, true],
  ['db', -1, false],
  ['other-1', 1, false],
  ['db-x-1', 1, false],
])('pod %s has ordinal %i (member: %s)', (name, ordinal, expectedMember) => {
  expect([getPodOrdinal(makeNamedPod(name)), isStatefulSetMember(makeStatefulSet(), makeNamedPod(name))]).toEqual([
    ordinal,
    expectedMember,
  ])
})

test('the ordinal range starts at spec.ordinals.start', () => {
  const getOrdinalsInRange = (set: ReturnType<typeof makeStatefulSet>) =>
    [0, 1, 2, 3, 4, 5].filter((ordinal) => isOrdinalInRange(set, ordinal))
  expect(getOrdinalsInRange(makeStatefulSet())).toEqual([0, 1, 2])
  expect(getOrdinalsInRange(makeStatefulSet({ replicas: 2, ordinals: { start: 3 } }))).toEqual([3, 4])
})

test("a pod's identity requires the pod-name label", () => {
  expect([hasPodIdentityLabel(makeStatefulPod(1)), hasPodIdentityLabel(makeNamedPod('db-1'))]).toEqual([true, false])
})
