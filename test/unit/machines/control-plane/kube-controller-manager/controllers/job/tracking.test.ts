import { describe, expect, test } from 'vitest'
import { EMPTY_JOB_BACKOFF_RECORD } from '#machines/control-plane/kube-controller-manager/controllers/job/backoff'
import { buildJobFinishedEvents } from '#machines/control-plane/kube-controller-manager/controllers/job/evaluate'
import { computeJobState } from '#machines/control-plane/kube-controller-manager/controllers/job/observed-state'
import {
  COMPLETIONS_REACHED,
  type JobOutcome,
} from '#machines/control-plane/kube-controller-manager/controllers/job/outcome'
import {
  buildFinalJobStatus,
  detectJobSuspendTransition,
} from '#machines/control-plane/kube-controller-manager/controllers/job/status'
import {
  countPodsWithoutFinalizer,
  MAX_UNCOUNTED_PODS,
  trackFinishedPods,
} from '#machines/control-plane/kube-controller-manager/controllers/job/tracking'
import type { batch, Job, Pod } from '#protocol/objects'
import { makeIndexedJob, makeJob, makeJobPod, NOW_MS } from './fixtures.ts'

const FAILED: JobOutcome = { interimCondition: 'FailureTarget', reason: 'r', message: 'm' }
const track = (owner: Job, pods: readonly Pod[], outcome?: JobOutcome) => {
  const { status, targetPods, isFull } = trackFinishedPods(
    computeJobState(owner, pods, { finalizerExpectations: [], failures: EMPTY_JOB_BACKOFF_RECORD }),
    outcome,
  )
  return { ...status.uncountedTerminatedPods, targetPods: targetPods.map(({ metadata }) => metadata.name), isFull }
}

describe('pod tracking', () => {
  const mixedPods = [makeJobPod('a', { phase: 'Succeeded' }), makeJobPod('b', { phase: 'Failed' }), makeJobPod('c')]
  test.each<[string, Job, readonly Pod[], JobOutcome | undefined, object]>([
    [
      'records finished pods while others run',
      makeJob(),
      mixedPods,
      undefined,
      { succeeded: ['uid-a'], failed: ['uid-b'], targetPods: ['a', 'b'] },
    ],
    [
      'records running pods as failed when the Job fails',
      makeJob(),
      mixedPods,
      FAILED,
      { succeeded: ['uid-a'], failed: ['uid-b', 'uid-c'], targetPods: ['a', 'b', 'c'] },
    ],
    [
      'removes the finalizers of running pods without counting them when the Job succeeds',
      makeJob(),
      mixedPods,
      COMPLETIONS_REACHED,
      { failed: ['uid-b'], targetPods: ['a', 'b', 'c'] },
    ],
    [
      'records each pod only once',
      makeJob({}, { uncountedTerminatedPods: { failed: ['uid-b'] } }),
      mixedPods,
      undefined,
      { failed: ['uid-b'] },
    ],
    [
      'records successes of an Indexed Job by index only',
      makeIndexedJob(),
      [makeJobPod('a', { phase: 'Succeeded', index: 1 })],
      undefined,
      { succeeded: [], targetPods: ['a'] },
    ],
    [
      'does not record a pod with an invalid index',
      makeIndexedJob(),
      [makeJobPod('a', { phase: 'Failed', index: 9 })],
      undefined,
      { failed: [], targetPods: ['a'] },
    ],
    [
      'keeps the finalizer of a pod that awaits replacement',
      makeIndexedJob({ backoffLimitPerIndex: 1 }),
      [makeJobPod('a', { phase: 'Failed', index: 1 })],
      undefined,
      { failed: [], targetPods: [] },
    ],
  ])('%s', (_, owner, pods, outcome, expected) => {
    expect(track(owner, pods, outcome)).toMatchObject(expected)
  })

  test('processes at most 500 pods per sync', () => {
    const pods = Array.from({ length: MAX_UNCOUNTED_PODS + 1 }, (_, i) => makeJobPod(`p${i}`, { phase: 'Succeeded' }))
    const { targetPods, isFull } = track(makeJob(), pods)
    expect([targetPods.length, isFull]).toEqual([MAX_UNCOUNTED_PODS, true])
  })
})

test('a pod is counted exactly once after its finalizer is removed', () => {
  const status: batch.JobStatus = { succeeded: 1, uncountedTerminatedPods: { succeeded: ['a', 'b'], failed: ['c'] } }
  const once = countPodsWithoutFinalizer(status, new Set(['b']))
  expect(once).toEqual({ succeeded: 2, failed: 1, uncountedTerminatedPods: { succeeded: ['b'], failed: [] } })
  expect(countPodsWithoutFinalizer(once, new Set(['b']))).toEqual(once)
})

test('a Job does not finish while a pod is uncounted or terminating', () => {
  const types = (status: batch.JobStatus, uidsWithFinalizer: readonly string[] = []) =>
    buildFinalJobStatus(status, new Set(uidsWithFinalizer), FAILED, NOW_MS).conditions?.map(({ type }) => type)
  expect(types({ terminating: 1 })).toBeUndefined()
  expect(types({ uncountedTerminatedPods: { failed: ['a'] } }, ['a'])).toBeUndefined()
  expect(types({ uncountedTerminatedPods: { failed: ['a'] } })).toEqual(['Failed'])
})

test('Suspended and Resumed are reported only when spec.suspend differs from the condition', () => {
  const suspendedStatus = (status: string) => ({ conditions: [{ type: 'Suspended', status }] })
  expect([
    detectJobSuspendTransition(makeJob()),
    detectJobSuspendTransition(makeJob({}, suspendedStatus('False'))),
    detectJobSuspendTransition(makeJob({ suspend: true }, suspendedStatus('True'))),
  ]).toEqual([undefined, undefined, undefined])
  expect([
    detectJobSuspendTransition(makeJob({}, suspendedStatus('True')))?.event,
    detectJobSuspendTransition(makeJob({ suspend: true }, suspendedStatus('False')))?.event,
  ]).toEqual(['Resumed', 'Suspended'])
})

test('more successes than completions cause a TooManySucceededPods Event', () => {
  const getEvents = (succeeded: number) =>
    buildJobFinishedEvents(makeJob({}, { succeeded, conditions: [{ type: 'Complete', status: 'True' }] }))
  expect(getEvents(2).map(({ reason }) => reason)).toEqual(['Completed'])
  expect(getEvents(3).map(({ reason }) => reason)).toEqual(['TooManySucceededPods', 'Completed'])
  expect(buildJobFinishedEvents(makeJob())).toEqual([])
})
