/** ServiceAccount tokens over HTTPS. Error messages are those of kube-apiserver 1.32.3. */
import { X509Certificate } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { fromBER } from 'asn1js'
import { afterAll, expect, test } from 'vitest'
import { getJwtSignedContent, replaceJwtSignature } from '#api/authentication/jwt'
import { readSecretToken, SIMULATION_SIGNING_KEY } from '#api/authentication/service-account-token'
import { type CertificateRequest, parseCertificateRequest } from '#api/authentication/x509'
import { readKubeconfig } from '#cli/serve/kubeconfig'
import { issueCertificate } from '#machines/control-plane/kube-controller-manager/controllers/certificates/authority'
import type { Secret } from '#protocol/objects'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { createCluster } from '#runtime/cluster/create'
import { getRecordedSigningRequest } from '#test/support/certificates/recording'
import { KubectlSession } from '#test/support/kubectl/session'

const session = await KubectlSession.start('paused', { nodes: 0 })
const { server, authority: ca, client } = readKubeconfig(join(session.folder, 'kubeconfig'))
const admin = new Agent({ ca, cert: client.certificate, key: client.key })
// This agent resumes TLS sessions, which must not count as having shown a certificate.
const anonymous = new Agent({ ca })
afterAll(() => session.end())

type Body = Secret & { status: { token: string; error?: string }; items: Secret[] }
async function send(method: string, path: string, body?: object, token?: string) {
  const url = `${server}${path.startsWith('/') ? '' : '/api/v1/namespaces/default/'}${path}`
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { method, headers, agent: token === undefined ? admin : anonymous }, resolve)
      .on('error', reject)
      .end(JSON.stringify(body))
  })
  return { code: response.statusCode, body: (await json(response)) as Body }
}
const create = async (path: string, name: string, fields = {}) =>
  (await send('POST', path, { metadata: { name }, ...fields })).body
