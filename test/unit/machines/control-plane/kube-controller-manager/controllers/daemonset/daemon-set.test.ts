import { describe, expect, test } from 'vitest'
import { daemonSetMachine } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/daemon-set'
import type { ObjectReconcilerInput } from '#protocol/cache'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent, callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import {
  type CacheContents,
  makeCaches,
  makeDaemonPod,
  makeDaemonSet,
  makeNode,
  makeRevision,
  olderTemplate,
  surgeStrategy,
} from './fixtures.ts'

const input: ObjectReconcilerInput = {
  key: 'default/log',
  supervisor: 'daemonset-controller/cp-1',
  apiserver: 'kube-apiserver/cp-1',
  user: { name: 'system:serviceaccount:kube-system:daemon-set-controller', groups: [] },
  recorder: 'event-recorder/cp-1/daemonset-controller',
  reflectors: 'reflector/cp-1/kube-controller-manager',
}
const idle = () => startMachine(daemonSetMachine, input)
type Harness = ReturnType<typeof idle>
const sync = (contents: CacheContents) => asEvent({ type: 'sync.requested', view: makeCaches(contents) })
const requests = (actor: Harness) =>
  actor.effectsOfType('call').map(({ event }) => event as unknown as Record<string, unknown>)
const sentEvents = (actor: Harness) =>
  actor.effectsOfType('send').map(({ event }) => event as unknown as Record<string, unknown>)
const outcome = (actor: Harness) => [actor.state, sentEvents(actor).at(-1)?.['outcome']]

const steadyStatus = {
  currentNumberScheduled: 1,
  numberMisscheduled: 0,
  desiredNumberScheduled: 1,
  numberReady: 1,
  updatedNumberScheduled: 1,
  numberAvailable: 1,
  observedGeneration: 1,
}
const set = makeDaemonSet({}, steadyStatus)
const steadyState: CacheContents = {
  sets: [set],
  nodes: [makeNode('a')],
  pods: [makeDaemonPod('one', 'a')],
  revisions: [makeRevision(1)],
}
const syncWith = (contents: CacheContents) => idle().on(sync({ ...steadyState, ...contents }))
const failedOutcome = ['backingOff', 'failed']
const alreadyExists = errorResponse(409, 'AlreadyExists')

