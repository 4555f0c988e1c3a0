import { expect, test } from 'vitest'
import { core, deployment, listDetails } from '../lint.ts'

test.each([
  ['[]', ['settings']],
  ['[{ name: settings, mountPath: /etc/web }]', []],
])('the volume of a ConfigMap has the mounts %s', (mounts, details) => {
  const volumes = 'volumes: [{ name: settings, configMap: { name: web } }]'
  const web = deployment('web', `image: shop/web:1, volumeMounts: ${mounts}`, volumes)
  expect(listDetails('unmounted-volume', web, core('ConfigMap', 'web'))).toEqual(details)
})
