import { expect, test } from 'vitest'
import { populateTokenSecret } from '#machines/control-plane/kube-controller-manager/controllers/serviceaccount-token/token'
import { tokenSecretMachine } from '#machines/control-plane/kube-controller-manager/controllers/serviceaccount-token/token-secret'
import type { ApiObject, Secret, ServiceAccount } from '#protocol/objects'
import { makeCaches, makeObject, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const account = makeObject('v1', 'ServiceAccount', 'bot', { metadata: { namespace: 'default' } })
const secret = makeObject('v1', 'Secret', 'bot-token', {
  metadata: { namespace: 'default', annotations: { 'kubernetes.io/service-account.name': 'bot' } },
  type: 'kubernetes.io/service-account-token',
} as never)
const syncWith = (secrets: readonly ApiObject[], serviceaccounts: readonly ApiObject[] = [account]) =>
  startMachine(tokenSecretMachine, objectInput('default/bot-token')).on(
    syncRequestedEvent(makeCaches({ secrets, serviceaccounts })),
  )
const reading = () => syncWith([secret])
const populating = () => reading().on(okResponse(secret))
const fetchingAccount = () => syncWith([secret], [])
const deleting = () => fetchingAccount().on(errorResponse(404, 'NotFound'))
type Harness = ReturnType<typeof syncWith>
const getOutcomes = (actor: Harness) =>
  actor.effectsOfType('send').map((sent) => (sent.event as { outcome?: string }).outcome)
const firstRequest = (actor: Harness) => actor.effectsOfType('call')[0]?.event

test('reads the live Secret before populating it', () => {
  expect(firstRequest(reading())).toMatchObject({ verb: 'get', resource: 'secrets', name: 'bot-token' })
  expect(firstRequest(populating())).toMatchObject({ verb: 'update', body: { data: { namespace: 'ZGVmYXVsdA==' } } })
  const done = populating().on(okResponse())
  expect([done.state, getOutcomes(done), done.context.secret]).toEqual(['idle', ['done'], undefined])
})
test('does not overwrite a Secret that changed concurrently', () => {
  expect(
    getOutcomes(reading().on(okResponse({ ...secret, metadata: { ...secret.metadata, resourceVersion: '7' } }))),
  ).toEqual(['failed'])
  expect(getOutcomes(populating().on(errorResponse(409, 'Conflict')))).toEqual(['done'])
  expect(getOutcomes(populating().on(errorResponse(500, 'InternalError')))).toEqual(['failed'])
})
test('reads an uncached ServiceAccount from the API server', () => {
  expect(firstRequest(fetchingAccount())).toMatchObject({ verb: 'get', resource: 'serviceaccounts', name: 'bot' })
  expect(fetchingAccount().on(okResponse(account)).state).toBe('working.reading')
  expect(getOutcomes(fetchingAccount().on(errorResponse(500, 'InternalError')))).toEqual(['failed'])
})
test('deletes a Secret without a ServiceAccount, with a UID precondition', () => {
  expect(firstRequest(deleting())).toMatchObject({
    verb: 'delete',
    options: { preconditions: { uid: 'uid-bot-token' } },
  })
  expect(getOutcomes(deleting().on(okResponse()))).toEqual(['done'])
  expect(getOutcomes(deleting().on(errorResponse(404, 'NotFound')))).toEqual(['done'])
  expect(getOutcomes(deleting().on(errorResponse(500, 'InternalError')))).toEqual(['failed'])
  const { uid: _, ...withoutUid } = secret.metadata
  expect(
    firstRequest(syncWith([{ ...secret, metadata: withoutUid }], []).on(errorResponse(404, 'NotFound'))),
  ).toMatchObject({
    options: {},
  })
})
test('ignores populated, non-token and deleted Secrets', () => {
  const populated = populateTokenSecret(secret as Secret, account as ServiceAccount) as Secret
  expect(getOutcomes(syncWith([populated]))).toEqual(['done'])
  expect(getOutcomes(syncWith([{ ...secret, type: 'Opaque' } as ApiObject]))).toEqual(['done'])
  const gone = syncWith([])
  expect([gone.done, getOutcomes(gone)]).toEqual([true, ['gone']])
})
test('retries requests that get no response', () => {
  expect(getOutcomes(reading().on(callLostEvent()))).toEqual(['failed'])
  for (const waiting of [reading, populating, fetchingAccount, deleting])
    expect(getOutcomes(waiting().after('request timeout'))).toEqual(['failed'])
})

expectFullCoverage(tokenSecretMachine)
