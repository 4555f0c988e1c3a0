import { expect, test } from 'vitest'
import { serviceAccountTokenController } from '#machines/control-plane/kube-controller-manager/controllers/serviceaccount-token/index'
import type { ApiObject } from '#protocol/objects'
import { makeCaches, makeObject } from '#test/support/fixtures/controllers'

const account = makeObject('v1', 'ServiceAccount', 'bot', { metadata: { namespace: 'default' } })
const secret = (name: string, accountName: string, type = 'kubernetes.io/service-account-token') =>
  makeObject('v1', 'Secret', name, {
    metadata: { namespace: 'default', annotations: { 'kubernetes.io/service-account.name': accountName } },
    type,
  } as never)
const view = makeCaches({ secrets: [secret('a', 'bot'), secret('b', 'other'), secret('c', 'bot', 'Opaque')] })
const enqueuedKeys = (resource: string, previous: ApiObject | undefined, now: ApiObject | undefined) =>
  serviceAccountTokenController.mapToKeys(resource, { key: 'default/a', previous, current: now }, view)

test('enqueues only token Secrets', () => {
  expect(enqueuedKeys('secrets', undefined, secret('a', 'bot'))).toEqual(['default/a'])
  expect(enqueuedKeys('secrets', secret('a', 'bot'), undefined)).toEqual(['default/a'])
  expect(enqueuedKeys('secrets', undefined, secret('a', 'bot', 'Opaque'))).toEqual([])
})
test('a deleted or replaced ServiceAccount enqueues its token Secrets', () => {
  expect(enqueuedKeys('serviceaccounts', account, undefined)).toEqual(['default/a'])
  expect(
    enqueuedKeys('serviceaccounts', account, { ...account, metadata: { ...account.metadata, uid: 'new' } }),
  ).toEqual(['default/a'])
  expect(enqueuedKeys('serviceaccounts', account, account)).toEqual([])
  expect(enqueuedKeys('serviceaccounts', undefined, account)).toEqual([])
})
