import { expect, test } from 'vitest'
import {
  bindVolumeToClaim,
  getStorageClassName,
  getVolumeIndexKey,
  isVolumeAvailableForClaim,
  isVolumeBoundToClaim,
  specifiesStorageClass,
  volumeFitsClaim,
  volumeSupportsAccessModes,
} from '#api/storage/binding'
import {
  claimRefTo,
  makeClaim,
  makeVolume,
} from '#test/unit/machines/control-plane/kube-controller-manager/controllers/volume-fixtures'

const a = makeClaim('a')

test('the beta annotation overrides storageClassName, and an empty name counts as specified', () => {
  const annotated = { annotations: { 'volume.beta.kubernetes.io/storage-class': 'old' } }
  const named = makeClaim('a', { storageClassName: 'new' }, annotated)
  expect([
    getStorageClassName(named),
    getStorageClassName(makeVolume('v')),
    specifiesStorageClass(named),
    specifiesStorageClass(a),
  ]).toEqual(['old', '', true, true])
  expect(specifiesStorageClass({ metadata: { name: 'a' } })).toBe(false)
})
test('indexes a volume by its claim, or by storage class if it has none', () => {
  expect([
    getVolumeIndexKey(makeVolume('v', claimRefTo(a))),
    getVolumeIndexKey(makeVolume('v', { storageClassName: 'fast' })),
  ]).toEqual(['for default/a', 'of fast'])
})
test('claimRef must match by name and UID, or by name alone if it has no UID', () => {
  const preBound = makeVolume('v', { claimRef: { namespace: 'default', name: 'a' } })
  const others = [
    makeVolume('v'),
    makeVolume('v', claimRefTo(makeClaim('b'))),
    makeVolume('v', claimRefTo(makeClaim('a', {}, { uid: 'older' }))),
  ]
  expect(
    [makeVolume('v', claimRefTo(a)), preBound, ...others].map((candidate) => isVolumeBoundToClaim(candidate, a)),
  ).toEqual([...[true, true], ...[false, false, false]])
})
test('binding is idempotent and adds bound-by-controller unless the volume was pre-bound', () => {
  const bound = bindVolumeToClaim(makeVolume('v'), a)
  expect(bound.metadata.annotations).toEqual({ 'pv.kubernetes.io/bound-by-controller': 'yes' })
  expect(bound.spec.claimRef).toMatchObject({ kind: 'PersistentVolumeClaim', uid: 'uid-a', resourceVersion: '5' })
  expect(bindVolumeToClaim(bound, a)).toBe(bound)
  const preBound = makeVolume('v', { claimRef: { namespace: 'default', name: 'a' } })
  expect(bindVolumeToClaim(preBound, a)).toMatchObject({
    metadata: preBound.metadata,
    spec: { claimRef: { uid: 'uid-a' } },
  })
})
test('checks capacity, volume mode, phase and access modes against the claim', () => {
  const small = makeVolume('v', { capacity: { storage: '1Mi' } })
  expect([makeVolume('v'), small, makeVolume('v', { volumeMode: 'Block' })].map((v) => volumeFitsClaim(v, a))).toEqual([
    ...[true, false, false],
  ])
  expect([
    isVolumeAvailableForClaim(makeVolume('v'), a),
    isVolumeAvailableForClaim(makeVolume('v', {}, 'Bound'), a),
  ]).toEqual([true, false])
  expect([
    volumeSupportsAccessModes(makeVolume('v'), a),
    volumeSupportsAccessModes(makeVolume('v', { accessModes: [] }), a),
  ]).toEqual([true, false])
})
