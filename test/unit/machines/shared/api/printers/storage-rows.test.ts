import { expect, test } from 'vitest'
import {
  printCsiDriver,
  printCsiNode,
  printPersistentVolume,
  printPersistentVolumeClaim,
  printStorageClass,
  printVolumeAttachment,
} from '#api/printers/storage-rows'

const NOW = Date.UTC(2026, 0, 1)
const metadata = { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }

test('a PVC shows its capacity only when it is bound', () => {
  const spec = { accessModes: ['ReadWriteOnce'], volumeMode: 'Filesystem' }
  const waiting = printPersistentVolumeClaim({ metadata, spec, status: { phase: 'Pending' } }, NOW)
  expect(waiting).toEqual(['x', 'Pending', '', '', '', '', '<unset>', '60s', 'Filesystem'])
  const status = { phase: 'Bound', capacity: { storage: '1Gi' }, accessModes: ['ReadWriteMany', 'ReadWriteOnce'] }
  const bound = printPersistentVolumeClaim({ metadata, spec: { ...spec, volumeName: 'pv' }, status }, NOW)
  expect(bound.slice(1, 5)).toEqual(['Bound', 'pv', '1Gi', 'RWO,RWX'])
})
test('a PersistentVolume shows its claim', () => {
  const spec = { capacity: { storage: '1Gi' }, claimRef: { namespace: 'a', name: 'b' }, storageClassName: 's' }
  const cells = printPersistentVolume({ metadata, spec }, NOW)
  expect(cells).toEqual(['x', '1Gi', '', '', '', 'a/b', 's', '<unset>', '', '60s', '<unset>'])
})
test('marks the default StorageClass', () => {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' }
  const cells = printStorageClass({ metadata: { ...metadata, annotations }, provisioner: 'p' }, NOW)
  expect(cells).toEqual(['x (default)', 'p', 'Delete', 'Immediate', false, '60s'])
})
test('prints VolumeAttachments, CSINodes and CSIDrivers', () => {
  const spec = { attacher: 'a', nodeName: 'n', source: { persistentVolumeName: 'pv' } }
  expect(printVolumeAttachment({ metadata, spec }, NOW)).toEqual(['x', 'a', 'pv', 'n', false, '60s'])
  expect(printCsiNode({ metadata, spec: { drivers: [] } }, NOW)).toEqual(['x', 0, '60s'])
  expect(printCsiDriver({ metadata, spec: {} }, NOW)).toEqual([
    'x',
    true,
    false,
    false,
    '<unset>',
    false,
    '<none>',
    '60s',
  ])
})
