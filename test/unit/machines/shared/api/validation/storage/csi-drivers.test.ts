import { expect, test } from 'vitest'
import { validateCsiDriver, validateCsiNode } from '#api/validation/storage/csi-drivers'
import { validateVolumeAttachment } from '#api/validation/storage/volume-attachments'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

test('a VolumeAttachment requires an attacher and exactly one source', () => {
  const validate = (source: object) =>
    collectObjectValidationErrors(validateVolumeAttachment, { spec: { attacher: 'a.b', nodeName: 'n', source } })
  expect(validate({ persistentVolumeName: 'pv' })).toEqual([])
  expect(validate({})).toEqual([
    'spec.source: Required value: must specify exactly one of inlineVolumeSpec and persistentVolumeName',
  ])
  expect(
    collectObjectValidationErrors(validateVolumeAttachment, {
      spec: { nodeName: 'n', source: { persistentVolumeName: 'pv' } },
    }),
  ).toHaveLength(3)
})
test('validates the token requests, fsGroupPolicy and lifecycle modes of a CSIDriver', () => {
  const tokenRequests = [{ audience: 'a' }, { audience: 'a' }, { expirationSeconds: 1 }]
  expect(
    collectObjectValidationErrors(validateCsiDriver, {
      spec: { tokenRequests, fsGroupPolicy: 'X', volumeLifecycleModes: ['Y'] },
    }),
  ).toEqual([
    'spec.fsGroupPolicy: Unsupported value: "X": supported values: "File", "None", "ReadWriteOnceWithFSType"',
    'spec.tokenRequests[1].audience: Duplicate value: "a"',
    'spec.tokenRequests[2].expirationSeconds: Invalid value: 1: may not specify a duration less than 10 minutes',
    'spec.volumeLifecycleModes: Unsupported value: "Y": supported values: "Persistent", "Ephemeral"',
  ])
})
test('CSINode drivers need a unique name and a node ID', () => {
  const driver = { name: 'a.b', nodeID: 'n', topologyKeys: ['zone'] }
  expect(collectObjectValidationErrors(validateCsiNode, { spec: { drivers: [driver] } })).toEqual([])
  expect(
    collectObjectValidationErrors(validateCsiNode, { spec: { drivers: [driver, { ...driver, nodeID: '' }] } }),
  ).toEqual(['spec.drivers[1].nodeID: Required value', 'spec.drivers[1].name: Duplicate value: "a.b"'])
})
