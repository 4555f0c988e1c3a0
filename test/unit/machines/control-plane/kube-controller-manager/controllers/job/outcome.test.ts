import { describe, expect, test } from 'vitest'
import { EMPTY_JOB_BACKOFF_RECORD } from '#machines/control-plane/kube-controller-manager/controllers/job/backoff'
import { computeJobState } from '#machines/control-plane/kube-controller-manager/controllers/job/observed-state'
import {
  determineJobOutcome,
  getTimeToActiveDeadlineMs,
} from '#machines/control-plane/kube-controller-manager/controllers/job/outcome'
import type { batch, Job, Pod } from '#protocol/objects'
import { makeIndexedJob, makeJob, makeJobPod, NOW_MS, NOW_TIMESTAMP } from './fixtures.ts'

const getOutcomeReason = (owner: Job, ...pods: readonly Pod[]): string | undefined =>
  determineJobOutcome(
    computeJobState(owner, pods, { finalizerExpectations: [], failures: EMPTY_JOB_BACKOFF_RECORD }),
    NOW_MS,
  )?.reason
const getOutcomeMessage = (owner: Job, ...pods: readonly Pod[]): string | undefined =>
  determineJobOutcome(
    computeJobState(owner, pods, { finalizerExpectations: [], failures: EMPTY_JOB_BACKOFF_RECORD }),
    NOW_MS,
  )?.message
const makeFailedPod = (options: object = {}) => makeJobPod('a', { phase: 'Failed', ...options })
const condition = (type: string, status = 'True'): batch.JobStatus => ({
  conditions: [{ type, status, reason: 'Before', message: 'm' }],
})

describe('a Job', () => {
  test.each<[string, Job, readonly Pod[], string | undefined]>([
    ['has no outcome while it runs', makeJob(), [makeJobPod('a')], undefined],
    [
      'keeps the outcome of an existing interim condition',
      makeJob({ backoffLimit: 0 }, condition('FailureTarget')),
      [makeFailedPod()],
      'Before',
    ],
    [
      'ignores an interim condition that is False',
      makeJob({}, condition('SuccessCriteriaMet', 'False')),
      [],
      undefined,
    ],
    [
      'fails when failed pods exceed backoffLimit',
      makeJob({ backoffLimit: 0 }),
      [makeFailedPod()],
      'BackoffLimitExceeded',
    ],
    [
      'fails when status.failed exceeds backoffLimit',
      makeJob({ backoffLimit: 1 }, { failed: 2 }),
      [],
      'BackoffLimitExceeded',
    ],
    [
      'does not count a terminating pod as failed with podReplacementPolicy Failed',
      makeJob({ backoffLimit: 0, podReplacementPolicy: 'Failed' }),
      [makeJobPod('a', { deleted: true })],
      undefined,
    ],
    [
      'counts a terminating pod as failed by default',
      makeJob({ backoffLimit: 0 }),
      [makeJobPod('a', { deleted: true })],
      'BackoffLimitExceeded',
    ],
    [
      'fails at its active deadline',
      makeJob({ activeDeadlineSeconds: 4 }, { startTime: '1970-01-01T23:59:56Z' }),
      [],
      'DeadlineExceeded',
    ],
    [
      'does not fail before its active deadline',
      makeJob({ activeDeadlineSeconds: 5 }, { startTime: '1970-01-01T23:59:56Z' }),
      [],
      undefined,
    ],
    [
      'fails when an index has failed and all others are complete',
      makeIndexedJob({ backoffLimitPerIndex: 0 }, { completedIndexes: '1' }),
      [makeFailedPod({ index: 0 })],
      'FailedIndexes',
    ],
    [
      'does not fail while an index can be retried',
      makeIndexedJob({ backoffLimitPerIndex: 1 }, { completedIndexes: '1' }),
      [makeFailedPod({ index: 0 })],
      undefined,
    ],
    [
      'fails when maxFailedIndexes is exceeded',
      makeIndexedJob({ completions: 9, backoffLimitPerIndex: 0, maxFailedIndexes: 0 }),
      [makeFailedPod({ index: 0 })],
      'MaxFailedIndexesExceeded',
    ],
    [
      'succeeds when its success policy is met',
      makeIndexedJob({ successPolicy: { rules: [{ succeededCount: 1 }] } }),
      [makeJobPod('a', { phase: 'Succeeded', index: 1 })],
      'SuccessPolicy',
    ],
  ])('%s', (_, owner, pods, reason) => {
    expect(getOutcomeReason(owner, ...pods)).toBe(reason)
  })

  test('fails when container restarts reach backoffLimit', () => {
    const template = { spec: { restartPolicy: 'OnFailure', containers: [] } }
    expect(getOutcomeReason(makeJob({ template, backoffLimit: 2 }), makeJobPod('a', { restarts: 1 }))).toBeUndefined()
    expect(getOutcomeReason(makeJob({ template, backoffLimit: 2 }), makeJobPod('a', { restarts: 2 }))).toBe(
      'BackoffLimitExceeded',
    )
    expect(getOutcomeReason(makeJob({ template, backoffLimit: 0 }), makeJobPod('a', { restarts: 0 }))).toBeUndefined()
  })
})

