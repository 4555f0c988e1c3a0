import { expect, test } from 'vitest'
import {
  getConfigMapOrSecretData,
  getImagePullSecretKeys,
  getVolumeSourceKeys,
  listEnvConfigMapAndSecretKeys,
  resolveVolumeFiles,
} from '#machines/node/kubelet/pod/references'
import type { ApiObject } from '#protocol/objects'
import { makePendingPod } from '#test/support/fixtures/kubelet'

const CONFIG_MAP = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'm' },
  data: { k: 'v', l: 'w' },
} as ApiObject
const SECRET = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's' }, data: { k: 'w6TigqwxMg==' } } as ApiObject

test('lists each referenced ConfigMap and Secret once', () => {
  const ref = { configMapKeyRef: { name: 'm', key: 'k' } }
  expect(
    listEnvConfigMapAndSecretKeys({
      name: 'c',
      env: [
        { name: 'A', valueFrom: ref },
        { name: 'B', valueFrom: ref },
      ],
      envFrom: [{ secretRef: { name: 's' } }],
    }),
  ).toEqual(['secrets/s', 'configmaps/m'])
  expect(
    getVolumeSourceKeys([
      { name: 'kube-api-access-x', projected: { sources: [{ configMap: { name: 'kube-root-ca.crt' } }] } },
      { name: 'p', projected: { sources: [{ secret: { name: 's' } }, { configMap: { name: 'm' } }] } },
      { name: 'v', secret: { secretName: 's' } },
    ]),
  ).toEqual(['secrets/s', 'configmaps/m'])
  expect(getImagePullSecretKeys(makePendingPod({ imagePullSecrets: [{ name: 'p' }] }))).toEqual(['secrets/p'])
})
test('a secret is decoded', () => {
  expect(getConfigMapOrSecretData(SECRET)).toEqual({ k: 'ä€12' })
  expect(getConfigMapOrSecretData({ ...SECRET, data: { k: '/w==' } } as ApiObject)).toEqual({ k: '\uFFFD' })
})
test('resolves volume files or reports the missing object or key', () => {
  const objects = { 'configmaps/m': CONFIG_MAP, 'secrets/s': SECRET }
  expect(resolveVolumeFiles({ name: 'v', configMap: { name: 'm' } }, objects)).toEqual({ files: { k: 'v', l: 'w' } })
  expect(
    resolveVolumeFiles({ name: 'v', configMap: { name: 'm', items: [{ key: 'k', path: 'p' }] } }, objects),
  ).toEqual({
    files: { p: 'v' },
  })
  expect(
    resolveVolumeFiles({ name: 'v', configMap: { name: 'm', items: [{ key: 'z', path: 'p' }] } }, objects),
  ).toEqual({
    error: 'configmap references non-existent config key: z',
  })
  expect(
    resolveVolumeFiles({ name: 'v', secret: { secretName: 's', items: [{ key: 'z', path: 'p' }] } }, objects),
  ).toEqual({
    error: 'references non-existent secret key: z',
  })
  expect(resolveVolumeFiles({ name: 'v', secret: { secretName: 'x' } }, {})).toEqual({ error: 'secret "x" not found' })
  expect(resolveVolumeFiles({ name: 'v', secret: { secretName: 'x', optional: true } }, {})).toEqual({ files: {} })
})