describe('a DaemonSet', () => {
  test('sends no requests when in sync or being deleted, and its actor stops once it is deleted', () => {
    const actor = syncWith({})
    expect([...outcome(actor), requests(actor)]).toEqual(['idle', 'done', []])
    expect(actor.context.view).toBeUndefined()
    const terminating = makeDaemonSet({}, undefined, { deletionTimestamp: '1970-01-01T00:00:01Z' })
    expect(outcome(syncWith({ sets: [terminating], pods: [] }))).toEqual(['idle', 'done'])
    const gone = syncWith({ sets: [] })
    expect([gone.done, sentEvents(gone)[0]?.['outcome']]).toEqual([true, 'gone'])
  })

  test('creates a revision, creates pods in batches of 1, 2, 4 …, and updates its status', () => {
    const nodes = ['a', 'b', 'c', 'd'].map((name) => makeNode(name))
    let actor = syncWith({ sets: [makeDaemonSet()], revisions: [], pods: [], nodes })
    expect(requests(actor)).toMatchObject([{ verb: 'create', resource: 'controllerrevisions.apps' }])
    actor = actor.on(okResponse(makeRevision(1)))
    expect(requests(actor)).toMatchObject([{ verb: 'create', resource: 'pods', namespace: 'default' }])
    actor = actor.on(okResponse(makeDaemonPod('w', 'a', { version: 11 })), { channel: '0' })
    expect(sentEvents(actor)).toMatchObject([{ reason: 'SuccessfulCreate', message: 'Created pod: w' }])
    expect(requests(actor)).toHaveLength(2)
    actor = actor
      .on(okResponse(makeDaemonPod('x', 'b', { version: 12 })), { channel: '0' })
      .on(okResponse(makeDaemonPod('y', 'c')), { channel: '1' })
    expect(requests(actor)).toHaveLength(1)
    actor = actor.on(okResponse(makeDaemonPod('z', 'd')), { channel: '0' })
    const status = { desiredNumberScheduled: 4, currentNumberScheduled: 4, observedGeneration: 1 }
    expect(requests(actor)).toMatchObject([{ verb: 'update', subresource: 'status', body: { status } }])
    expect(outcome(actor.on(okResponse()))).toEqual(['idle', 'done'])
  })

  test('neither creates pods nor advances observedGeneration until its expectations are satisfied', () => {
    const created = syncWith({ pods: [] }).on(okResponse(makeDaemonPod('one', 'a', { version: 20 })), { channel: '0' })
    const changed = makeDaemonSet({}, steadyStatus, { generation: 2 })
    const withStaleCache = created.on(sync({ ...steadyState, sets: [changed], pods: [], version: '15' }))
    expect(requests(withStaleCache)).toMatchObject([
      { subresource: 'status', body: { status: { observedGeneration: 1 } } },
    ])
    expect(
      requests(withStaleCache.on(okResponse()).on(sync({ ...steadyState, pods: [], version: '20' }))),
    ).toMatchObject([{ verb: 'create' }])
  })

  test('rolls out one pod at a time', () => {
    const old = {
      ...steadyState,
      pods: [makeDaemonPod('one', 'a', { hash: 'old' }), makeDaemonPod('two', 'b', { hash: 'old' })],
    }
    const actor = syncWith({ ...old, nodes: [makeNode('a'), makeNode('b')] })
    expect(requests(actor)).toMatchObject([{ verb: 'delete', resource: 'pods', name: 'one' }])
    const deleted = actor.on(okResponse(), { channel: '0' })
    expect(sentEvents(deleted)).toMatchObject([{ reason: 'SuccessfulDelete', message: 'Deleted pod: one' }])
    expect(deleted.context.expectations.deletions).toHaveLength(1)
    const onDeleteSet = makeDaemonSet(
      { updateStrategy: { type: 'OnDelete' } },
      { ...steadyStatus, updatedNumberScheduled: undefined },
    )
    expect(requests(syncWith({ ...old, sets: [onDeleteSet], pods: [old.pods[0]] as never }))).toEqual([])
  })

  test('fails a surge rollout sync while a deleted node still has an old pod', () => {
    const actor = syncWith({
      sets: [makeDaemonSet(surgeStrategy(1), steadyStatus)],
      pods: [makeDaemonPod('x', 'x', { hash: 'old' }), makeDaemonPod('one', 'a')],
    })
    expect(outcome(actor)).toEqual(failedOutcome)
  })

  test('creates missing pods and deletes surplus pods in the same sync', () => {
    const pods = [makeDaemonPod('one', 'a'), makeDaemonPod('two', 'a')]
    const actor = syncWith({ pods, nodes: [makeNode('a'), makeNode('b')] }).on(
      okResponse(makeDaemonPod('three', 'b', { version: 11 })),
      {
        channel: '0',
      },
    )
    expect(requests(actor)).toMatchObject([{ verb: 'delete', name: 'two' }])
    const timedOut = actor.after('request timeout')
    expect(timedOut.effectsOfType('closeChannel')).toHaveLength(1)
    expect(timedOut.context.expectations).toMatchObject({ deletions: [], resourceVersion: '11' })
    expect(outcome(timedOut.on(okResponse()))).toEqual(failedOutcome)
    expect(sentEvents(actor.on(callLostEvent('0'), { channel: '0' }))).toMatchObject([{ reason: 'FailedDelete' }])
  })

  test('stops at the first batch that fails, and backs off', () => {
    const actor = syncWith({ pods: [] })
    const fails = actor.on(errorResponse(403, 'Forbidden', 'exceeded quota'), { channel: '0' })
    expect(sentEvents(fails)).toMatchObject([{ reason: 'FailedCreate', message: 'Error creating: exceeded quota' }])
    expect(outcome(fails.on(okResponse()))).toEqual(failedOutcome)
    expect(sentEvents(actor.on(callLostEvent('0'), { channel: '0' }))).toMatchObject([
      { message: 'Error creating: unexpected EOF' },
    ])
    expect(actor.after('request timeout').state).toBe('syncingStatus.updatingStatus')
  })

  test('replaces a failed pod, and requeues with a backoff if the replacement also fails', () => {
    const failed = { pods: [makeDaemonPod('one', 'a', { phase: 'Failed', ready: false })] }
    const first = syncWith(failed)
    expect(sentEvents(first)).toMatchObject([{ reason: 'FailedDaemonPod' }])
    const again = first
      .on(okResponse(), { channel: '0' })
      .on(okResponse())
      .on(sync({ ...steadyState, pods: [] }))
    const second = again
      .on(okResponse(makeDaemonPod('one', 'a', { version: 10 })), { channel: '0' })
      .on(okResponse())
      .on(sync({ ...steadyState, ...failed }))
    expect(sentEvents(second.on(okResponse())).at(-1)).toMatchObject({ outcome: 'done', requeueAfterMs: 1_000 })
  })
})

