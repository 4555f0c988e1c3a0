import { expect, test } from 'vitest'
import { checkEphemeralClaimOwner, getPodClaims, podHasClaims } from '#api/storage/pod-claims'
import { makeRunningPod } from '#test/support/fixtures/controllers'
import { makeClaim } from '#test/unit/machines/control-plane/kube-controller-manager/controllers/volume-fixtures'

const [named, ephemeral, other] = [
  { name: 'a', persistentVolumeClaim: { claimName: 'x' } },
  { name: 'b', ephemeral: {} },
  { name: 'c', emptyDir: {} },
]

test('returns the referenced and ephemeral PVCs of a pod', () => {
  const web = makeRunningPod('web', { spec: { volumes: [named, ephemeral, other] } })
  expect(getPodClaims(web)).toEqual([
    { name: 'x', ephemeral: false },
    { name: 'web-b', ephemeral: true },
  ])
  expect([
    getPodClaims(makeRunningPod('web')),
    podHasClaims(web),
    podHasClaims(makeRunningPod('web', { spec: { volumes: [other] } })),
  ]).toEqual([[], true, false])
})
test('an ephemeral PVC must be owned by its pod', () => {
  const ownedClaim = makeClaim('web-b', {}, { ownerReferences: [{ uid: 'uid-web', controller: true }] })
  expect(checkEphemeralClaimOwner(makeRunningPod('web'), ownedClaim)).toBeUndefined()
  expect(checkEphemeralClaimOwner(makeRunningPod('web'), makeClaim('web-b'))).toBe(
    'PVC default/web-b was not created for pod default/web (pod is not owner)',
  )
})
