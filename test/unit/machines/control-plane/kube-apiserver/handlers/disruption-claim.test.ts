import { describe, expect, test } from 'vitest'
import { disruptionClaimMachine } from '#machines/control-plane/kube-apiserver/handlers/disruption-claim'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  asEvent,
  callLostEvent,
  errorResponse,
  listResponse,
  okResponse,
} from '#test/unit/machines/shared/client/response-fixtures'
import { makeApiObject } from '../fixtures.ts'

const selector = { matchLabels: { app: 'web' } }
const makeBudget = (status: object = {}, spec: object = {}, name = 'b') =>
  makeApiObject(
    'PodDisruptionBudget',
    {
      spec: { minAvailable: 1, selector, ...spec },
      status: {
        ...{ observedGeneration: 1, disruptionsAllowed: 1, currentHealthy: 2, desiredHealthy: 1, expectedPods: 2 },
        ...status,
      },
    },
    { name, generation: 1 },
  )
const makePodToEvict = (ready: string) =>
  makeApiObject(
    'Pod',
    { spec: { containers: [] }, status: { phase: 'Running', conditions: [{ type: 'Ready', status: ready }] } },
    { name: 'p', labels: { app: 'web' } },
  )
const requestEviction = (ready = 'True', dryRun = false) =>
  startMachine(disruptionClaimMachine, { server: 'kube-apiserver/cp-1' }).on(
    asEvent({ type: 'disruption.request', pod: makePodToEvict(ready), dryRun }),
    { from: 'request/cp-1/5', call: 9 },
  )
type ClaimHarness = ReturnType<typeof requestEviction>
const getDecision = (actor: ClaimHarness) => {
  const [response] = actor.effectsOfType('respond')
  const { type: _, ...decision } = (response?.event ?? {}) as {
    type?: string
    rejection?: { code: number; message: string }
  }
  return response === undefined ? undefined : { to: [response.to, response.call], ...decision }
}
const CALLER = ['request/cp-1/5', 9]
const startBudgetUpdate = () => requestEviction().on(listResponse([makeBudget()], '9'))
const conflict = errorResponse(409, 'Conflict')

describe('a disruption budget check', () => {
  test('lists the PDBs in the namespace and allows the eviction if none selects the pod', () => {
    const listing = requestEviction()
    expect(listing.effectsOfType('call')).toMatchObject([
      { event: { verb: 'list', resource: 'poddisruptionbudgets.policy', namespace: 'default' } },
    ])
    const others = [makeBudget({ disruptionsAllowed: 0 }, { selector: { matchLabels: { app: 'db' } } })]
    expect(getDecision(listing.on(listResponse(others, '9')))).toEqual({ to: CALLER })
  })
  test('decrements the budget before allowing the eviction', () => {
    const actor = startBudgetUpdate()
    expect(actor.effectsOfType('call')[0]?.event).toMatchObject({
      ...{ verb: 'update', subresource: 'status', name: 'b', user: { name: 'system:apiserver' } },
      body: {
        metadata: { resourceVersion: '5' },
        status: {
          disruptionsAllowed: 0,
          disruptedPods: { p: '1970-01-02T00:00:00Z' },
          conditions: [{ type: 'DisruptionAllowed', status: 'False', reason: 'InsufficientPods' }],
        },
      },
    })
    const done = actor.on(okResponse())
    expect([getDecision(done), done.done]).toEqual([{ to: CALLER }, true])
  })
  test('does not update the budget in a dry run', () => {
    const actor = requestEviction('True', true).on(listResponse([makeBudget()], '9'))
    expect([getDecision(actor), actor.effectsOfType('call')]).toEqual([{ to: CALLER }, []])
  })
  test('denies the eviction if the budget is exhausted or several PDBs match', () => {
    expect(getDecision(requestEviction().on(listResponse([makeBudget({ disruptionsAllowed: 0 })], '9')))).toMatchObject(
      {
        rejection: {
          code: 429,
          details: { causes: [{ message: 'The disruption budget b needs 1 healthy pods and has 2 currently' }] },
        },
      },
    )
    expect(getDecision(requestEviction().on(listResponse([makeBudget(), makeBudget({}, {}, 'c')], '9')))).toMatchObject(
      {
        rejection: { code: 500, message: /more than one PodDisruptionBudget/ },
      },
    )
  })
  test('allows evicting an unhealthy pod without a decrement only if the budget is met', () => {
    const budgetMet = requestEviction('False').on(listResponse([makeBudget({ disruptionsAllowed: 0 })], '9'))
    expect(getDecision(budgetMet)).toEqual({ to: CALLER, bypassedBudget: 'b' })
    const budgetViolated = requestEviction('False').on(
      listResponse([makeBudget({ disruptionsAllowed: 0, currentHealthy: 0 })], '9'),
    )
    expect(getDecision(budgetViolated)).toMatchObject({ rejection: { code: 429 } })
  })
})

describe('a conflict on the budget update', () => {
  test('rereads the budget after about 500 ms', () => {
    const pausing = startBudgetUpdate().on(conflict)
    const [timer] = pausing.effectsOfType('setTimer')
    expect([pausing.state, (timer?.afterMs ?? 0) >= 500, (timer?.afterMs ?? 0) <= 550]).toEqual([
      'claiming.waitingToRetry',
      true,
      true,
    ])
    const reading = pausing.after('PDB conflict retry delay')
    expect(reading.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'get', name: 'b' })
    expect(reading.on(okResponse(makeBudget())).state).toBe('claiming.updatingBudget')
    expect(getDecision(reading.on(okResponse(makeBudget({ disruptionsAllowed: 0 }))))).toMatchObject({
      rejection: { code: 429 },
    })
    expect(getDecision(reading.on(errorResponse(404, 'NotFound')))).toMatchObject({ rejection: { code: 404 } })
  })
  test('fails the eviction after 20 attempts', () => {
    let actor = startBudgetUpdate()
    for (let i = 1; i < 20; i++)
      actor = actor.on(conflict).after('PDB conflict retry delay').on(okResponse(makeBudget()))
    expect(getDecision(actor.on(conflict))).toMatchObject({ rejection: { code: 409 } })
  })
})

test('denies the eviction if a loopback request fails or times out', () => {
  expect(getDecision(requestEviction().on(errorResponse(500, 'InternalError')))).toMatchObject({
    rejection: { code: 500 },
  })
  expect(getDecision(startBudgetUpdate().on(errorResponse(403, 'Forbidden')))).toMatchObject({
    rejection: { code: 403 },
  })
  expect(getDecision(requestEviction().on(callLostEvent()))).toMatchObject({ rejection: { code: 504 } })
  const timedOut = startBudgetUpdate().after('request timeout')
  expect([getDecision(timedOut), timedOut.effectsOfType('closeChannel').length]).toMatchObject([
    { rejection: { code: 504 } },
    1,
  ])
})

expectFullCoverage(disruptionClaimMachine)
