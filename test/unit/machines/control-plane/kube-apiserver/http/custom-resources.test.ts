/** Tests custom resources with several served versions over HTTP. */
import { expect, test } from 'vitest'
import { ApiServerHttpHarness } from '#test/support/api-server/http-harness'

const version = (name: string, storage: boolean, overrides: object = {}) => ({
  ...{ name, served: true, storage },
  schema: {
    openAPIV3Schema: {
      type: 'object',
      properties: { spec: { type: 'object', properties: { size: { type: 'integer' } } } },
    },
  },
  ...overrides,
})
const WIDGET_CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget' },
    versions: [version('v1beta1', true), version('v1', false)],
  },
}
const post = (path: string, body: object) => ({ method: 'POST', path, body })
const widgetsPath = (name: string, rest = '') => `/apis/example.com/${name}/namespaces/default/widgets${rest}`
const widget = (name: string, size: number) => ({
  apiVersion: `example.com/${name}`,
  kind: 'Widget',
  metadata: { name: 'w' },
  spec: { size },
})

function createServerWithCrd(): ApiServerHttpHarness {
  const client = new ApiServerHttpHarness()
  client.send(post('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', WIDGET_CRD))
  return client
}
const parseBody = (response: { readonly body: string }): { apiVersion: string; spec: { size: number } } =>
  JSON.parse(response.body) as never

test('an object is readable in every version, whichever version wrote it', () => {
  const client = createServerWithCrd()
  expect(client.send(post(widgetsPath('v1beta1'), widget('v1beta1', 1))).code).toBe(201)
  expect(parseBody(client.send({ path: widgetsPath('v1', '/w') }))).toMatchObject({
    apiVersion: 'example.com/v1',
    spec: { size: 1 },
  })
  const merge = { 'content-type': 'application/merge-patch+json' }
  const resizePatch = { method: 'PATCH', headers: merge, body: '{"spec":{"size":2}}' }
  expect(parseBody(client.send({ ...resizePatch, path: widgetsPath('v1beta1', '/w') }))).toMatchObject({
    apiVersion: 'example.com/v1beta1',
  })
  expect(parseBody(client.send({ path: widgetsPath('v1', '/w') })).spec.size).toBe(2)
})

test('discovery lists the most stable version first', () => {
  const { versions, preferredVersion } = JSON.parse(createServerWithCrd().send({ path: '/apis/example.com' }).body) as {
    versions: readonly { version: string }[]
    preferredVersion: { version: string }
  }
  expect([versions.map((entry) => entry.version), preferredVersion.version]).toEqual([['v1', 'v1beta1'], 'v1'])
})

test('rejects a body whose apiVersion differs from the path', () => {
  const { code, body } = createServerWithCrd().send(post(widgetsPath('v1'), widget('v1beta1', 1)))
  expect(code).toBe(400)
  expect(body).toContain('does not match the expected API version (example.com/v1)')
})