describe('adoption and release', () => {
  const orphans = { pods: [makeDaemonPod('one', 'a', { orphan: true })] }
  test('checks the live DaemonSet before adopting', () => {
    const actor = syncWith(orphans)
    expect(requests(actor)).toMatchObject([{ verb: 'get', resource: 'daemonsets.apps' }])
    expect(outcome(actor.on(okResponse(makeDaemonSet({}, undefined, { uid: 'other' }))))).toEqual(failedOutcome)
    expect(outcome(actor.after('request timeout'))).toEqual(failedOutcome)
    const confirmed = actor.on(okResponse(set))
    expect(requests(confirmed)).toMatchObject([
      { verb: 'patch', resource: 'pods', name: 'one', patchType: 'strategic' },
    ])
    expect(outcome(confirmed.on(okResponse()))).toEqual(['idle', 'done'])
    expect(outcome(confirmed.on(errorResponse(500, 'InternalError')))).toEqual(failedOutcome)
    expect(outcome(confirmed.after('request timeout'))).toEqual(failedOutcome)
    expect(requests(confirmed.on(errorResponse(404, 'NotFound')))).toMatchObject([{ verb: 'create', resource: 'pods' }])
  })

  test('records the revision before it claims pods', () => {
    const actor = syncWith({ ...orphans, revisions: [] })
    expect(requests(actor)).toMatchObject([{ verb: 'create', resource: 'controllerrevisions.apps' }])
    expect(requests(actor.on(okResponse(makeRevision(1))))).toMatchObject([
      { verb: 'get', resource: 'daemonsets.apps' },
    ])
  })

  test('checks the live DaemonSet once for revisions, and again for pods', () => {
    const actor = syncWith({ ...orphans, revisions: [makeRevision(1, 'new', undefined, { ownerReferences: [] })] })
    expect(outcome(actor.after('request timeout'))).toEqual(failedOutcome)
    const adopting = actor.on(okResponse(set))
    expect(outcome(adopting.after('request timeout'))).toEqual(failedOutcome)
    expect(requests(adopting.on(okResponse()))).toMatchObject([{ verb: 'get', resource: 'daemonsets.apps' }])
  })

  test('releases a revision that no longer matches, without a live check', () => {
    const actor = syncWith({ revisions: [makeRevision(1, 'new', undefined, { labels: {} })] })
    expect(requests(actor)).toMatchObject([{ verb: 'patch', resource: 'controllerrevisions.apps' }])
  })

  test('handles revisions before pods, and releases pods that no longer match', () => {
    const actor = syncWith({
      pods: [makeDaemonPod('one', 'a'), makeDaemonPod('two', 'a', { labels: {} })],
      revisions: [makeRevision(1, 'new', undefined, { ownerReferences: [] })],
    }).on(okResponse(set))
    expect(requests(actor)).toMatchObject([{ verb: 'patch', resource: 'controllerrevisions.apps' }])
    const released = actor.on(okResponse())
    expect(requests(released)).toMatchObject([{ verb: 'patch', resource: 'pods', name: 'two' }])
    expect(outcome(released.on(okResponse()))).toEqual(['idle', 'done'])
    expect(requests(actor.on(errorResponse(404, 'NotFound')))).toMatchObject([{ verb: 'create' }])
  })
})

