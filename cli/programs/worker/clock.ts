/**
 * Makes Node's own clocks show simulated time to the user's program: `process.hrtime`, `process.uptime`, `performance`,
 * the HTTP header `Date` and others. The global `Date` is in date.ts.
 *
 * Code takes no simulated time. The clocks move only between inputs, which are the messages with which the simulation
 * wakes the program. So `while (Date.now() < end) {}` would never end, and is refused.
 */
import { setTimeout } from 'node:timers'
import { type InspectOptions, inspect } from 'node:util'
import { replace, replaceIfPresent, replacePrimordials, requireBuiltin, whenLoaded, wrap } from './internals.ts'
import { getUptimeMs, getWallClockMs, startMonotonicMs, throwUnsupported } from './kernel.ts'

/** Time stands still during one input, so a loop that waits for the clock would never end. */
const MAX_READS_PER_INSTANT = 2_000_000
const NANOSECONDS_PER_SECOND = 1_000_000_000n
/** These read the time for `File.lastModified`, `randomUUIDv7`, the `crlfDelay` of lines, and ZIP archives. */
const MODULES_WITH_CLOCK = [
  'internal/file',
  'internal/crypto/random',
  'internal/readline/interface',
  'internal/zip/entry',
]

let lastReadMs = 0
let readCount = 0

function readUptimeMs(): number {
  const uptimeMs = getUptimeMs()
  readCount = uptimeMs === lastReadMs ? readCount + 1 : 0
  lastReadMs = uptimeMs
  if (readCount > MAX_READS_PER_INSTANT) throwUnsupported('Waiting for the clock in a synchronous loop')
  return uptimeMs
}

/** The program's `Date.now`. */
export function now(): number {
  readUptimeMs()
  return Math.floor(getWallClockMs())
}

const readNanoseconds = (): bigint => BigInt(Math.round((startMonotonicMs + readUptimeMs()) * 1000)) * 1000n

function hrtime([seconds, nanoseconds] = [0, 0]): [number, number] {
  const elapsed = readNanoseconds() - BigInt(seconds) * NANOSECONDS_PER_SECOND - BigInt(nanoseconds)
  return [Number(elapsed / NANOSECONDS_PER_SECOND), Number(elapsed % NANOSECONDS_PER_SECOND)]
}

export function installClock(): void {
  const originMs = getWallClockMs()
  replace(process, { uptime: () => readUptimeMs() / 1000, hrtime: Object.assign(hrtime, { bigint: readNanoseconds }) })
  // All of `performance` reads the time through this module.
  replace(requireBuiltin('internal/perf/utils'), {
    now: readUptimeMs,
    getTimeOriginTimestamp: () => originMs,
    getMilestoneTimestamp: () => 0,
  })
  replacePrimordials(MODULES_WITH_CLOCK, { DateNow: now })
  // Node caches the header `Date` with a timer, which would wake the program once more for each request.
  whenLoaded('internal/http', (http: object) => {
    const utcDate = () => new Date(now()).toUTCString()
    replace(http, { utcDate })
    // Later releases of Node 26 cache the whole line too.
    replaceIfPresent(http, { utcDateHeader: () => `Date: ${utcDate()}\r\n` })
  })
  wrap(AbortSignal, 'timeout', (timeout, [delayMs]) => {
    const signal = timeout(delayMs)
    // Node cancels the timer of a signal that is collected, so the garbage collector would decide when to wake.
    setTimeout(() => signal, delayMs as number).unref()
    return signal
  })
  installEventTimes()
}

/** `Event` took the real clock while the thread started, so an event gets the time at which that is first read. */
function installEventTimes(): void {
  const times = new WeakMap<object, number>()
  replace(Event.prototype, {
    get timeStamp() {
      if (!times.has(this)) times.set(this, getUptimeMs())
      return times.get(this)
    },
  })
  Reflect.set(Event.prototype, inspect.custom, function (this: Event, _depth: number, options: InspectOptions) {
    const { type, defaultPrevented, cancelable, timeStamp } = this
    return `${this.constructor.name} ${inspect({ type, defaultPrevented, cancelable, timeStamp }, options)}`
  })
}
