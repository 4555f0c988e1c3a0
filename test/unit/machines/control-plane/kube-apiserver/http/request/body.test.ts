/** Tests the responses to malformed request bodies. */
import { expect, test } from 'vitest'
import { ApiServerHttpHarness } from '#test/support/api-server/http-harness'

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'
const yamlHeaders = { 'content-type': 'application/yaml' }

function sendBody(method: string, headers: Readonly<Record<string, string>>, body: unknown, path = CONFIG_MAPS) {
  const {
    code,
    body: text,
    headers: responseHeaders,
  } = new ApiServerHttpHarness().send({ method, path, headers, body })
  const { message, metadata } = JSON.parse(text) as { readonly message?: string; readonly metadata: { name?: string } }
  return { code, message, name: metadata.name, warning: responseHeaders['warning'] }
}

test('duplicate YAML keys cause a warning, or an error in Strict mode', () => {
  const body = 'metadata:\n  name: a\n  name: b\n  old: 1\n'
  expect(sendBody('POST', yamlHeaders, body)).toMatchObject({
    code: 201,
    name: 'b',
    warning: '299 - "line 3: key \\"name\\" already set in map", 299 - "unknown field \\"metadata.old\\""',
  })
  expect(sendBody('POST', yamlHeaders, body, `${CONFIG_MAPS}?fieldValidation=Strict`)).toMatchObject({
    code: 400,
    message:
      'ConfigMap in version "v1" cannot be handled as a ConfigMap: strict decoding error: yaml: unmarshal errors:\n  line 3: key "name" already set in map, unknown field "metadata.old"',
  })
})
test('duplicate JSON fields cause a warning', () => {
  const body = '{"metadata":{"name":"a","name":"b"}}'
  const headers = { 'content-type': 'application/json' }
  expect(sendBody('POST', headers, body)).toMatchObject({
    name: 'b',
    warning: '299 - "duplicate field \\"metadata.name\\""',
  })
})
test('unknown field warnings accompany a validation error', () => {
  expect(sendBody('POST', {}, { metadata: { Name: 'a' } })).toMatchObject({
    code: 422,
    warning: '299 - "unknown field \\"metadata.Name\\""',
  })
})
test('a body of the wrong kind is decoded as its own kind before conversion fails', () => {
  const secret = { apiVersion: 'v1', kind: 'Secret', data: { a: 'b' } }
  const reason = 'Secret in version "v1" cannot be handled as a ConfigMap'
  expect(sendBody('POST', {}, secret).message).toBe(`${reason}: illegal base64 data at input byte 0`)
  expect(sendBody('POST', {}, { ...secret, data: {} }).message).toBe(
    `${reason}: converting (v1.Secret) to (core.ConfigMap): unknown conversion`,
  )
})
test('an unsupported patch type gets 415', () => {
  expect(sendBody('PATCH', { 'content-type': 'text/plain' }, '{}', `${CONFIG_MAPS}/a`)).toMatchObject({
    code: 415,
    message: '415: Unsupported Media Type',
  })
})
test('a DELETE body must be DeleteOptions', () => {
  const path = `${CONFIG_MAPS}/a`
  expect(sendBody('DELETE', {}, { kind: 'Foo', apiVersion: 'v1' }, path)).toMatchObject({
    code: 500,
    message: 'no kind "Foo" is registered for version "v1" in scheme "pkg/runtime/scheme.go:100"',
  })
  expect(sendBody('DELETE', {}, { kind: 'DeleteOptions', apiVersion: 'meta.k8s.io/v1' }, path).code).toBe(404)
})
test('the error for a strict merge patch includes the patched object', () => {
  const client = new ApiServerHttpHarness()
  client.send({ method: 'POST', path: CONFIG_MAPS, body: { metadata: { name: 'a' } } })
  const headers = { 'content-type': 'application/merge-patch+json' }
  const path = `${CONFIG_MAPS}/a?fieldValidation=Strict`
  const { code, body } = client.send({ method: 'PATCH', path, headers, body: { foo: 1 } })
  expect(code).toBe(422)
  expect(body).toMatch(/"foo\\+":1.*strict decoding error: unknown field/)
})
