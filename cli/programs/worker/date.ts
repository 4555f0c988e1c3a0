/**
 * `Date` and `Temporal` with the node's clock and the pod's time zone. V8 knows only the host's zone, so the local
 * methods use those for UTC on a shifted time, which is called a local time here.
 */
import { types } from 'node:util'
import { now } from './clock.ts'
import { type Method, replace } from './internals.ts'
import { DateTimeFormat, DEFAULT_LOCALE, getTimeZone, locale, patchLocaleMethods } from './locale.ts'

interface TemporalNamespace {
  readonly Now: object
  readonly Instant: {
    fromEpochMilliseconds(timeMs: number): {
      toZonedDateTimeISO(timeZone: string): Record<'toPlainDateTime' | 'toPlainDate' | 'toPlainTime', Method>
    }
  }
}

const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
const FIELDS = ['FullYear', 'Month', 'Date', 'Day', 'Hours', 'Minutes', 'Seconds', 'Milliseconds']
/** ECMAScript reads a date without a time as UTC. */
const ISO_DATE = /^(\d{4}|[+-]\d{6})(-\d\d){0,2}$/
const TIME_ZONE = /(?<![a-z])(Z|UTC?|GMT|[ECMP][SD]T)\b|:\d\d(\.\d+)? *([AP]M *)?[+-]\d/i

const HostDate = Date
const { parse: parseOnHost, UTC } = Date
const { getTime, setTime } = Date.prototype
const formatters = new Map<string, Intl.DateTimeFormat>()

function formatTimeZone(timeMs: number, language: string, timeZoneName: 'long' | 'longOffset'): string {
  const timeZone = getTimeZone()
  const key = `${timeZone} ${timeZoneName}`
  const formatter = formatters.get(key) ?? new DateTimeFormat(language, { timeZone, timeZoneName })
  formatters.set(key, formatter)
  return formatter.formatToParts(timeMs).find(({ type }) => type === 'timeZoneName')?.value ?? ''
}

const isValid = (timeMs: number): boolean => !Number.isNaN(new HostDate(timeMs).getTime())

function getOffsetMs(timeMs: number): number {
  if (getTimeZone() === 'UTC' || !isValid(timeMs)) return 0
  const text = formatTimeZone(timeMs, DEFAULT_LOCALE, 'longOffset')
  const [hours = 0, minutes = 0, seconds = 0] = text.slice('GMT+'.length).split(':').map(Number)
  const offsetMs = (hours * 60 + minutes) * MINUTE_MS + seconds * 1000
  return text.includes('+') ? offsetMs : -offsetMs
}

function toLocal(date: Date): Date {
  const timeMs = getTime.call(date)
  return new HostDate(timeMs + getOffsetMs(timeMs))
}

/** A local time that is skipped or repeated has the offset from before the change: https://tc39.es/ecma262/#sec-utc-t. */
function fromLocal(localMs: number): number {
  const before = getOffsetMs(localMs - DAY_MS)
  const after = getOffsetMs(localMs + DAY_MS)
  const offsetMs = [before, after].find((each) => getOffsetMs(localMs - each) === each) ?? before
  return localMs - offsetMs
}

function parse(value: unknown): number {
  const text = String(value)
  // V8 ignores what is in parentheses.
  const hasTimeZone = ISO_DATE.test(text) || TIME_ZONE.test(text.replace(/\(.*\)/, ''))
  const timeMs = parseOnHost(text)
  if (hasTimeZone || Number.isNaN(timeMs)) return timeMs
  return fromLocal(parseOnHost(/\dT\d/i.test(text) ? `${text}Z` : `${text} UTC`))
}

function toTime(args: unknown[]): unknown {
  if (args.length === 0) return now()
  if (args.length > 1) return fromLocal(Reflect.apply(UTC, undefined, args))
  const [value] = args
  const isText = typeof value === 'string' || types.isStringObject(value) || Array.isArray(value)
  return isText ? parse(value) : value
}

const formatDate = (date: Date): string =>
  toLocal(date)
    .toUTCString()
    .replace(/(\w+), (\d+) (\w+) (\S+) .*/, '$1 $3 $2 $4')

function formatTime(date: Date): string {
  const timeMs = getTime.call(date)
  if (!isValid(timeMs)) return 'Invalid Date'
  const time = toLocal(date).toUTCString().split(' ').at(-2)
  const offset = formatTimeZone(timeMs, DEFAULT_LOCALE, 'longOffset').replace(/^GMT$/, 'GMT+00:00')
  return `${time} ${offset.split(':', 2).join('')} (${formatTimeZone(timeMs, locale, 'long')})`
}

function patchField(prototype: Date, field: string): void {
  const getUtc: Method = Reflect.get(prototype, `getUTC${field}`)
  const setUtc: ((...args: unknown[]) => number) | undefined = Reflect.get(prototype, `setUTC${field}`)
  replace(prototype, {
    [`get${field}`](this: Date) {
      return getUtc.call(toLocal(this))
    },
  })
  if (setUtc === undefined) return
  replace(prototype, {
    [`set${field}`](this: Date, ...args: unknown[]) {
      return setTime.call(this, fromLocal(setUtc.apply(toLocal(this), args)))
    },
  })
}

export function patchDate(realm: typeof globalThis): void {
  const RealmDate = realm.Date
  const PodDate: DateConstructor = new Proxy(RealmDate, {
    apply: () => String(new PodDate()),
    // With a proxy as the target, V8 would give each date a hidden class of its own.
    construct: (_, args, target) =>
      Reflect.construct(RealmDate, [toTime(args)], target === PodDate ? RealmDate : target),
  })
  replace(realm, { Date: PodDate })
  replace(RealmDate, { now, parse })
  for (const field of FIELDS) patchField(RealmDate.prototype, field)
  patchLocaleMethods(RealmDate.prototype, true)
  replace(RealmDate.prototype, {
    constructor: PodDate,
    getTimezoneOffset(this: Date) {
      return Math.trunc((getTime.call(this) - toLocal(this).getTime()) / MINUTE_MS)
    },
    getYear(this: Date) {
      return this.getFullYear() - 1900
    },
    setYear(this: Date, year: number) {
      return this.setFullYear(new HostDate(UTC(year)).getUTCFullYear())
    },
    toDateString(this: Date) {
      return formatDate(this)
    },
    toTimeString(this: Date) {
      return formatTime(this)
    },
    toString(this: Date) {
      return isValid(getTime.call(this)) ? `${formatDate(this)} ${formatTime(this)}` : 'Invalid Date'
    },
  })
}

export function patchTemporal(temporal: TemporalNamespace): void {
  const instant = () => temporal.Instant.fromEpochMilliseconds(now())
  const zonedDateTimeISO = (timeZone = getTimeZone()) => instant().toZonedDateTimeISO(timeZone)
  replace(temporal.Now, {
    instant,
    zonedDateTimeISO,
    timeZoneId: getTimeZone,
    plainDateTimeISO: (timeZone?: string) => zonedDateTimeISO(timeZone).toPlainDateTime(),
    plainDateISO: (timeZone?: string) => zonedDateTimeISO(timeZone).toPlainDate(),
    plainTimeISO: (timeZone?: string) => zonedDateTimeISO(timeZone).toPlainTime(),
  })
  for (const name of Object.getOwnPropertyNames(temporal))
    patchLocaleMethods(Reflect.get(temporal, name).prototype ?? {}, name !== 'ZonedDateTime')
}
