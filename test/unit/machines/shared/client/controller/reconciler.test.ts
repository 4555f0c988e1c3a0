import { describe, expect, test } from 'vitest'
import { createReconcilerMachine, type ReconcilePlan } from '#client/controller/reconciler'
import { buildEvent } from '#client/controller/sync'
import { buildCreateRequest, buildDeleteRequest } from '#client/requests'
import type { InformerCaches, ObjectReconcilerInput } from '#protocol/cache'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent, callLostEvent, errorResponse, okResponse } from '../response-fixtures.ts'

const user = { name: 'widget-controller', groups: [] }
const input: ObjectReconcilerInput = {
  key: 'a',
  supervisor: 'widget-controller/cp-1',
  apiserver: 'kube-apiserver/cp-1',
  user,
  recorder: 'event-recorder/cp-1/widget-controller',
  reflectors: 'reflector/cp-1/kube-controller-manager',
}
const widget = { apiVersion: 'v1', kind: 'Widget', metadata: { name: 'a' } }
const target = { resource: 'parts', name: 'a' }
/** Each test passes its plan in place of the informer caches. */
const machine = createReconcilerMachine({
  id: 'widget',
  decide: (view) => (view as unknown as { wanted: ReconcilePlan }).wanted,
  failureEvents: (_, { status }) => [buildEvent(widget, 'Warning', 'FailedCreate', status?.message ?? '')],
})
const syncWithPlan = (wanted: ReconcilePlan) =>
  startMachine(machine, input).on(asEvent({ type: 'sync.requested', view: { wanted } as unknown as InformerCaches }))
const creation = {
  request: buildCreateRequest(user, target, {}),
  event: buildEvent(widget, 'Normal', 'Created', 'made it'),
}
const deletion = { request: buildDeleteRequest(user, target), ignoreReasons: ['NotFound'] }

describe('reconciler machine', () => {
  test('finishes immediately without writes and reports the requeue delay', () => {
    expect(syncWithPlan({}).effectsOfType('send')).toMatchObject([
      { event: { type: 'sync.finished', key: 'a', outcome: 'done' } },
    ])
    const later = syncWithPlan({ requeueAfterMs: 5, events: [buildEvent(widget, 'Normal', 'Seen', 'seen')] })
    expect(later.effectsOfType('send')).toMatchObject([{ event: { reason: 'Seen' } }, { event: { requeueAfterMs: 5 } }])
  })

  test('performs writes in order and records their Events', () => {
    const first = syncWithPlan({ writes: [creation, deletion] })
    expect(first.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'create' })
    const second = first.on(okResponse())
    expect(second.effectsOfType('send')).toMatchObject([{ event: { reason: 'Created' } }])
    expect(second.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'delete' })
    const completed = second.on(errorResponse(404, 'NotFound'))
    expect(completed.state).toBe('idle')
    expect(completed.effectsOfType('send')).toMatchObject([{ event: { outcome: 'done' } }])
  })

  test('fails the sync at the first failed write and clears its plan', () => {
    const failed = syncWithPlan({ writes: [creation, deletion] }).on(errorResponse(403, 'Forbidden', 'no'))
    expect(failed.effectsOfType('send')).toMatchObject([{ event: { message: 'no' } }, { event: { outcome: 'failed' } }])
    expect(failed.context.decision).toEqual({})
    expect(
      syncWithPlan({ writes: [creation] })
        .on(callLostEvent())
        .effectsOfType('send'),
    ).toMatchObject([{ event: { outcome: 'failed' } }])
    const timedOut = syncWithPlan({ writes: [creation] }).after('request timeout')
    expect(timedOut.effectsOfType('closeChannel')).toHaveLength(1)
    expect(timedOut.effectsOfType('send')).toMatchObject([{ event: { outcome: 'failed' } }])
  })

  test('can fail or stop without any writes', () => {
    expect(syncWithPlan({ failed: true }).effectsOfType('send')).toMatchObject([{ event: { outcome: 'failed' } }])
    const gone = syncWithPlan({ stopsActor: true })
    expect(gone.done).toBe(true)
    expect(gone.effectsOfType('send')).toMatchObject([{ event: { outcome: 'gone' } }])
  })
})

expectFullCoverage(machine)
