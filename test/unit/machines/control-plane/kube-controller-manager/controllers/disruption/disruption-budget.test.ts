import { describe, expect, test } from 'vitest'
import { disruptionBudgetMachine } from '#machines/control-plane/kube-controller-manager/controllers/disruption/disruption-budget'
import type { Pod } from '#protocol/objects'
import { makeCaches, makeRunningPod, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { BUDGETS, makeBudget, makeOwnedPod, makeOwnerReference, makeWorkload } from '#test/support/fixtures/disruption'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const syncWith = (budgets = [makeBudget()], pods: readonly Pod[] = [makeRunningPod('a'), makeRunningPod('b')]) =>
  startMachine(disruptionBudgetMachine, objectInput('default/b')).on(
    syncRequestedEvent(makeCaches({ [BUDGETS]: budgets, pods })),
  )
type Harness = ReturnType<typeof syncWith>
const getOutcomes = (actor: Harness) =>
  actor.effectsOfType('send').flatMap(({ event }) => {
    const { outcome, requeueAfterMs } = event as { outcome?: string; requeueAfterMs?: number }
    return outcome === undefined
      ? []
      : [requeueAfterMs === undefined ? outcome : `${outcome}, requeue after ${requeueAfterMs}`]
  })
const getEventReasons = (actor: Harness) =>
  actor.effectsOfType('send').flatMap(({ event }) => (event as { reason?: string }).reason ?? [])
const missingOwner = makeOwnerReference('ReplicaSet', 'gone')
const fetchingScale = () => syncWith([makeBudget({ maxUnavailable: 1 })], [makeOwnedPod('a', missingOwner)])
const uncountable = () =>
  syncWith([makeBudget({ maxUnavailable: 1 })], [makeOwnedPod('a', makeOwnerReference('Job', 'j', 'batch/v1'))])

describe('a budget', () => {
  test('is evaluated and has its status updated', () => {
    const writing = syncWith()
    expect(writing.effectsOfType('call')[0]?.event).toMatchObject({
      ...{ verb: 'update', resource: BUDGETS, subresource: 'status', name: 'b' },
      body: { status: { expectedPods: 2, disruptionsAllowed: 1 }, metadata: { resourceVersion: '1' } },
    })
    const done = writing.on(okResponse())
    expect([done.state, getOutcomes(done), done.context.view]).toEqual(['idle', ['done'], undefined])
  })
  test('is not rewritten when up to date, and is requeued while evictions are pending', () => {
    const upToDate = (syncWith().context.evaluation.updated as ReturnType<typeof makeBudget>) ?? makeBudget()
    expect(getOutcomes(syncWith([upToDate]))).toEqual(['done'])
    const granted = makeBudget({ minAvailable: 1 }, { disruptedPods: { a: '1970-01-02T00:00:00Z' } })
    expect(getOutcomes(syncWith([granted]).on(okResponse()))).toEqual(['done, requeue after 120005'])
  })
  test('emits NoPods when it matches no pods', () => {
    expect(getEventReasons(syncWith([makeBudget()], []))).toEqual(['NoPods'])
  })
  test('stops its actor when deleted', () => {
    const actor = syncWith([])
    expect([actor.done, getOutcomes(actor)]).toEqual([true, ['gone']])
  })
})

describe('an uncached owner scale', () => {
  test('is fetched before any Event is recorded', () => {
    expect(fetchingScale().effectsOfType('call')[0]?.event).toMatchObject({
      ...{ verb: 'get', resource: 'replicasets.apps', namespace: 'default', name: 'gone', subresource: 'scale' },
    })
    expect(getEventReasons(fetchingScale())).toEqual([])
    const counted = fetchingScale().on(okResponse(makeWorkload('ReplicaSet', 'gone', 3)))
    expect(counted.effectsOfType('call')[0]?.event).toMatchObject({
      body: { status: { expectedPods: 3, desiredHealthy: 2 } },
    })
  })
  test('fails safe on NotFound', () => {
    const failing = fetchingScale().on(errorResponse(404, 'NotFound'))
    expect([failing.state, getEventReasons(failing)]).toEqual(['failingSafe', ['CalculateExpectedPodCountFailed']])
    expect(failing.effectsOfType('call')[0]?.event).toMatchObject({
      body: { status: { conditions: [{ message: 'found no controllers for pod "a"' }] } },
    })
  })
  test('fails safe on Forbidden and is retried when there is no response', () => {
    const failing = fetchingScale().on(errorResponse(403, 'Forbidden', 'no scale for you'))
    expect([failing.state, getEventReasons(failing)]).toEqual(['failingSafe', ['CalculateExpectedPodCountFailed']])
    expect(failing.effectsOfType('call')[0]?.event).toMatchObject({
      body: { status: { conditions: [{ message: 'no scale for you' }] } },
    })
    expect(getOutcomes(fetchingScale().on(callLostEvent()))).toEqual(['failed'])
    expect(getOutcomes(fetchingScale().after('request timeout'))).toEqual(['failed'])
  })
})

describe('error handling', () => {
  test('a failed pod count disallows all disruptions', () => {
    const failing = uncountable()
    expect(getEventReasons(failing)).toEqual(['CalculateExpectedPodCountFailed'])
    expect(failing.effectsOfType('call')[0]?.event).toMatchObject({
      body: {
        status: {
          disruptionsAllowed: 0,
          conditions: [{ reason: 'SyncFailed', message: 'jobs.batch does not implement the scale subresource' }],
        },
      },
    })
    expect(getOutcomes(failing.on(okResponse()))).toEqual(['done'])
    expect(getOutcomes(failing.on(errorResponse(409, 'Conflict')))).toEqual(['failed'])
    expect(getOutcomes(failing.on(callLostEvent()))).toEqual(['failed'])
    expect(getOutcomes(failing.after('request timeout'))).toEqual(['failed'])
  })
  test('a conflict or missing response is retried', () => {
    expect(getOutcomes(syncWith().on(errorResponse(409, 'Conflict')))).toEqual(['failed'])
    expect(getOutcomes(syncWith().on(callLostEvent()))).toEqual(['failed'])
    const timedOut = syncWith().after('request timeout')
    expect([getOutcomes(timedOut), timedOut.effectsOfType('closeChannel').length]).toEqual([['failed'], 1])
  })
  test('a rejected status update is reported in the SyncFailed condition', () => {
    const failing = syncWith().on(errorResponse(422, 'Invalid', 'too much'))
    expect(failing.effectsOfType('call')[0]?.event).toMatchObject({
      body: { status: { conditions: [{ reason: 'SyncFailed', message: 'too much' }] } },
    })
  })
})

expectFullCoverage(disruptionBudgetMachine)
