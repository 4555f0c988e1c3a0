import { expect, test } from 'vitest'
import { resourceQuotaMachine } from '#machines/control-plane/kube-controller-manager/controllers/resourcequota/resource-quota'
import {
  makeCaches,
  makeObject,
  makeRunningPod,
  objectInput,
  syncRequestedEvent,
} from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent, callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const hard = { pods: '2' }
const quota = (status: Record<string, unknown>) =>
  makeObject('v1', 'ResourceQuota', 'q', { metadata: { namespace: 'default' }, spec: { hard }, status })
const startSync = (status: Record<string, unknown> = {}) =>
  startMachine(resourceQuotaMachine, objectInput('default/q')).on(
    syncRequestedEvent(makeCaches({ resourcequotas: [quota(status)] })),
  )
const pods = () =>
  asEvent({ type: 'cache.response', resource: 'pods', cache: makeCaches({ pods: [makeRunningPod('a')] }).pods })
const writing = () => startSync().on(pods())
const getOutcomes = (actor: ReturnType<typeof startSync>) =>
  actor.effectsOfType('send').map((sent) => (sent.event as { outcome?: string }).outcome)

test('reads the latest caches, computes usage and updates the status', () => {
  const readingCaches = startSync()
  expect(readingCaches.effectsOfType('call')).toMatchObject([
    { to: 'reflector/cp-1/kube-controller-manager/pods', event: { type: 'cache.request' } },
  ])
  const written = readingCaches.on(pods())
  expect(written.effectsOfType('call')[0]?.event).toMatchObject({
    verb: 'update',
    subresource: 'status',
    name: 'q',
    body: { status: { hard, used: { pods: '1' } } },
  })
  const done = written.on(okResponse())
  expect(done.effectsOfType('send')).toMatchObject([{ event: { outcome: 'done', requeueAfterMs: 0 } }])
  expect([done.state, done.context.cachesByResource]).toEqual(['idle', {}])
})
test('does not write an up-to-date status', () => {
  const actor = startSync({ hard, used: { pods: '1' } }).on(pods())
  expect([actor.state, getOutcomes(actor), actor.effectsOfType('call')]).toEqual(['idle', ['done'], []])
})
test('the actor stops when the quota is deleted', () => {
  const actor = startMachine(resourceQuotaMachine, objectInput('default/q')).on(
    syncRequestedEvent(makeCaches({ resourcequotas: [] })),
  )
  expect([actor.done, getOutcomes(actor)]).toEqual([true, ['gone']])
})
test('retries failed requests', () => {
  expect(getOutcomes(startSync().on(callLostEvent()))).toEqual(['failed'])
  expect(getOutcomes(startSync().after('request timeout'))).toEqual(['failed'])
  expect(getOutcomes(writing().on(errorResponse(409, 'Conflict')))).toEqual(['failed'])
  expect(getOutcomes(writing().on(callLostEvent()))).toEqual(['failed'])
  const timedOut = writing().after('request timeout')
  expect([getOutcomes(timedOut), timedOut.effectsOfType('closeChannel').length]).toEqual([['failed'], 1])
})

expectFullCoverage(resourceQuotaMachine)
