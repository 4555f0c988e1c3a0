import { expect, test } from 'vitest'
import { findBestVolumeForClaim } from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/matching'
import type { PersistentVolume } from '#protocol/objects'
import { claimRefTo, makeClaim, makeStorageCaches, makeVolume } from '../volume-fixtures.ts'

const a = makeClaim('a')
const findMatch = (volumes: readonly PersistentVolume[], pvc = a, onlyReserved = false) =>
  findBestVolumeForClaim(pvc, makeStorageCaches(...volumes).persistentvolumes, onlyReserved)?.metadata.name
const sized = (name: string, storage: string, overrides: object = {}) =>
  makeVolume(name, { capacity: { storage }, ...overrides })
const both = { accessModes: ['ReadWriteOnce', 'ReadOnlyMany'] }

test.each([
  ['the smallest sufficient volume', [sized('x', '5Gi'), sized('y', '2Gi'), sized('z', '1Mi')], 'y'],
  ['a pre-bound volume, even if larger', [sized('x', '1Gi'), sized('y', '5Gi', claimRefTo(a))], 'y'],
  ['the volume with the fewest access modes', [sized('x', '1Gi', both), sized('y', '5Gi')], 'y'],
  ['a volume with extra access modes if necessary', [sized('x', '1Gi', both)], 'x'],
  ['no volume of another class', [makeVolume('x', { storageClassName: 'fast' })], undefined],
  ['no volume bound to another claim', [makeVolume('x', claimRefTo(makeClaim('b')))], undefined],
  ['no volume that is not Available', [makeVolume('x', {}, 'Pending')], undefined],
  ['no terminating volume', [makeVolume('x', {}, 'Available', { deletionTimestamp: 'now' })], undefined],
  ['no volume with another volumeMode', [makeVolume('x', { volumeMode: 'Block' })], undefined],
  ['nothing if there are no volumes', [], undefined],
])('a claim matches %s', (_, volumes, name) => {
  expect(findMatch(volumes)).toBe(name)
  expect(findMatch(volumes.toReversed())).toBe(name)
})

test('with delayed binding, only a pre-bound volume matches', () => {
  expect([findMatch([makeVolume('x')], a, true), findMatch([makeVolume('x', claimRefTo(a))], a, true)]).toEqual([
    undefined,
    'x',
  ])
})
test('the claim selector filters volumes by label', () => {
  const withSelector = makeClaim('a', { selector: { matchLabels: { disk: 'fast' } } })
  const fast = makeVolume('fast', {}, 'Available', { labels: { disk: 'fast' } })
  expect(findMatch([makeVolume('x'), fast], withSelector)).toBe('fast')
})
