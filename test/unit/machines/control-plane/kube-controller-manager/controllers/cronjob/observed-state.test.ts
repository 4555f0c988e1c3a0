import { expect, test } from 'vitest'
import {
  findJobsOverHistoryLimit,
  findMissingJobs,
  findUnexpectedJobs,
  processFinishedJobs,
  removeActiveJob,
} from '#machines/control-plane/kube-controller-manager/controllers/cronjob/observed-state'
import type { Job } from '#protocol/objects'
import { MIDNIGHT, MINUTE_BEFORE_MIDNIGHT, makeActiveStatus, makeCronJob, makeJob } from './fixtures.ts'

const names = (jobs: readonly Job[]): readonly string[] => jobs.map(({ metadata }) => metadata.name)

test('only Jobs beyond the history limits are deleted, oldest first', () => {
  const jobs = [
    makeJob('b', 'Complete', MIDNIGHT),
    makeJob('a', 'Complete', MIDNIGHT),
    makeJob('z', 'Complete'),
    makeJob('f', 'Failed'),
  ]
  expect(names(findJobsOverHistoryLimit(makeCronJob({ successfulJobsHistoryLimit: 1 }), jobs))).toEqual(['z', 'a'])
  expect(findJobsOverHistoryLimit(makeCronJob(), jobs)).toEqual([])
})

test('status.active is matched with existing Jobs by UID', () => {
  const owner = makeCronJob({}, makeActiveStatus('a', 'b'))
  const jobs = [makeJob('b'), makeJob('c'), makeJob('d', 'Complete')]
  expect(names(findUnexpectedJobs(owner, jobs))).toEqual(['c'])
  expect(findMissingJobs(owner, jobs).map(({ name }) => name)).toEqual(['a'])
})

test('processing the same finished Jobs again changes nothing and emits no Events', () => {
  const jobs = [makeJob('a', 'Complete', MIDNIGHT), makeJob('b', 'Complete', MINUTE_BEFORE_MIDNIGHT)]
  const [updated, events] = processFinishedJobs(makeCronJob({}, makeActiveStatus('a')), jobs)
  expect([updated.status, events.length]).toEqual([{ lastSuccessfulTime: MIDNIGHT }, 1])
  expect(processFinishedJobs(updated, jobs)).toEqual([updated, []])
  expect(removeActiveJob(updated, 'uid-a')).toBe(updated)
})
