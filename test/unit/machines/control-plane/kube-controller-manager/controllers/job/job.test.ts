import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { jobMachine } from '#machines/control-plane/kube-controller-manager/controllers/job/job'
import type { InformerCaches, ObjectReconcilerInput } from '#protocol/cache'
import type { batch, Job, Pod } from '#protocol/objects'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent, callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import { makeCaches, makeIndexedJob, makeJob, makeJobPod, NOW_TIMESTAMP } from './fixtures.ts'

const input: ObjectReconcilerInput = {
  key: 'default/j',
  supervisor: 'job-controller/cp-1',
  apiserver: 'kube-apiserver/cp-1',
  user: { name: 'system:serviceaccount:kube-system:job-controller', groups: [] },
  recorder: 'event-recorder/cp-1/job-controller',
  reflectors: 'reflector/cp-1/kube-controller-manager',
}
type Harness = ReturnType<typeof startIdle>
type UntypedEvent = Record<string, unknown>
const startIdle = () => startMachine(jobMachine, input)
const syncRequest = (view: InformerCaches) => asEvent({ type: 'sync.requested', view })
const startSync = (owner: Job, ...pods: readonly Pod[]) => startIdle().on(syncRequest(makeCaches([owner], pods)))
const requests = (actor: Harness) => actor.effectsOfType('call').map(({ event }) => event as unknown as UntypedEvent)
const sentEvents = (actor: Harness) => actor.effectsOfType('send').map(({ event }) => event as unknown as UntypedEvent)
const writtenStatus = (actor: Harness) => (requests(actor)[0]?.['body'] as Job | undefined)?.status
const outcome = (actor: Harness) => [actor.state, sentEvents(actor).at(-1)?.['outcome']]

/** Responds to the pending status update with the submitted status. */
const acceptStatusUpdate = (actor: Harness, owner: Job = makeJob()): Harness =>
  actor.on(okResponse({ ...owner, status: (requests(actor)[0]?.['body'] as Job).status }))
const running: batch.JobStatus = {
  active: 2,
  ready: 2,
  terminating: 0,
  startTime: '1970-01-01T00:00:00Z',
  uncountedTerminatedPods: {},
}

