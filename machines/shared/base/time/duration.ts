/** Parses and formats durations as Go and kubectl do. */

const UNIT_MS: Readonly<Record<string, number>> = {
  ns: 0.000_001,
  us: 0.001,
  µs: 0.001,
  μs: 0.001,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
}

/**
 * Parses a Go duration such as `2m30s`, `1.5h`, `-10ms` or `0` (`time.ParseDuration`).
 *
 * @returns Milliseconds, or undefined for invalid input.
 */
export function parseDuration(text: string): number | undefined {
  const result = parseDurationOrError(text)
  return typeof result === 'number' ? result : undefined
}

/** Go counts nanoseconds in 64 bits. */
const MAX_DURATION_MS = 2 ** 63 / 1e6

/** Like `parseDuration`, but returns Go's error message for invalid input. */
export function parseDurationOrError(text: string): number | { readonly error: string } {
  const failure = (reason: string) => ({ error: `time: ${reason} duration ${JSON.stringify(text)}` })
  const body = text.replace(/^[+-]/, '')
  if (body === '0') return 0
  if (body === '') return failure('invalid')
  let ms = 0
  for (const [, amount = '', unit = ''] of body.matchAll(/(?!$)(\d*\.?\d*)([^\d.]*)/g)) {
    if (!/\d/.test(amount)) return failure('invalid')
    if (unit === '') return failure('missing unit in')
    if (!Object.hasOwn(UNIT_MS, unit)) return failure(`unknown unit ${JSON.stringify(unit)} in`)
    ms += Number(amount) * (UNIT_MS[unit] as number)
    if (ms > MAX_DURATION_MS) return failure('invalid')
  }
  return ms !== 0 && text.startsWith('-') ? -ms : ms
}

/** Formats milliseconds as Go's `time.Duration.String` does: `1h0m0s`, `2m30s`, `1.5s`, `500ms`, `0s`. */
export function formatDuration(ms: number): string {
  if (ms === 0) return '0s'
  if (ms < 0) return `-${formatDuration(-ms)}`
  if (ms < 0.001) return `${Math.round(ms * 1_000_000)}ns`
  if (ms < 1) return `${formatDecimal(Math.round(ms * 1_000_000), 3)}µs`
  if (ms < 1_000) return `${formatDecimal(Math.round(ms * 1_000_000), 6)}ms`
  const hours = Math.floor(ms / 3_600_000)
  const minutes = Math.floor(ms / 60_000) % 60
  const seconds = `${formatDecimal(Math.round((ms - Math.floor(ms / 60_000) * 60_000) * 1_000_000), 9)}s`
  if (hours > 0) return `${hours}h${minutes}m${seconds}`
  return minutes > 0 ? `${minutes}m${seconds}` : seconds
}

/** Formats `amount / 10 ** places` without trailing zeros: `(1500, 3)` gives `1.5`. */
function formatDecimal(amount: number, places: number): string {
  const digits = String(amount).padStart(places + 1, '0')
  const fraction = digits.slice(-places).replace(/0+$/, '')
  return `${digits.slice(0, -places)}${fraction === '' ? '' : `.${fraction}`}`
}

/**
 * Formats a duration for kubectl's AGE column, with at most two units (`duration.HumanDuration`). A negative duration
 * is `0s` if shorter than two seconds, and `<invalid>` otherwise.
 */
export function formatHumanDuration(ms: number): string {
  const seconds = Math.trunc(ms / 1_000)
  if (seconds < -1) return '<invalid>'
  if (seconds < 0) return '0s'
  if (seconds < 60 * 2) return `${seconds}s`
  const minutes = Math.floor(ms / 60_000)
  if (minutes < 10) return formatTwoUnits(minutes, 'm', seconds % 60, 's')
  if (minutes < 60 * 3) return `${minutes}m`
  const hours = Math.floor(ms / 3_600_000)
  if (hours < 8) return formatTwoUnits(hours, 'h', minutes % 60, 'm')
  if (hours < 48) return `${hours}h`
  if (hours < 24 * 8) return formatTwoUnits(Math.floor(hours / 24), 'd', hours % 24, 'h')
  if (hours < 24 * 365 * 2) return `${Math.floor(hours / 24)}d`
  if (hours < 24 * 365 * 8) return formatTwoUnits(Math.floor(hours / 24 / 365), 'y', Math.floor(hours / 24) % 365, 'd')
  return `${Math.floor(hours / 24 / 365)}y`
}

const formatTwoUnits = (a: number, unitA: string, b: number, unitB: string): string =>
  b === 0 ? `${a}${unitA}` : `${a}${unitA}${b}${unitB}`
