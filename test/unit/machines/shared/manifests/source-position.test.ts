import { expect, test } from 'vitest'
import { readManifestTexts } from '#manifests/manifests'
import { findFieldPosition, findManifestSource } from '#manifests/source-position'
import { profile as v132 } from '#test/support/profile'

const MANIFESTS = `apiVersion: v1
kind: Pod
metadata:
  name: web
spec:
  containers:
    - name: web
      image: nginx
---
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Pod, metadata: {name: other}}
`

test('finds the position of a field, or of the closest ancestor of a missing field', () => {
  const { manifests } = readManifestTexts([{ text: MANIFESTS, file: 'pods.yaml' }], v132)
  const findPosition = (name: string, path: string) => {
    const source = findManifestSource(manifests, `Pod/default/${name}`)
    return source && findFieldPosition(source, path)
  }
  expect(findPosition('web', 'spec.containers[0].image')).toEqual({ line: 8, column: 14 })
  expect(findPosition('web', 'spec.containers[0].livenessProbe.httpGet')).toEqual({ line: 7, column: 7 })
  expect(findPosition('other', 'spec.containers')).toEqual({ line: 13, column: 3 })
  expect(findPosition('missing', 'spec')).toBeUndefined()
})