describe('revisions', () => {
  const syncWithoutRevisions = () => syncWith({ revisions: [] })
  test('reuses a matching revision that the cache does not show yet', () => {
    const comparing = syncWithoutRevisions().on(alreadyExists)
    expect(requests(comparing)).toMatchObject([{ verb: 'get', resource: 'controllerrevisions.apps' }])
    expect(outcome(comparing.on(okResponse(makeRevision(1))))).toEqual(['idle', 'done'])
    expect(outcome(comparing.on(errorResponse(404, 'NotFound')))).toEqual(failedOutcome)
    expect(outcome(comparing.after('request timeout'))).toEqual(failedOutcome)
    expect(outcome(syncWithoutRevisions().on(errorResponse(500, 'InternalError')))).toEqual(failedOutcome)
    expect(outcome(syncWithoutRevisions().after('request timeout'))).toEqual(failedOutcome)
  })

  test('increments collisionCount once when a different template has the revision name', () => {
    const colliding = syncWithoutRevisions()
      .on(alreadyExists)
      .on(okResponse(makeRevision(1, 'new', olderTemplate)))
    expect(requests(colliding)).toMatchObject([{ verb: 'get', resource: 'daemonsets.apps' }])
    const counting = colliding.on(okResponse(set))
    expect(requests(counting)).toMatchObject([{ subresource: 'status', body: { status: { collisionCount: 1 } } }])
    expect(outcome(counting.on(okResponse()))).toEqual(failedOutcome)
    expect(outcome(counting.after('request timeout'))).toEqual(failedOutcome)
    expect(outcome(colliding.on(okResponse(makeDaemonSet({}, { collisionCount: 1 }))))).toEqual(failedOutcome)
    expect(outcome(colliding.after('request timeout'))).toEqual(failedOutcome)
  })

  test('a rollback renumbers the existing revision', () => {
    const actor = syncWith({ revisions: [makeRevision(1), makeRevision(2, 'old', olderTemplate)] })
    expect(requests(actor)).toMatchObject([{ verb: 'update', name: 'log-new', body: { revision: 3 } }])
    expect(outcome(actor.on(okResponse(makeRevision(3))))).toEqual(['idle', 'done'])
    expect(outcome(actor.on(errorResponse(409, 'Conflict')))).toEqual(failedOutcome)
    expect(outcome(actor.after('request timeout'))).toEqual(failedOutcome)
  })

  test('deletes revisions beyond the history limit one at a time', () => {
    const withoutHistory = makeDaemonSet({ revisionHistoryLimit: 0 }, steadyStatus)
    const actor = syncWith({
      sets: [withoutHistory],
      revisions: [makeRevision(1, 'old', olderTemplate), makeRevision(2, 'x', {}), makeRevision(3)],
    })
    expect(requests(actor)).toMatchObject([{ verb: 'delete', name: 'log-old' }])
    const next = actor.on(errorResponse(404, 'NotFound'))
    expect(requests(next)).toMatchObject([{ verb: 'delete', name: 'log-x' }])
    expect(outcome(next.on(okResponse()))).toEqual(['idle', 'done'])
    expect(outcome(next.on(errorResponse(500, 'InternalError')))).toEqual(failedOutcome)
    expect(outcome(next.after('request timeout'))).toEqual(failedOutcome)
  })
})

describe('a status update', () => {
  const reporting = () => syncWith({ sets: [makeDaemonSet()] })
  test('is retried once against the live DaemonSet', () => {
    const refreshing = reporting().on(errorResponse(409, 'Conflict'))
    expect(requests(refreshing)).toMatchObject([{ verb: 'get' }])
    const second = refreshing.on(okResponse(makeDaemonSet({}, undefined, { resourceVersion: '7' })))
    expect(requests(second)).toMatchObject([{ verb: 'update', body: { metadata: { resourceVersion: '7' } } }])
    expect(outcome(second.on(okResponse()))).toEqual(['idle', 'done'])
    expect(outcome(second.on(errorResponse(409, 'Conflict')))).toEqual(failedOutcome)
    expect(outcome(second.on(callLostEvent()))).toEqual(failedOutcome)
    expect(outcome(refreshing.on(errorResponse(404, 'NotFound')))).toEqual(failedOutcome)
    expect(outcome(refreshing.after('request timeout'))).toEqual(failedOutcome)
  })

  test('reads the live DaemonSet when the response is lost', () => {
    expect(reporting().on(callLostEvent()).state).toBe('syncingStatus.gettingLatestVersion')
    expect(outcome(reporting().after('request timeout'))).toEqual(failedOutcome)
  })
})

expectFullCoverage(daemonSetMachine)
