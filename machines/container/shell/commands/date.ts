/** `date`, in UTC and the C locale. */
import { formatRfc3339 } from '#base/time/time'
import { isBusyBoxImage } from '../dialect.ts'
import { getWallClockTime, recordShellSimulationGap } from '../process.ts'
import { assumeBusyBox, type ShellCommandInvocation } from './command.ts'
import { booleanOption, defineTool, failArgument, failInBusyBox, refuse, stringOption } from './tool.ts'
import { printLines } from './tool-io.ts'

const ISO_FORMATS = new Map([
  ['date', '%F'],
  ['hours', '%FT%H+00:00'],
  ['minutes', '%FT%R+00:00'],
  ['seconds', '%FT%T+00:00'],
])

export const dateTool = defineTool({
  options: {
    utc: booleanOption('-u', '--utc'),
    time: stringOption('-d', '--date'),
    rfc2822: booleanOption('-R'),
    iso: stringOption('-I'),
  },
  maxOperands: 1,
  syntax: 'Supports `+FORMAT`, except for ISO weeks, and `-d @SECONDS`. The time zone is always UTC.',
  normalizeArguments: (words) => words.map((word) => word.replace(/^-u?I$/, '$&date')),
  run(invocation) {
    const { options, operands, process, run } = invocation
    const zone = process.variables['TZ'] ?? ''
    // Whether the zone takes effect depends on the image's zone database.
    if (!options.utc && !/^(?:(?:Etc\/)?UTC0?)?$/.test(zone))
      recordShellSimulationGap(run, 'process-environment', `date uses UTC instead of ${zone}`)
    let format = options.rfc2822 ? '%a, %d %b %Y %T %z' : '%a %b %e %T %Z %Y'
    const { iso, time } = options
    const formats = [options.rfc2822, iso, ...operands].filter((given) => given !== undefined)
    if (formats.length > 1) assumeBusyBox(invocation, 'accepts several formats')
    if (iso === 'ns') refuse(invocation, '-Ins')
    if (iso !== undefined)
      format =
        [...ISO_FORMATS].find(([name]) => name.startsWith(iso))?.[1] ??
        failArgument(invocation, `invalid argument '${iso}' for -I`)
    for (const operand of operands)
      format = operand.startsWith('+') ? operand.slice(1) : rejectDate(invocation, operand)
    if (time === undefined) return printLines(invocation, [formatCurrentTime(invocation, format)])
    if (!/^@\d{1,11}$/.test(time)) rejectDate(invocation, time)
    return printLines(invocation, [formatTime(invocation, format, Number(time.slice(1)) * 1_000)])
  },
})

/** BusyBox reads only numeric dates and those that start with a month. GNU also reads `yesterday` and `1 day ago`. */
function rejectDate(invocation: ShellCommandInvocation, text: string): never {
  if (/^(?:%|@\D*$)/.test(text)) failArgument(invocation, `invalid date '${text}'`)
  if (/^(?:@|[a-z]{3,9} )?[-+\d:. ]+Z?$/i.test(text)) refuse(invocation, `with the date '${text}'`)
  failInBusyBox(invocation, `invalid date '${text}'`)
}

export function formatCurrentTime(invocation: ShellCommandInvocation, format: string): string {
  invocation.run.mayNotRepeat = true
  return formatTime(invocation, format, getWallClockTime(invocation.run))
}

const WEEKDAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ')
const MONTHS = 'January February March April May June July August September October November December'.split(' ')
const DAYS_BEFORE_MONTH = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334]
const COMPOSITE_FORMATS: Readonly<Record<string, string>> = {
  c: '%a %b %e %T %Y',
  D: '%m/%d/%y',
  F: '%Y-%m-%d',
  h: '%b',
  r: '%I:%M:%S %p',
  R: '%H:%M',
  T: '%H:%M:%S',
  x: '%D',
  X: '%T',
}

/** Implements strftime(3). */
function formatTime(invocation: ShellCommandInvocation, format: string, timeMs: number): string {
  const { run } = invocation
  const fields = listTimeFields(timeMs)
  const expand = (text: string): string =>
    text.replace(/%(-?)([1-9]N|.?)/gs, (conversion, flag: string, key: string) => {
      if (key.endsWith('N')) {
        // Most builds of BusyBox lack this extension of GNU.
        if (isBusyBoxImage(run.image)) recordShellSimulationGap(run, 'tool-variant', 'date supports %N')
        const nanoseconds = String(Math.round((timeMs % 1_000) * 1_000_000)).padStart(9, '0')
        return nanoseconds.slice(0, Number.parseInt(key, 10) || 9)
      }
      const composite = COMPOSITE_FORMATS[key]
      if (composite !== undefined) return expand(composite)
      const field = fields[key] ?? refuse(invocation, conversion)
      return flag === '-' ? field.replace(/^[0 ]+(?=\d)/, '') : field
    })
  return expand(format)
}

function listTimeFields(timeMs: number): Readonly<Record<string, string | undefined>> {
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = formatRfc3339(timeMs).split(/\D/).map(Number)
  // 1 January 1970 was a Thursday.
  const weekday = (Math.floor(timeMs / 86_400_000) + 4) % 7
  const isLeapYear = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0)
  const dayOfYear = (DAYS_BEFORE_MONTH[month - 1] ?? 0) + day + Number(isLeapYear && month > 2)
  const pad = (value: number, filler = '0') => String(value).padStart(2, filler)
  return {
    a: WEEKDAYS[weekday]?.slice(0, 3),
    A: WEEKDAYS[weekday],
    b: MONTHS[month - 1]?.slice(0, 3),
    B: MONTHS[month - 1],
    d: pad(day),
    e: pad(day, ' '),
    H: pad(hour),
    I: pad(hour % 12 || 12),
    j: String(dayOfYear).padStart(3, '0'),
    k: pad(hour, ' '),
    l: pad(hour % 12 || 12, ' '),
    m: pad(month),
    M: pad(minute),
    n: '\n',
    p: hour < 12 ? 'AM' : 'PM',
    s: String(Math.floor(timeMs / 1_000)),
    S: pad(second),
    t: '\t',
    u: String(weekday || 7),
    w: String(weekday),
    y: pad(year % 100),
    Y: String(year),
    z: '+0000',
    Z: 'UTC',
    '%': '%',
  }
}
