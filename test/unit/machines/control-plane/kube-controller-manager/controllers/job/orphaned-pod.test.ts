import { expect, test } from 'vitest'
import { jobController } from '#machines/control-plane/kube-controller-manager/controllers/job/controller'
import {
  orphanedJobPodController,
  orphanedJobPodMachine,
} from '#machines/control-plane/kube-controller-manager/controllers/job/orphaned-pod'
import type { ApiObject, Job, Pod } from '#protocol/objects'
import { startMachine } from '#test/support/machine-harness'
import { asEvent } from '#test/unit/machines/shared/client/response-fixtures'
import { makeCaches, makeJob, makeJobPod } from './fixtures.ts'

const completedJob = makeJob({}, { conditions: [{ type: 'Complete', status: 'True' }] })
const countWrites = (jobs: readonly Job[], target: Pod) =>
  startMachine(orphanedJobPodMachine, {
    key: 'default/a',
    supervisor: 's',
    apiserver: 'a',
    user: { name: 'u', groups: [] },
    recorder: 'r',
  })
    .on(asEvent({ type: 'sync.requested', view: makeCaches(jobs, [target]) }))
    .effectsOfType('call').length

test.each<[string, readonly Job[], Pod, number]>([
  ['of a deleted Job loses its finalizer', [], makeJobPod('a'), 1],
  ['of a finished Job loses its finalizer', [completedJob], makeJobPod('a'), 1],
  ['of an earlier Job with the same name loses its finalizer', [makeJob()], makeJobPod('a', { owner: 'before' }), 1],
  ['without a controller loses its finalizer', [makeJob()], makeJobPod('a', { owner: undefined }), 1],
  ['of a running Job keeps its finalizer', [makeJob()], makeJobPod('a'), 0],
  ['without the finalizer is not patched', [], makeJobPod('a', { withoutFinalizer: true }), 0],
])('a pod %s', (_, jobs, target, count) => {
  expect(countWrites(jobs, target)).toBe(count)
})

const getEnqueuedKeys = (
  controller: typeof jobController,
  resource: string,
  previous?: ApiObject,
  current?: ApiObject,
) =>
  controller.mapToKeys(
    resource,
    { key: 'default/a', previous, current },
    makeCaches([makeJob()], [makeJobPod('a'), makeJobPod('b', { withoutFinalizer: true })]),
  )

test('a pod is enqueued when it is terminating or its Job is deleted or finished', () => {
  const enqueued = getEnqueuedKeys.bind(undefined, orphanedJobPodController)
  expect(enqueued('pods', undefined, makeJobPod('a'))).toEqual([])
  expect(enqueued('pods', makeJobPod('a'), makeJobPod('a', { deleted: true }))).toEqual(['default/a'])
  expect(enqueued('pods', makeJobPod('a'))).toEqual([])
  expect(enqueued('jobs.batch', makeJob())).toEqual(['default/a'])
  expect(enqueued('jobs.batch', makeJob(), completedJob)).toEqual(['default/a'])
  expect(enqueued('jobs.batch', undefined, makeJob())).toEqual([])
})

test('a Job is enqueued immediately on a spec change and after one second on other changes', () => {
  const enqueued = getEnqueuedKeys.bind(undefined, jobController)
  const batched = [{ key: 'default/j', afterMs: 1_000 }]
  expect(enqueued('jobs.batch', undefined, makeJob())).toEqual(['default/a'])
  expect(enqueued('jobs.batch', makeJob(), makeJob({}, {}, { generation: 2 }))).toEqual(['default/a'])
  expect(enqueued('jobs.batch', makeJob(), completedJob)).toEqual([{ key: 'default/a', afterMs: 1_000 }])
  expect(enqueued('pods', undefined, makeJobPod('a'))).toEqual(batched)
  expect(enqueued('pods', makeJobPod('a'))).toEqual(batched)
  expect(enqueued('pods', undefined, makeJobPod('a', { owner: undefined }))).toEqual(batched)
  expect(enqueued('pods', undefined, makeJobPod('a', { owner: undefined, deleted: true }))).toEqual([])
})
