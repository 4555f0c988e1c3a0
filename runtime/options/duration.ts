/** Parses the durations that the public API accepts, and formats virtual time for messages. */
import { UsageError } from './usage-error.ts'

type Amount<Unit extends string> = `${number}${Unit}`
type Parts<Larger extends string, Smaller extends string> = Larger | Smaller | `${Larger}${Smaller}`

/** A span of virtual time: milliseconds, or text such as `'500ms'`, `'1h30m'` or `'30d'`. A day is 24 hours. */
export type Duration =
  | number
  | Parts<Amount<'d'>, Parts<Amount<'h'>, Parts<Amount<'m'>, Parts<Amount<'s'>, Amount<'ms'>>>>>

const DURATION_PART = /(\d+(?:\.\d+)?)(ms|s|m|h|d)/g
const MS_PER_UNIT: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }

export const isDuration = (value: unknown): value is Duration =>
  typeof value === 'number'
    ? !Number.isNaN(value)
    : value === '0' || (typeof value === 'string' && value !== '' && value.replace(DURATION_PART, '') === '')

/**
 * Converts a duration to milliseconds.
 *
 * @param duration Milliseconds, or text such as `90s`, `1m30s`, `500ms` or `1d12h`.
 * @throws {UsageError} When the duration is malformed.
 */
export function toMilliseconds(duration: number | string): number {
  if (!isDuration(duration))
    throw new UsageError(`"${duration}" is not a valid duration; use for example 90s, 2m, 1m30s or 500ms`)
  if (typeof duration === 'number') return duration
  return [...duration.matchAll(DURATION_PART)].reduce(
    (sum, [, count, unit]) => sum + Number(count) * (MS_PER_UNIT[unit as string] as number),
    0,
  )
}

/** From an hour on, a count of seconds or milliseconds is hard to read. */
export const isLongDuration = (ms: number): boolean => Number.isFinite(ms) && Math.abs(ms) >= 3_600_000

/** Formats a long duration to the millisecond, without trailing zeros: `3d`, `1d12h` or `2h0m5.25s`. */
export function formatLongDuration(ms: number): string {
  const total = Math.round(Math.abs(ms))
  const days = Math.floor(total / 86_400_000)
  const hours = Math.floor(total / 3_600_000) % 24
  const minutes = Math.floor(total / 60_000) % 60
  const text = `${days === 0 ? '' : `${days}d`}${hours}h${minutes}m${(total % 60_000) / 1_000}s`
  return `${ms < 0 ? '-' : ''}${text.replace(/(?<=[dhm])(0[hms])+$/, '')}`
}

/** Formats milliseconds as `1500 ms`, or as a long duration. */
export const formatMilliseconds = (ms: number): string => (isLongDuration(ms) ? formatLongDuration(ms) : `${ms} ms`)

/**
 * Formats milliseconds as `1.5s`, or as a long duration.
 *
 * @param digits The number of decimals. Default: as many as are needed.
 */
export function formatSeconds(ms: number, digits?: number): string {
  if (isLongDuration(ms)) return formatLongDuration(ms)
  return `${digits === undefined ? ms / 1_000 : (ms / 1_000).toFixed(digits)}s`
}

/** Formats milliseconds as `2.300s` or `1m05.000s`, or as a long duration. */
export function formatVirtualTime(ms: number): string {
  const wholeMs = Math.round(ms)
  if (isLongDuration(wholeMs)) return formatLongDuration(wholeMs)
  const minutes = Math.floor(wholeMs / 60_000)
  const seconds = formatSeconds(wholeMs % 60_000, 3)
  return minutes === 0 ? seconds : `${minutes}m${seconds.padStart(7, '0')}`
}
