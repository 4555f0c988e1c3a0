/** The arguments of `scenarioTest`, which the test frameworks and the command line read alike. */

import * as v from 'valibot'
import { checkArguments } from '#actor-model/options/arguments'
import type { Duration } from '#actor-model/options/duration'
import { millisecondsSchema, parseOptions, REAL_TIMEOUT_CURES } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { booleanSchema, callbackSchema, closedObject, optionsObjectSchema, stringSchema } from '#base/schema'
import { rejectClusterAsOptions, type Scenario, type ScenarioBody } from '#on-demand/runtime/testing/scenario/scenario'
import { withConfiguredWarnings } from '#runtime/cluster/config/warnings'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { SYSTEMATIC_OPTIONS } from '#runtime/testing/model/options/test-options'
import { MAX_TIMEOUT_MS } from '#runtime/testing/model/test-model'
import { checkScenarioEntries, systematicEntries } from '#runtime/testing/search/option-entries'
import type { CheckScenarioOptions } from '#runtime/testing/search/seeds'
import type { ExploreFaultsOptions } from '#runtime/testing/search/systematic/explore-faults'

/**
 * The last argument of `scenarioTest`, which sets faults, timeouts and warnings. Its `within` and `stableFor`
 * are the defaults for every `eventually` and `waitForReady` in the scenario.
 */
export interface ScenarioTestOptions
  extends CheckScenarioOptions,
    Pick<ExploreFaultsOptions, (typeof SYSTEMATIC_OPTIONS)[number]> {
  /**
   * Injects faults at each API write, as `exploreFaults` does, and not at random times. `faults`, `budget` and `seeds`
   * then have the meanings and defaults of that function. The options `controllers`, `depth`, `faultDuration`,
   * `compareFinalState` and `ignoredFields` need this one. Default false.
   */
  readonly systematic?: boolean | undefined
  /**
   * How many times to run the scenario, with consecutive seeds that start at `seed`. The default is 1, or 10 with
   * random faults.
   */
  readonly seeds?: number | undefined
  /**
   * The kinds of random fault to inject, such as `['crash', 'power']`, or one of the sets `'default'`, `'all'`,
   * `'pods'` and `'none'`. By default there are no faults, unless the scenario has its own settings for faults, or you
   * set `budget`, `every` or `until`. See docs/reference/faults.md#random-faults.
   */
  readonly faults?: CheckScenarioOptions['faults']
  /**
   * The timeout of the test case, in real time. Default `'10m'`. It does not apply when the test runs on a real
   * cluster.
   */
  readonly realTimeout?: Duration | undefined
}
const realTimeoutSchema = v.optional(millisecondsSchema, '10m')
const optionsSchema = closedObject(
  {
    ...checkScenarioEntries,
    ...systematicEntries,
    // Without its default, because an external operator has another.
    depth: v.optional(systematicEntries.depth.wrapped),
    systematic: v.optional(booleanSchema),
    realTimeout: realTimeoutSchema,
  },
  REAL_TIMEOUT_CURES,
)

/** The two ways to call `scenarioTest`. */
export interface ScenarioTest {
  /** Declares a test case that runs the test function `body` on a new cluster. */
  (name: string, cluster: ClusterOptions, body: ScenarioBody, options?: ScenarioTestOptions): void
  /** Declares a test case for a scenario made with `scenario`, which the CLI can run too. */
  (scenario: Scenario, options?: ScenarioTestOptions): void
}

/** Returns the `scenarioTest` of a framework, in which `declare` registers one case. */
export function createScenarioTest(
  declare: (scenario: Scenario, options: ScenarioTestOptions, timeoutMs: number) => void,
): ScenarioTest {
  return function scenarioTest(
    first: string | Scenario,
    second: object = {},
    body?: ScenarioBody,
    last: ScenarioTestOptions = {},
  ) {
    const [scenario, options]: [Scenario, ScenarioTestOptions] =
      typeof first === 'string' ? [{ name: first, options: second, body: body as ScenarioBody }, last] : [first, second]
    if (typeof scenario?.body !== 'function')
      throw new UsageError(
        "scenarioTest takes a name, cluster options and a function: scenarioTest('…', {}, ({ run }) => …)",
      )
    rejectClusterAsOptions('scenarioTest', second)
    // The keys are checked when the case runs, because an exception here would stop the other tests of the file.
    if (typeof first !== 'string')
      checkArguments('scenarioTest(scenario, options)', arguments, [v.unknown(), optionsObjectSchema])
    else
      checkArguments('scenarioTest(name, cluster, body, options)', arguments, [
        stringSchema,
        optionsObjectSchema,
        callbackSchema,
        optionsObjectSchema,
      ])
    const timeoutMs = parseOptions(realTimeoutSchema, options.realTimeout, 'scenarioTest: realTimeout')
    // A timeout is chosen for simulated time. A scenario is synchronous, so the limits of its waits are enough.
    declare(
      typeof first === 'string' ? withConfiguredWarnings(scenario, scenario.options) : scenario,
      options,
      process.env['ORRERY_CONTEXT'] ? MAX_TIMEOUT_MS : timeoutMs,
    )
  }
}

/** The search that the options of a `scenarioTest` select. */
type ScenarioSearch =
  | { readonly kind: 'seeds'; readonly options: CheckScenarioOptions }
  | { readonly kind: 'systematic'; readonly options: ExploreFaultsOptions }

/** Applies the defaults of `scenarioTest`. @throws {UsageError} When an option is invalid, or would have no effect. */
export function resolveScenarioTestOptions(scenario: Scenario, testOptions: ScenarioTestOptions): ScenarioSearch {
  const { realTimeout, systematic, ...options } = parseOptions(optionsSchema, testOptions, 'scenarioTest')
  const rejectOptions = (names: readonly (keyof ScenarioTestOptions)[], need: string): void => {
    const given = names.find((name) => testOptions[name] !== undefined)
    if (given !== undefined) throw new UsageError(`scenarioTest: ${given} needs ${need}`)
  }
  if (!systematic) rejectOptions(SYSTEMATIC_OPTIONS, 'systematic: true')
  // As in a model, `faults: 'none'` turns a search off without removing its options.
  if (systematic && options.faults !== 'none') {
    rejectOptions(['every', 'until'], 'random faults: leave "systematic" off')
    const { every, until, ...systematicOptions } = options
    // The search checks the kinds of fault, and supplies its own defaults.
    return { kind: 'systematic', options: systematicOptions as ExploreFaultsOptions }
  }
  const { controllers, depth, faultDuration, compareFinalState, ignoredFields, ...randomOptions } = options
  const wantsFaults = [scenario.faultProfile, options.budget, options.every, options.until].some(
    (each) => each !== undefined,
  )
  const { faults = wantsFaults ? undefined : 'none' } = options
  return { kind: 'seeds', options: { ...randomOptions, faults, seeds: options.seeds ?? (faults === 'none' ? 1 : 10) } }
}