describe('a Job', () => {
  test('creates pods in batches, then sets startTime', () => {
    const first = startSync(makeJob({ completions: 3, parallelism: 3 }))
    expect(requests(first)).toMatchObject([
      {
        verb: 'create',
        resource: 'pods',
        body: { metadata: { generateName: 'j-', finalizers: ['batch.kubernetes.io/job-tracking'] } },
      },
    ])
    const second = first.on(okResponse(makeJobPod('x')), { channel: '0' })
    expect(sentEvents(second)).toMatchObject([{ reason: 'SuccessfulCreate', message: 'Created pod: x' }])
    const third = second
      .on(okResponse(makeJobPod('y')), { channel: '0' })
      .on(okResponse(makeJobPod('z')), { channel: '1' })
    expect(writtenStatus(third)).toEqual({
      active: 3,
      ready: 0,
      terminating: 0,
      startTime: NOW_TIMESTAMP,
      uncountedTerminatedPods: {},
    })
    expect(outcome(acceptStatusUpdate(third))).toEqual(['idle', 'done'])
  })

  test('sends no requests when there is nothing to do, and stops its actor once deleted', () => {
    expect(outcome(startSync(makeJob({}, running), makeJobPod('a'), makeJobPod('b')))).toEqual(['idle', 'done'])
    const finished = makeJob({}, { conditions: [{ type: 'Complete', status: 'True' }] })
    for (const owner of [finished, makeJob({ managedBy: 'example.com/queue' })]) {
      const actor = startSync(owner)
      expect([...outcome(actor), ...requests(actor)]).toEqual(['idle', 'done'])
    }
    const gone = startIdle().on(syncRequest(makeCaches([], [])))
    expect([gone.done, sentEvents(gone)[0]?.['outcome']]).toEqual([true, 'gone'])
  })

  test('records succeeded pods as uncounted, removes their finalizers and counts them', () => {
    const pods = [makeJobPod('a', { phase: 'Succeeded' }), makeJobPod('b', { phase: 'Succeeded' })]
    const recording = startSync(makeJob({}, running), ...pods)
    const met = { type: 'SuccessCriteriaMet', status: 'True', reason: 'CompletionsReached' }
    expect(writtenStatus(recording)).toMatchObject({
      conditions: [met],
      uncountedTerminatedPods: { succeeded: ['uid-a', 'uid-b'] },
    })
    const removingFinalizers = acceptStatusUpdate(recording)
    expect(requests(removingFinalizers)).toMatchObject([
      {
        verb: 'patch',
        name: 'a',
        body: { metadata: { '$deleteFromPrimitiveList/finalizers': ['batch.kubernetes.io/job-tracking'] } },
      },
      { verb: 'patch', name: 'b' },
    ])
    const counted = removingFinalizers
      .on(okResponse(), { channel: '0' })
      .on(errorResponse(404, 'NotFound'), { channel: '1' })
    expect(writtenStatus(counted)).toMatchObject({
      succeeded: 2,
      completionTime: NOW_TIMESTAMP,
      conditions: [met, { type: 'Complete', status: 'True', message: 'Reached expected number of succeeded pods' }],
      uncountedTerminatedPods: {},
    })
    const done = acceptStatusUpdate(counted)
    expect(sentEvents(done)).toMatchObject([{ reason: 'Completed', message: 'Job completed' }, { outcome: 'done' }])
  })

  test('does not count a pod twice while the cache is stale', () => {
    const owner = makeJob({ completions: 5, parallelism: 0 }, { ...running, active: 0, ready: 0 })
    const { active: _, ...inactiveStatus } = owner.status as batch.JobStatus
    const a = makeJobPod('a', { phase: 'Succeeded' })
    const removingFinalizers = acceptStatusUpdate(startSync({ ...owner, status: inactiveStatus }, a), owner)
    const counted = removingFinalizers.on(okResponse(), { channel: '0' })
    expect(writtenStatus(counted)).toMatchObject({ succeeded: 1 })
    const updated = { ...owner, status: writtenStatus(counted) as batch.JobStatus }
    const again = counted.on(okResponse(updated)).on(syncRequest(makeCaches([updated], [a])))
    expect([...outcome(again), ...requests(again)]).toEqual(['idle', 'done'])
    const seen = again.on(
      syncRequest(makeCaches([updated], [makeJobPod('a', { phase: 'Succeeded', withoutFinalizer: true })])),
    )
    expect(seen.context.finalizerExpectations).toEqual([])
  })

  test('fails past backoffLimit, deleting running pods and counting them as failed', () => {
    const stopping = startSync(
      makeJob({ backoffLimit: 0 }, running),
      makeJobPod('a', { phase: 'Failed' }),
      makeJobPod('b'),
    )
    expect(requests(stopping)).toMatchObject([{ verb: 'delete', name: 'b' }])
    const recording = stopping.on(okResponse(), { channel: '0' })
    expect(sentEvents(recording)).toMatchObject([{ reason: 'SuccessfulDelete', message: 'Deleted pod: b' }])
    expect(writtenStatus(recording)).toMatchObject({
      terminating: 1,
      conditions: [{ type: 'FailureTarget', reason: 'BackoffLimitExceeded' }],
      uncountedTerminatedPods: { failed: ['uid-a', 'uid-b'] },
    })
    const counted = acceptStatusUpdate(recording).on(okResponse(), { channel: '0' }).on(okResponse(), { channel: '1' })
    const status = writtenStatus(counted) as batch.JobStatus
    expect([status.failed, status.conditions?.length]).toEqual([2, 1])
    const last = startSync(makeJob({ backoffLimit: 0 }, { ...status, terminating: 0 }))
    expect(writtenStatus(last)?.conditions).toMatchObject([{ type: 'FailureTarget' }, { type: 'Failed' }])
    expect(sentEvents(acceptStatusUpdate(last))).toMatchObject([
      { kind: 'Warning', reason: 'BackoffLimitExceeded', message: 'Job has reached the specified backoff limit' },
      { outcome: 'done' },
    ])
  })

  test('replaces a failed pod after a backoff', () => {
    const recording = startSync(makeJob({}, running), makeJobPod('a', { phase: 'Failed' }), makeJobPod('b'))
    expect(writtenStatus(recording)).toMatchObject({ uncountedTerminatedPods: { failed: ['uid-a'] } })
    expect(writtenStatus(recording)?.active).toBeUndefined()
    const done = acceptStatusUpdate(acceptStatusUpdate(recording).on(okResponse(), { channel: '0' }))
    expect(sentEvents(done)).toMatchObject([{ outcome: 'done', requeueAfterMs: 10_000 }])
    expect(done.context.failures.count).toBe(1)
  })

  test('deletes its pods when suspended and creates new ones when resumed', () => {
    const stopping = startSync(
      makeJob({ suspend: true }, running),
      makeJobPod('a'),
      makeJobPod('b', { withoutFinalizer: true }),
    )
    expect(requests(stopping)).toMatchObject([{ verb: 'patch', name: 'a' }])
    const deleting = stopping.on(okResponse(), { channel: '0' })
    expect(requests(deleting)).toMatchObject([{ verb: 'delete' }, { verb: 'delete' }])
    const stopped = deleting.on(okResponse(), { channel: '0' }).on(errorResponse(404, 'NotFound'), { channel: '1' })
    expect(sentEvents(stopped)).toMatchObject([{ reason: 'Suspended', message: 'Job suspended' }])
    const status = writtenStatus(stopped) as batch.JobStatus
    expect(status).toMatchObject({
      terminating: 2,
      conditions: [{ type: 'Suspended', status: 'True', reason: 'JobSuspended' }],
    })
    const resumed = startSync(makeJob({ completions: 1 }, status)).on(okResponse(makeJobPod('c')), { channel: '0' })
    expect(sentEvents(resumed)).toMatchObject([
      { reason: 'SuccessfulCreate' },
      { reason: 'Resumed', message: 'Job resumed' },
    ])
    expect(writtenStatus(resumed)).toMatchObject({
      startTime: NOW_TIMESTAMP,
      conditions: [{ status: 'False', reason: 'JobResumed' }],
    })
  })

  test('assigns a missing completion index to each new pod', () => {
    const actor = startSync(makeIndexedJob({ backoffLimitPerIndex: 1 }, running), makeJobPod('a', { index: 0 }))
    expect(requests(actor)).toMatchObject([{ body: { metadata: { generateName: 'j-1-' }, spec: { hostname: 'j-1' } } }])
  })

  test('only removes pod finalizers while it is being deleted', () => {
    const actor = startSync(
      makeJob({}, running, { deletionTimestamp: NOW_TIMESTAMP }),
      makeJobPod('a'),
      makeJobPod('b'),
    )
    expect(requests(actor).map(({ verb, name }) => [verb, name])).toEqual([
      ['patch', 'a'],
      ['patch', 'b'],
    ])
  })

  test('creates no pods until its expectations are satisfied', () => {
    const afterCreate = startSync(makeJob({ completions: 1 })).on(okResponse(makeJobPod('x', { version: 20 })), {
      channel: '0',
    })
    const withStaleCache = acceptStatusUpdate(afterCreate).on(
      syncRequest(makeCaches([makeJob({ completions: 1 }, writtenStatus(afterCreate))], [], '15')),
    )
    expect(requests(withStaleCache).map(({ verb }) => verb)).toEqual(['update'])
  })
})

