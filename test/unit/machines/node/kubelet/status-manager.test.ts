import { expect, test } from 'vitest'
import { statusManagerMachine } from '#machines/node/kubelet/status-manager'
import type { core, Pod } from '#protocol/objects'
import {
  apiFailure,
  apiSuccess,
  callLostEvent,
  KUBELET_DEPENDENCIES,
  makePendingPod,
} from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const [IDLE, RETRY_PENDING] = ['writing.upToDate, periodicSync.idle', 'writing.upToDate, periodicSync.waiting']
const startStatusManager = () =>
  startMachine(
    statusManagerMachine,
    { apiserver: KUBELET_DEPENDENCIES.apiserver, user: KUBELET_DEPENDENCIES.user },
    'status-manager/node-1',
  )
const setStatusEvent = (status: core.PodStatus, overrides: object = {}, targetPod: Pod = makePendingPod()) => ({
  type: 'status.set',
  pod: targetPod,
  status,
  couldHaveRunningContainers: true,
  finished: false,
  ...overrides,
})
const RUNNING: core.PodStatus = { phase: 'Running', podIP: '10.0.0.1' }
const deletingPod = (phase: string): Pod => ({
  ...makePendingPod({}, { deletionTimestamp: '2026-01-01T00:00:00Z' }),
  status: { phase },
})
const FINISHED = setStatusEvent({ phase: 'Succeeded' }, { couldHaveRunningContainers: false, finished: true })

test('gets the pod and patches the status difference', () => {
  const actor = startStatusManager().on(setStatusEvent(RUNNING))
  expect(actor.effectsOfType('call')).toMatchObject([{ event: { verb: 'get', name: 'web', namespace: 'default' } }])
  const patching = actor.on(apiSuccess(makePendingPod()))
  expect(patching.effectsOfType('call')).toMatchObject([
    {
      event: {
        verb: 'patch',
        patchType: 'strategic',
        subresource: 'status',
        body: { metadata: { uid: 'u1' }, status: { phase: 'Running', podIP: '10.0.0.1' } },
      },
    },
  ])
  expect(patching.on(apiSuccess({ ...makePendingPod(), status: RUNNING })).state).toBe(IDLE)
})

test('does not patch an unchanged status', () => {
  expect(
    startStatusManager()
      .on(setStatusEvent(RUNNING))
      .on(apiSuccess({ ...makePendingPod(), status: RUNNING })).state,
  ).toBe(IDLE)
})

test('stops reconciling once its own status has become the observed one', () => {
  const pod = { ...makePendingPod(), status: RUNNING }
  const differing = startStatusManager()
    .on(setStatusEvent({ phase: 'Pending' }))
    .on(apiSuccess(makePendingPod()))
    .on({ type: 'status.observed', key: 'default/web', pod })
  expect(differing.state).toBe(RETRY_PENDING)
  expect(differing.on(setStatusEvent(RUNNING)).on(apiSuccess(pod)).state).toBe(IDLE)
})

test('withholds a terminal phase while containers may be running', () => {
  const actor = startStatusManager()
    .on(setStatusEvent({ phase: 'Failed', podIP: '10.0.0.1' }))
    .on(apiSuccess({ ...makePendingPod(), status: { phase: 'Running' } }))
  expect(actor.effectsOfType('call')).toMatchObject([{ event: { body: { status: { podIP: '10.0.0.1' } } } }])
  expect(JSON.stringify(actor.effectsOfType('call'))).not.toContain('Failed')
})

test('writes the latest status after the in-flight write', () => {
  const actor = startStatusManager()
    .on(setStatusEvent({ phase: 'Pending' }))
    .on(setStatusEvent(RUNNING))
    .on(apiSuccess(makePendingPod()))
  expect(actor.state).toContain('writing.getting')
  expect(actor.on(apiSuccess(makePendingPod())).effectsOfType('call')).toMatchObject([
    { event: { body: { status: { phase: 'Running' } } } },
  ])
})

test('drops the status of a deleted or recreated pod', () => {
  expect(startStatusManager().on(setStatusEvent(RUNNING)).on(apiFailure(404, 'NotFound')).context.latest.size).toBe(0)
  const other = startStatusManager()
    .on(setStatusEvent(RUNNING))
    .on(apiSuccess(makePendingPod({}, { uid: 'u2' })))
  expect(other.context.latest.size).toBe(0)
  const patching = startStatusManager().on(setStatusEvent(RUNNING)).on(apiSuccess(makePendingPod()))
  expect(patching.on(apiFailure(404, 'NotFound')).context.latest.size).toBe(0)
  const newer = patching.on(setStatusEvent({ phase: 'Failed' }))
  expect(newer.on(apiFailure(404, 'NotFound')).context.latest.size).toBe(1)
  expect(newer.on({ type: 'status.remove', key: 'default/web' }).context.latest.size).toBe(0)
})

