import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { statefulSetMachine } from '#machines/control-plane/kube-controller-manager/controllers/statefulset/stateful-set'
import type { InformerCaches } from '#protocol/cache'
import type { StatefulSet } from '#protocol/objects'
import { objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent, callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import {
  FIRST_REVISION,
  makePods,
  makePodTemplate,
  makePvc,
  makeStatefulPod,
  makeStatefulSet,
  makeStatefulSetCaches,
  PARALLEL_POLICY_SPEC,
  SECOND_REVISION,
  VOLUME_CLAIM_SPEC,
} from './fixtures.ts'

type Harness = ReturnType<typeof startIdle>
const startIdle = () => startMachine(statefulSetMachine, objectInput('default/db'))
const startSync = (...view: Parameters<typeof makeStatefulSetCaches>) =>
  startIdle().on(syncRequestedEvent(makeStatefulSetCaches(...view)))
const requests = (actor: Harness) =>
  actor.effectsOfType('call').map(({ event }) => event as unknown as Readonly<Record<string, unknown>>)
const requestSummaries = (actor: Harness) =>
  requests(actor).map(({ verb, resource, name }) => `${verb} ${resource} ${name}`)
const sentEvents = (actor: Harness) =>
  actor.effectsOfType('send').map(({ event }) => event as unknown as Readonly<Record<string, unknown>>)
const outcome = (actor: Harness) => [actor.state, sentEvents(actor).at(-1)?.['outcome']]
const writtenStatus = (actor: Harness) =>
  (requests(actor)[0]?.['body'] as { readonly status?: object } | undefined)?.status
const REVISION = FIRST_REVISION.metadata.name
const SERVER_ERROR = errorResponse(500, 'InternalError', 'no')
const COMPLETE = {
  observedGeneration: 1,
  replicas: 3,
  readyReplicas: 3,
  availableReplicas: 3,
  currentReplicas: 3,
  updatedReplicas: 3,
  currentRevision: REVISION,
  updateRevision: REVISION,
  collisionCount: 0,
}
const complete = (spec: object = {}, metadata: object = {}) => makeStatefulSet(spec, COMPLETE, metadata)

function expectFailed(actor: Harness): void {
  expect([...outcome(actor), actor.context.set]).toEqual(['backingOff', 'failed', undefined])
}
/** Expects the sync to fail on a server error, a lost connection and a timeout. */
function expectBackoffOnErrors(actor: Harness): void {
  for (const result of [actor.on(SERVER_ERROR), actor.on(callLostEvent()), actor.after('request timeout')])
    expectFailed(result)
}

describe('a StatefulSet', () => {
  test('sends no requests when up to date, and stops its actor once deleted', () => {
    const actor = startSync([complete()], makePods(3))
    expect([...outcome(actor), requestSummaries(actor)]).toEqual(['idle', 'done', []])
    const gone = startSync([])
    expect([gone.done, sentEvents(gone)[0]?.['outcome']]).toEqual([true, 'gone'])
  })

  test('creates its revision and first pod, then writes the counts observed before', () => {
    const creatingRevision = startSync([makeStatefulSet()], [], [])
    expect(requestSummaries(creatingRevision)).toEqual([`create controllerrevisions.apps ${REVISION}`])
    const creatingPod = creatingRevision.on(okResponse(FIRST_REVISION))
    expect(requestSummaries(creatingPod)).toEqual(['create pods db-0'])
    const updatingStatus = creatingPod.on(okResponse(), { channel: '0' })
    expect(sentEvents(updatingStatus)).toMatchObject([{ message: 'create Pod db-0 in StatefulSet db successful' }])
    expect(writtenStatus(updatingStatus)).toMatchObject({
      replicas: 0,
      currentRevision: REVISION,
      updateRevision: REVISION,
    })
    expect(outcome(updatingStatus.on(okResponse()))).toEqual(['idle', 'done'])
    expectBackoffOnErrors(creatingRevision)
    expectBackoffOnErrors(updatingStatus)
  })

  test('that is being deleted does nothing to its pods', () => {
    const terminating = startSync([complete({ replicas: 5 }, { deletionTimestamp: 'now' })], makePods(3))
    expect([...outcome(terminating), requestSummaries(terminating)]).toEqual(['idle', 'done', []])
  })
})

describe('StatefulSet pods', () => {
  const parallel = () => startSync([makeStatefulSet(PARALLEL_POLICY_SPEC)])
  const outcomeAfterStatusUpdate = (actor: Harness) => outcome(actor.on(okResponse()))

  test('are created in batches', () => {
    const next = parallel().on(okResponse(), { channel: '0' })
    expect(requestSummaries(next)).toEqual(['create pods db-1', 'create pods db-2'])
    const half = next.on(okResponse(), { channel: '1' })
    expect([half.state, requestSummaries(half)]).toEqual(['managingPods.runningOperations', []])
    expect(half.on(okResponse(), { channel: '1' }).state).toBe('managingPods.runningOperations')
    expect(half.on(okResponse(), { channel: '0' }).state).toBe('syncingStatus.updatingStatus')
  })

  test('are created after their PVCs', () => {
    const claiming = startSync([makeStatefulSet({ ...VOLUME_CLAIM_SPEC, replicas: 1 })])
    expect(requestSummaries(claiming)).toEqual(['create persistentvolumeclaims data-db-0'])
    const creatingPod = claiming.on(okResponse(makePvc(0)), { channel: '0' })
    expect([creatingPod.state, requestSummaries(creatingPod)]).toEqual([
      'managingPods.runningOperations',
      ['create pods db-0'],
    ])
  })

  test('that cannot be created cause an Event and a retry with backoff', () => {
    const failed = parallel().on(errorResponse(403, 'Forbidden', 'too many'), { channel: '0' })
    const message = 'create Pod db-0 in StatefulSet db failed error: too many'
    expect(sentEvents(failed)).toMatchObject([{ kind: 'Warning', reason: 'FailedCreate', message }])
    expect(outcomeAfterStatusUpdate(failed)).toEqual(['backingOff', 'failed'])
    expect(outcomeAfterStatusUpdate(parallel().on(callLostEvent('0')))).toEqual(['backingOff', 'failed'])
    expect(parallel().on(callLostEvent('7')).state).toBe('managingPods.runningOperations')
    const timedOut = parallel().after('request timeout')
    expect([timedOut.effectsOfType('closeChannel').length, ...outcomeAfterStatusUpdate(timedOut)]).toEqual([
      1,
      'backingOff',
      'failed',
    ])
  })

  test('are replaced one at a time, and the deleted pod is excluded from currentReplicas', () => {
    const rolling = startSync([complete({ template: makePodTemplate('img:2') })], makePods(3), [
      FIRST_REVISION,
      SECOND_REVISION,
    ])
    expect(requestSummaries(rolling)).toEqual(['delete pods db-2'])
    expect(writtenStatus(rolling.on(okResponse(), { channel: '0' }))).toMatchObject({
      currentReplicas: 2,
      updatedReplicas: 0,
    })
  })
})

describe('StatefulSet revisions', () => {
  test('are renumbered on a rollback', () => {
    const rollingBack = startSync([complete()], makePods(3), [FIRST_REVISION, SECOND_REVISION])
    expect(requests(rollingBack)).toMatchObject([{ verb: 'update', name: REVISION, body: { revision: 3 } }])
    expect(outcome(rollingBack.on(okResponse({ ...FIRST_REVISION, revision: 3 })))).toEqual(['idle', 'done'])
    expectBackoffOnErrors(rollingBack)
  })

  test('that already exist are reused if equal and renamed otherwise', () => {
    const checking = startSync([complete()], makePods(3), []).on(errorResponse(409, 'AlreadyExists'))
    expect(requestSummaries(checking)).toEqual([`get controllerrevisions.apps ${REVISION}`])
    expect(outcome(checking.on(okResponse(FIRST_REVISION)))).toEqual(['idle', 'done'])
    const again = checking.on(okResponse({ ...SECOND_REVISION, metadata: FIRST_REVISION.metadata }))
    expect([again.state, again.context.collisions]).toEqual(['syncingRevision.creatingRevision', 1])
    expect(requestSummaries(again)).not.toEqual([`create controllerrevisions.apps ${REVISION}`])
    expectBackoffOnErrors(checking)
  })

  test('are deleted when unused and beyond the history limit', () => {
    const third = { ...SECOND_REVISION, revision: 0, metadata: { ...SECOND_REVISION.metadata, name: 'db-old' } }
    const removing = startSync([complete({ revisionHistoryLimit: 0 })], makePods(3), [FIRST_REVISION, third])
    expect(requestSummaries(removing)).toEqual(['delete controllerrevisions.apps db-old'])
    expect(outcome(removing.on(errorResponse(404, 'NotFound')))).toEqual(['idle', 'done'])
    expectBackoffOnErrors(removing)
  })
})

describe('a conflicting StatefulSet status update', () => {
  const reporting = () => startSync([makeStatefulSet()], makePods(3))
  const newer = (set: StatefulSet): InformerCaches => makeStatefulSetCaches([set])
  const cache = (set: StatefulSet) =>
    asEvent({ type: 'cache.response', resource: 'statefulsets.apps', cache: newer(set)['statefulsets.apps'] })

  test('is retried with the latest cached version, for up to five attempts', () => {
    let actor = reporting()
    for (let i = 1; i < 5; i++) {
      const waiting = actor.on(errorResponse(409, 'Conflict'))
      expect([waiting.state, requestSummaries(waiting)]).toEqual(['syncingStatus.waitingToRetryStatus', []])
      const readingCache = waiting.after('conflict retry delay')
      expect(readingCache.effectsOfType('call')).toMatchObject([{ event: { type: 'cache.request' } }])
      actor = readingCache.on(cache(makeStatefulSet({}, {}, { resourceVersion: `${i}0` })))
      expect(requests(actor)).toMatchObject([{ body: { metadata: { resourceVersion: `${i}0` }, status: COMPLETE } }])
    }
    expectFailed(actor.on(errorResponse(409, 'Conflict')))
  })

  test('fails the sync if the StatefulSet was recreated', () => {
    const readingCache = reporting().on(errorResponse(409, 'Conflict')).after('conflict retry delay')
    expectFailed(readingCache.on(cache(makeStatefulSet({}, {}, { uid: 'another' }))))
    expectBackoffOnErrors(readingCache)
  })
})

describe('StatefulSet ownership', () => {
  test('adopts orphaned revisions and pods after confirming that the StatefulSet still exists', () => {
    const orphan = { ...FIRST_REVISION, metadata: { ...FIRST_REVISION.metadata, ownerReferences: [] } }
    const checking = startSync([complete({ replicas: 1 })], [makeStatefulPod(0, { owner: undefined })], [orphan])
    expect(requestSummaries(checking)).toEqual(['get statefulsets.apps db'])
    const adopting = checking.on(okResponse(makeStatefulSet()))
    expect(requestSummaries(adopting)).toEqual([`patch controllerrevisions.apps ${REVISION}`])
    const next = adopting.on(okResponse())
    expect(requestSummaries(next)).toEqual(['patch pods db-0'])
    expect(writtenStatus(next.on(okResponse()))).toMatchObject({ replicas: 1, readyReplicas: 1 })
    expectFailed(checking.on(okResponse(makeStatefulSet({}, {}, { uid: 'another' }))))
    expectBackoffOnErrors(checking)
    expectBackoffOnErrors(next)
  })

  test('releases pods that no longer match the selector', () => {
    const releasing = startSync([complete()], [makeStatefulPod(0, { labels: { app: 'other' } })])
    expect(requests(releasing)).toMatchObject([
      { verb: 'patch', body: { metadata: { ownerReferences: [{ $patch: 'delete' }] } } },
    ])
    expect(requestSummaries(releasing.on(okResponse()))).toEqual(['create pods db-0'])
  })
})

test.each([
  ['1.35', 60_000],
  ['1.36', 10_001],
] as const)('in %s, a pod with 10 s left of minReadySeconds is checked after %i ms', (kubernetesVersion, delayMs) => {
  const set = makeStatefulSet({ minReadySeconds: 60 }, { ...COMPLETE, availableReplicas: 2 })
  const pods = [...makePods(2), makeStatefulPod(2, { since: '1970-01-01T23:59:10Z' })]
  const environment = resolveFeatures({ kubernetesVersion })
  const actor = startMachine(statefulSetMachine, objectInput('default/db'), undefined, { environment })
  const synced = actor.on(syncRequestedEvent(makeStatefulSetCaches([set], pods)))
  expect(sentEvents(synced)).toMatchObject([{ outcome: 'done', requeueAfterMs: delayMs }])
})

expectFullCoverage(statefulSetMachine)
