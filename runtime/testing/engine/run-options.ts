/** The options of one run. Searches, models, the CLI and recordings pass them on as a whole. */

import * as v from 'valibot'
import type { Duration } from '#actor-model/options/duration'
import { durationSchema, parseOptions } from '#actor-model/options/parse'
import { booleanSchema } from '#base/schema'
import { type WarningLevels, warningLevelsSchema } from '#runtime/cluster/config/warnings'
import { type WaitOptions, waitEntries } from '#runtime/cluster/waits/waiting'

/**
 * The options that every kind of test gives to its runs. `within` and `stableFor` are the defaults for `eventually`,
 * `always`, `settles` and a scenario's `waitForReady`.
 */
export interface CommonRunOptions extends WaitOptions {
  /**
   * How long to keep simulating after the test function returns, so that the `always` conditions can catch late
   * failures such as an eviction. 0 turns this off.
   *
   * By default, a test with an active `always` condition continues for up to 24 simulated hours, but for less in a busy
   * cluster. A scenario without an `always` condition then only looks for a crash. A duration that you set is simulated
   * in full.
   */
  readonly lookAhead?: Duration | undefined
  /**
   * Whether the test also requires the cluster to be healthy at the end: workloads and nodes are ready, deletions have
   * finished, and Services have up-to-date endpoints. Default false.
   */
  readonly settles?: boolean | undefined
  /**
   * Makes warnings fail the test, or turns them off, by their IDs, as in `{ '*': 'fail', 'late-crash': 'off' }`. By
   * default, all warnings are printed and none fails the test. An unknown ID is an error, unless you turn it off.
   * See docs/reference/warnings.md.
   */
  readonly warnings?: WarningLevels | undefined
}

export interface RunOptions extends CommonRunOptions {
  /**
   * Whether to check the built-in components' own consistency rules each time one of them handles an event. Default
   * true.
   */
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
