import { expect, test } from 'vitest'
import { formatRfc3339, parseTime } from '#base/time/time'
import {
  findNextScheduleTime,
  parseCronSchedule,
} from '#machines/control-plane/kube-controller-manager/controllers/cronjob/schedule'

const listActivations = (schedule: string, from: string, count: number, zone?: string): readonly string[] => {
  const activations: string[] = []
  let at: number | undefined = parseTime(from)
  for (let i = 0; i < count && at !== undefined; i++) {
    at = findNextScheduleTime(parseCronSchedule(schedule, zone), at)
    activations.push(at === undefined ? 'never' : formatRfc3339(at).slice(0, 16))
  }
  return activations
}

test.each<[string, string, string | undefined, readonly string[]]>([
  ['* * * * *', '2026-01-01T00:00:30Z', undefined, ['2026-01-01T00:01', '2026-01-01T00:02']],
  ['*/20 9-10 * * *', '2026-01-01T10:20:00Z', undefined, ['2026-01-01T10:40', '2026-01-02T09:00']],
  ['30 6-16/4 * * mon-fri', '2026-01-02T14:30:00Z', undefined, ['2026-01-05T06:30', '2026-01-05T10:30']],
  ['0 0 13 * 5', '2026-01-01T00:00:00Z', undefined, ['2026-01-02T00:00', '2026-01-09T00:00', '2026-01-13T00:00']],
  ['0 0 */2 * 5', '2026-01-01T00:00:00Z', undefined, ['2026-01-02T00:00', '2026-01-03T00:00']],
  ['0 0 29 feb ?', '2026-01-01T00:00:00Z', undefined, ['2028-02-29T00:00']],
  ['0 0 31 2 *', '2026-01-01T00:00:00Z', undefined, ['never']],
  ['@monthly', '2026-12-05T00:00:00Z', undefined, ['2027-01-01T00:00']],
  ['@every 90s', '2026-01-01T00:00:00Z', undefined, ['2026-01-01T00:01', '2026-01-01T00:03']],
  ['0 12 * * *', '2026-03-28T00:00:00Z', 'Europe/Berlin', ['2026-03-28T11:00', '2026-03-29T10:00']],
  ['30 2 * * *', '2026-03-28T12:00:00Z', 'Europe/Berlin', ['2026-03-30T00:30']],
  ['0 0 * * *', '2026-09-05T12:00:00Z', 'America/Santiago', ['2026-09-07T03:00']],
  ['TZ=Asia/Tokyo 0 0 1 * *', '2026-01-15T00:00:00Z', undefined, ['2026-01-31T15:00']],
])('computes the activations of %s after %s in time zone %s', (schedule, from, zone, expected) => {
  expect(listActivations(schedule, from, expected.length, zone)).toEqual(expected)
})
