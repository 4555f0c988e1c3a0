import { describe, expect, test } from 'vitest'
import { cronJobMachine } from '#machines/control-plane/kube-controller-manager/controllers/cronjob/cron-job'
import { cronJobController } from '#machines/control-plane/kube-controller-manager/controllers/cronjob/index'
import type { CronJob, Job } from '#protocol/objects'
import { objectInput } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent, callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import { MIDNIGHT, MINUTE_BEFORE_MIDNIGHT, makeActiveStatus, makeCaches, makeCronJob, makeJob } from './fixtures.ts'

type Harness = ReturnType<typeof startIdle>
type UntypedEvent = Record<string, unknown>
const startIdle = () => startMachine(cronJobMachine, objectInput('default/tick'))
const syncRequest = (owner: CronJob, jobs: readonly Job[] = []) =>
  asEvent({ type: 'sync.requested', view: makeCaches([owner], jobs) })
const startSync = (owner: CronJob, ...jobs: readonly Job[]) => startIdle().on(syncRequest(owner, jobs))
const requests = (actor: Harness) => actor.effectsOfType('call').map(({ event }) => event as unknown as UntypedEvent)
const sentEvents = (actor: Harness) => actor.effectsOfType('send').map(({ event }) => event as unknown as UntypedEvent)
const reasons = (actor: Harness) => sentEvents(actor).map(({ reason, outcome }) => reason ?? outcome)
const writtenStatus = (actor: Harness) => (requests(actor)[0]?.['body'] as CronJob | undefined)?.status
const NEXT_RUN_DELAY_MS = 60_100
const NAME = 'tick-1440'

describe('a CronJob', () => {
  test('creates a Job for the due run, emits an Event and requeues for the next run', () => {
    const starting = startSync(makeCronJob())
    expect(requests(starting)).toMatchObject([
      { verb: 'create', resource: 'jobs.batch', name: NAME, body: { metadata: { labels: { app: 'tick' } } } },
    ])
    const reporting = starting.on(okResponse(makeJob(NAME)))
    expect(sentEvents(reporting)).toMatchObject([{ reason: 'SuccessfulCreate', message: `Created job ${NAME}` }])
    expect(writtenStatus(reporting)).toMatchObject({ active: [{ name: NAME }], lastScheduleTime: MIDNIGHT })
    expect(sentEvents(reporting.on(okResponse()))).toMatchObject([
      { outcome: 'done', requeueAfterMs: NEXT_RUN_DELAY_MS },
    ])
  })

  test('does nothing between runs, when suspended or when deleted', () => {
    const started = { lastScheduleTime: MIDNIGHT }
    expect(sentEvents(startSync(makeCronJob({}, started)))).toMatchObject([
      { outcome: 'done', requeueAfterMs: NEXT_RUN_DELAY_MS },
    ])
    expect(sentEvents(startSync(makeCronJob({ suspend: true })))).toEqual([
      expect.not.objectContaining({ requeueAfterMs: NEXT_RUN_DELAY_MS }),
    ])
    expect(requests(startSync(makeCronJob({}, {}, { deletionTimestamp: MIDNIGHT })))).toEqual([])
    expect(startIdle().on(asEvent({ type: 'sync.requested', view: makeCaches([]) })).done).toBe(true)
  })

  test('does not start a run twice', () => {
    const owner = makeCronJob({}, makeActiveStatus(NAME))
    expect(reasons(startSync(owner, makeJob(NAME)))).toEqual(['done'])
    const gettingExistingJob = startSync(makeCronJob()).on(errorResponse(409, 'AlreadyExists'))
    expect(requests(gettingExistingJob)).toMatchObject([{ verb: 'get', name: NAME }])
    expect(writtenStatus(gettingExistingJob.on(okResponse(makeJob(NAME))))).toMatchObject({ active: [{ name: NAME }] })
    expect(
      reasons(gettingExistingJob.on(okResponse(makeJob(NAME, undefined, MINUTE_BEFORE_MIDNIGHT, 'another')))),
    ).toEqual(['done'])
  })

  test('applies the Forbid and Replace concurrency policies', () => {
    const forbidding = startSync(makeCronJob({ concurrencyPolicy: 'Forbid' }, makeActiveStatus('a')), makeJob('a'))
    expect([reasons(forbidding), requests(forbidding)]).toEqual([['JobAlreadyActive', 'done'], []])
    const replacing = startSync(makeCronJob({ concurrencyPolicy: 'Replace' }, makeActiveStatus('a')), makeJob('a'))
    expect(requests(replacing)).toMatchObject([
      { verb: 'delete', name: 'a', options: { propagationPolicy: 'Background' } },
    ])
    const starting = replacing.on(okResponse())
    expect([reasons(starting), requests(starting)]).toMatchObject([['SuccessfulDelete'], [{ verb: 'create' }]])
    for (const [code, reason] of [
      [404, 'FailedGet'],
      [500, 'FailedDelete'],
    ] as const)
      expect(reasons(replacing.on(errorResponse(code, 'no')))).toEqual([reason, 'failed'])
  })

  test('skips runs past the deadline and warns about many missed runs or an invalid schedule', () => {
    const late = startSync(
      makeCronJob(
        { schedule: '59 * * * *', startingDeadlineSeconds: 10 },
        {},
        { creationTimestamp: '1970-01-01T00:00:00Z' },
      ),
    )
    expect(reasons(late)).toEqual(['done'])
    const many = startSync(makeCronJob({}, {}, { creationTimestamp: '1970-01-01T00:00:00Z' }))
    expect(reasons(many)).toEqual(['TooManyMissedTimes'])
    expect(requests(many)).toMatchObject([{ verb: 'create', name: NAME }])
    expect(sentEvents(startSync(makeCronJob({ schedule: '0 0 31 2 *' })))).toMatchObject([
      { reason: 'InvalidSchedule', message: expect.stringMatching(/^invalid schedule: 0 0 31 2 \* : time difference/) },
      { outcome: 'done' },
    ])
  })

  test('does not start a past run in the sync that sees a schedule change', () => {
    const waiting = startSync(makeCronJob({ schedule: '0 12 * * *' }))
    const changed = waiting.on(syncRequest(makeCronJob()))
    expect([sentEvents(changed), requests(changed)]).toMatchObject([
      [{ outcome: 'done', requeueAfterMs: NEXT_RUN_DELAY_MS }],
      [],
    ])
    expect(requests(changed.on(syncRequest(makeCronJob())))).toHaveLength(1)
  })
})

