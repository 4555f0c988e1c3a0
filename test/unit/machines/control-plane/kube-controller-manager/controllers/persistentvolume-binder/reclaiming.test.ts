import { expect, test } from 'vitest'
import { getVolumeReclaimAction } from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/reclaiming'
import { makeVolume } from '../volume-fixtures.ts'

const [deleted, recycled] = [{ persistentVolumeReclaimPolicy: 'Delete' }, { persistentVolumeReclaimPolicy: 'Recycle' }]
const noHostPath = { hostPath: undefined }
const provisionedBy = (name: string) => ({ annotations: { 'pv.kubernetes.io/provisioned-by': name } })
const errorPrefix = 'error getting deleter volume plugin for volume "v"'

test.each([
  ['a retained volume', makeVolume('v'), { is: 'none' }],
  ['a directory under /tmp', makeVolume('v', deleted), { is: 'deleted' }],
  [
    'any other directory',
    makeVolume('v', { ...deleted, hostPath: { path: '/d' } }),
    { message: 'host_path deleter only supports /tmp/.+ but received provided /d' },
  ],
  ['a volume of a CSI driver', makeVolume('v', { ...deleted, ...noHostPath, csi: {} }), { is: 'none' }],
  ['an externally provisioned volume', makeVolume('v', deleted, 'Released', provisionedBy('x')), { is: 'none' }],
  [
    'a volume provisioned by an in-tree plugin',
    makeVolume('v', deleted, 'Released', provisionedBy('kubernetes.io/x')),
    { is: 'deleted' },
  ],
  [
    'an NFS volume',
    makeVolume('v', { ...deleted, ...noHostPath, nfs: {} }),
    { message: `${errorPrefix}: no deletable volume plugin matched` },
  ],
  [
    'a local disk',
    makeVolume('v', { ...deleted, ...noHostPath, local: {} }),
    { message: `${errorPrefix}: no volume plugin matched` },
  ],
  ['a hostPath volume with the Recycle policy', makeVolume('v', recycled), { is: 'recycled' }],
  [
    'another volume with the Recycle policy',
    makeVolume('v', { ...recycled, ...noHostPath }),
    { reason: 'VolumeFailedRecycle' },
  ],
])('%s', (_, pv, expected) => {
  expect(getVolumeReclaimAction(pv)).toMatchObject(expected)
})
