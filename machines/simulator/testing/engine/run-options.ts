/** The options of one run. Searches, models, the CLI and recordings pass them on as a whole. */
import * as v from 'valibot'
import { booleanSchema } from '#base/schema'
import { type WaitOptions, waitEntries } from '#cluster/waiting'
import type { Duration } from '#runtime/options/duration'
import { durationSchema, parseOptions } from '#runtime/options/parse'

/**
 * The options that every kind of test gives to its runs. `within` and `stableFor` are the defaults for `eventually`,
 * `always` and `settles`.
 */
export interface CommonRunOptions extends WaitOptions {
  /**
   * How far to advance virtual time after the test script, so that pending timers fire while the `always` conditions
   * and the invariants are still checked. 0 disables this look-ahead. Default `'24h'`.
   */
  readonly lookAhead?: Duration | undefined
  /** Also checks that every etcd key is linearizable and every watch is complete and ordered. Default false. */
  readonly linearizable?: boolean | undefined
  /** Requires ready workloads and nodes, finished deletions and current endpoints at the end. Default false. */
  readonly settles?: boolean | undefined
}

/** The options of one run. */
export interface RunOptions extends CommonRunOptions {
  /**
   * False if the test continues after this run. The run then skips the look-ahead and reports no pending timers.
   *
   * @internal
   */
  readonly endsTest?: boolean | undefined
  /** Checks the components' invariants after each step. Default true. */
  readonly invariants?: boolean | undefined
  /**
   * Which names are checked for misspellings. `true`, the default, checks queries, scripted faults and webhook keys.
   * `false` skips queries. `'queries'` checks only queries, and does not warn of unused controllers or webhooks.
   */
  readonly names?: boolean | 'queries' | undefined
  /** Whether the script is part of Orrery. An unexpected exception is then rethrown as a bug. Default false. */
  readonly isBuiltIn?: boolean | undefined
}

/** It has no defaults, so that a run can tell which options the user has set. */
export const runOptionsSchema = v.object({
  ...waitEntries,
  lookAhead: v.optional(durationSchema),
  settles: v.optional(booleanSchema),
  linearizable: v.optional(booleanSchema),
})

/**
 * Returns the run options among `options`, which may be the options of a search or the flags of a command.
 *
 * @throws {InvalidOptionsError} When one of them is invalid.
 */
export const parseRunOptions = (options: CommonRunOptions): CommonRunOptions => parseOptions(runOptionsSchema, options)