describe('CronJob tracking of Jobs', () => {
  const upToDateStatus = { lastScheduleTime: MIDNIGHT }
  test('records finished Jobs and deletes those beyond the history limit', () => {
    const ended = [
      makeJob('a', 'Failed', MINUTE_BEFORE_MIDNIGHT),
      makeJob('b', 'Failed', MIDNIGHT),
      makeJob('c', 'Complete', MIDNIGHT),
    ]
    const deleting = startSync(makeCronJob({}, { ...upToDateStatus, ...makeActiveStatus('b', 'c') }), ...ended)
    expect(requests(deleting)).toMatchObject([{ verb: 'delete', name: 'a' }])
    const reporting = deleting.on(okResponse())
    expect(sentEvents(reporting).map(({ message }) => message)).toEqual([
      'Deleted job a',
      'Saw completed job: b, condition: Failed',
      'Saw completed job: c, condition: Complete',
    ])
    expect(writtenStatus(reporting)).toEqual({ ...upToDateStatus, lastSuccessfulTime: MIDNIGHT })
    expect(reasons(deleting.on(errorResponse(500, 'no')))).toContain('FailedDelete')
  })

  test('warns about Jobs that the controller did not create', () => {
    const confirming = startSync(makeCronJob({}, upToDateStatus), makeJob('manual'))
    expect(requests(confirming)).toMatchObject([{ verb: 'get', resource: 'cronjobs.batch' }])
    expect(reasons(confirming.on(okResponse(makeCronJob({}, upToDateStatus))))).toEqual(['UnexpectedJob', 'done'])
    expect(
      reasons(confirming.on(okResponse(makeCronJob({}, { ...upToDateStatus, ...makeActiveStatus('manual') })))),
    ).toEqual(['done'])
  })

  test('looks up active Jobs that are missing from the cache', () => {
    const searching = startSync(makeCronJob({}, { ...upToDateStatus, ...makeActiveStatus('a') }))
    expect(requests(searching)).toMatchObject([{ verb: 'get', name: 'a' }])
    expect(sentEvents(searching.on(errorResponse(404, 'NotFound')))).toMatchObject([
      { reason: 'MissingJob', message: 'Active job went missing: a' },
    ])
    expect(reasons(searching.on(okResponse(makeJob('a'))))).toEqual(['done'])
  })

  test('enqueues the CronJob when it or one of its Jobs changes', () => {
    const keys = cronJobController.mapToKeys(
      'jobs.batch',
      { key: 'default/a', previous: makeJob('a'), current: undefined },
      makeCaches([makeCronJob()]),
    )
    expect(keys).toEqual(['default/tick'])
    expect(
      cronJobController.mapToKeys(
        'cronjobs.batch',
        { key: 'k', previous: undefined, current: makeCronJob() },
        makeCaches([]),
      ),
    ).toEqual(['k'])
  })
})

describe('a CronJob backs off', () => {
  const upToDateStatus = { lastScheduleTime: MIDNIGHT }
  test.each<[string, Harness]>([
    ['cleaningUpJobs.gettingLiveCronJob', startSync(makeCronJob({}, upToDateStatus), makeJob('manual'))],
    [
      'cleaningUpJobs.deletingFinishedJob',
      startSync(makeCronJob({ failedJobsHistoryLimit: 0 }, upToDateStatus), makeJob('a', 'Failed')),
    ],
    ['cleaningUpJobs.gettingMissingJob', startSync(makeCronJob({}, { ...upToDateStatus, ...makeActiveStatus('a') }))],
    [
      'startingJob.deletingActiveJob',
      startSync(makeCronJob({ concurrencyPolicy: 'Replace' }, makeActiveStatus('a')), makeJob('a')),
    ],
    ['startingJob.creatingJob', startSync(makeCronJob())],
    ['startingJob.gettingExistingJob', startSync(makeCronJob()).on(errorResponse(409, 'AlreadyExists'))],
    ['syncingStatus.updatingStatus', startSync(makeCronJob()).on(okResponse(makeJob(NAME)))],
  ])('when a request is lost or times out in state %s', (state, actor) => {
    expect(actor.state).toBe(state)
    for (const end of [actor.on(callLostEvent()), actor.after('request timeout')])
      expect([end.state, ...reasons(end)]).toEqual(['backingOff', 'failed'])
  })
  test('when the API server rejects a request', () => {
    expect(reasons(startSync(makeCronJob()).on(errorResponse(403, 'Forbidden')))).toEqual(['FailedCreate', 'failed'])
    const reporting = startSync(makeCronJob()).on(okResponse(makeJob(NAME)))
    expect(reasons(reporting.on(errorResponse(409, 'Conflict')))).toEqual(['failed'])
  })
})

expectFullCoverage(cronJobMachine)
