/**
 * Gives a user's machine the virtual clock and seeded randomness, and a test's script the virtual `Date`. The globals
 * are replaced only during a synchronous call, so no other code sees the replacements.
 * See docs/decisions/0074-scripts-have-the-virtual-date.md.
 */
/* oxlint-disable no-restricted-globals, no-restricted-properties -- This module replaces those globals. */

import { isInsideStep } from '../../actor/with-delivery.ts'
import { deriveRandom } from '../../base/random.ts'
import { refuse } from '../reentry.ts'

export type GlobalName = 'Date' | 'performance.now' | 'Math.random' | 'crypto.randomUUID'

export const isClock = (name: GlobalName): boolean => name === 'Date' || name === 'performance.now'

/** The values that the globals have during one step, and a record of their use. */
export interface VirtualGlobals {
  /** The actor or machine that takes the step, for error messages. */
  readonly owner: string
  /** The wall-clock time in ms since the Unix epoch. */
  readonly clockMs: number
  /** The monotonic time in ms. */
  readonly elapsedMs: number
  readonly seed: number
  /** How many random numbers have been derived from the seed. The next step goes on from this count. */
  drawCount: number
  /** Gets an entry for each read. */
  readonly reads: GlobalName[]
}

/** Returns the virtual time in ms since the Unix epoch, or undefined while `Date` is to be real. */
export type ScriptClock = () => number | undefined

interface ScriptScope {
  clock: ScriptClock | undefined
  /** The `Date` of the code around the outermost script, which a test's fake timers may have replaced. */
  readonly outsideDate: DateConstructor
  readonly takesOffers: boolean
}

let current: VirtualGlobals | undefined
let script: ScriptScope | undefined
let virtualDate: DateConstructor | undefined
let replacements: ReturnType<typeof createReplacements> | undefined
const NativeDate = Date
const nativeRandom = Math.random

/**
 * Calls `step` with the globals replaced. A test's own replacement for a source of randomness stays in effect.
 *
 * @throws {ActorUsageError} When the step sets a real timer.
 */
export function withVirtualGlobals<T>(globals: VirtualGlobals, step: () => T): T {
  const outer = current
  const restore = outer === undefined ? replaceGlobals() : undefined
  current = globals
  try {
    return step()
  } finally {
    current = outer
    restore?.()
  }
}

/** Calls `code` with a `Date` that follows `clock`, or else is real. No other global changes. */
export const withScriptDate = <T>(clock: ScriptClock | undefined, code: () => T): T => runInScope(clock, false, code)

/**
 * Calls a function that creates the system under test. `Date` is real until `offerScriptClock` is called, because that
 * system may turn out to be real. Inside `withScriptDate`, the outer call decides.
 */
export function withOfferedDate<T>(setup: () => T): T {
  return script === undefined ? runInScope(undefined, true, setup) : setup()
}

/** Announces the clock of a simulated system that the user has just created. See `withOfferedDate`. */
export function offerScriptClock(clock: ScriptClock): void {
  if (!script?.takesOffers) return
  script.clock = clock
  installDate(getVirtualDate())
}

function runInScope<T>(clock: ScriptClock | undefined, takesOffers: boolean, code: () => T): T {
  const outer = script
  const savedDate = Date
  const savedConstructor = NativeDate.prototype.constructor
  // Fake timers that were installed during a script put the replacement back when they end.
  const outsideDate = outer?.outsideDate ?? (savedDate === virtualDate ? NativeDate : savedDate)
  const scope: ScriptScope = { clock, outsideDate, takesOffers }
  script = scope
  if (clock !== undefined) installDate(getVirtualDate())
  try {
    return code()
  } finally {
    script = outer
    // Without a clock nothing was replaced, and fake timers that the code has installed must stay.
    if (scope.clock !== undefined) installDate(savedDate, savedConstructor)
  }
}

/** Libraries recognize a date by `value.constructor === Date`, so both change together. */
function installDate(date: DateConstructor, dateConstructor: Date['constructor'] = date): void {
  globalThis.Date = date
  NativeDate.prototype.constructor = dateConstructor
}

function readScriptClock(): number {
  if (script === undefined) return NativeDate.now()
  // A step, such as that of a reconcile function, must not depend on its caller, because a replay has no script.
  const clockMs = isInsideStep() ? undefined : script.clock?.()
  return clockMs === undefined ? script.outsideDate.now() : Math.floor(clockMs)
}

