/** Parses the durations that the public API accepts, and formats simulated time for messages. */
import { describeInput } from './abbreviate-input.ts'
import { UsageError } from './usage-error.ts'

type Amount<Unit extends string> = `${number}${Unit}`
type Parts<Larger extends string, Smaller extends string> = Larger | Smaller | `${Larger}${Smaller}`

/** A span of simulated time: milliseconds, or text such as `'500ms'`, `'1h30m'` or `'30d'`. A day is 24 hours. */
export type Duration =
  number | Parts<Amount<'d'>, Parts<Amount<'h'>, Parts<Amount<'m'>, Parts<Amount<'s'>, Amount<'ms'>>>>>

/** A duration with its unit, for options in which a number could be taken for either seconds or milliseconds. */
export type DurationText = Exclude<Duration, number>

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
 * @param source The call or option that has received the duration. It begins the message of an error.
 * @throws {UsageError} When the duration is malformed.
 */
export function toMilliseconds(duration: number | string, source?: string): number {
  if (!isDuration(duration)) {
    const given = describeInput(duration).replace(/^an? /, 'this ')
    const problem = `${given} is not a valid duration; use for example 90s, 2m, 1m30s or 500ms`
    throw new UsageError(source === undefined ? problem : `${source}: ${problem}`)
  }
  if (typeof duration === 'number') return duration
  return [...duration.matchAll(DURATION_PART)].reduce(
    (sum, [, count, unit]) => sum + Number(count) * (MS_PER_UNIT[unit as string] as number),
    0,
  )
}

/** From an hour on, a count of seconds or milliseconds is hard to read. */
export const isLongDuration = (ms: number): boolean => Number.isFinite(ms) && Math.abs(ms) >= 3_600_000

/**
 * Formats a span of time without trailing zeros: `70ms`, `1.5s`, `2m30s`, `2h0m5.25s` or `1d12h`. A long duration is
 * rounded to milliseconds. A finite span that is not negative becomes a valid {@link Duration}.
 */
export function formatElapsedTime(ms: number): string {
  if (!Number.isFinite(ms)) return String(ms)
  if (ms < 0) return `-${formatElapsedTime(-ms)}`
  const total = isLongDuration(ms) ? Math.round(ms) : ms
  if (total > 0 && total < 1_000) return `${Number(total.toFixed(6))}ms`
  const days = Math.floor(total / 86_400_000)
  const hours = Math.floor(total / 3_600_000) % 24
  const minutes = Math.floor(total / 60_000) % 60
  const seconds = Number(((total % 60_000) / 1_000).toFixed(9))
  return `${days}d${hours}h${minutes}m${seconds}s`.replace(/^(0[dhm])+/, '').replace(/(?<=[dhm])(0[hms])+$/, '')
}

/** Formats a measured span of time, rounded as in `4ms`, `1.6s` or `5m10s`. */
export function formatRoundedDuration(ms: number): string {
  if (ms < 1_000) return formatElapsedTime(Math.ceil(ms))
  const unitMs = ms < 10_000 ? 100 : 1_000
  return formatElapsedTime(Math.round(ms / unitMs) * unitMs)
}

/**
 * Formats a span of time as `1.5s`, or as a long duration.
 *
 * @param digits The number of decimals. Default: as many as are needed.
 */
export function formatSeconds(ms: number, digits?: number): string {
  if (isLongDuration(ms)) return formatElapsedTime(ms)
  return `${digits === undefined ? ms / 1_000 : (ms / 1_000).toFixed(digits)}s`
}

/**
 * Formats a point in simulated time as `2.300s` or `1m05.000s`, or as a long duration. The terminal, the pictures and the
 * inspector all use this format, so that a time that is read in one of them can be found in the others.
 */
export function formatSimulatedTime(ms: number): string {
  const wholeMs = Math.round(ms)
  if (isLongDuration(wholeMs)) return formatElapsedTime(wholeMs)
  const minutes = Math.floor(wholeMs / 60_000)
  const seconds = formatSeconds(wholeMs % 60_000, 3)
  return minutes === 0 ? seconds : `${minutes}m${seconds.padStart(7, '0')}`
}
