import { describe, expect, test } from 'vitest'
import { deploymentMachine } from '#machines/control-plane/kube-controller-manager/controllers/deployment/deployment'
import type { InformerCaches, ObjectReconcilerInput } from '#protocol/cache'
import type { Deployment, Pod, ReplicaSet } from '#protocol/objects'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent, callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import {
  makeCache,
  makeCaches,
  makeDeployment,
  makePodOwnedBy,
  makePodTemplate,
  makeReplicaSet,
  NEW_REPLICA_SET_NAME,
  OLD_REPLICA_SET_NAME,
} from './fixtures.ts'

const input: ObjectReconcilerInput = {
  key: 'default/web',
  supervisor: 'deployment-controller/cp-1',
  apiserver: 'kube-apiserver/cp-1',
  user: { name: 'system:serviceaccount:kube-system:deployment-controller', groups: [] },
  recorder: 'event-recorder/cp-1/deployment-controller',
  reflectors: 'reflector/cp-1/kube-controller-manager',
}
type Harness = ReturnType<typeof startIdle>
const startIdle = () => startMachine(deploymentMachine, input)
const syncRequest = (view: InformerCaches) => asEvent({ type: 'sync.requested', view })
const startSync = (owner: Deployment, sets: readonly ReplicaSet[] = []) =>
  startIdle().on(syncRequest(makeCaches([owner], sets)))
const request = (actor: Harness) => actor.effectsOfType('call')[0]?.event as unknown as Record<string, unknown>
const body = (actor: Harness) => request(actor)?.body as Record<string, Record<string, unknown>>
const sentEvents = (actor: Harness) =>
  actor.effectsOfType('send').map(({ event }) => event as unknown as Record<string, unknown>)
const outcome = (actor: Harness) => sentEvents(actor).find(({ type }) => type === 'sync.finished')
const podCacheResponse = (...cachedPods: Pod[]) =>
  asEvent({ type: 'cache.response', resource: 'pods', cache: makeCache('pods', cachedPods) })
const REVISION = { annotations: { 'deployment.kubernetes.io/revision': '1' } }
const PROGRESS = {
  type: 'Progressing',
  status: 'True',
  reason: 'ReplicaSetUpdated',
  lastUpdateTime: '1970-01-01T23:59:00Z',
}
const CREATED = { conditions: [PROGRESS] }
/** Builds a Deployment whose revision annotation and Progressing condition are already set. */
const makeRevision1 = (spec = {}, status: object = CREATED, metadata = {}) =>
  makeDeployment(spec, status, { ...REVISION, ...metadata })
const makeRevision2 = (spec = {}, status: object = CREATED) =>
  makeRevision1({ template: makePodTemplate('img:2'), ...spec }, status, {
    annotations: { 'deployment.kubernetes.io/revision': '2' },
  })
const makeNewReplicaSet = (size: number, available = size) =>
  makeReplicaSet(
    'img:2',
    size,
    { replicas: size, readyReplicas: available, availableReplicas: available },
    { revision: 2, created: 5 },
  )
const RECREATE = { strategy: { type: 'Recreate' } }

/** Responds to the pending write with the submitted object, as the API server would. */
const acceptWrite = (actor: Harness): Harness =>
  actor.on(okResponse({ ...body(actor), metadata: { uid: 'made', ...body(actor)?.metadata } }))

function expectFailed(actor: Harness): void {
  expect([actor.state, outcome(actor)?.outcome, actor.context.deployment]).toEqual(['backingOff', 'failed', undefined])
}
/** Expects the sync to fail on a server error, a lost connection and a timeout. */
function expectBackoffOnErrors(actor: Harness): void {
  expectFailed(actor.on(errorResponse(500, 'InternalError')))
  expectFailed(actor.on(callLostEvent()))
  expectFailed(actor.after('request timeout'))
}

