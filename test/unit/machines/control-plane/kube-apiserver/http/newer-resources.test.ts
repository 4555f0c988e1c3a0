import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { decodeProtobuf } from '#machines/control-plane/kube-apiserver/http/protobuf/decode'
import { encodeProtobuf } from '#machines/control-plane/kube-apiserver/http/protobuf/encode'
import type { ApiObject } from '#protocol/objects'
import { ApiServerHttpHarness } from '#test/support/api-server/http-harness'

/** What kube-apiserver 1.34.3 answered to a create and, if that succeeded, to a table request and a merge patch. */
interface Case {
  readonly path: string
  readonly body: ApiObject
  readonly invalid?: readonly string[]
  readonly stored?: object
  readonly generation: number | undefined
  readonly cells?: readonly string[]
  readonly patch?: object
  readonly immutable?: readonly string[]
}
const cases = readFileSync(new URL('newer-resources.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Case)

const features = resolveFeatures({ kubernetesVersion: '1.34' })
const listInvalidFields = ({ body }: { readonly body: string }): readonly string[] =>
  JSON.parse(body).details?.causes.map(({ field }: { field: string }) => field) ?? []

test.each(cases.filter(({ invalid }) => invalid))('$body.kind is rejected for $invalid', ({ path, body, invalid }) => {
  expect(listInvalidFields(new ApiServerHttpHarness(features).send({ method: 'POST', path, body }))).toEqual(invalid)
})

test.each(cases.filter(({ stored }) => stored))('$body.kind is stored, printed and updated', (expected) => {
  const harness = new ApiServerHttpHarness(features)
  const { metadata, ...stored } = JSON.parse(harness.send({ method: 'POST', ...expected }).body)
  expect([stored, metadata.generation]).toEqual([expected.stored, expected.generation])
  const path = `${expected.path}/${metadata.name}`
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io'
  const table = JSON.parse(harness.send({ path, headers: { accept } }).body)
  expect(table.rows[0].cells).toEqual(expected.cells?.slice(0, table.columnDefinitions.length))
  const headers = { 'content-type': 'application/merge-patch+json' }
  expect(listInvalidFields(harness.send({ method: 'PATCH', path, headers, body: expected.patch }))).toEqual(
    expected.immutable,
  )
})

test('protobuf decodes a newer field only in a release that has it, and otherwise marks it for the registry to drop', () => {
  const pod = { apiVersion: 'v1', kind: 'Pod', spec: { hostnameOverride: 'a' } }
  const decode = (kubernetesVersion: '1.33' | '1.34') =>
    decodeProtobuf(getApiProfile(resolveFeatures({ kubernetesVersion })), encodeProtobuf(pod), pod)
  expect(decode('1.34')).toEqual({ value: pod })
  expect(decode('1.33')).toEqual({ value: { ...pod, spec: { hostnameOverride: true } } })
})

test('/version gives the emulated version', () => {
  expect(JSON.parse(new ApiServerHttpHarness(features).send({ path: '/version' }).body)).toMatchObject({
    emulationMinor: '34',
    minCompatibilityMinor: '33',
  })
})

test('a pod is resized only through its subresource', () => {
  const harness = new ApiServerHttpHarness(features)
  const path = '/api/v1/namespaces/default/pods'
  const requesting = (cpu: string) => ({ containers: [{ name: 'c', image: 'i', resources: { requests: { cpu } } }] })
  const headers = { 'content-type': 'application/strategic-merge-patch+json' }
  const send = (request: Parameters<typeof harness.send>[0]) => JSON.parse(harness.send(request).body)
  send({ method: 'POST', path: '/api/v1/namespaces/default/serviceaccounts', body: { metadata: { name: 'default' } } })
  send({ method: 'POST', path, body: { metadata: { name: 'a' }, spec: requesting('1') } })
  const body = { spec: requesting('2') }
  expect(send({ method: 'PATCH', path: `${path}/a`, headers, body }).reason).toBe('Invalid')
  expect(send({ method: 'PATCH', path: `${path}/a/resize`, headers, body })).toMatchObject(body)
  const pod = send({ path: `${path}/a/resize` })
  pod.spec.containers[0].resources.requests.cpu = '3'
  expect(send({ method: 'PUT', path: `${path}/a/resize`, body: pod })).toMatchObject({
    metadata: { generation: 3 },
    spec: requesting('3'),
  })
})
