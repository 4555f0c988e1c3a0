import { expect, test } from 'vitest'
import { listStandIns } from '#cli/init/pipeline-variables'
import type { ApiObject } from '#protocol/objects'
import { createApp, createHttpRoute, createIngress, createObject, toRule } from '#test/support/applications'

const list = (object: ApiObject) => [...listStandIns([{ resource: '', object }]).values()]

test.each([
  ['${IMAGE}', ['image']],
  ['$REGISTRY/web:$(Build.Id)', ['registry/web:build-id']],
  ['acme/web:{{ TAG }}', ['acme/web:tag']],
  ['<your-registry>/web', ['your-registry/web']],
  ['gcr.io/PROJECT_ID/web:1', ['gcr.io/project-id/web:1']],
  ['acme/web@sha256:${DIGEST}', ['acme/web']],
  ['acme/web:IMAGE_TAG', []],
  ['Acme/web', []],
  ['acme/web@sha256:abc', []],
])('the stand-in for the image %s', (image, standIns) => {
  expect(list(createApp({ container: { image } }))).toEqual(standIns)
})

test('a variable gets a stand-in in a name or a host, but not in a command', () => {
  expect(list(createApp({ namespace: 'shop-${ENV}', container: { args: ['${HOME}'] } }))).toEqual(['shop-env'])
  expect(list(createApp({ pod: { serviceAccountName: '${ACCOUNT}' } }))).toEqual(['account'])
  expect(list(createIngress({ rules: [toRule('www.${DOMAIN}')] }))).toEqual(['www.domain'])
})

test("a variable gets a stand-in in a label, and in an HTTPRoute's host", () => {
  expect(list(createObject('v1', 'ConfigMap', 'web', {}, { labels: { version: '${TAG}' } }))).toEqual(['tag'])
  expect(list(createHttpRoute({ hostnames: ['www.${DOMAIN}'] }))).toEqual(['www.domain'])
})