const advance = (advanceMs: number) => send('POST', '/orrery/time', { advance: advanceMs })
const review = async (spec: object) =>
  (await send('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { spec })).body
async function issue(account: string, spec = {}): Promise<string> {
  await create('serviceaccounts', account)
  return (await send('POST', `serviceaccounts/${account}/token`, { spec })).body.status.token
}
async function expectAccepted(token: string): Promise<void> {
  expect(await review({ token })).toMatchObject({ spec: { token }, status: { authenticated: true } })
  expect((await send('GET', '/api', undefined, token)).code).toBe(200)
}
async function expectRejected(token: string, reason: string): Promise<void> {
  expect((await review({ token })).status.error).toContain(reason)
  expect((await send('GET', '/api', undefined, token)).code).toBe(401)
}
async function createTokenSecret(name: string, account: string, data = {}): Promise<Secret> {
  const metadata = { name, annotations: { 'kubernetes.io/service-account.name': account } }
  await create('serviceaccounts', account)
  await create('secrets', name, { metadata, type: 'kubernetes.io/service-account-token', data })
  await advance(20_000)
  return (await send('GET', `secrets/${name}`)).body
}

test('only the key of the running server signs valid tokens', async () => {
  const [token, other] = [await issue('robot'), await issue('other')]
  await expectAccepted(token)
  for (const forged of [
    replaceJwtSignature(token, SIMULATION_SIGNING_KEY),
    `${getJwtSignedContent(token)}.`,
    `${getJwtSignedContent(other)}.${token.split('.')[2]}`,
  ])
    await expectRejected(forged, 'error in cryptographic primitive')
})
test('the audience must match', async () => {
  const token = await issue('robot', { audiences: ['x', 'y'] })
  await expectRejected(token, 'token audiences ["x" "y"] is invalid')
  expect((await review({ token, audiences: ['y', 'z'] })).status).toMatchObject({
    authenticated: true,
    audiences: ['y'],
  })
})
test('deleting the account revokes a token for good', async () => {
  const token = await issue('temporary')
  await send('DELETE', 'serviceaccounts/temporary')
  await expectRejected(token, 'serviceaccounts "temporary" not found')
  await create('serviceaccounts', 'temporary')
  await expectRejected(token, 'does not match claim')
})
test.each([
  ['Secret', 'secrets', {}],
  ['Node', '/api/v1/nodes', {}],
  ['Pod', 'pods', { spec: { serviceAccountName: 'robot', containers: [{ name: 'web', image: 'nginx' }] } }],
])('deleting the bound %s revokes a token for good', async (kind, path, fields) => {
  await create(path, 'bound', fields)
  const token = await issue('robot', { boundObjectRef: { apiVersion: 'v1', kind, name: 'bound' } })
  await expectAccepted(token)
  await send('DELETE', `${path}/bound`)
  await expectRejected(token, 'has been invalidated')
  await create(path, 'bound', fields)
  await expectRejected(token, 'ref claim')
})
test('a token expires after a leeway of one minute', async () => {
  const token = await issue('robot', { expirationSeconds: 600 })
  await advance(655_000)
  await expectAccepted(token)
  await advance(10_000)
  await expectRejected(token, 'has expired')
})
test('a legacy token is valid while its Secret exists, and stays out of the recording', async () => {
  const secret = await createTokenSecret('legacy', 'robot')
  expect((await send('GET', 'secrets')).body.items.map(readSecretToken)).toContain(readSecretToken(secret))
  expect((await send('PUT', 'secrets/legacy', secret)).body).toEqual(secret)
  await expectAccepted(readSecretToken(secret))
  await send('DELETE', 'secrets/legacy')
  await expectRejected(readSecretToken(secret), 'Token has been invalidated')
  for (const text of [readSecretToken(secret), secret.data?.['token']])
    expect(JSON.stringify(session.cluster.recording)).not.toContain(text)
})
test('storing a forged token in a Secret does not get it signed', async () => {
  const forged = replaceJwtSignature(
    readSecretToken(await createTokenSecret('victim', 'other')),
    SIMULATION_SIGNING_KEY,
  )
  expect(readSecretToken(await createTokenSecret('attacker', 'robot', { token: btoa(forged) }))).toBe(forged)
})
test('a field selector satisfies resourceNames only for reads', async () => {
  const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default'
  await create(`${rbac}/roles`, 'one', {
    rules: [{ verbs: ['*'], apiGroups: [''], resources: ['secrets'], resourceNames: ['one'] }],
  })
  await create(`${rbac}/rolebindings`, 'one', {
    roleRef: { kind: 'Role', name: 'one' },
    subjects: [{ kind: 'ServiceAccount', name: 'robot' }],
  })
  const [path, token] = ['secrets?fieldSelector=metadata.name=one', await issue('robot')]
  expect((await send('GET', path, undefined, token)).code).toBe(200)
  expect((await send('POST', path, { metadata: { name: 'two' } }, token)).code).toBe(403)
})
test('the recording replays without the key', () => {
  const { cluster } = session
  const replayed = createCluster(cluster.options)
  replayRecording(replayed.system, JSON.parse(JSON.stringify(cluster.recording)))
  expect(replayed.get('secrets', 'victim')).toMatchObject(cluster.get('secrets', 'victim') as object)
})

test("a system:masters certificate from the simulation's public authority grants no access", async () => {
  const masters = getRecordedSigningRequest('masters')
  const publicKey = fromBER(
    new X509Certificate(client.certificate).publicKey.export({ type: 'spki', format: 'der' }),
  ).result
  const forged = issueCertificate(
    masters,
    { ...(parseCertificateRequest(masters) as CertificateRequest), publicKey },
    Date.now(),
  )
  const listSecrets = (cert: string) =>
    new Promise((resolve) => {
      request(`${server}/api/v1/secrets`, { ca, cert, key: client.key, agent: false }, (response) =>
        resolve(response.resume().statusCode),
      )
        .on('error', () => resolve('refused'))
        .end()
    })
  expect([401, 403, 'refused']).toContain(await listSecrets(forged))
  expect(await listSecrets(client.certificate)).toBe(200)
})