describe('a Job in later releases', () => {
  type Options = Parameters<typeof resolveFeatures>[0]
  const startSyncIn = (options: Options, owner: Job, ...pods: readonly Pod[]) =>
    startMachine(jobMachine, input, undefined, { environment: resolveFeatures(options) }).on(
      syncRequest(makeCaches([owner], pods)),
    )

  describe('that has just finished', () => {
    const stale = makeJob({ completions: 1 }, running)
    const counted = makeJobPod('a', { phase: 'Succeeded', withoutFinalizer: true })
    const finish = (options: Options): Harness => {
      const recording = startSyncIn(options, stale, makeJobPod('a', { phase: 'Succeeded' }))
      return acceptStatusUpdate(acceptStatusUpdate(recording).on(okResponse(), { channel: '0' }))
    }

    test.each([
      ['1.33', ['create']],
      ['1.34', []],
    ] as const)('and is still running in the cache of %s sends %j', (kubernetesVersion, verbs) => {
      const again = finish({ kubernetesVersion }).on(syncRequest(makeCaches([stale], [counted])))
      expect(requests(again).map(({ verb }) => verb)).toEqual(verbs)
    })

    test('does not hold back a new Job of its name', () => {
      const next = makeJob({}, {}, { uid: 'next' })
      const again = finish({ kubernetesVersion: '1.34' }).on(syncRequest(makeCaches([next], [])))
      expect(requests(again)).toMatchObject([{ verb: 'create' }])
    })
  })

  test.each([
    ['1.32', 'update'],
    ['1.33', 'create'],
  ] as const)('that replaces a failing Job of its name in %s first sends "%s"', (kubernetesVersion, verb) => {
    const recording = startSyncIn({ kubernetesVersion }, makeJob({}, running), makeJobPod('a', { phase: 'Failed' }))
    const waiting = acceptStatusUpdate(acceptStatusUpdate(recording).on(okResponse(), { channel: '0' }))
    const next = makeJob({}, {}, { uid: 'next' })
    expect(requests(waiting.on(syncRequest(makeCaches([next], []))))).toMatchObject([{ verb }])
  })

  test.each([
    ['1.36', undefined],
    ['1.37', 1],
  ] as const)('that waits to replace one of two pods in %s has the active count %s', (kubernetesVersion, active) => {
    const pods = [makeJobPod('a', { phase: 'Failed' }), makeJobPod('b')]
    expect(writtenStatus(startSyncIn({ kubernetesVersion }, makeJob({}, running), ...pods))?.active).toBe(active)
  })

  test.each<[Options, string | undefined]>([
    [{ kubernetesVersion: '1.35' }, running.startTime],
    [{ kubernetesVersion: '1.35', featureGates: { MutableSchedulingDirectivesForSuspendedJobs: true } }, undefined],
    [{ kubernetesVersion: '1.36' }, undefined],
  ])('that is suspended with %j has the startTime %s', (options, startTime) => {
    const status = writtenStatus(startSyncIn(options, makeJob({ suspend: true }, running)))
    expect(status?.conditions).toMatchObject([{ type: 'Suspended' }])
    expect(status?.startTime).toBe(startTime)
  })
})

