/** The options of one run. Searches, models, the CLI and recordings pass them on as a whole. */

import * as v from 'valibot'
import { booleanSchema } from '#base/schema'
import { type WarningLevels, warningLevelsSchema } from '#cluster/options/warnings'
import { type WaitOptions, waitEntries } from '#cluster/waits/waiting'
import type { Duration } from '#runtime/base/options/duration'
import { durationSchema, parseOptions } from '#runtime/base/options/parse'

/**
 * The options that every kind of test gives to its runs. `within` and `stableFor` are the defaults for `eventually`,
 * `always`, `settles` and a scenario's `waitForReady`.
 */
export interface CommonRunOptions extends WaitOptions {
  /**
   * How far to advance virtual time after the test script, so that pending timers fire while the `always` conditions
   * and the invariants are still checked. It is followed in full, and 0 disables it. By default, a run with an active
   * `always` looks ahead for 24 hours, within a budget of steps, and a scenario without one only looks for a crash.
   */
  readonly lookAhead?: Duration | undefined
  /** Requires ready workloads and nodes, finished deletions and current endpoints at the end. Default false. */
  readonly settles?: boolean | undefined
  /**
   * Makes warnings fail the test, or turns them off, by their IDs: `{ '*': 'fail', 'late-crash': 'off' }`. Default: all are
   * printed. An unknown ID is an error. See docs/reference/warnings.md.
   */
  readonly warnings?: WarningLevels | undefined
}

export interface RunOptions extends CommonRunOptions {
  /** Checks the components' invariants after each step. Default true. */
  readonly invariants?: boolean | undefined
}

/** It has no defaults, so that a run can tell which options the user has set. */
export const runOptionsSchema = v.object({
  ...waitEntries,
  lookAhead: v.optional(durationSchema),
  settles: v.optional(booleanSchema),
  warnings: v.optional(warningLevelsSchema),
})

/**
 * Returns the run options among `options`, which may be the options of a search or the flags of a command.
 *
 * @throws {InvalidOptionsError} When one of them is invalid.
 */
export const parseRunOptions = (options: CommonRunOptions): CommonRunOptions => parseOptions(runOptionsSchema, options)
