/** Prints a release as `install`, `upgrade` and `test` do. */
import { epochDaysToDate, epochDaysToWeekday, parseTime } from '#base/time/time'
import type { Release, ReleaseHook } from './storage.ts'

const WEEKDAYS = 'Sun Mon Tue Wed Thu Fri Sat'.split(' ')
const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ')
const DAY_MS = 86_400_000

export const listTests = ({ hooks = [] }: Release): ReleaseHook[] =>
  hooks.filter(({ events }) => events?.includes('test'))

export function formatStatus(release: Release, major: 3 | 4, showsNotes = true): string {
  const { name, namespace, version, info } = release
  const lines = [
    `NAME: ${name}`,
    `LAST DEPLOYED: ${formatAnsiTime(info.last_deployed)}`,
    `NAMESPACE: ${namespace}`,
    `STATUS: ${info.status}`,
    `REVISION: ${version}`,
  ]
  if (major === 4) lines.push(`DESCRIPTION: ${info.description}`)
  const tests = listTests(release)
  if (tests.length === 0) lines.push('TEST SUITE: None')
  lines.push(...tests.flatMap(formatTest))
  if (showsNotes && info.notes) lines.push('NOTES:', info.notes.trim())
  return `${lines.join('\n')}\n`
}

function formatTest({ name = '', last_run: run }: ReleaseHook): string[] {
  if (!run?.started_at) return []
  return [
    `TEST SUITE:     ${name}`,
    `Last Started:   ${formatAnsiTime(run.started_at)}`,
    `Last Completed: ${formatAnsiTime(run.completed_at || run.started_at)}`,
    `Phase:          ${run.phase}`,
  ]
}

/** Go's `time.ANSIC`, such as `Wed Jan  1 00:00:07 2025`. */
function formatAnsiTime(timestamp: string): string {
  const days = Math.floor(parseTime(timestamp) / DAY_MS)
  const [year, month, day] = epochDaysToDate(days)
  const date = `${WEEKDAYS[epochDaysToWeekday(days)]} ${MONTHS[month - 1]} ${String(day).padStart(2)}`
  return `${date} ${timestamp.slice(11, 19)} ${year}`
}
