/** The fields of a verdict, which tests of a cluster share with `exploreStateSpace`. All of it is JSON data. */
import type { Assumption } from '#actor-model/assumptions'

/**
 * The result of a test. `inconclusive` means that nothing failed, but the test did not check what it claims to check,
 * for example because a name matched no object.
 */
export type VerdictStatus = 'passed' | 'failed' | 'inconclusive'

/**
 * What a diagnostic is about.
 *
 * - `always`, `eventually`, `sometimes`: a condition of the test.
 * - `assertion`: an exception from the test's own code.
 * - `wait`, `command`: a `runUntil` or `waitForReady` that timed out, or a failed kubectl command.
 * - `invariant`: a guarantee of a component or a property of manifests, or a crash of your own state machine.
 * - `name`: a name that matched nothing.
 * - `coverage`: something that the test has not checked, or has checked less than it seems to.
 * - `internal`: a bug in the simulator.
 */
export type DiagnosticKind =
  | 'always'
  | 'eventually'
  | 'sometimes'
  | 'assertion'
  | 'wait'
  | 'command'
  | 'invariant'
  | 'name'
  | 'coverage'
  | 'internal'

/** A failure, a reason for an inconclusive verdict, or a warning. */
export interface DiagnosticFields {
  /** What the diagnostic is about, such as an `always` condition or a command. */
  readonly kind: DiagnosticKind
  /**
   * Names what was checked, such as the name of a condition. It contains no times or counts, so it is the same in every
   * run.
   */
  readonly property: string
  /** The object concerned, as `Kind/namespace/name` or `Kind/name`, or null if there is none. */
  readonly object: string | null
  /** When it happened, in simulated milliseconds since power-on. */
  readonly atMs: number
  /** The seed of the run. */
  readonly seed: number
  /** Says what happened. */
  readonly message: string
  /** Further lines, such as what a condition read. */
  readonly details: readonly string[]
}

/** What a verdict rests on. Each sort of test adds fields of its own. */
export interface Coverage {
  /** The number of runs of the test. */
  readonly runs: number
  /** The largest number of conditions in one run. */
  readonly conditions: number
  /** The kinds of check that the test made besides its conditions, such as `waits` and `assertions`. */
  readonly checks: readonly string[]
  /** The number of faults that the simulator chose and injected, over all runs. */
  readonly faults: number
}

/** The outcome of any test. See docs/concepts/verdicts.md. */
export interface VerdictFields<C extends Coverage, D extends DiagnosticFields = DiagnosticFields, A = Assumption> {
  /** Whether the test passed, failed or was inconclusive. */
  readonly status: VerdictStatus
  /** Whether `status` is `passed`. */
  readonly ok: boolean
  /** The checks that failed. */
  readonly failures: readonly D[]
  /** What could not be checked, and why. If there are also `failures`, the status is `failed`. */
  readonly inconclusive: readonly D[]
  /** Advice, which does not affect the status. */
  readonly warnings: readonly D[]
  /** What the test has and has not checked. */
  readonly coverage: C
  /**
   * What the simulator assumed, and which features it did not simulate, over all runs. A pass depends on these
   * assumptions.
   */
  readonly assumptions: readonly A[]
}

export function decideStatus(
  failures: readonly DiagnosticFields[],
  inconclusive: readonly DiagnosticFields[],
): { readonly status: VerdictStatus; readonly ok: boolean } {
  const status = failures.length > 0 ? 'failed' : inconclusive.length > 0 ? 'inconclusive' : 'passed'
  return { status, ok: status === 'passed' }
}
