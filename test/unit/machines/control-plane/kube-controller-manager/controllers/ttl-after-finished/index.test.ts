import { expect, test } from 'vitest'
import {
  finishedJobMachine,
  ttlAfterFinishedController,
} from '#machines/control-plane/kube-controller-manager/controllers/ttl-after-finished/index'
import type { Job } from '#protocol/objects'
import { objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { startMachine } from '#test/support/machine-harness'
import { makeCaches, makeJob, NOW_TIMESTAMP } from '../job/fixtures.ts'

const finishedStatus = { conditions: [{ type: 'Failed', status: 'True', lastTransitionTime: NOW_TIMESTAMP }] }
const syncWith = (...jobs: readonly Job[]) =>
  startMachine(finishedJobMachine, objectInput('default/j')).on(syncRequestedEvent(makeCaches(jobs, [])))

test('deletes a finished Job in the foreground when its TTL expires', () => {
  expect(
    syncWith(makeJob({ ttlSecondsAfterFinished: 0 }, finishedStatus)).effectsOfType('call')[0]?.event,
  ).toMatchObject({
    verb: 'delete',
    name: 'j',
    options: { propagationPolicy: 'Foreground', preconditions: { uid: 'job', resourceVersion: '5' } },
  })
  const waiting = syncWith(makeJob({ ttlSecondsAfterFinished: 3 }, finishedStatus))
  expect([waiting.effectsOfType('call'), waiting.effectsOfType('send')[0]?.event]).toMatchObject([
    [],
    { requeueAfterMs: 3_000 },
  ])
  expect(syncWith().done).toBe(true)
})

test('enqueues only finished, non-terminating Jobs with a TTL', () => {
  const enqueuedKeys = (now: Job) =>
    ttlAfterFinishedController.mapToKeys(
      'jobs.batch',
      { key: 'default/j', previous: undefined, current: now },
      makeCaches([], []),
    )
  const terminating = makeJob({ ttlSecondsAfterFinished: 0 }, finishedStatus, { deletionTimestamp: NOW_TIMESTAMP })
  expect(
    [makeJob({}, finishedStatus), makeJob({ ttlSecondsAfterFinished: 0 }), terminating].flatMap(enqueuedKeys),
  ).toEqual([])
  expect(enqueuedKeys(makeJob({ ttlSecondsAfterFinished: 0 }, finishedStatus))).toEqual(['default/j'])
})
