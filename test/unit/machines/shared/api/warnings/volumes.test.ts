import { expect, test } from 'vitest'
import { getPodVolumeWarnings } from '#api/warnings/volumes'
import { FEATURES_1_32 } from '../validation/collect-errors.ts'

const warnings = (volume: object) =>
  getPodVolumeWarnings('spec.volumes', [{ name: 'v', ...volume }] as never, FEATURES_1_32)

test('warns about deprecated volume plugins', () => {
  expect(warnings({ rbd: {} })).toEqual(['spec.volumes[0].rbd: deprecated in v1.28, non-functional in v1.31+'])
  expect(warnings({ storageos: {} })[0]).toMatch(/^spec\.volumes\[0\]\.storageOS: /)
  expect(warnings({ emptyDir: {} })).toEqual([])
})
test('warns about overlapping item paths', () => {
  const items = [{ path: 'a/' }, { path: 'a/b' }, { path: 'ab' }]
  expect(warnings({ configMap: { name: 'c', items } })).toEqual([
    'volume "v" (ConfigMap "c"): overlapping paths: "a/b" with "a"',
  ])
})
test('a projected source without items repeats the paths of the previous source', () => {
  const token = '"t" (ServiceAccountToken)'
  const sources = [{ serviceAccountToken: { path: 't' } }, { configMap: { name: 'c' } }]
  expect(warnings({ projected: { sources } })).toEqual([
    `volume "v" (Projected): overlapping paths: ${token} with ${token}`,
  ])
  expect(warnings({ projected: { sources: [{}] } })).toEqual(['volume "v" (Projected) has no sources provided'])
})
test('warns about fractional bytes in an ephemeral volume claim', () => {
  const spec = { resources: { requests: { storage: '1500m' } } }
  expect(warnings({ ephemeral: { volumeClaimTemplate: { spec } } })).toEqual([
    'spec.volumes[0].ephemeral.volumeClaimTemplate.spec.resources.requests[storage]: fractional byte value "1500m" is invalid, must be an integer',
  ])
})
