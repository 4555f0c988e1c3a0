/** Parses the durations that the public API accepts. */
import { UsageError } from './usage-error.ts'

type Amount<Unit extends string> = `${number}${Unit}`
type Parts<Larger extends string, Smaller extends string> = Larger | Smaller | `${Larger}${Smaller}`

/** A span of virtual time: milliseconds, or a Go duration such as `'500ms'`, `'90s'` or `'1h30m'`. `d` is 24 hours. */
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
 * @param duration Milliseconds, or text such as `90s`, `1m30s`, `500ms` or `1h`.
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
