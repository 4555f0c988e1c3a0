import { expect, test } from 'vitest'
import { isInlineVolumeMigratable, translateInTreeDisk } from '#api/storage/csi-migration'

test.each([
  [{ awsElasticBlockStore: { volumeID: 'aws://a/vol-1' } }, ['ebs.csi.aws.com', 'vol-1']],
  [{ azureDisk: { diskURI: 'uri' } }, ['disk.csi.azure.com', 'uri']],
  [{ cinder: { volumeID: 'c' } }, ['cinder.csi.openstack.org', 'c']],
  [{ gcePersistentDisk: { pdName: 'pd' } }, ['pd.csi.storage.gke.io', 'pd']],
  [{}, undefined],
])('%j is %j', (source, disk) => {
  expect(translateInTreeDisk(source)).toEqual(disk)
})
test('only in-tree volumes with a CSI replacement are migratable', () => {
  const volume = (source: object) => ({ name: 'v', ...source })
  expect([
    isInlineVolumeMigratable(volume({ azureFile: {} })),
    isInlineVolumeMigratable(volume({ emptyDir: {} })),
  ]).toEqual([true, false])
})
