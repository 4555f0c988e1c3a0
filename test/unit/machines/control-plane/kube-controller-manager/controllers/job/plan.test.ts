import { describe, expect, test } from 'vitest'
import {
  EMPTY_JOB_BACKOFF_RECORD,
  getPodFinishedTime,
  type JobBackoffRecord,
  updateJobBackoffRecord,
} from '#machines/control-plane/kube-controller-manager/controllers/job/backoff'
import { computeJobState } from '#machines/control-plane/kube-controller-manager/controllers/job/observed-state'
import { type JobPodPlan, planJobPods } from '#machines/control-plane/kube-controller-manager/controllers/job/plan'
import type { Job, Pod } from '#protocol/objects'
import { makeIndexedJob, makeJob, makeJobPod, NOW_MS } from './fixtures.ts'

const computePlan = (
  owner: Job,
  pods: readonly Pod[],
  at = NOW_MS,
  failures: JobBackoffRecord = EMPTY_JOB_BACKOFF_RECORD,
): JobPodPlan => planJobPods(computeJobState(owner, pods, { finalizerExpectations: [], failures }), at)
const getPodsToDelete = (owner: Job, ...pods: readonly Pod[]): readonly string[] =>
  computePlan(owner, pods).surplus.map(({ metadata }) => metadata.name)

const { completions: _, ...rest } = makeJob().spec
const workQueueJob: Job = { ...makeJob(), spec: rest }

describe('a Job creates', () => {
  test.each<[string, Job, readonly Pod[], readonly number[]]>([
    ['as many pods as parallelism allows', makeJob({ completions: 9 }), [], [-1, -1]],
    ['no more pods than remaining completions', makeJob({ parallelism: 9 }, { succeeded: 1 }), [], [-1]],
    ['no pods when enough are active', makeJob({ completions: 9 }), [makeJobPod('a'), makeJobPod('b')], []],
    [
      'no pods after the first success if completions is unset',
      workQueueJob,
      [makeJobPod('a', { phase: 'Succeeded' })],
      [],
    ],
    [
      'one pod for each missing index',
      makeIndexedJob({ completions: 4, parallelism: 4 }, { completedIndexes: '1' }),
      [makeJobPod('a', { index: 0 })],
      [2, 3],
    ],
    ['a replacement for a terminating pod', makeJob(), [makeJobPod('a'), makeJobPod('b', { deleted: true })], [-1]],
    [
      'no replacement for a terminating pod with podReplacementPolicy Failed',
      makeJob({ podReplacementPolicy: 'Failed' }),
      [makeJobPod('a'), makeJobPod('b', { deleted: true })],
      [],
    ],
  ])('%s', (_, owner, pods, missing) => {
    expect(computePlan(owner, pods, NOW_MS + 10_000).missing).toEqual(missing)
  })
})

describe('a Job deletes', () => {
  test('pods in the earliest lifecycle stages first', () => {
    const pods = [
      makeJobPod('a'),
      makeJobPod('b', { phase: 'Pending' }),
      makeJobPod('c', { ready: false }),
      makeJobPod('d', { node: '' }),
    ]
    expect(getPodsToDelete(makeJob({ parallelism: 1, completions: 9 }), ...pods)).toEqual(['d', 'b', 'c'])
    expect(getPodsToDelete(makeJob({ suspend: true }), makeJobPod('a'))).toEqual(['a'])
  })
  test('pods with a duplicate or invalid index', () => {
    const pods = [
      makeJobPod('a', { index: 0 }),
      makeJobPod('b', { index: 0, ready: false }),
      makeJobPod('c', { index: 7 }),
      makeJobPod('d'),
    ]
    expect(getPodsToDelete(makeIndexedJob(), ...pods).toSorted()).toEqual(['b', 'c', 'd'])
    expect(getPodsToDelete(makeIndexedJob(), makeJobPod('a', { index: 0 }), makeJobPod('b', { index: 1 }))).toEqual([])
  })
})

describe('the pod failure backoff', () => {
  const makeFailedPod = (name: string, options: object = {}) => makeJobPod(name, { phase: 'Failed', ...options })
  test('starts at 10 s and doubles with each failure', () => {
    expect(computePlan(makeJob(), [makeFailedPod('a')]).waitMs).toBe(10_000)
    expect(computePlan(makeJob(), [makeFailedPod('a'), makeFailedPod('b'), makeFailedPod('c')]).waitMs).toBe(40_000)
    expect(computePlan(makeJob(), [], NOW_MS + 19_500, { count: 2, lastAt: NOW_MS }).waitMs).toBe(1_000)
    expect(computePlan(makeJob(), [makeFailedPod('a')], NOW_MS + 10_000)).toMatchObject({
      waitMs: 0,
      missing: [-1, -1],
    })
    expect(computePlan(makeJob(), [], NOW_MS, { count: 99, lastAt: NOW_MS }).waitMs).toBe(600_000)
  })
  test('is per index with backoffLimitPerIndex', () => {
    const owner = makeIndexedJob({ backoffLimitPerIndex: 3 })
    const twice = { 'batch.kubernetes.io/job-index-failure-count': '1' }
    expect(computePlan(owner, [makeFailedPod('a', { index: 0 })]).missing).toEqual([1])
    const pods = [
      makeFailedPod('a', { index: 0, annotations: twice }),
      makeFailedPod('b', { index: 0 }),
      makeJobPod('c', { index: 1 }),
    ]
    expect(computePlan(owner, pods).waitMs).toBe(20_000)
    expect(computePlan(owner, pods, NOW_MS + 20_000).missing).toEqual([0])
  })
  test('is reset by a success', () => {
    const early = makeFailedPod('a', { finishedAt: '1970-01-01T00:00:00Z' })
    const done = makeJobPod('b', { phase: 'Succeeded', finishedAt: '1970-01-01T12:00:00Z' })
    const before = { count: 3, lastAt: 1 }
    expect(updateJobBackoffRecord(before, [done], [early])).toEqual(EMPTY_JOB_BACKOFF_RECORD)
    expect(updateJobBackoffRecord(before, [done], [early, makeFailedPod('c')])).toEqual({ count: 1, lastAt: NOW_MS })
    expect(updateJobBackoffRecord(before, [], [])).toBe(before)
  })
  test('counts from the best available finish time of the pod', () => {
    const { status: __, ...withoutStatus } = makeJobPod('a', { deleted: true })
    expect(getPodFinishedTime(makeFailedPod('a'))).toBe(NOW_MS)
    expect(getPodFinishedTime(makeJobPod('a', { ready: false }))).toBe(NOW_MS)
    expect(
      getPodFinishedTime({ ...withoutStatus, metadata: { ...withoutStatus.metadata, deletionGracePeriodSeconds: 30 } }),
    ).toBe(NOW_MS - 30_000)
    expect(getPodFinishedTime(makeJobPod('a'))).toBe(0)
  })
})
