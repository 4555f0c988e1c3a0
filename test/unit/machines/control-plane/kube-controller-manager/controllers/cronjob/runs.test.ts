import { expect, test } from 'vitest'
import { formatRfc3339, parseTime } from '#base/time/time'
import { getJobFromTemplate } from '#machines/control-plane/kube-controller-manager/controllers/cronjob/new-job'
import {
  computeNextCronJobRunDelayMs,
  findDueCronJobRun,
} from '#machines/control-plane/kube-controller-manager/controllers/cronjob/runs'
import type { batch, Job } from '#protocol/objects'
import { makeCronJob } from './fixtures.ts'

test.each<[string, Partial<batch.CronJobSpec>, string, string | undefined, boolean, string]>([
  ['before the first run', { schedule: '5 * * * *' }, '10:04:00', undefined, false, '10:05:00'],
  ['at a run', { schedule: '5 * * * *' }, '10:05:00', '10:05:00', false, '11:05:00'],
  ['after several missed runs', { schedule: '*/5 * * * *' }, '10:17:00', '10:15:00', false, '10:20:00'],
  ['after more than 100 missed runs', {}, '12:17:30', '12:17:00', true, '12:18:00'],
  [
    'past the starting deadline',
    { startingDeadlineSeconds: 10, schedule: '5 * * * *' },
    '10:06:00',
    undefined,
    false,
    '11:05:00',
  ],
  [
    'within the starting deadline',
    { startingDeadlineSeconds: 60, schedule: '5 * * * *' },
    '10:05:30',
    '10:05:00',
    false,
    '11:05:00',
  ],
])('computes the due and next run: %s', (_, spec, at, time, tooManyMissed, next) => {
  const now = parseTime(`2026-01-01T${at}Z`)
  const job = makeCronJob(spec, {}, { creationTimestamp: '2026-01-01T10:00:00Z' })
  const due = findDueCronJobRun(job, now)
  expect([due.time && formatRfc3339(due.time).slice(11, 19), due.tooManyMissed]).toEqual([time, tooManyMissed])
  expect(formatRfc3339(now + (computeNextCronJobRunDelayMs(job, now) ?? 0)).slice(11, 19)).toBe(next)
})

test("a Job is annotated with its scheduled time in the CronJob's time zone", () => {
  const time = parseTime('2026-01-01T00:01:00Z')
  const getAnnotationValues = (timeZone?: string) =>
    Object.values(
      (getJobFromTemplate(makeCronJob(timeZone === undefined ? {} : { timeZone }), time) as Job).metadata.annotations ??
        {},
    )
  expect(
    [getAnnotationValues(), getAnnotationValues('Asia/Kolkata'), getAnnotationValues('America/New_York')].flat(),
  ).toEqual(['2026-01-01T00:01:00Z', '2026-01-01T05:31:00+05:30', '2025-12-31T19:01:00-05:00'])
})

test.each([
  ['* * * * *', '1970-01-01T00:00:00Z', '2026-08-01T10:00:00Z'],
  ['@every 7s', '1970-01-01T00:00:00Z', '2026-08-01T10:00:24Z'],
  // The first two missed runs are half a year apart, and all others a minute.
  ['* * * 1-6 *', '2020-06-30T23:58:00Z', '2026-06-30T23:59:00Z'],
])('the latest of millions of missed runs of "%s" is found', (schedule, lastScheduleTime, latest) => {
  const due = findDueCronJobRun(makeCronJob({ schedule }, { lastScheduleTime }), parseTime('2026-08-01T10:00:30Z'))
  expect(due.time).toBe(parseTime(latest))
})
