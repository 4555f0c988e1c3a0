import { expect, test } from 'vitest'
import {
  evaluateVolumeBinding,
  needsLivePvcCheck,
  unbindVolume,
} from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/evaluate-volume'
import { claimRefTo, makeClaim, makeVolume } from '../volume-fixtures.ts'

const [a, other] = [makeClaim('a'), makeClaim('a', {}, { uid: 'another' })]
const provisioned = { annotations: { 'pv.kubernetes.io/provisioned-by': 'x' } }
const boundElsewhere = makeClaim('a', { volumeName: 'w' })

test.each([
  ['unclaimed', makeVolume('v'), undefined],
  ['unclaimed', makeVolume('v', { claimRef: { namespace: 'default', name: 'a' } }), a],
  ['released', makeVolume('v', claimRefTo(a)), undefined],
  ['released', makeVolume('v', claimRefTo(a)), other],
  ['awaiting-claim', makeVolume('v', claimRefTo(a)), a],
  ['mismatched', makeVolume('v', { ...claimRefTo(a), volumeMode: 'Block' }), a],
  ['bound', makeVolume('v', claimRefTo(a)), makeClaim('a', { volumeName: 'v' })],
  ['misbound', makeVolume('v', claimRefTo(a)), boundElsewhere],
  [
    'released',
    makeVolume('v', { ...claimRefTo(a), persistentVolumeReclaimPolicy: 'Delete' }, 'Bound', provisioned),
    boundElsewhere,
  ],
])('%s', (expected, v, pvc) => {
  expect(evaluateVolumeBinding(v, pvc)).toBe(expected)
})

test('a missing or replaced claim needs a live check before the volume is released', () => {
  const boundVolume = makeVolume('v', claimRefTo(a), 'Bound')
  expect(
    [makeVolume('v'), boundVolume, makeVolume('v', claimRefTo(a), 'Released')].map((v) =>
      needsLivePvcCheck(v, undefined),
    ),
  ).toEqual([false, true, false])
  expect([needsLivePvcCheck(boundVolume, a), needsLivePvcCheck(boundVolume, other)]).toEqual([false, true])
})
test('unbinding removes a claimRef set by the controller but keeps one set by the user', () => {
  const boundByController = { annotations: { 'pv.kubernetes.io/bound-by-controller': 'yes' } }
  expect(unbindVolume(makeVolume('v', claimRefTo(a), 'Bound', boundByController)).spec.claimRef).toBeUndefined()
  expect(unbindVolume(makeVolume('v', claimRefTo(a))).spec.claimRef).toEqual({ namespace: 'default', name: 'a' })
})
