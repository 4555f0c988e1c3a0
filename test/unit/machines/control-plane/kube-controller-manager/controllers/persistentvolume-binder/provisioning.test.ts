import { expect, test } from 'vitest'
import {
  findClaimProvisioner,
  setClaimProvisioner,
} from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/provisioning'
import { makeClaim, makeStorageCaches, makeStorageClass } from '../volume-fixtures.ts'

const a = makeClaim('a', { storageClassName: 's' })
test.each([
  ['csi.x', { name: 'csi.x' }],
  ['kubernetes.io/aws-ebs', { name: 'ebs.csi.aws.com' }],
  ['kubernetes.io/vsphere-volume', { name: 'csi.vsphere.vmware.com' }],
  ['kubernetes.io/no-provisioner', { missing: 'no volume plugin matched name: kubernetes.io/no-provisioner' }],
])('resolves the provisioner %s', (provisioner, expected) => {
  expect(findClaimProvisioner(a, makeStorageCaches(makeStorageClass('s', provisioner)))).toEqual(expected)
})
test('reports a missing StorageClass', () => {
  expect(findClaimProvisioner(a, makeStorageCaches())).toEqual({ missing: 'storageclass.storage.k8s.io "s" not found' })
})
test('sets both provisioner annotations', () => {
  expect(Object.values(setClaimProvisioner(a, 'csi.x').metadata.annotations ?? {})).toEqual(['csi.x', 'csi.x'])
})
