import { expect, test } from 'vitest'
import { ApiserverHarness } from '#test/support/api-server/harness'

const create = (resource: string, body: object) =>
  new ApiserverHarness().request({ verb: 'create', resource, body }).object as {
    readonly status?: unknown
    readonly spec?: unknown
  }

test('a new CRD lists its storage version in storedVersions', () => {
  const names = { plural: 'foos', kind: 'Foo' }
  const versions = [
    { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
    { name: 'v2', served: true, storage: false, schema: { openAPIV3Schema: { type: 'object' } } },
  ]
  const spec = { group: 'example.com', names, scope: 'Cluster', versions }
  const crd = create('customresourcedefinitions.apiextensions.k8s.io', {
    metadata: { name: 'foos.example.com' },
    spec,
  })
  expect(crd.status).toMatchObject({ conditions: null, storedVersions: ['v1'] })
})
test('a local APIService is Available on creation', () => {
  const spec = { group: 'example.com', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1 }
  const service = create('apiservices.apiregistration.k8s.io', { metadata: { name: 'v1.example.com' }, spec })
  expect(service.status).toMatchObject({ conditions: [{ type: 'Available', status: 'True', reason: 'Local' }] })
})
test('the username in a CertificateSigningRequest is set by the server', () => {
  const request = 'LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K'
  const spec = { request, signerName: 'a.b/c', usages: ['client auth'], username: 'another-user' }
  const csr = create('certificatesigningrequests.certificates.k8s.io', { metadata: { name: 'c' }, spec })
  expect(csr.spec).not.toMatchObject({ username: 'another-user' })
})
