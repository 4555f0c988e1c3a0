import { expect, test } from 'vitest'
import { isClaimUsedByPod } from '#machines/control-plane/kube-controller-manager/controllers/persistentvolumeclaim-protection/usage'
import { makeRunningPod } from '#test/support/fixtures/controllers'
import { makeClaim, makePodWithClaim } from '../volume-fixtures.ts'

const owned = makeClaim('p-v', {}, { ownerReferences: [{ uid: 'uid-p', controller: true }] })
const podWithEphemeralVolume = (metadata: object = {}) =>
  makeRunningPod('p', { metadata: { ...metadata }, spec: { volumes: [{ name: 'v', ephemeral: {} }] } })

test.each([
  ['a scheduled pod uses the claim that it references', makeClaim('a'), makePodWithClaim('p', 'a'), true],
  ['an unscheduled pod does not use its claim', makeClaim('a'), makePodWithClaim('p', 'a', { nodeName: '' }), false],
  ['a pod does not use an unreferenced claim', makeClaim('a'), makePodWithClaim('p', 'b'), false],
  ['a pod uses its ephemeral claim', owned, podWithEphemeralVolume(), true],
  [
    'a shut-down pod does not use its ephemeral claim',
    owned,
    podWithEphemeralVolume({ deletionTimestamp: 'now', deletionGracePeriodSeconds: 0 }),
    false,
  ],
  ['a pod does not use an ephemeral claim that it does not own', makeClaim('p-v'), podWithEphemeralVolume(), false],
])('%s', (_, pvc, consumer, expected) => {
  expect(isClaimUsedByPod(pvc, consumer)).toBe(expected)
})