describe('a Deployment', () => {
  test('stops its actor once deleted', () => {
    const gone = startIdle().on(syncRequest(makeCaches([])))
    expect([gone.done, outcome(gone)?.outcome]).toEqual([true, 'gone'])
  })

  test('creates its ReplicaSet, emits an Event and backs off when the second status update conflicts', () => {
    const requesting = startSync(makeDeployment())
    expect(request(requesting)).toMatchObject({
      verb: 'create',
      resource: 'replicasets.apps',
      name: OLD_REPLICA_SET_NAME,
    })
    expect(body(requesting)?.spec?.replicas).toBe(4)
    const updating = acceptWrite(requesting)
    expect(sentEvents(updating)).toMatchObject([
      {
        kind: 'Normal',
        reason: 'ScalingReplicaSet',
        message: `Scaled up replica set ${OLD_REPLICA_SET_NAME} from 0 to 4`,
      },
    ])
    expect(request(updating)).toMatchObject({
      verb: 'update',
      subresource: 'status',
      body: {
        metadata: { resourceVersion: '3', annotations: { 'deployment.kubernetes.io/revision': '1' } },
        status: {
          conditions: [
            { reason: 'NewReplicaSetCreated', message: `Created new replica set "${OLD_REPLICA_SET_NAME}"` },
          ],
        },
      },
    })
    const reporting = updating.on(okResponse())
    expect(body(reporting)).toMatchObject({ metadata: { resourceVersion: '3' }, status: { unavailableReplicas: 4 } })
    expectFailed(reporting.on(errorResponse(409, 'Conflict')))
    expectBackoffOnErrors(updating)
    expectBackoffOnErrors(reporting)
  })

  test('sends no requests once the rollout is complete and the status is up to date', () => {
    const first = startSync(makeRevision1(), [makeReplicaSet('img:1', 4)])
    expect(first.state).toBe('finishing.updatingStatus')
    const { status } = body(first)
    const finished = first.on(okResponse())
    expect([finished.state, outcome(finished)?.outcome]).toEqual(['idle', 'done'])
    const again = startSync(makeRevision1({}, status), [makeReplicaSet('img:1', 4)])
    expect([again.state, again.effectsOfType('call')]).toEqual(['idle', []])
  })

  test('with an empty selector only emits a warning and updates observedGeneration', () => {
    const actor = startSync(makeDeployment({ selector: {} }))
    expect(sentEvents(actor)).toMatchObject([{ kind: 'Warning', reason: 'SelectingAll' }])
    expect(body(actor)?.status).toEqual({ observedGeneration: 1 })
    expect(actor.on(okResponse()).state).toBe('idle')
    expect(startSync(makeDeployment({ selector: {} }, { observedGeneration: 1 })).state).toBe('idle')
    expectBackoffOnErrors(actor)
  })

  test('that is being deleted only updates its status', () => {
    const terminating = makeRevision1({}, CREATED, { deletionTimestamp: '1970-01-01T00:00:00Z' })
    const sets = [makeReplicaSet('img:1', 4), makeReplicaSet('img:0', 2, undefined, { revision: 0 })]
    const actor = startSync(terminating, sets)
    expect([actor.state, body(actor)?.status]).toMatchObject(['finishing.updatingStatus', { replicas: 6 }])
    expect(actor.on(okResponse()).state).toBe('idle')
    const upToDate = { ...terminating, status: body(actor)?.status } as unknown as Deployment
    expect(startSync(upToDate, sets).effectsOfType('call')).toEqual([])
  })
})

describe('ReplicaSet management', () => {
  const orphan = {
    ...makeReplicaSet('img:1', 4),
    metadata: { ...makeReplicaSet('img:1', 4).metadata, ownerReferences: [] },
  }

  test('adopts orphans after confirming that the Deployment still exists', () => {
    const requesting = startSync(makeRevision1(), [orphan])
    expect(request(requesting)).toMatchObject({ verb: 'get', resource: 'deployments.apps' })
    const patching = requesting.on(okResponse(makeDeployment()))
    expect(request(patching)).toMatchObject({ verb: 'patch', name: OLD_REPLICA_SET_NAME, patchType: 'strategic' })
    const adopted = patching.on(okResponse())
    expect(adopted.state).toBe('finishing.updatingStatus')
    expectFailed(requesting.on(okResponse(makeDeployment({}, {}, { uid: 'another' }))))
    expectBackoffOnErrors(requesting)
    expectBackoffOnErrors(patching)
  })

  test('releases ReplicaSets that no longer match the selector', () => {
    const other = makeReplicaSet('img:0', 0, {}, { labels: { app: 'other' } })
    const releasing = startSync(makeRevision1(), [makeReplicaSet('img:1', 4), other])
    expect(request(releasing)).toMatchObject({ verb: 'patch', name: other.metadata.name })
  })

  test('copies annotations to the new ReplicaSet and its revision to the Deployment', () => {
    const withNote = makeRevision1({}, CREATED, { annotations: { ...REVISION.annotations, note: 'b' } })
    const annotating = startSync(withNote, [makeReplicaSet('img:1', 4)])
    expect(request(annotating)).toMatchObject({
      verb: 'update',
      resource: 'replicasets.apps',
      body: { metadata: { annotations: { note: 'b' } } },
    })
    expectFailed(annotating.on(okResponse(makeReplicaSet('img:1', 4))))
    expectBackoffOnErrors(annotating)
    const paused = makeRevision1(
      { paused: true, progressDeadlineSeconds: 2_147_483_647 },
      {},
      { annotations: { note: 'b' } },
    )
    expect(startSync(paused, [makeReplicaSet('img:1', 4)]).on(okResponse(makeReplicaSet('img:1', 4))).state).toBe(
      'finishing.updatingStatus',
    )

    const updating = startSync(makeDeployment(), [makeReplicaSet('img:1', 4)])
    expect([updating.state, body(updating)?.status]).toMatchObject([
      'preparing.updatingRevision',
      { conditions: [{ reason: 'FoundNewReplicaSet' }] },
    ])
    expect(updating.on(okResponse()).state).toBe('finishing.updatingStatus')
    expectBackoffOnErrors(updating)
  })
})

