import type { WarningId } from '#runtime/cluster/config/warnings'
import type { CheckLog } from './coverage/check-log.ts'
import type { Diagnostics } from './diagnostics/diagnostics.ts'
import type { ClockSampler } from './evaluation/clock-sampler.ts'
import type { Condition } from './evaluation/condition.ts'
import type { GeneratedFaults } from './faults/generated-faults.ts'
import type { RunOptions } from './run-options.ts'
import type { EventuallyContext } from './waiting/eventually.ts'

/** The members of `TestRun` that its conditions and monitors use. */
export interface RunContext extends EventuallyContext {
  readonly options: RunOptions
  readonly diagnostics: Diagnostics
  readonly generatedFaults: GeneratedFaults
  /** The script's conditions, and how many it has declared so far. See `RunConditions`. */
  readonly conditions: {
    readonly count: number
    readonly hasActiveAlways: boolean
    readonly checks: CheckLog
    sampler: ClockSampler | undefined
    listClockReaders(): Condition[]
    settle(): void
  }
  /** The number of calls so far of the script's `assert` and of vitest's `expect`, whether or not they held. */
  readonly assertions: { readonly count: number }
  readonly isLookingAhead: boolean
  isWarningOn(id: WarningId): boolean
  /** Calls `step` unless the run has ended. An exception ends the run, and is not rethrown. */
  execute(step: () => void): void
  /** Ends the run because of an exception, unless it has already ended. */
  end(error: unknown): void
  /** Like `end`, but withdraws an earlier failure, as when the connection to a real cluster turns out to be lost. */
  replaceEnding(error: unknown): void
  /** Wraps `verify` so that its exceptions end the run, even if the test script catches them. */
  guard<A extends unknown[]>(verify: (...args: A) => void): (...args: A) => void
  /** Calls `verify` now and whenever the cluster's observers run, until the returned function is called. */
  verifyContinuously(verify: () => void, isDue?: () => boolean): () => void
  /** Calls each function that `verifyContinuously` has registered. */
  verify(): void
  /** Calls `cleanup` when the run has ended, before its result is collected. */
  onFinish(cleanup: () => void): void
}

/** A monitor that has started. `finish` reports its findings, after the run has stopped observing the cluster. */
export interface Monitor {
  finish(): void
}
