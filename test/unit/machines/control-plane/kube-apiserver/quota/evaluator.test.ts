import { describe, expect, test } from 'vitest'
import { quotaEvaluatorMachine } from '#machines/control-plane/kube-apiserver/quota/evaluator'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  asEvent,
  callLostEvent,
  errorResponse,
  listResponse,
  okResponse,
} from '#test/unit/machines/shared/client/response-fixtures'
import { makeApiObject, makeWatchCache } from '../fixtures.ts'

const hard = { pods: '2' }
const quota = (used: string, resourceVersion = '2') =>
  makeApiObject(
    'ResourceQuota',
    { spec: { hard }, status: { hard, used: { pods: used } } },
    { name: 'q', resourceVersion },
  )
const quotaRequest = asEvent({
  type: 'quota.request',
  resource: 'pods',
  object: makeApiObject('Pod', { spec: { containers: [] } }),
  previous: undefined,
  dryRun: false,
})
const cacheResponse = (used: string) =>
  asEvent({ type: 'cache.revisionReached', cache: makeWatchCache({ 'resourcequotas/default/q': quota(used) }) })
const fromHandler = (call: number) => ({ from: `request/cp-1/${call}`, call })
const startEvaluator = () =>
  startMachine(quotaEvaluatorMachine, { server: 'kube-apiserver/cp-1', namespace: 'default' })
const startEvaluating = () => startEvaluator().on(quotaRequest, fromHandler(1))
const startQuotaUpdate = () => startEvaluating().on(cacheResponse('0'))
type EvaluatorHarness = ReturnType<typeof startEvaluator>
const getDecisions = (actor: EvaluatorHarness) =>
  actor
    .effectsOfType('respond')
    .map(({ call, event: response }) => [call, (response as { rejection?: { code: number } }).rejection?.code])
const conflict = errorResponse(409, 'Conflict')
const exhaustRetries = () => {
  let actor = startQuotaUpdate()
  for (let i = 0; i < 3; i++) actor = actor.on(conflict).on(listResponse([quota('0', `${i + 3}`)], '9'))
  return actor
}

describe('a quota request', () => {
  test('is allowed only after the quota is updated', () => {
    const actor = startQuotaUpdate()
    expect(actor.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'update',
      subresource: 'status',
      user: { name: 'system:apiserver' },
      body: { status: { used: { pods: '1' } } },
    })
    const done = actor.on(okResponse(quota('1', '5')))
    expect([done.state, getDecisions(done)]).toEqual(['idle', [[1, undefined]]])
  })
  test('is rejected without an update if it exceeds the quota', () => {
    const actor = startEvaluating().on(cacheResponse('2'))
    expect([getDecisions(actor), actor.effectsOfType('call')]).toEqual([[[1, 403]], []])
  })
  test('is checked against the last written quota if the cache is stale', () => {
    const next = startQuotaUpdate()
      .on(okResponse(quota('2', '5')))
      .on(quotaRequest, fromHandler(2))
      .on(cacheResponse('0'))
    expect(getDecisions(next)).toEqual([[2, 403]])
  })
  test('joins the next batch if it arrives during an update', () => {
    const actor = startQuotaUpdate().on(quotaRequest, fromHandler(2)).on(quotaRequest, fromHandler(3))
    const nextBatch = actor.on(okResponse(quota('1', '5')))
    expect([nextBatch.state, nextBatch.context.claims.length]).toEqual(['evaluating', 2])
    expect(getDecisions(nextBatch.on(cacheResponse('0')).on(okResponse(quota('2', '6'))))).toEqual([
      [2, undefined],
      [3, 403],
    ])
  })
})

describe('a conflict on the quota update', () => {
  test('rereads the quota and checks the request again', () => {
    const reading = startQuotaUpdate().on(conflict)
    expect(reading.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'list',
      resource: 'resourcequotas',
      namespace: 'default',
    })
    expect(getDecisions(reading.on(listResponse([quota('2', '7')], '9')))).toEqual([[1, 403]])
    expect(getDecisions(reading.on(listResponse([quota('1', '7')], '9')).on(okResponse(quota('2', '8'))))).toEqual([
      [1, undefined],
    ])
  })
  test('rejects the request after four attempts', () => {
    expect(getDecisions(exhaustRetries().on(conflict))).toEqual([[1, 409]])
    expect(getDecisions(exhaustRetries().on(callLostEvent()))).toEqual([[1, 504]])
  })
})

describe('a failed loopback request', () => {
  test('rejects the quota request', () => {
    expect(getDecisions(startEvaluating().on(callLostEvent()))).toEqual([[1, 504]])
    expect(getDecisions(startEvaluating().after('request timeout'))).toEqual([[1, 504]])
    const reading = () => startQuotaUpdate().after('request timeout')
    expect(reading().state).toBe('refreshingQuotas')
    expect(getDecisions(reading().on(callLostEvent()))).toEqual([[1, 504]])
    expect(getDecisions(reading().after('request timeout'))).toEqual([[1, 504]])
    expect(getDecisions(reading().on(errorResponse(500, 'InternalError')))).toEqual([[1, 500]])
  })
})

expectFullCoverage(quotaEvaluatorMachine)
