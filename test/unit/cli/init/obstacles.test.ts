import { expect, test } from 'vitest'
import { describeObstacles } from '#cli/init/obstacles'
import type { ApiObject } from '#protocol/objects'
import { createApp, createClaim, createObject } from '#test/support/applications'

const SHARED = { accessModes: ['ReadWriteMany'] }
const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' }
const DEFAULT_CLASS = createObject('storage.k8s.io/v1', 'StorageClass', 'nfs', {}, { annotations })

test.each<[string, ApiObject[], RegExp]>([
  ["a team's node", [createApp({ pod: { nodeName: 'big' } })], /Deployment web.*kubernetes.io\/hostname: big/],
  ['a simulated node', [createApp({ pod: { nodeName: 'node-2' } })], /^$/],
  ['a shared claim without a class', [createClaim(SHARED)], /PersistentVolumeClaim data.*storageClassName/],
  [
    'such a claim template',
    [createApp({ kind: 'StatefulSet', spec: { volumeClaimTemplates: [{ spec: SHARED }] } })],
    /StatefulSet web/,
  ],
  ['a claim for one node', [createClaim()], /^$/],
  ['a shared claim with a class', [createClaim({ ...SHARED, storageClassName: 'nfs' })], /^$/],
  ['a shared claim with a volume', [createClaim({ ...SHARED, volumeName: 'nfs' })], /^$/],
  ['a default class in the manifests', [createClaim(SHARED), DEFAULT_CLASS], /^$/],
])('what init says about %s', (_, objects, text) => {
  expect(describeObstacles(objects).join(' ')).toMatch(text)
})
