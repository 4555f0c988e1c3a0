import { expect, test } from 'vitest'
import {
  getSecretServiceAccountName,
  isServiceAccountTokenSecret,
  populateTokenSecret,
  serviceAccountMatchesSecret,
} from '#machines/control-plane/kube-controller-manager/controllers/serviceaccount-token/token'
import type { Secret, ServiceAccount } from '#protocol/objects'
import { makeObject } from '#test/support/fixtures/controllers'

const account = makeObject('v1', 'ServiceAccount', 'bot', { metadata: { namespace: 'default' } }) as ServiceAccount
const secret = (annotations: Record<string, string> = {}, overrides: object = {}) =>
  makeObject('v1', 'Secret', 'bot-token', {
    metadata: { namespace: 'default', annotations: { 'kubernetes.io/service-account.name': 'bot', ...annotations } },
    type: 'kubernetes.io/service-account-token',
    ...overrides,
  } as never) as Secret

test('recognizes a token Secret and reads its ServiceAccount name', () => {
  expect([isServiceAccountTokenSecret(secret()), getSecretServiceAccountName(secret())]).toEqual([true, 'bot'])
  expect(isServiceAccountTokenSecret({ ...secret(), type: 'Opaque' })).toBe(false)
  expect(getSecretServiceAccountName(makeObject('v1', 'Secret', 's') as Secret)).toBe('')
})
test('a ServiceAccount with a different UID does not match', () => {
  expect(serviceAccountMatchesSecret(account, secret())).toBe(true)
  expect(serviceAccountMatchesSecret(account, secret({ 'kubernetes.io/service-account.uid': 'uid-bot' }))).toBe(true)
  expect(serviceAccountMatchesSecret(account, secret({ 'kubernetes.io/service-account.uid': 'uid-before' }))).toBe(
    false,
  )
  expect(serviceAccountMatchesSecret(undefined, secret())).toBe(false)
})
test('populates only missing fields', () => {
  const filled = populateTokenSecret(secret(), account) as Secret
  expect(Object.keys(filled.data ?? {}).sort()).toEqual(['ca.crt', 'namespace', 'token'])
  expect(filled.data?.['namespace']).toBe('ZGVmYXVsdA==')
  expect(filled.metadata.annotations).toMatchObject({ 'kubernetes.io/service-account.uid': 'uid-bot' })
  expect(populateTokenSecret(filled, account)).toBe(undefined)
  const repopulated = populateTokenSecret(
    { ...filled, data: { ...filled.data, token: 'b3du', namespace: '' } },
    account,
  )
  expect(repopulated?.data).toMatchObject({ token: 'b3du', namespace: 'ZGVmYXVsdA==' })
})
