import { expect, test } from 'vitest'
import { tlsSecret } from '#runtime/lint/references/certificates'
import {
  type Case,
  database,
  describeBroken,
  gateway,
  NETWORKING_API,
  OPTIONS,
  object,
  permit,
  referenceGrant,
  toHistory,
  workload,
} from './fixtures.ts'

const ingress = (annotations = {}, key = 'web', secretName = 'web-tls') =>
  object(NETWORKING_API, 'Ingress', key, { spec: { tls: [{ secretName }] } }, { annotations })
const secret = (key: string, annotations = {}) =>
  object('v1', 'Secret', key, { data: { 'tls.crt': '' } }, { annotations })
const certificate = (key: string, secretName: string) =>
  object('cert-manager.io/v1', 'Certificate', key, { spec: { secretName } })
const vaultSecret = (name: string) =>
  object('secrets.hashicorp.com/v1beta1', 'VaultStaticSecret', 'a', { spec: { destination: { name } } })
const ISSUER = { 'cert-manager.io/issuer': 'acme' }

test.each<Case>([
  ['its Secret', false, [secret('web-tls')]],
  ['a Secret elsewhere', true, [secret('other/web-tls')]],
  ['a copied Secret', false, [secret('other/web-tls', { 'replicator.v1.mittwald.de/replicate-to': 'default' })]],
  ['the default certificate', false, [ingress({}, 'web', '')]],
  ['an issuer', false, [ingress(ISSUER)]],
  ['a cluster issuer', false, [ingress({ 'cert-manager.io/cluster-issuer': 'acme' })]],
  ['tls-acme', false, [ingress({ 'kubernetes.io/tls-acme': 'true' })]],
  ['tls-acme turned off', true, [ingress({ 'kubernetes.io/tls-acme': 'false' })]],
  ['passthrough', false, [ingress({ 'nginx.ingress.kubernetes.io/ssl-passthrough': 'true' })]],
  ['the issuer of a sibling', false, [ingress(ISSUER, 'api')]],
  ['the issuers of other Secrets', true, [ingress(ISSUER, 'other/web'), ingress(ISSUER, 'api', 'api-tls')]],
  ['a Certificate', false, [certificate('a', 'web-tls')]],
  ['the name of a Certificate', true, [certificate('web-tls', 'a')]],
  ['a Certificate elsewhere', true, [certificate('other/a', 'web-tls')]],
  ['a Secret from Vault', false, [vaultSecret('web-tls')]],
  ['another Secret from Vault', true, [vaultSecret('web-tls2')]],
  ['an operator', false, [database('web')]],
  ['a Job that may write it', false, [workload('a', { kind: 'Job' }), ...permit('create', 'secrets')]],
  ['a Job that may not', true, [workload('a', { kind: 'Job' })]],
  [
    'a server that is told to write it',
    false,
    [workload('a', { container: { args: ['--secret=web-tls'] } }), ...permit('create', 'secrets')],
  ],
  ['a server that is not', true, [workload('a'), ...permit('create', 'secrets')]],
])('an Ingress with %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(tlsSecret, [ingress(), ...objects]) !== '').toBe(isBroken)
})

const secured = (reference = {}, annotations = {}, mode = 'Terminate') =>
  gateway('web', { tls: { mode, certificateRefs: [{ name: 'web-tls', ...reference }] } }, { annotations })
const grant = referenceGrant('other/a', 'Gateway', 'Secret')
const foreign = [secured({ namespace: 'other' }), secret('other/web-tls')]

test.each<Case>([
  ['its Secret', false, [secured(), secret('web-tls')]],
  ['an issuer', false, [secured({}, ISSUER)]],
  ['an issuer for another namespace', true, [secured({ namespace: 'other' }, ISSUER), grant]],
  ['passthrough', false, [secured({}, {}, 'Passthrough')]],
  ['another kind of certificate', false, [secured({ kind: 'Vault' })]],
  ['a grant', false, [...foreign, grant]],
  [
    'grants for other kinds',
    true,
    [...foreign, referenceGrant('other/a', 'HTTPRoute', 'Secret'), referenceGrant('other/b', 'Gateway', 'Service')],
  ],
])('a Gateway with %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(tlsSecret, objects) !== '').toBe(isBroken)
})

test('the problem says what is missing', () => {
  expect(describeBroken(tlsSecret, [secured(), secret('tls'), object('v1', 'Secret', 'db')])).toBe(
    'takes a certificate from the Secret default/web-tls, but nothing ever supplied it (TLS Secrets: default/tls)',
  )
  expect(describeBroken(tlsSecret, foreign)).toBe(
    'takes a certificate from the Secret other/web-tls, but no ReferenceGrant in other ever admitted the Gateways of default to it',
  )
})

test('the advice for a reference that is not permitted is a ReferenceGrant', () => {
  const messages = tlsSecret.resolve(toHistory(foreign), OPTIONS).map(({ problem, fix }) => `${problem}. ${fix}`)
  expect(messages.join()).toContain('to it. Add such a ReferenceGrant to the namespace other.')
})
