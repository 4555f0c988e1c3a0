/**
 * Converts between Kubernetes timestamps (RFC 3339, UTC) and ms since the epoch. Machines do not use `Date`, so this is
 * pure arithmetic on the proleptic Gregorian calendar.
 */
import { memoize } from '../collections/memoize.ts'

const DAY_MS = 86_400_000

/** Formats a `metav1.Time`, truncated to whole seconds: `2026-01-01T00:00:00Z`. */
export const formatRfc3339 = (ms: number): string => formatSecond(Math.floor(ms / 1_000))

/** Cached so that the many objects written in one second share one string. */
const formatSecond = memoize((second: number) =>
  [formatDate(second * 1_000), 'T', formatTimeOfDay(second * 1_000), 'Z'].join(''),
)

/** Formats a `metav1.MicroTime`: `2026-01-01T00:00:00.123000Z`. */
export function formatRfc3339Micro(ms: number): string {
  const micros = Math.floor((ms - Math.floor(ms / 1_000) * 1_000) * 1_000)
  return `${formatRfc3339(ms).slice(0, -1)}.${zeroPad(micros, 6)}Z`
}

/** Parses an RFC 3339 timestamp into ms since the epoch. Returns NaN for invalid input. */
export const parseTime: (text: string) => number = memoize(parseTimeUncached)

/** Parses a timestamp that a client may have omitted. As in Go, the zero value is the start of year 1. */
export const parseOptionalTime = (text: string | null | undefined): number => parseTime(text ?? '0001-01-01T00:00:00Z')

function parseTimeUncached(text: string): number {
  const parts = RFC3339_PATTERN.exec(text)
  if (parts === null) return Number.NaN
  const [year, month, day, hour, minute, second] = parts.slice(1, 7).map(Number) as [
    number,
    number,
    number,
    number,
    number,
    number,
  ]
  const fraction = parts[7] === undefined ? 0 : Number(`0.${parts[7]}`) * 1_000
  return (
    dateToEpochDays(year, month, day) * DAY_MS +
    ((hour * 60 + minute) * 60 + second) * 1_000 +
    fraction -
    parseOffsetMs(parts[8] ?? 'Z')
  )
}
const RFC3339_PATTERN = /^(\d{4})-(\d\d)-(\d\d)[Tt ](\d\d):(\d\d):(\d\d)(?:\.(\d+))?([Zz]|[+-]\d\d:\d\d)$/

function parseOffsetMs(zone: string): number {
  if (zone === 'Z' || zone === 'z') return 0
  const minutes = Number(zone.slice(1, 3)) * 60 + Number(zone.slice(4))
  return (zone[0] === '-' ? -minutes : minutes) * 60_000
}

function formatDate(ms: number): string {
  const [year, month, day] = epochDaysToDate(Math.floor(ms / DAY_MS))
  return `${zeroPad(year, 4)}-${zeroPad(month, 2)}-${zeroPad(day, 2)}`
}

function formatTimeOfDay(ms: number): string {
  const seconds = Math.floor((ms - Math.floor(ms / DAY_MS) * DAY_MS) / 1_000)
  return `${zeroPad(Math.floor(seconds / 3_600), 2)}:${zeroPad(Math.floor(seconds / 60) % 60, 2)}:${zeroPad(seconds % 60, 2)}`
}

export const zeroPad = (n: number, width: number): string => String(n).padStart(width, '0')

/** Returns the days since 1970-01-01. The calculation starts each year in March, so that the leap day comes last. */
export function dateToEpochDays(year: number, month: number, day: number): number {
  const y = month <= 2 ? year - 1 : year
  const era = Math.floor(y / 400)
  const yearOfEra = y - era * 400
  const dayOfYear = Math.floor((153 * (month + (month > 2 ? -3 : 9)) + 2) / 5) + day - 1
  const dayOfEra = yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear
  return era * 146_097 + dayOfEra - 719_468
}

/** Returns the calendar date for a number of days since 1970-01-01. */
export function epochDaysToDate(days: number): readonly [year: number, month: number, day: number] {
  const shifted = days + 719_468
  const era = Math.floor(shifted / 146_097)
  const dayOfEra = shifted - era * 146_097
  const yearOfEra = Math.floor(
    (dayOfEra - Math.floor(dayOfEra / 1_460) + Math.floor(dayOfEra / 36_524) - Math.floor(dayOfEra / 146_096)) / 365,
  )
  const dayOfYear = dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100))
  const shiftedMonth = Math.floor((5 * dayOfYear + 2) / 153)
  const month = shiftedMonth + (shiftedMonth < 10 ? 3 : -9)
  return [yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, dayOfYear - Math.floor((153 * shiftedMonth + 2) / 5) + 1]
}

/** The day of the week, with Sunday as 0, for a number of days since 1970-01-01. */
export const epochDaysToWeekday = (days: number): number => (((days + 4) % 7) + 7) % 7

/** Formats a timestamp like Go's `time.RFC3339Nano`, which drops trailing zeros from the fraction. */
export function formatRfc3339Nano(ms: number): string {
  const nanos = Math.round((ms - Math.floor(ms / 1_000) * 1_000) * 1_000_000)
  const fraction = String(nanos).padStart(9, '0').replace(/0+$/, '')
  return fraction === '' ? formatRfc3339(ms) : formatRfc3339(ms).replace('Z', `.${fraction}Z`)
}
