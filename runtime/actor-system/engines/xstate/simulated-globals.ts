/**
 * Gives a user's machine the simulated clock and seeded randomness. The globals are replaced only during a step, so no
 * other code sees the replacements.
 */
/* oxlint-disable no-restricted-globals, no-restricted-properties -- This module replaces those globals. */

import { deriveRandom } from '#actor-model/base/random'
import { refuse } from '../reentry.ts'
import { withSimulatedDate } from './simulated-date.ts'

export type GlobalName = 'Date' | 'performance.now' | 'Math.random' | 'crypto.randomUUID'

export const isClock = (name: GlobalName): boolean => name === 'Date' || name === 'performance.now'

/** The values that the globals have during one step, and a record of their use. */
export interface SimulatedGlobals {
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

let current: SimulatedGlobals | undefined
let replacements: ReturnType<typeof createReplacements> | undefined
const nativeRandom = Math.random

/**
 * Calls `step` with the globals replaced. A test's own replacement for a source of randomness stays in effect.
 *
 * @throws {ActorUsageError} When the step sets a real timer.
 */
export function withSimulatedGlobals<T>(globals: SimulatedGlobals, step: () => T): T {
  const outer = current
  const restore = outer === undefined ? replaceGlobals() : undefined
  const readDate = (): number => {
    globals.reads.push('Date')
    return globals.clockMs
  }
  current = globals
  try {
    return withSimulatedDate(readDate, step)
  } finally {
    current = outer
    restore?.()
  }
}

/** Each global has its own statement, because a loop over their names would cost more than a step. */
function replaceGlobals(): () => void {
  replacements ??= createReplacements()
  const simulated = replacements
  const { performancePrototype, cryptoPrototype } = simulated
  const saved = {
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
  install(simulated)
  return () => install(saved)
}

/** Runs on first use, because Node.js loads `crypto` and `performance` only when they are read. */
function createReplacements() {
  const performancePrototype: Pick<typeof performance, 'now'> = Reflect.get(globalThis, 'Performance')?.prototype ?? {}
  const cryptoPrototype: Pick<typeof crypto, 'randomUUID'> = Reflect.get(globalThis, 'Crypto')?.prototype ?? {}
  return {
    performancePrototype,
    cryptoPrototype,
    setTimeout: createRefusedTimer('setTimeout'),
    setInterval: createRefusedTimer('setInterval'),
    random: simulate('Math.random', drawFraction, nativeRandom),
    now: simulate(
      'performance.now',
      ({ elapsedMs }) => elapsedMs,
      () => performance.now(),
    ),
    randomUUID: simulate('crypto.randomUUID', drawUuid, () => crypto.randomUUID()),
  }
}

/** A module that is loaded during a step may keep the replacement, which must therefore also work outside steps. */
function simulate<T>(name: GlobalName, readSimulated: (globals: SimulatedGlobals) => T, readReal: () => T): () => T {
  return () => {
    if (current === undefined) return readReal()
    current.reads.push(name)
    return readSimulated(current)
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

const drawUint32 = (globals: SimulatedGlobals): number => deriveRandom(globals.seed, 'random', globals.drawCount++)

/** Returns 53 bits as `Math.random` does, because applications cut identifiers out of the digits. */
const drawFraction = (globals: SimulatedGlobals): number =>
  (drawUint32(globals) * 2 ** 21 + (drawUint32(globals) >>> 11)) / 2 ** 53

/** Returns a UUID of version 4 (RFC 9562). */
function drawUuid(globals: SimulatedGlobals): ReturnType<typeof crypto.randomUUID> {
  const hex = (digits: number): string => drawUint32(globals).toString(16).padStart(8, '0').slice(0, digits)
  const variant = '89ab'[drawUint32(globals) % 4]
  return `${hex(8)}-${hex(4)}-4${hex(3)}-${variant}${hex(3)}-${hex(8)}${hex(4)}`
}

/** Returns what `performance.now` gives in the present step, without counting as a read. */
export const getStepElapsedMs = (): number => current?.elapsedMs ?? 0
