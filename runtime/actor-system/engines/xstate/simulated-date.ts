/** The replacements for the global `Date` and for `Temporal.Now`. Both keep the host's time zone. */
/* oxlint-disable no-restricted-globals -- This module replaces those globals. */

/** The simulated time of some code. */
export interface DateSource {
  /** Returns the time in ms since the Unix epoch. */
  read(): number
  /** Receives the code's stub of `Date.now`, which thus ends with that code. */
  readonly stubs: { now?: () => number }
}

const NativeDate = Date
let stepSource: DateSource | undefined
let findScriptSource: (() => DateSource | undefined) | undefined
/** While `Date` is intercepted, its value for all other code. A test's fake timers may replace it. */
let outsideDate = NativeDate

const findSource = (): DateSource | undefined => stepSource ?? findScriptSource?.()

/** A module may keep this function, which must therefore also work outside steps and scripts. */
const now = (): number => Math.floor(findSource()?.read() ?? NativeDate.now())

function findPropertyOwner(key: PropertyKey): object {
  const stubs = key === 'now' ? findSource()?.stubs : undefined
  if (stubs === undefined) return NativeDate
  stubs.now ??= now
  return stubs
}

const SimulatedDate: DateConstructor = new Proxy(NativeDate, {
  apply: () => new NativeDate(now()).toString(),
  construct: (target, args, subclass) => Reflect.construct(target, args.length > 0 ? args : [now()], subclass),
  get: (_, key) => Reflect.get(findPropertyOwner(key), key),
  getOwnPropertyDescriptor: (_, key) => Reflect.getOwnPropertyDescriptor(findPropertyOwner(key), key),
  defineProperty(_, key, descriptor) {
    const owner = findPropertyOwner(key)
    // A stub that is removed after its script has ended would leave the simulated function on the real `Date`.
    if (owner === NativeDate && descriptor.value === now) return true
    return Reflect.defineProperty(owner, key, descriptor)
  },
})

/** Libraries recognize a date by `value.constructor === Date`, so both change together. */
function setDateConstructor(dateConstructor: Date['constructor']): void {
  NativeDate.prototype.constructor = dateConstructor
}

type TemporalClock = Omit<typeof Temporal.Now, 'timeZoneId' | typeof Symbol.toStringTag>

/** Some browsers, and some builds of Node.js, have no `Temporal`. */
const NativeTemporal = globalThis.Temporal as typeof Temporal | undefined
const readNativeInstant = NativeTemporal?.Now.instant

/** Like `now`, these also work outside steps and scripts. */
const SIMULATED_CLOCK: TemporalClock = {
  instant() {
    const nativeInstant = findSource() === undefined ? readNativeInstant?.() : undefined
    return nativeInstant ?? Temporal.Instant.fromEpochMilliseconds(now())
  },
  zonedDateTimeISO: (timeZone = Temporal.Now.timeZoneId()) => SIMULATED_CLOCK.instant().toZonedDateTimeISO(timeZone),
  plainDateTimeISO: (timeZone) => SIMULATED_CLOCK.zonedDateTimeISO(timeZone).toPlainDateTime(),
  plainDateISO: (timeZone) => SIMULATED_CLOCK.zonedDateTimeISO(timeZone).toPlainDate(),
  plainTimeISO: (timeZone) => SIMULATED_CLOCK.zonedDateTimeISO(timeZone).toPlainTime(),
}

/** The methods are replaced, and not their object, because a module may have kept that with `const { Now } = Temporal`. */
function replaceClock(clock: TemporalClock): () => void {
  const { instant, zonedDateTimeISO, plainDateTimeISO, plainDateISO, plainTimeISO } = clock
  setClock(clock, SIMULATED_CLOCK)
  return () => setClock(clock, { instant, zonedDateTimeISO, plainDateTimeISO, plainDateISO, plainTimeISO })
}

/** Each method has its own statement, because `Object.assign` would slow every step down. */
function setClock(clock: TemporalClock, methods: TemporalClock): void {
  clock.instant = methods.instant
  clock.zonedDateTimeISO = methods.zonedDateTimeISO
  clock.plainDateTimeISO = methods.plainDateTimeISO
  clock.plainDateISO = methods.plainDateISO
  clock.plainTimeISO = methods.plainTimeISO
}

/** A test's fake timers may have put a `Temporal` of their own in place of the native one. */
function simulateTemporal(native: typeof Temporal): () => void {
  const outside = Temporal
  const restoreClock = replaceClock(native.Now)
  if (outside === native) return restoreClock
  globalThis.Temporal = native
  return () => {
    globalThis.Temporal = outside
    restoreClock()
  }
}

/** Calls a pure function, such as a machine's step, with a date that follows `read`. It costs less than `interceptDate`. */
export function withSimulatedDate<T>(read: () => number, step: () => T): T {
  const outer = stepSource
  const replaced = outer === undefined && findScriptSource === undefined ? Date : undefined
  const restoreTemporal = replaced && NativeTemporal && simulateTemporal(NativeTemporal)
  stepSource = { read, stubs: {} }
  if (replaced !== undefined) {
    globalThis.Date = SimulatedDate
    setDateConstructor(SimulatedDate)
  }
  try {
    return step()
  } finally {
    stepSource = outer
    restoreTemporal?.()
    if (replaced !== undefined) {
      globalThis.Date = replaced
      setDateConstructor(NativeDate)
    }
  }
}

/** Fake timers that were installed during a script put the replacement back when they end. */
function setOutsideDate(date: DateConstructor): void {
  outsideDate = date === SimulatedDate ? NativeDate : date
}

const getDate = (): DateConstructor =>
  outsideDate === NativeDate || findSource() !== undefined ? SimulatedDate : outsideDate

function interceptTemporal(native: typeof Temporal): () => void {
  let outside = Temporal
  const restoreClock = replaceClock(native.Now)
  Object.defineProperty(globalThis, 'Temporal', {
    configurable: true,
    get: () => (findSource() === undefined ? outside : native),
    set(value) {
      outside = value
    },
  })
  return () => {
    Object.defineProperty(globalThis, 'Temporal', { configurable: true, writable: true, value: outside })
    restoreClock()
  }
}

/**
 * Makes `Date` and `Temporal.Now` ask `find` for their caller's time, until the returned function is called. The globals
 * become accessors, so that fake timers that begin or end meanwhile affect only the code for which `find` has no time.
 */
export function interceptDate(find: () => DateSource | undefined): () => void {
  const restoreTemporal = NativeTemporal && interceptTemporal(NativeTemporal)
  setOutsideDate(Date)
  findScriptSource = find
  Object.defineProperty(globalThis, 'Date', { configurable: true, get: getDate, set: setOutsideDate })
  setDateConstructor(SimulatedDate)
  return () => {
    findScriptSource = undefined
    restoreTemporal?.()
    const value = stepSource === undefined ? outsideDate : SimulatedDate
    Object.defineProperty(globalThis, 'Date', { configurable: true, writable: true, value })
    if (stepSource === undefined) setDateConstructor(NativeDate)
  }
}

/** Returns what `Date.now()` is outside all scripts, for code that a script may call but that needs the real time. */
export const readRealTimeMs = (): number => (findScriptSource === undefined ? Date : outsideDate).now()
