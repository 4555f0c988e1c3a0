import { expect, test } from 'vitest'
import {
  defaultServiceAccountMachine,
  serviceAccountController,
} from '#machines/control-plane/kube-controller-manager/controllers/serviceaccount/index'
import type { ApiObject } from '#protocol/objects'
import { makeCaches, makeObject, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { startMachine } from '#test/support/machine-harness'
import { errorResponse } from '#test/unit/machines/shared/client/response-fixtures'

const namespace = (phase: string) => makeObject('v1', 'Namespace', 'team', { status: { phase } })
const account = makeObject('v1', 'ServiceAccount', 'default', { metadata: { namespace: 'team' } })
const cachesWith = (namespaces: readonly ApiObject[], serviceaccounts: readonly ApiObject[] = []) =>
  makeCaches({ namespaces, serviceaccounts })
const start = () => startMachine(defaultServiceAccountMachine, objectInput('team'))

test('creates the default ServiceAccount in an active namespace that lacks it', () => {
  const writing = start().on(syncRequestedEvent(cachesWith([namespace('Active')])))
  expect(writing.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'create', namespace: 'team', name: 'default' })
  expect(writing.on(errorResponse(409, 'AlreadyExists')).effectsOfType('send')).toMatchObject([
    { event: { outcome: 'done' } },
  ])
  expect(
    start()
      .on(syncRequestedEvent(cachesWith([namespace('Active')], [account])))
      .effectsOfType('call'),
  ).toEqual([])
  expect(
    start()
      .on(syncRequestedEvent(cachesWith([namespace('Terminating')])))
      .effectsOfType('call'),
  ).toEqual([])
  expect(start().on(syncRequestedEvent(cachesWith([]))).done).toBe(true)
})

test('enqueues a namespace whose default ServiceAccount is missing or deleted', () => {
  const { mapToKeys } = serviceAccountController
  const [withoutAccount, withAccount] = [
    cachesWith([namespace('Active')]),
    cachesWith([namespace('Active')], [account]),
  ]
  const delta = { key: 'team', previous: undefined, current: namespace('Active') }
  expect(mapToKeys('namespaces', delta, withoutAccount)).toEqual(['team'])
  expect(mapToKeys('namespaces', delta, withAccount)).toEqual([])
  expect(
    mapToKeys('namespaces', { key: 'team', previous: namespace('Active'), current: undefined }, withAccount),
  ).toEqual(['team'])
  expect(
    mapToKeys('serviceaccounts', { key: 'team/default', previous: account, current: undefined }, withoutAccount),
  ).toEqual(['team'])
  expect(
    mapToKeys('serviceaccounts', { key: 'team/default', previous: undefined, current: account }, withoutAccount),
  ).toEqual([])
})