describe('a paused Deployment', () => {
  test('sets the paused condition and still scales', () => {
    const updating = startSync(makeDeployment({ paused: true, replicas: 6 }), [makeReplicaSet('img:1', 4)])
    expect([updating.state, body(updating)?.status]).toMatchObject([
      'preparing.updatingPausedCondition',
      { conditions: [{ reason: 'DeploymentPaused' }] },
    ])
    expectBackoffOnErrors(updating)
    const scaling = updating.on(okResponse()).on(okResponse())
    expect([scaling.state, body(scaling)?.spec]).toMatchObject(['paused.scaling', { replicas: 6 }])
    expectBackoffOnErrors(scaling)
    const reporting = acceptWrite(scaling)
    expect(sentEvents(reporting)).toMatchObject([
      { message: `Scaled up replica set ${OLD_REPLICA_SET_NAME} from 4 to 6` },
    ])
    const waiting = reporting.on(okResponse())
    expect([waiting.state, outcome(waiting)?.outcome]).toEqual(['paused.waitingToResume', 'done'])
  })

  test('scales its ReplicaSets proportionally', () => {
    const paused = makeRevision2(
      { paused: true, replicas: 8 },
      { conditions: [{ ...PROGRESS, reason: 'DeploymentPaused' }] },
    )
    const first = startSync(paused, [makeReplicaSet('img:1', 4), makeNewReplicaSet(1, 0)])
    expect(body(first)?.spec).toMatchObject({ replicas: 8 })
    const second = acceptWrite(first)
    expect([second.state, body(second)?.spec]).toMatchObject(['paused.scaling', { replicas: 2 }])
    expect(acceptWrite(second).state).toBe('finishing.updatingStatus')
  })

  test('enforces revisionHistoryLimit', () => {
    const paused = makeRevision2(
      { paused: true, revisionHistoryLimit: 0 },
      { conditions: [{ ...PROGRESS, reason: 'DeploymentPaused' }] },
    )
    const removing = startSync(paused, [makeReplicaSet('img:1', 0, {}), makeNewReplicaSet(4)])
    expect([removing.state, request(removing)]).toMatchObject([
      'finishing.cleaningUp.deletingOldReplicaSet',
      { verb: 'delete', name: OLD_REPLICA_SET_NAME },
    ])
    expect(removing.on(okResponse()).state).toBe('finishing.updatingStatus')
    expect(removing.on(errorResponse(404, 'NotFound')).state).toBe('finishing.updatingStatus')
    expectBackoffOnErrors(removing)
  })
})

describe('a change of spec.replicas', () => {
  test('scales all ReplicaSets proportionally before the rollout continues', () => {
    const first = startSync(makeRevision2({ replicas: 8 }), [makeReplicaSet('img:1', 4), makeNewReplicaSet(1, 0)])
    expect([first.state, request(first)]).toMatchObject(['scaling.updatingReplicaSet', { name: OLD_REPLICA_SET_NAME }])
    const second = acceptWrite(first)
    expect(request(second)).toMatchObject({ name: NEW_REPLICA_SET_NAME })
    expect(acceptWrite(second).state).toBe('finishing.updatingStatus')
    expectBackoffOnErrors(first)
  })

  test('only updates the status if the ReplicaSet already has that size', () => {
    expect(startSync(makeRevision1({ replicas: 6 }), [makeReplicaSet('img:1', 6)]).state).toBe(
      'finishing.updatingStatus',
    )
  })
})