/** Each global has its own statement, because a loop over their names would cost more than a step. */
function replaceGlobals(): () => void {
  replacements ??= createReplacements()
  const virtual = replacements
  const { performancePrototype, cryptoPrototype } = virtual
  const savedConstructor = NativeDate.prototype.constructor
  const saved = {
    Date,
    setTimeout,
    setInterval,
    random: Math.random,
    now: performancePrototype.now,
    randomUUID: cryptoPrototype.randomUUID,
  }
  const install = (values: typeof saved): void => {
    globalThis.setTimeout = values.setTimeout
    globalThis.setInterval = values.setInterval
    if (saved.random === nativeRandom) Math.random = values.random
    // A test's spy is a property of the instance, and so takes precedence over these two.
    performancePrototype.now = values.now
    cryptoPrototype.randomUUID = values.randomUUID
  }
  install(virtual)
  installDate(virtual.Date)
  return () => {
    install(saved)
    installDate(saved.Date, savedConstructor)
  }
}

/** A script needs only this replacement, so it also runs where the other globals do not exist. */
function getVirtualDate(): DateConstructor {
  virtualDate ??= createVirtualDate()
  return virtualDate
}

function createVirtualDate(): DateConstructor {
  const readClock = virtualize('Date', ({ clockMs }) => Math.floor(clockMs), readScriptClock)
  return new Proxy(NativeDate, {
    apply: () => new NativeDate(readClock()).toString(),
    construct: (target, args, subclass) => Reflect.construct(target, args.length > 0 ? args : [readClock()], subclass),
    get: (target, key) => (key === 'now' ? readClock : Reflect.get(target, key)),
  })
}

/** Runs on first use, because Node.js loads `crypto` and `performance` only when they are read. */
function createReplacements() {
  const performancePrototype: Pick<typeof performance, 'now'> = Reflect.get(globalThis, 'Performance')?.prototype ?? {}
  const cryptoPrototype: Pick<typeof crypto, 'randomUUID'> = Reflect.get(globalThis, 'Crypto')?.prototype ?? {}
  return {
    performancePrototype,
    cryptoPrototype,
    Date: getVirtualDate(),
    setTimeout: createRefusedTimer('setTimeout'),
    setInterval: createRefusedTimer('setInterval'),
    random: virtualize('Math.random', drawFraction, nativeRandom),
    now: virtualize(
      'performance.now',
      ({ elapsedMs }) => elapsedMs,
      () => performance.now(),
    ),
    randomUUID: virtualize('crypto.randomUUID', drawUuid, () => crypto.randomUUID()),
  }
}

/** A module that is loaded during a step may keep the replacement, which must therefore also work outside steps. */
function virtualize<T>(name: GlobalName, readVirtual: (globals: VirtualGlobals) => T, readReal: () => T): () => T {
  return () => {
    if (current === undefined) return readReal()
    current.reads.push(name)
    return readVirtual(current)
  }
}

function createRefusedTimer<Name extends 'setTimeout' | 'setInterval'>(name: Name): (typeof globalThis)[Name] {
  return new Proxy(globalThis[name], {
    apply(_target, _this, args) {
      if (current === undefined) return Reflect.apply(globalThis[name], undefined, args)
      return refuse(
        `${current.owner} called ${name}, whose callback would run in real time. ` +
          'Use "after" or raise(event, { delay }), or replace the action with machine.provide({ actions }). To run the real code, use loadProgram.',
      )
    },
  })
}

const drawUint32 = (globals: VirtualGlobals): number => deriveRandom(globals.seed, 'random', globals.drawCount++)

/** Returns 53 bits as `Math.random` does, because applications cut identifiers out of the digits. */
const drawFraction = (globals: VirtualGlobals): number =>
  (drawUint32(globals) * 2 ** 21 + (drawUint32(globals) >>> 11)) / 2 ** 53

/** Returns a UUID of version 4 (RFC 9562). */
function drawUuid(globals: VirtualGlobals): ReturnType<typeof crypto.randomUUID> {
  const hex = (digits: number): string => drawUint32(globals).toString(16).padStart(8, '0').slice(0, digits)
  const variant = '89ab'[drawUint32(globals) % 4]
  return `${hex(8)}-${hex(4)}-4${hex(3)}-${variant}${hex(3)}-${hex(8)}${hex(4)}`
}

/** Returns what `performance.now` gives in the present step, without counting as a read. */
export const getStepElapsedMs = (): number => current?.elapsedMs ?? 0
