import { expect, test } from 'vitest'
import { toCsiDriverName } from '#api/storage/drivers'

test('maps an in-tree provisioner to its CSI driver', () => {
  expect([toCsiDriverName('kubernetes.io/gce-pd'), toCsiDriverName('csi.x')]).toEqual([
    'pd.csi.storage.gke.io',
    'csi.x',
  ])
})