describe('Job pod ownership', () => {
  const orphan = makeJobPod('a', { owner: undefined, withoutFinalizer: true })
  test('adopts an orphan after confirming that the Job still exists', () => {
    const adopting = startSync(makeJob(), orphan).on(okResponse(makeJob()))
    expect(requests(adopting)).toMatchObject([
      { verb: 'patch', name: 'a', body: { metadata: { finalizers: ['batch.kubernetes.io/job-tracking'] } } },
    ])
    expect(requests(adopting.on(okResponse(makeJobPod('a'))))).toMatchObject([{ verb: 'create' }])
    expect(outcome(startSync(makeJob(), orphan).after('request timeout'))).toEqual(['backingOff', 'failed'])
    expect(
      outcome(startSync(makeJob(), orphan).on(okResponse(makeJob({}, {}, { deletionTimestamp: NOW_TIMESTAMP })))),
    ).toEqual(['backingOff', 'failed'])
  })
  test('releases a pod that no longer matches the selector', () => {
    const releasing = startSync(makeJob(), makeJobPod('a', { labels: {} }))
    expect(requests(releasing)).toMatchObject([
      { verb: 'patch', body: { metadata: { ownerReferences: [{ $patch: 'delete' }] } } },
    ])
    expect(requests(releasing.on(okResponse()))).toMatchObject([{ verb: 'create' }])
    expect(outcome(releasing.after('request timeout'))).toEqual(['backingOff', 'failed'])
  })
})

describe('a Job backs off', () => {
  const creating = () => startSync(makeJob({ parallelism: 2 }))
  const deleting = () => startSync(makeJob({ parallelism: 0 }, running), makeJobPod('a', { withoutFinalizer: true }))
  const releasing = () => startSync(makeJob({ parallelism: 0 }, running), makeJobPod('a'))
  const removingFinalizers = () =>
    acceptStatusUpdate(
      startSync(makeJob({ completions: 9, parallelism: 0 }, running), makeJobPod('a', { phase: 'Succeeded' })),
    )
  const serverError = errorResponse(500, 'InternalError', 'no')

  test.each<[string, () => Harness]>([
    ['a pod creation is rejected', () => creating().on(serverError, { channel: '0' })],
    ['a create request is lost', () => creating().on(callLostEvent('0'), { channel: '0' })],
    ['a create request times out', () => creating().after('request timeout')],
    ['a pod deletion is rejected', () => deleting().on(serverError, { channel: '0' })],
    ['a delete request is lost', () => deleting().on(callLostEvent('0'), { channel: '0' })],
    ['a delete request times out', () => deleting().after('request timeout')],
    ['the finalizer patch of an excess pod is rejected', () => releasing().on(serverError, { channel: '0' })],
    ['the finalizer patch of an excess pod is lost', () => releasing().on(callLostEvent('0'), { channel: '0' })],
    ['the finalizer patch of an excess pod times out', () => releasing().after('request timeout')],
  ])('when %s', (_, failing) => {
    const actor = failing()
    expect(
      outcome(actor.state === 'trackingFinishedPods.recordingUncountedPods' ? acceptStatusUpdate(actor) : actor),
    ).toEqual(['backingOff', 'failed'])
  })

  test('and leaves finished pods uncounted when their finalizers cannot be removed', () => {
    for (const actor of [
      removingFinalizers().on(serverError, { channel: '0' }),
      removingFinalizers().on(callLostEvent('0'), { channel: '0' }),
      removingFinalizers().after('request timeout'),
    ])
      expect([...outcome(actor), ...requests(actor)]).toEqual(['backingOff', 'failed'])
  })

  test('when a status update is rejected, is lost or times out', () => {
    const recording = () => startSync(makeJob({ parallelism: 0 }, running))
    const counting = () => removingFinalizers().on(okResponse(), { channel: '0' })
    for (const actor of [recording(), counting()])
      for (const end of [
        actor.on(errorResponse(409, 'Conflict')),
        actor.on(callLostEvent()),
        actor.after('request timeout'),
      ])
        expect(outcome(end)).toEqual(['backingOff', 'failed'])
  })
})

expectFullCoverage(jobMachine)
