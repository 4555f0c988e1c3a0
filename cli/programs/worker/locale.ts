/** The pod's locale and time zone. ICU has one default for all threads, so every call is given the pod's explicitly. */
import { now } from './clock.ts'
import { type Method, replace, wrap } from './internals.ts'
import { assume, start } from './kernel.ts'

/** Node's locale in a container that sets none. */
export const DEFAULT_LOCALE = 'en-US'

/** The original, whose defaults are the host's. */
export const { DateTimeFormat } = Intl

/** The time zone for each value of `TZ`. Knowing the usual ones saves loading ICU's data. */
const timeZones = new Map(['', 'UTC', 'Etc/UTC'].map((name) => [name, 'UTC']))
const knownLocales = new Set<unknown>()

export const locale: string = readLocale()

/** Follows `uprv_getDefaultLocaleID` of ICU. */
function readLocale(): string {
  const value = start.env['LC_ALL'] ?? start.env['LC_MESSAGES'] ?? start.env['LANG'] ?? ''
  return /^[a-z]{2,3}([_-][A-Z]{2})?\b/.exec(value)?.[0].replace('_', '-') ?? DEFAULT_LOCALE
}

/** As in Node, a program can change its time zone by assigning `process.env.TZ`. */
export function getTimeZone(): string {
  const value = process.env['TZ'] ?? ''
  const timeZone = timeZones.get(value) ?? resolveTimeZone(value)
  timeZones.set(value, timeZone)
  return timeZone
}

function resolveTimeZone(value: string): string {
  try {
    return new DateTimeFormat(DEFAULT_LOCALE, { timeZone: value.replace(/^:/, '') }).resolvedOptions().timeZone
  } catch {
    assume(`has TZ=${value}, which is not the name of a time zone, and runs in UTC`)
    return 'UTC'
  }
}

/** ICU also falls back to its default if it knows none of the requested locales. */
function withPodLocale(requested: unknown = locale): unknown {
  // V8 reuses a formatter only if the locale is a string.
  if (knownLocales.has(requested)) return requested
  const locales = Intl.getCanonicalLocales(requested as string)
  if (typeof requested === 'string' && DateTimeFormat.supportedLocalesOf(locales).length > 0)
    knownLocales.add(requested)
  return [...locales, locale, DEFAULT_LOCALE]
}

function withPodTimeZone(options: unknown): unknown {
  if (Object(options).timeZone !== undefined) return options
  return Object.create(Object(options), { timeZone: { value: getTimeZone() } })
}

/** Patches methods such as `toLocaleString`. With `hasTimeZone`, their options have one. */
export function patchLocaleMethods(prototype: object, hasTimeZone = false): void {
  for (const name of Object.getOwnPropertyNames(prototype)) {
    if (name === 'localeCompare')
      wrap(prototype, name, (compare, [other, locales, options]) => compare(other, withPodLocale(locales), options))
    if (name.startsWith('toLocale'))
      wrap(prototype, name, (format, args) => format(...withPodDefaults(args, hasTimeZone)))
  }
}

function withPodDefaults([locales, options]: unknown[], hasTimeZone: boolean): unknown[] {
  return [withPodLocale(locales), hasTimeZone ? withPodTimeZone(options) : options]
}

export function patchIntl(intl: typeof Intl): void {
  for (const name of Object.getOwnPropertyNames(intl)) {
    const Formatter = Reflect.get(intl, name)
    if (!('supportedLocalesOf' in Formatter)) continue
    const hasTimeZone = name === 'DateTimeFormat'
    const PodFormatter = new Proxy(Formatter, {
      apply: (_, self, args) => Reflect.apply(Formatter, self, withPodDefaults(args, hasTimeZone)),
      construct: (_, args, target) => Reflect.construct(Formatter, withPodDefaults(args, hasTimeZone), target),
    })
    replace(intl, { [name]: PodFormatter })
    replace(Formatter.prototype, { constructor: PodFormatter })
  }
  // Without an argument, a formatter reads the clock.
  const { prototype } = intl.DateTimeFormat
  const getFormat = Object.getOwnPropertyDescriptor(prototype, 'format')?.get as () => Method
  wrap(prototype, 'formatToParts', (formatToParts, [date = now()]) => formatToParts(date))
  replace(prototype, {
    get format() {
      const format = getFormat.call(this)
      return (date: unknown = now()) => format(date)
    },
  })
}