describe('a pod failure policy', () => {
  const policy = (action: string, rule: object): Partial<batch.JobSpec> => ({
    backoffLimit: 0,
    podFailurePolicy: { rules: [{ action: 'Count' }, { action, ...rule }] },
  })
  const onExit = (operator: string, containerName?: string) => ({
    onExitCodes: { operator, values: [3], ...(containerName === undefined ? {} : { containerName }) },
  })
  test('fails the Job by an exit code', () => {
    expect(getOutcomeMessage(makeJob(policy('FailJob', onExit('In'))), makeFailedPod({ exitCode: 3 }))).toBe(
      'Container c for pod default/a failed with exit code 3 matching FailJob rule at index 1',
    )
    expect(getOutcomeReason(makeJob(policy('FailJob', onExit('In'))), makeFailedPod())).toBe('BackoffLimitExceeded')
    expect(getOutcomeReason(makeJob(policy('FailJob', onExit('NotIn'))), makeFailedPod())).toBe('PodFailurePolicy')
    expect(getOutcomeReason(makeJob(policy('FailJob', onExit('In', 'other'))), makeFailedPod({ exitCode: 3 }))).toBe(
      'BackoffLimitExceeded',
    )
  })
  test('matches pod conditions such as DisruptionTarget', () => {
    const evicted = { type: 'DisruptionTarget', status: 'True' }
    const rule = { onPodConditions: [evicted] }
    expect(getOutcomeReason(makeJob(policy('Ignore', rule)), makeFailedPod({ conditions: [evicted] }))).toBeUndefined()
    expect(getOutcomeMessage(makeJob(policy('FailJob', rule)), makeFailedPod({ conditions: [evicted] }))).toBe(
      'Pod default/a has condition DisruptionTarget matching FailJob rule at index 1',
    )
  })
  test('fails an index with FailIndex', () => {
    const owner = makeIndexedJob({
      ...policy('FailIndex', onExit('In')),
      backoffLimitPerIndex: 5,
      completions: 1,
      backoffLimit: 9,
    })
    expect(getOutcomeReason(owner, makeFailedPod({ exitCode: 3, index: 0 }))).toBe('FailedIndexes')
  })
})

test.each<[string, batch.SuccessPolicyRule, string | undefined]>([
  ['matches when all listed indexes have succeeded', { succeededIndexes: '0,2' }, 'Matched rules at index 1'],
  ['does not match when a listed index has not succeeded', { succeededIndexes: '0,3' }, undefined],
  [
    'matches when succeededCount of the listed indexes have succeeded',
    { succeededIndexes: '0-3', succeededCount: 2 },
    'Matched rules at index 1',
  ],
  ['does not match below succeededCount', { succeededCount: 3 }, undefined],
  ['does not match indexes that are out of range', { succeededIndexes: '9' }, undefined],
])('a success policy rule %s', (_, rule, message) => {
  const owner = makeIndexedJob({ completions: 4, successPolicy: { rules: [{}, rule] } }, { completedIndexes: '0,2' })
  expect(getOutcomeMessage(owner)).toBe(message)
})

test('the active deadline counts from startTime and does not apply to a suspended Job', () => {
  expect(
    getTimeToActiveDeadlineMs(makeJob({ activeDeadlineSeconds: 5 }, { startTime: NOW_TIMESTAMP }), NOW_MS + 1_000),
  ).toBe(4_000)
  expect(getTimeToActiveDeadlineMs(makeJob({ activeDeadlineSeconds: 5 }), NOW_MS + 1_500)).toBe(4_500)
  expect(getTimeToActiveDeadlineMs(makeJob({ activeDeadlineSeconds: 5, suspend: true }), NOW_MS)).toBeUndefined()
  expect(getTimeToActiveDeadlineMs(makeJob(), NOW_MS)).toBeUndefined()
})
