/** Compares the certificate and bootstrap token controllers with the real ones. */
// oxlint-disable-next-line import/no-unassigned-import -- @peculiar/x509 fails to load without this polyfill.
import 'reflect-metadata'
import { createPublicKey, X509Certificate as NodeCertificate } from 'node:crypto'
import { p256 } from '@noble/curves/nist.js'
import { X509Certificate } from '@peculiar/x509'
import { expect, test } from 'vitest'
import { SIGNING_REQUESTS, type SigningRequest } from '#api/authentication/x509'
import { generateClusterCertificates } from '#cli/serve/certificates'
import { SIMULATION_AUTHORITY_KEY } from '#machines/control-plane/kube-controller-manager/controllers/certificates/authority'
import type { ApiResponse } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { CERTIFICATE_RECORDING as recording } from '#test/support/certificates/recording'

const cluster = createCluster({ nodes: 0 })
cluster.run('5s')
const responses: ApiResponse[] = []
cluster.system.bindExternal('client/workstation', ({ event }) => responses.push(event as ApiResponse))
for (const { request } of recording.steps) {
  const event = { type: 'api.request', user: { name: 'admin', groups: ['system:masters'] }, ...request }
  cluster.system.operate({ op: 'call', from: 'client/workstation', to: 'kube-apiserver/cp-1', event })
  cluster.run(100)
}
cluster.run('5s')

const getStatus = (name: string) => (cluster.get(SIGNING_REQUESTS, name) as SigningRequest).status
const getNames = (objects: readonly ApiObject[]) => objects.map(({ metadata }) => metadata.name)
const AUTHORITY_KEY_IDENTIFIER = '2.5.29.35'

function summarize({ conditions = [], certificate }: SigningRequest['status'] = {}) {
  const parsed = certificate === undefined ? undefined : new X509Certificate(atob(certificate))
  return {
    conditions: conditions.map(({ type, reason, message }) => ({ type, reason, message })),
    certificate: parsed && {
      names: [parsed.subject, parsed.issuer],
      publicKey: parsed.publicKey.toString('hex'),
      lifetimeMs: parsed.notAfter.getTime() - parsed.notBefore.getTime(),
      extensions: parsed.extensions
        .filter(({ type }) => type !== AUTHORITY_KEY_IDENTIFIER)
        .map(({ rawData }) => Buffer.from(rawData).toString('hex')),
    },
  }
}

test('the API server accepts and refuses the same requests', () => {
  expect(responses.map(({ code, status }) => [code, status?.message])).toEqual(
    recording.steps.map(({ code, message }) => [code, message]),
  )
})

test.each(Object.entries(recording.statuses))('the request %s gets the same status', (name, status) => {
  expect(summarize(getStatus(name))).toEqual(summarize(status))
})

test('the same tokens sign cluster-info, and the same are deleted', () => {
  expect(cluster.get('configmaps', 'cluster-info', { namespace: 'kube-public' })).toHaveProperty(
    'data',
    recording.clusterInfo,
  )
  expect(getNames(cluster.get('secrets', { namespace: 'kube-system' }))).toEqual(recording.secrets)
})

test('a restarted cleaner does not delete old requests at once', () => {
  const fork = cluster.fork()
  fork.faults.crash('kube-controller-manager/cp-1')
  fork.run('30s')
  expect(getNames(fork.get(SIGNING_REQUESTS))).toEqual(recording.afterRestart)
})

test('certificates are signed with the public simulation key, not by the authority of `orrery serve`', async () => {
  const certificate = new NodeCertificate(atob(getStatus('client')?.certificate ?? ''))
  const point = Buffer.from(p256.getPublicKey(SIMULATION_AUTHORITY_KEY, false))
  const key = { kty: 'EC', crv: 'P-256', x: point.toString('base64url', 1, 33), y: point.toString('base64url', 33) }
  const { authority } = await generateClusterCertificates({ commonName: 'admin' })
  expect(certificate.verify(createPublicKey({ key, format: 'jwk' }))).toBe(true)
  expect(certificate.verify(new NodeCertificate(authority).publicKey)).toBe(false)
  expect(cluster.assumptions).toContainEqual(
    expect.objectContaining({ feature: 'issued-credential', object: 'CertificateSigningRequest/client' }),
  )
})