describe('a rolling update', () => {
  test('creates the new ReplicaSet within maxSurge, then scales down the old one', () => {
    const requesting = startSync(makeRevision1({ template: makePodTemplate('img:2') }), [makeReplicaSet('img:1', 4)])
    expect(body(requesting)?.spec?.replicas).toBe(1)
    const scaling = acceptWrite(requesting).on(okResponse())
    expect([scaling.state, body(scaling)?.spec]).toMatchObject(['rolling.scalingDownOld', { replicas: 3 }])
    const reporting = acceptWrite(scaling)
    expect(sentEvents(reporting)).toMatchObject([
      { message: `Scaled down replica set ${OLD_REPLICA_SET_NAME} from 4 to 3` },
    ])
    expect(reporting.on(okResponse()).state).toBe('rolling.waitingForPods')
  })

  test('scales up the new ReplicaSet when maxSurge allows', () => {
    const scaling = startSync(makeRevision2(), [makeReplicaSet('img:1', 3), makeNewReplicaSet(1, 0)])
    expect([scaling.state, body(scaling)?.spec]).toMatchObject(['rolling.scalingUpNew', { replicas: 2 }])
    expect(acceptWrite(scaling).state).toBe('finishing.updatingStatus')
    expectBackoffOnErrors(scaling)
  })

  test('ignores an API error when scaling down old ReplicaSets', () => {
    const scaling = startSync(makeRevision2(), [
      makeReplicaSet('img:1', 4, { replicas: 4, availableReplicas: 3 }),
      makeNewReplicaSet(1, 1),
    ])
    expect(request(scaling)).toMatchObject({ name: OLD_REPLICA_SET_NAME })
    expect(scaling.on(errorResponse(409, 'Conflict')).state).toBe('finishing.updatingStatus')
    const second = acceptWrite(scaling)
    expect([second.state, body(second)?.spec]).toMatchObject(['rolling.scalingDownOld', { replicas: 2 }])
    expectFailed(scaling.on(callLostEvent()))
    expectFailed(scaling.after('request timeout'))
  })

  test('requeues for the progress deadline while waiting for pods', () => {
    const first = startSync(makeRevision2(), [makeReplicaSet('img:1', 3), makeNewReplicaSet(2, 0)])
    const { status } = body(first)
    const waiting = startSync(makeRevision2({}, status), [makeReplicaSet('img:1', 3), makeNewReplicaSet(2, 0)])
    expect([waiting.state, outcome(waiting)?.requeueAfterMs]).toEqual(['rolling.waitingForPods', 601_000])
  })

  test('deletes old ReplicaSets when complete', () => {
    const complete = { ...CREATED, replicas: 4, updatedReplicas: 4, availableReplicas: 4, observedGeneration: 1 }
    const sets = [makeReplicaSet('img:1', 0, {}), makeReplicaSet('img:0', 0, {}), makeNewReplicaSet(4)]
    const removing = startSync(makeRevision2({ revisionHistoryLimit: 0 }, complete), sets)
    expect(request(removing)).toMatchObject({ verb: 'delete' })
    const second = removing.on(okResponse())
    expect([second.state, request(second)]).toMatchObject([
      'finishing.cleaningUp.deletingOldReplicaSet',
      { verb: 'delete' },
    ])
    expect(second.on(okResponse()).state).toBe('finishing.updatingStatus')
  })
})

