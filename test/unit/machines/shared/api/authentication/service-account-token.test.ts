import { expect, test } from 'vitest'
import {
  buildLegacyTokenClaims,
  makeServiceAccountUsername,
  signServiceAccountToken,
} from '#api/authentication/service-account-token'
import type { Secret, ServiceAccount } from '#protocol/objects'
import { makeObject } from '#test/support/fixtures/controllers'

const decodeClaims = (token: string): unknown =>
  JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString())
const inDefaultNamespace = { metadata: { namespace: 'default' } }

test('a token is a JWT whose payload holds the claims', () => {
  const token = signServiceAccountToken({ sub: makeServiceAccountUsername('default', 'bot') })
  expect(token).toMatch(/^[\w-]+\.[\w-]+\.[\w-]+$/)
  expect(decodeClaims(token)).toEqual({ sub: 'system:serviceaccount:default:bot' })
  expect(signServiceAccountToken({ a: 1 })).not.toBe(signServiceAccountToken({ a: 2 }))
})
test('a legacy token names its ServiceAccount and Secret and never expires', () => {
  const account = makeObject('v1', 'ServiceAccount', 'bot', inDefaultNamespace) as ServiceAccount
  expect(
    buildLegacyTokenClaims(account, makeObject('v1', 'Secret', 'bot-token', inDefaultNamespace) as Secret),
  ).toEqual({
    iss: 'kubernetes/serviceaccount',
    'kubernetes.io/serviceaccount/namespace': 'default',
    'kubernetes.io/serviceaccount/secret.name': 'bot-token',
    'kubernetes.io/serviceaccount/service-account.name': 'bot',
    'kubernetes.io/serviceaccount/service-account.uid': 'uid-bot',
    sub: 'system:serviceaccount:default:bot',
  })
})
