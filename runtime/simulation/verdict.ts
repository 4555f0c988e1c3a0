/** The fields of a verdict, which tests of a cluster share with `exploreStateSpace`. All of it is JSON data. */
import type { Assumption } from '../actor/assumptions.ts'

/** `inconclusive` means that nothing failed, but something that the test names was not checked. */
export type VerdictStatus = 'passed' | 'failed' | 'inconclusive'

/**
 * What a diagnostic is about.
 *
 * - `always`, `eventually`, `sometimes`: a condition of the test.
 * - `assertion`: an exception from the test's own code.
 * - `wait`, `command`: a `runUntil` or `waitForReady` that timed out, or a failed kubectl command.
 * - `invariant`: a guarantee of a component or a property of manifests, or a crash of the user's machine.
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
  readonly kind: DiagnosticKind
  /** Identifies the property across runs, such as the name of a condition. It contains no times or counts. */
  readonly property: string
  /** The object concerned, as `Kind/namespace/name` or `Kind/name`, or null if there is none. */
  readonly object: string | null
  /** Virtual time since power-on. */
  readonly atMs: number
  /** The seed of the run. */
  readonly seed: number
  readonly message: string
  /** Further lines, such as what a condition read. */
  readonly details: readonly string[]
}

/** What a verdict rests on. Each sort of test adds fields of its own. */
export interface Coverage {
  readonly runs: number
  /** The largest number of conditions in one run. */
  readonly conditions: number
  /** The other sorts of check, such as `waits` and `assertions`. */
  readonly checks: readonly string[]
  /** The number of generated faults that fired, over all runs. */
  readonly faults: number
}

/** The outcome of any test. See docs/concepts/verdicts.md. */
export interface VerdictFields<C extends Coverage, D extends DiagnosticFields = DiagnosticFields, A = Assumption> {
  readonly status: VerdictStatus
  /** Whether `status` is `passed`. */
  readonly ok: boolean
  readonly failures: readonly D[]
  /** What could not be checked, and why. A failure outranks these. */
  readonly inconclusive: readonly D[]
  /** Advice, which does not affect the status. */
  readonly warnings: readonly D[]
  readonly coverage: C
  /** What the simulator assumed or did not model, over all runs. */
  readonly assumptions: readonly A[]
}

export function decideStatus(
  failures: readonly DiagnosticFields[],
  inconclusive: readonly DiagnosticFields[],
): { readonly status: VerdictStatus; readonly ok: boolean } {
  const status = failures.length > 0 ? 'failed' : inconclusive.length > 0 ? 'inconclusive' : 'passed'
  return { status, ok: status === 'passed' }
}