describe('the Recreate strategy', () => {
  const recreating = (status: object = CREATED) =>
    makeRevision1({ ...RECREATE, template: makePodTemplate('img:2') }, status)
  const again = (status: object = CREATED) => makeRevision2(RECREATE, status)

  test('scales old ReplicaSets to zero first', () => {
    const first = startSync(recreating(), [makeReplicaSet('img:1', 4), makeReplicaSet('img:0', 1)])
    expect([first.state, body(first)?.spec]).toMatchObject(['recreating.scalingDownOld', { replicas: 0 }])
    const second = acceptWrite(first)
    expect(second.state).toBe('recreating.scalingDownOld')
    const waiting = acceptWrite(second).on(okResponse())
    expect(waiting.state).toBe('recreating.waitingForOldPods')
    expectBackoffOnErrors(first)
  })

  test('waits until the last old pod has terminated', () => {
    const old = makeReplicaSet('img:1', 0, {})
    const checkingPods = startSync(recreating(), [old])
    expect(checkingPods.effectsOfType('call')).toMatchObject([{ to: 'reflector/cp-1/kube-controller-manager/pods' }])
    const waiting = checkingPods.on(podCacheResponse(makePodOwnedBy(old, 'a'))).on(okResponse())
    expect(waiting.state).toBe('recreating.waitingForOldPods')
    const requesting = checkingPods.on(podCacheResponse(makePodOwnedBy(old, 'a', 'Failed')))
    expect([requesting.state, body(requesting)?.spec]).toMatchObject(['creatingReplicaSet.creating', { replicas: 4 }])
    expect(acceptWrite(requesting).on(okResponse()).state).toBe('finishing.updatingStatus')
    expectFailed(checkingPods.on(callLostEvent()))
    expectFailed(checkingPods.after('request timeout'))
  })

  test('deletes old ReplicaSets when complete', () => {
    const complete = { ...CREATED, replicas: 4, updatedReplicas: 4, availableReplicas: 4, observedGeneration: 1 }
    const old = makeReplicaSet('img:1', 0, {})
    const deployment = makeRevision2({ ...RECREATE, revisionHistoryLimit: 0 }, complete)
    const deleting = startSync(deployment, [old, makeNewReplicaSet(4)]).on(podCacheResponse())
    expect(request(deleting)).toMatchObject({ verb: 'delete', name: old.metadata.name })
  })

  test('scales the new ReplicaSet to full size and waits for its pods', () => {
    const scaling = startSync(again(), [makeReplicaSet('img:1', 0, {}), makeNewReplicaSet(0)]).on(podCacheResponse())
    expect([scaling.state, body(scaling)?.spec]).toMatchObject(['recreating.scalingUpNew', { replicas: 4 }])
    expect(acceptWrite(scaling).on(okResponse()).state).toBe('recreating.waitingForPods')
    expectBackoffOnErrors(scaling)
  })

  test('completes when the new pods are available', () => {
    const finished = startSync(again(), [makeReplicaSet('img:1', 0, {}), makeNewReplicaSet(4)])
      .on(podCacheResponse())
      .on(okResponse())
    expect(finished.state).toBe('idle')
  })
})

describe('a failure to create the new ReplicaSet', () => {
  const requesting = (spec = {}) => startSync(makeDeployment(spec))

  test('is reported as a condition and an Event', () => {
    const updating = requesting().on(errorResponse(403, 'Forbidden', 'exceeded quota'))
    const message = `Failed to create new replica set "${OLD_REPLICA_SET_NAME}": exceeded quota`
    expect(sentEvents(updating)).toMatchObject([{ kind: 'Warning', reason: 'ReplicaSetCreateError', message }])
    expect(body(updating)?.status).toMatchObject({
      conditions: [{ status: 'False', reason: 'ReplicaSetCreateError', message }],
    })
    expectFailed(updating.on(okResponse()))
    expectBackoffOnErrors(updating)
    const withoutDeadline = requesting({ progressDeadlineSeconds: 2_147_483_647 }).on(callLostEvent())
    expect(sentEvents(withoutDeadline)).toMatchObject([
      { message: `Failed to create new replica set "${OLD_REPLICA_SET_NAME}": unexpected EOF` },
      { outcome: 'failed' },
    ])
    const timedOut = requesting().after('request timeout')
    expect(sentEvents(timedOut)).toMatchObject([
      { message: `Failed to create new replica set "${OLD_REPLICA_SET_NAME}": context deadline exceeded` },
    ])
  })

  test('is ignored when the namespace is terminating', () => {
    const rejection = errorResponse(403, 'Forbidden')
    const terminating = {
      ...rejection,
      status: { ...rejection.status, details: { causes: [{ reason: 'NamespaceTerminating', message: '' }] } },
    }
    const finished = requesting().on(terminating)
    expect([finished.state, outcome(finished)?.outcome]).toEqual(['idle', 'done'])
  })

  test('increments collisionCount when another ReplicaSet has the name', () => {
    const foreign = {
      ...makeReplicaSet('img:9', 0),
      metadata: { name: OLD_REPLICA_SET_NAME, namespace: 'default', uid: 'foreign' },
    } as ReplicaSet
    const updating = startSync(makeDeployment(), [foreign]).on(errorResponse(409, 'AlreadyExists'))
    expect(body(updating)?.status).toEqual({ collisionCount: 1 })
    expectFailed(updating.on(okResponse()))
    expectFailed(updating.after('request timeout'))
  })

  test('is retried when the existing ReplicaSet is not in the cache yet', () => {
    expectFailed(requesting().on(errorResponse(409, 'AlreadyExists')))
  })
})

expectFullCoverage(deploymentMachine)
