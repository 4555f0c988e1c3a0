import { describe, expect, test } from 'vitest'
import { CRD_CLEANUP_FINALIZER, CRD_RESOURCE } from '#api/crd/crd'
import { definitionDeletionMachine } from '#machines/control-plane/apiextensions/crd-finalizer'
import type { ApiRequest } from '#protocol/api'
import { makeCaches, makeObject, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { ESTABLISHED_CONDITION, makeAcceptedCrdStatus, makeCrd, WIDGET_NAMES } from '#test/support/fixtures/crd'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  callLostEvent,
  errorResponse,
  listResponse,
  okResponse,
} from '#test/unit/machines/shared/client/response-fixtures'

const DELETION_METADATA = {
  deletionTimestamp: '1970-01-01T00:00:00Z',
  finalizers: [CRD_CLEANUP_FINALIZER, 'other/one'],
}
const terminatingCrd = makeCrd({}, makeAcceptedCrdStatus(WIDGET_NAMES, ESTABLISHED_CONDITION), DELETION_METADATA)
const NEVER_ESTABLISHED_CRD = makeCrd({}, makeAcceptedCrdStatus(), DELETION_METADATA)
const startSync = (...crds: readonly ReturnType<typeof makeCrd>[]) =>
  startMachine(definitionDeletionMachine, objectInput('widgets.example.com')).on(
    syncRequestedEvent(makeCaches({ [CRD_RESOURCE]: crds })),
  )
type Harness = ReturnType<typeof startSync>

const widget = (namespace: string) => makeObject('example.com/v1', 'Widget', 'w', { metadata: { namespace } })
const describeRequests = (actor: Harness) =>
  actor.effectsOfType('call').map(({ event }) => {
    const { verb, namespace, body } = event as unknown as ApiRequest & { readonly body?: typeof terminatingCrd }
    return [verb, namespace ?? body?.status?.conditions?.at(-1)?.reason].filter(Boolean).join(' ')
  })
const getSyncOutcomes = (actor: Harness) =>
  actor.effectsOfType('send').map(({ event }) => (event as { outcome?: string }).outcome)
const advanceToCheckingRemaining = () =>
  startSync(terminatingCrd).on(okResponse(terminatingCrd)).on(listResponse([], '5'))

describe('finalizing a CRD', () => {
  test('deletes custom resources one namespace at a time', () => {
    const markingTerminating = startSync(terminatingCrd)
    expect(describeRequests(markingTerminating)).toEqual(['update InstanceDeletionInProgress'])
    const listing = markingTerminating.on(okResponse(terminatingCrd))
    expect(describeRequests(listing)).toEqual(['list'])
    const deleting = listing.on(listResponse([widget('a'), widget('b')], '5'))
    expect(describeRequests(deleting)).toEqual(['deletecollection a'])
    const next = deleting.on(okResponse())
    expect([describeRequests(next), describeRequests(next.on(okResponse()))]).toEqual([
      ['deletecollection b'],
      ['list'],
    ])
  })
  test('removes the finalizer when no custom resources remain', () => {
    const finalizing = advanceToCheckingRemaining().on(listResponse([], '6'))
    expect(describeRequests(finalizing)).toEqual(['update InstanceDeletionCompleted'])
    expect(finalizing.effectsOfType('call')[0]?.event).toMatchObject({
      body: { metadata: { finalizers: ['other/one'] } },
    })
    expect(getSyncOutcomes(finalizing.on(okResponse()))).toEqual(['done'])
  })
  test('waits one minute for remaining custom resources, then fails the sync', () => {
    const waiting = advanceToCheckingRemaining().on(listResponse([widget('a')], '6'))
    expect(waiting.state).toBe('cleaningUp.waiting')
    const late = waiting.after('deletion poll interval', { at: 86_400_000 + 60_000 })
    const timedOut = late.on(listResponse([widget('a')], '7'))
    expect(describeRequests(timedOut)).toEqual(['update InstanceDeletionCheck'])
    expect(getSyncOutcomes(timedOut.on(okResponse()))).toEqual(['failed'])
  })
  test('skips deletion if the CRD was never established', () => {
    expect(describeRequests(startSync(NEVER_ESTABLISHED_CRD).on(okResponse(NEVER_ESTABLISHED_CRD)))).toEqual([
      'update NeverEstablished',
    ])
  })
})

test('does nothing for a CRD that is missing or not being deleted', () => {
  expect(getSyncOutcomes(startSync(makeCrd()))).toEqual(['done'])
  expect(getSyncOutcomes(startSync())).toEqual(['gone'])
})

describe('request failures', () => {
  const [conflict, serverError] = [errorResponse(409, 'Conflict'), errorResponse(500, 'InternalError')]
  test('retries a failed status update, except after a conflict', () => {
    expect([
      getSyncOutcomes(startSync(terminatingCrd).on(conflict)),
      getSyncOutcomes(startSync(terminatingCrd).on(serverError)),
    ]).toEqual([['done'], ['failed']])
    const finalizing = advanceToCheckingRemaining().on(listResponse([], '6'))
    expect([getSyncOutcomes(finalizing.on(conflict)), getSyncOutcomes(finalizing.on(serverError))]).toEqual([
      ['done'],
      ['failed'],
    ])
  })
  test('retries a failed list or delete', () => {
    const listing = startSync(terminatingCrd).on(okResponse(terminatingCrd))
    expect(getSyncOutcomes(listing.on(serverError))).toEqual(['failed'])
    expect(getSyncOutcomes(listing.on(listResponse([widget('a')], '5')).on(serverError))).toEqual(['failed'])
    expect(getSyncOutcomes(listing.on(callLostEvent()))).toEqual(['failed'])
  })
})

expectFullCoverage(definitionDeletionMachine)