const observedStatusEvent = (status: core.PodStatus, key = 'default/web') => ({
  type: 'status.observed',
  key,
  pod: { ...makePendingPod(), status },
})
const READY: core.PodStatus = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
const OVERWRITTEN: core.PodStatus = { phase: 'Running', conditions: [{ type: 'Ready', status: 'False' }] }
const startWithWrittenStatus = () =>
  startStatusManager()
    .on(setStatusEvent(READY))
    .on(apiSuccess({ ...makePendingPod(), status: READY }))

test('restores an overwritten status within 10 s, even if its own write was never observed', () => {
  const overwritten = startWithWrittenStatus().on(observedStatusEvent(OVERWRITTEN))
  expect(overwritten.state).toBe(RETRY_PENDING)
  const getting = overwritten.after('sync period')
  expect(getting.effectsOfType('call')).toMatchObject([{ event: { verb: 'get', name: 'web' } }])
  expect(getting.on(apiSuccess({ ...makePendingPod(), status: OVERWRITTEN })).state).toContain('writing.patching')
  expect(startWithWrittenStatus().on(observedStatusEvent(OVERWRITTEN, 'default/other')).state).toBe(IDLE)
})

test('marks a pod for reconciliation after a stale update until a matching one arrives', () => {
  const late = startWithWrittenStatus().on(observedStatusEvent({ phase: 'Pending' }))
  expect(late.state).toBe(RETRY_PENDING)
  expect(late.on(observedStatusEvent(READY))).toMatchObject({ state: IDLE, context: { needsReconcile: [] } })
  expect(late.on({ type: 'status.remove', key: 'default/web' }).state).toBe(IDLE)
  expect(late.after('sync period').on(apiFailure(404, 'NotFound')).state).toBe(IDLE)
})

test('reconciles every 10 s while the observed status differs', () => {
  const again = startWithWrittenStatus().on(observedStatusEvent(OVERWRITTEN)).after('sync period')
  const unchanged = again.on(apiSuccess({ ...makePendingPod(), status: READY }))
  expect(unchanged.state).toBe(RETRY_PENDING)
  expect(unchanged.on(observedStatusEvent(READY)).state).toBe(IDLE)
})

test('retries failed writes at the periodic sync', () => {
  const getting = startStatusManager().on(setStatusEvent(RUNNING))
  const patching = getting.on(apiSuccess(makePendingPod()))
  for (const actor of [
    getting.on(apiFailure(500, 'InternalError')),
    getting.on(callLostEvent('request')),
    getting.after('request timeout'),
    patching.on(apiFailure(500, 'InternalError')),
    patching.on(callLostEvent('request')),
    patching.after('request timeout'),
  ]) {
    expect(actor.state).toBe(RETRY_PENDING)
    expect(actor.after('sync period').state).toContain('writing.getting')
    expect(actor.on(setStatusEvent(RUNNING, {}, makePendingPod({}, { name: 'other' }))).state).toContain(
      'writing.getting',
    )
  }
})

test('runs the periodic sync while other writes are in flight', () => {
  const other = (status: core.PodStatus) => setStatusEvent(status, {}, makePendingPod({}, { name: 'other', uid: 'u2' }))
  const busy = startWithWrittenStatus().on(observedStatusEvent(OVERWRITTEN)).on(other(RUNNING))
  expect(busy.state).toBe('writing.getting, periodicSync.waiting')
  const due = busy.after('sync period')
  expect(due.context.queue).toEqual(['default/web'])
  expect(due.on(apiFailure(404, 'NotFound')).effectsOfType('call')).toMatchObject([
    { event: { verb: 'get', name: 'web' } },
  ])
})

test('deletes a terminating pod after writing its terminal phase', () => {
  const deleting = startStatusManager()
    .on(FINISHED)
    .on(apiSuccess(deletingPod('Running')))
    .on(apiSuccess(deletingPod('Succeeded')))
  expect(deleting.state).toContain('writing.deleting')
  expect(deleting.effectsOfType('call')).toMatchObject([
    { event: { verb: 'delete', options: { gracePeriodSeconds: 0, preconditions: { uid: 'u1' } } } },
  ])
  expect(deleting.on(apiSuccess({})).context.latest.size).toBe(0)
  expect(deleting.on(apiFailure(409, 'Conflict')).state).toBe(RETRY_PENDING)
  expect(deleting.on(callLostEvent('request')).state).toBe(RETRY_PENDING)
  expect(deleting.after('request timeout').state).toBe(RETRY_PENDING)
})

expectFullCoverage(statusManagerMachine)
