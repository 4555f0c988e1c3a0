/**
 * IANA time zones from a generated table. `Intl` and `Temporal` use the host's data, which differs between browsers and
 * between releases of Node.js, so a seed would no longer give the same run everywhere.
 */
import { dateToEpochDays, epochDaysToDate, epochDaysToWeekday } from './time.ts'
import { FIRST_YEAR, LAST_YEAR, ZONES } from './time-zones.generated.ts'

const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
const PERIODS = new Map(ZONES.flatMap(({ names, periods }) => names.map((name) => [name, periods] as const)))

/** Whether Go's `time.LoadLocation` knows the name. */
export const isTimeZone = (name: string): boolean => PERIODS.has(name)

/** The zone's offset east of UTC at `at` (ms since the epoch); 0 for an unknown zone. */
export function getTimeZoneOffsetMs(name: string, at: number): number {
  const periods = PERIODS.get(name)
  if (periods === undefined || !Number.isFinite(at)) return 0
  const [year] = epochDaysToDate(Math.floor(at / DAY_MS))
  let sinceStartMs =
    at +
    (getFirstDayOfYear(findEquivalentYear(year)) - getFirstDayOfYear(year) - getFirstDayOfYear(FIRST_YEAR)) * DAY_MS
  for (const [durationMinutes, offsetMinutes] of periods) {
    sinceStartMs -= durationMinutes * MINUTE_MS
    if (sinceStartMs < 0) return offsetMinutes * MINUTE_MS
  }
  throw new Error(`The time-zone table has no offset for ${name} in ${year}.`)
}

/** A year outside the table uses the latest year in it that has the same calendar. */
function findEquivalentYear(year: number): number {
  if (year >= FIRST_YEAR && year <= LAST_YEAR) return year
  const hasSameCalendar = (other: number): boolean =>
    [1, 3].every(
      (month) =>
        epochDaysToWeekday(dateToEpochDays(other, month, 1)) === epochDaysToWeekday(dateToEpochDays(year, month, 1)),
    )
  let candidate = LAST_YEAR
  while (candidate > FIRST_YEAR && !hasSameCalendar(candidate)) candidate--
  return candidate
}

const getFirstDayOfYear = (year: number): number => dateToEpochDays(year, 1, 1)
