/** Regression tests of writes, with answers of real API servers that `record.ts` does not record. */
import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { readJsonLines } from '#test/reference/recording-files'
import { Client, type Request } from '#test/support/api-server/fuzz-client'
import { startSimulatedServer } from './differential.ts'

interface RecordedWrite {
  readonly setup?: Request
  readonly request: Request & { readonly hex?: string }
  /** The answer of kube-apiserver 1.32.3. Its message is cut off after 300 characters. */
  readonly expected: { readonly code: number; readonly message?: string }
}

/** Upstream accepts these by accident: a wrong wire type in a protobuf map entry, and an int32 that overflows. */
const KNOWN_DIFFERENCES: Readonly<Record<string, number>> = {
  '/api/v1/namespaces/fuzz/resourcequotas': 400,
  '/api/v1/namespaces/fuzz/events/f311x1099?fieldManager=fuzz': 422,
}

test('the recorded requests get the answers of 1.32.3', () => {
  const cases = readJsonLines<RecordedWrite>('test/integration/fuzz/writes-1.32.jsonl') ?? []
  expect(cases).toHaveLength(40)
  const client = new Client(createCluster({ apiOnly: true, kubernetesVersion: '1.32' }))
  client.advance(1_000)
  client.send({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name: 'fuzz' } } })
  for (const { setup, request, expected } of cases) {
    if (setup !== undefined) expect(client.send(setup).code).toBe(201)
    client.advance(100)
    const { code, body } = client.send(request.hex ? { ...request, body: Buffer.from(request.hex, 'hex') } : request)
    // The simulator quotes control characters as JSON does, not as Go does.
    const message = code < 300 ? undefined : JSON.parse(body).message.replace('\\u0000', '\\x00').slice(0, 300)
    if (request.path in KNOWN_DIFFERENCES) expect.soft(code).toBe(KNOWN_DIFFERENCES[request.path])
    else expect.soft({ code, message }, `${request.method} ${request.path}`).toEqual(expected)
  }
})

test('the requests on which a soak once disagreed are accepted or rejected as by 1.34.3', async () => {
  const file = 'test/integration/fuzz/acceptance-1.34.jsonl'
  const cases = readJsonLines<{ readonly request: Request; readonly accepted: boolean }>(file) ?? []
  expect(cases).toHaveLength(7)
  const { server } = await startSimulatedServer('1.34')
  for (const { request, accepted } of cases)
    expect.soft((await server.answer(request)).code < 300, request.path).toBe(accepted)
})

test('an update creates a missing Lease only if it names no UID', () => {
  const client = new Client(createCluster({ apiOnly: true, kubernetesVersion: '1.34' }))
  client.advance(1_000)
  const path = '/apis/coordination.k8s.io/v1/namespaces/default/leases/a'
  const update = (metadata: object) => client.send({ method: 'PUT', path, body: { metadata } }).code
  expect([update({ name: 'a', uid: 'deleted' }), update({ name: 'a' })]).toEqual([409, 201])
})

test('an object from a dump keeps a value that newer releases reject, but cannot gain another', () => {
  const hostAliases = (ip: string) => [{ ip, hostnames: ['db'] }]
  const spec = { containers: [{ name: 'a', image: 'nginx' }], hostAliases: hostAliases('010.0.0.1') }
  const objects = [
    { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a' } },
    { apiVersion: 'v1', kind: 'PodTemplate', metadata: { name: 'old' }, template: { spec } },
  ] as ApiObject[]
  const client = new Client(createCluster({ kubernetesVersion: '1.36', objects }))
  client.advance(5_000)
  const headers = { 'content-type': 'application/merge-patch+json' }
  const patch = (body: object) =>
    client.send({ method: 'PATCH', path: '/api/v1/namespaces/default/podtemplates/old', headers, body }).code
  expect(patch({ metadata: { labels: { a: 'b' } } })).toBe(200)
  expect(patch({ template: { spec: { hostAliases: hostAliases('010.0.0.2') } } })).toBe(422)
})
