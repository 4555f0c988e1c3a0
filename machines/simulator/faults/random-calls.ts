/**
 * Chooses random faults for the calls of user code. A fault at a random time would rarely meet one of a scenario's few
 * calls, so the choice is made at each call. See "Calls of programs" in docs/reference/faults.md.
 */

import type { CallClass } from '#protocol/call-classes'
import { deriveRandom } from '#runtime/contract'
import { isKilling } from './aim.ts'
import type { FaultKind } from './kinds.ts'
import { CALL_DELAY_MS, CALL_FAILURE_CODE } from './program-calls.ts'
import { countEarlierSeeds, getFirstKind, type RandomFaultKind } from './random.ts'

const CALL_FAULTS = [
  { kind: 'lose-response' },
  { kind: 'fail-request', code: CALL_FAILURE_CODE },
  { kind: 'lose-response', silent: true },
  { kind: 'delay-response', delay: CALL_DELAY_MS },
] as const
type CallFaultFields = (typeof CALL_FAULTS)[number]

export const CALL_FAULT_KINDS: readonly FaultKind[] = [...new Set(CALL_FAULTS.map(({ kind }) => kind))]

/** Lists the faults of `kinds` for a caller. Only a program chooses its own timeouts, so only it is kept waiting. */
export function listCallFaults(kinds: readonly string[], caller: 'program' | 'controller'): readonly CallFaultFields[] {
  const faults = CALL_FAULTS.filter(({ kind }) => kinds.includes(kind))
  if (caller === 'program') return faults
  return faults.filter((fault) => !('silent' in fault || 'delay' in fault))
}

export interface ProgramCall extends CallClass {
  readonly atMs: number
}

/** This many calls from each site count as new. */
const NEW_CALLS = 2
/** The seeds aim at this many new calls in turn, and then start again. */
export const AIMED_POSITIONS = 12
/** The seeds that aim at these first calls allow no earlier fault, whose gap could cover the call. */
const RESERVED_POSITIONS = 3
/** The nth call from a site, unless it is new, gets a fault with this probability divided by n. */
const REPEATED_CALL_WEIGHT = 0.3
const AUXILIARY_PROBABILITY = 0.02

/** Chooses the faults of one run. The seeds try each fault at the first new call, then at the second, and so on. */
export class CallFaultChooser {
  private readonly faults: readonly CallFaultFields[]
  private readonly seed: number
  /** Selects the first fault, and the new call at which it aims. */
  private readonly turn: number
  private readonly gapMs: number
  private readonly callsBySite = new Map<string, number>()
  /** The sites whose last call has had a fault. After a long timeout, its retry comes later than the gap. */
  private readonly retryingSites = new Set<string>()
  private faultCount = 0
  private newCallsSinceFault = 0
  private quietUntilMs = 0

  /**
   * @param gapMs The time without further faults after each, in which a correct program's retry succeeds.
   * @param timedKinds The kinds from which the run's other faults are drawn.
   */
  constructor(faults: readonly CallFaultFields[], seed: number, gapMs: number, timedKinds: readonly RandomFaultKind[]) {
    this.faults = faults
    this.seed = seed
    this.gapMs = gapMs
    // A killed program never handles its failed call, so the seeds that begin with a kill leave the first calls to others.
    const beginsWithKill = isKilling(getFirstKind(timedKinds, seed))
    this.turn = countEarlierSeeds(timedKinds, seed, (kind) => isKilling(kind) === beginsWithKill)
    if (beginsWithKill) this.turn += RESERVED_POSITIONS * this.faults.length
  }

  /** @param onlyIfNew Spares repeated calls, so that the faults come to an end. */
  choose(call: ProgramCall, onlyIfNew: boolean): CallFaultFields | undefined {
    const count = (this.callsBySite.get(call.site) ?? 0) + 1
    this.callsBySite.set(call.site, count)
    const { turn } = this
    const fault = this.faults[(turn + this.faultCount) % this.faults.length]
    const mayBeRetry = this.retryingSites.delete(call.site)
    if (fault === undefined || mayBeRetry || call.atMs < this.quietUntilMs) return undefined
    const position = Math.floor(turn / this.faults.length) % AIMED_POSITIONS
    if (count <= NEW_CALLS && !call.isAuxiliary) {
      // Repeating a read is harmless, so the turn of a reset is kept for a write.
      if (call.isRead && fault === CALL_FAULTS[0]) return undefined
      if (this.newCallsSinceFault++ < position) return undefined
    } else {
      if (this.faultCount === 0 && position < RESERVED_POSITIONS) return undefined
      const weight = call.isAuxiliary ? AUXILIARY_PROBABILITY : REPEATED_CALL_WEIGHT
      if (onlyIfNew || deriveRandom(this.seed, call.site, count) / 2 ** 32 >= weight / count) return undefined
    }
    this.retryingSites.add(call.site)
    this.faultCount++
    this.newCallsSinceFault = 0
    this.quietUntilMs = call.atMs + this.gapMs
    return fault
  }
}
