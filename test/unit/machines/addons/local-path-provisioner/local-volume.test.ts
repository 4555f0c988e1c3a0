import { expect, test } from 'vitest'
import { buildLocalPathVolume, validateLocalPathClaim } from '#machines/addons/local-path-provisioner/local-volume'
import {
  makeClaim,
  makeStorageClass,
} from '#test/unit/machines/control-plane/kube-controller-manager/controllers/volume-fixtures'

const SELECTED = { annotations: { 'volume.kubernetes.io/selected-node': 'node-1' } }
const selectedClaim = (spec: object = {}) => makeClaim('a', { storageClassName: 'standard', ...spec }, SELECTED)
const errorPrefix = 'failed to provision volume with StorageClass "standard": '

test('builds a hostPath volume on the selected node, pre-bound to the claim', () => {
  const volume = buildLocalPathVolume(
    selectedClaim(),
    makeStorageClass('standard', 'x', { reclaimPolicy: 'Retain', mountOptions: ['ro'] }),
  )
  expect(volume).toMatchObject({
    metadata: { name: 'pvc-uid-a' },
    spec: {
      capacity: { storage: '1Gi' },
      claimRef: { namespace: 'default', name: 'a', uid: 'uid-a' },
      hostPath: { path: '/var/local-path-provisioner/pvc-uid-a_default_a' },
      persistentVolumeReclaimPolicy: 'Retain',
    },
  })
  expect(volume.spec.mountOptions).toBeUndefined()
  expect(JSON.stringify(volume.spec.nodeAffinity)).toContain('"values":["node-1"]')
})
test.each([
  [selectedClaim(), undefined],
  [selectedClaim({ volumeMode: 'Block' }), 'rancher.io/local-path does not support block volume provisioning'],
  [selectedClaim({ selector: {} }), `${errorPrefix}claim.Spec.Selector is not supported`],
  [
    selectedClaim({ accessModes: ['ReadWriteMany'] }),
    `${errorPrefix}NodePath only supports ReadWriteOnce and ReadWriteOncePod (1.22+) access modes`,
  ],
  [makeClaim('a', { storageClassName: 'standard' }), `${errorPrefix}configuration error, no node was specified`],
])('rejects unsupported claims (%#)', (pvc, expected) => {
  expect(validateLocalPathClaim(pvc)).toBe(expected)
})
