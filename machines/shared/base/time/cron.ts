/** Parses CronJob schedules in the dialect, and with the error messages, of robfig/cron's `ParseStandard`. */
import { parseDurationOrError } from './duration.ts'
import { isTimeZone } from './time-zones.ts'

export type CronSchedule = { readonly everyMs: number } | CalendarSchedule
export interface CalendarSchedule {
  readonly minutes: ReadonlySet<number>
  readonly hours: ReadonlySet<number>
  readonly days: ReadonlySet<number>
  readonly months: ReadonlySet<number>
  readonly weekdays: ReadonlySet<number>
  /** Neither day field is a wildcard, so a day matches if either field does. */
  readonly isEitherDay: boolean
  readonly zone: string
}

interface Bounds {
  readonly min: number
  readonly max: number
  /** Names of the values, starting at `min`. */
  readonly names?: readonly string[]
}
const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
const WEEKDAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']
const DESCRIPTORS: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
}

class CronSyntaxError extends Error {
  override name = 'CronSyntaxError'
}

function fail(message: string): never {
  throw new CronSyntaxError(message)
}

/** @param timeZone Used unless the schedule has a `TZ=` or `CRON_TZ=` prefix. Default: UTC. */
export function parseCron(text: string, timeZone = ''): { readonly schedule?: CronSchedule; readonly error?: string } {
  if (text === '') return { error: 'empty spec string' }
  const [, zone, rest = ''] = /^(?:CRON_)?TZ=([^ ]*)(.*)$/s.exec(text) ?? []
  if (zone && zone !== 'Local' && !isTimeZone(zone))
    return { error: `provided bad location ${zone}: unknown time zone ${zone}` }
  try {
    return { schedule: zone === undefined ? parseSchedule(text, timeZone) : parseSchedule(rest.trim(), zone) }
  } catch (error) {
    if (error instanceof CronSyntaxError) return { error: error.message }
    throw error
  }
}

function parseSchedule(text: string, zone: string): CronSchedule {
  if (text.startsWith('@every ')) {
    const ms = parseDurationOrError(text.slice('@every '.length))
    if (typeof ms !== 'number') fail(`failed to parse duration ${text}: ${ms.error}`)
    return { everyMs: Math.max(1, Math.floor(ms / 1_000)) * 1_000 }
  }
  if (text.startsWith('@')) return parseSchedule(DESCRIPTORS[text] ?? fail(`unrecognized descriptor: ${text}`), zone)
  const fields = text.split(/\s+/).filter((field) => field !== '')
  if (fields.length !== 5) fail(`expected exactly 5 fields, found ${fields.length}: [${fields.join(' ')}]`)
  const field = (index: number, bounds: Bounds) => parseField(fields[index] as string, bounds)
  const minutes = field(0, { min: 0, max: 59 }).values
  const hours = field(1, { min: 0, max: 23 }).values
  const days = field(2, { min: 1, max: 31 })
  const months = field(3, { min: 1, max: 12, names: MONTHS }).values
  const weekdays = field(4, { min: 0, max: 6, names: WEEKDAYS })
  const isEitherDay = !days.isWildcard && !weekdays.isWildcard
  return { minutes, hours, days: days.values, months, weekdays: weekdays.values, isEitherDay, zone }
}

function parseField(field: string, bounds: Bounds) {
  const ranges = field.split(',').flatMap((range) => (range === '' ? [] : [parseRange(range, bounds)]))
  return {
    values: new Set(ranges.flatMap(({ values }) => values)),
    isWildcard: ranges.some(({ isWildcard }) => isWildcard),
  }
}

function parseRange(range: string, bounds: Bounds) {
  const { min, max } = bounds
  const [span = '', stepText, ...extraSteps] = range.split('/')
  const [low = '', high, ...extraHighs] = span.split('-')
  const isAll = low === '*' || low === '?'
  const start = isAll ? min : parseValue(low, bounds)
  if (!isAll && extraHighs.length > 0) fail(`too many hyphens: ${range}`)
  const end = isAll || (stepText !== undefined && high === undefined) ? max : parseValue(high ?? low, bounds)
  if (extraSteps.length > 0) fail(`too many slashes: ${range}`)
  const step = parseInteger(stepText ?? '1')
  if (start < min) fail(`beginning of range (${start}) below minimum (${min}): ${range}`)
  if (end > max) fail(`end of range (${end}) above maximum (${max}): ${range}`)
  if (start > end) fail(`beginning of range (${start}) beyond end of range (${end}): ${range}`)
  if (step === 0) fail(`step of range should be a positive number: ${range}`)
  const values = Array.from({ length: Math.floor((end - start) / step) + 1 }, (_, i) => start + i * step)
  return { values, isWildcard: isAll && step === 1 }
}

function parseValue(text: string, { min, names = [] }: Bounds): number {
  const index = names.indexOf(text.toLowerCase())
  return index < 0 ? parseInteger(text) : min + index
}

function parseInteger(text: string): number {
  const prefix = `failed to parse int from ${text}: strconv.Atoi: parsing ${JSON.stringify(text)}`
  if (!/^[+-]?\d+$/.test(text)) fail(`${prefix}: invalid syntax`)
  const value = Number(text)
  if (Math.abs(value) >= 2 ** 63) fail(`${prefix}: value out of range`)
  return value < 0 ? fail(`negative number (${value}) not allowed: ${text}`) : value
}
