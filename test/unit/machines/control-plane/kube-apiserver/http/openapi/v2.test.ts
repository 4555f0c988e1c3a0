import { expect, test } from 'vitest'
import { serveOpenApi } from '#machines/control-plane/kube-apiserver/http/openapi/index'
import { decodeUtf8, readProtobufFields } from '#machines/control-plane/kube-apiserver/http/protobuf/wire-reader'
import { profile } from '#test/support/profile'

const document = JSON.parse(serveOpenApi(profile, '/openapi/v2')?.body ?? '{}')

test('one document covers all groups, and every reference resolves', () => {
  expect(document.swagger).toBe('2.0')
  const { ConfigMap, Service } = { ConfigMap: 'io.k8s.api.core.v1.ConfigMap', Service: 'io.k8s.api.core.v1.Service' }
  expect(document.definitions[ConfigMap].properties.metadata).toEqual({
    $ref: '#/definitions/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta',
  })
  expect(document.definitions[Service]['x-kubernetes-group-version-kind']).toEqual([
    { group: '', kind: 'Service', version: 'v1' },
  ])
  const refs = [...JSON.stringify(document).matchAll(/"\$ref":"#\/definitions\/([^"]+)"/g)].map(([, name]) => name)
  expect(refs.filter((name) => document.definitions[name as string] === undefined)).toEqual([])
})
test('IntOrString is published as a string', () => {
  expect(document.definitions['io.k8s.apimachinery.pkg.util.intstr.IntOrString']).toEqual({
    type: 'string',
    format: 'int-or-string',
  })
})
test('an operation takes its body as a parameter', () => {
  const { patch } = document.paths['/apis/apps/v1/namespaces/{namespace}/deployments/{name}']
  expect(patch.parameters.map(({ name }: { name: string }) => name)).toEqual(
    expect.arrayContaining(['body', 'fieldValidation']),
  )
  expect(patch.consumes).toContain('application/merge-patch+json')
})
test('the protobuf encoding has the same definitions as the JSON', () => {
  const accept = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf'
  const response = serveOpenApi(profile, '/openapi/v2', accept)
  const bytes = response?.bytes ?? new Uint8Array()
  expect(response?.headers['content-type']).toBe('application/com.github.proto-openapi.spec.v2.v1.0+protobuf')
  const fields = readProtobufFields(bytes)
  expect(decodeUtf8(fields.find(({ number }) => number === 1)?.bytes ?? bytes)).toBe('2.0')
  const definitions = readProtobufFields(fields.find(({ number }) => number === 9)?.bytes ?? bytes)
  const names = definitions.map(({ bytes: entry }) => decodeUtf8(readProtobufFields(entry)[0]?.bytes ?? entry))
  expect(names).toEqual(Object.keys(document.definitions))
})
