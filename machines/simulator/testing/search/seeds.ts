/** The strategy that runs a scenario with consecutive seeds, each with its own random faults. */

import * as v from 'valibot'
import { closedObject, listOf, oneOf, wholeNumber } from '#base/schema'
import type { Cluster } from '#cluster/cluster'
import { FAULT_KINDS, type Fault } from '#faults/kinds'
import {
  DEFAULT_RANDOM_FAULT_KINDS,
  generateRandomFaults,
  listApplicableFaultKinds,
  listDefaultFaultKinds,
  type RandomFaultKind,
} from '#faults/random'
import { CALL_FAULT_KINDS } from '#faults/random-calls'
import { type Duration, toMilliseconds } from '#runtime/options/duration'
import { durationSchema, parseOptions, positiveMillisecondsSchema } from '#runtime/options/parse'
import { UsageError } from '#runtime/options/usage-error'
import { DEFAULT_SEED } from '#runtime/random'
import type { FinishedRun } from '../engine/run.ts'
import { type CommonRunOptions, runOptionsSchema } from '../engine/run-options.ts'
import { requireHit, warnOfSparedActors } from '../engine/targets.ts'
import { type Task, toTaskFunction } from '../engine/task.ts'
import { type Coverage, createDiagnostic } from '../engine/verdict.ts'
import { executeScenario, type RunScenarioOptions, type Scenario } from '../scenario/scenario.ts'
import { createCallFaultHooks } from './call-faults.ts'
import { runSearch, type SearchStrategy, type SearchVerdict } from './search.ts'

/** The options correspond to the flags of `orrery test`. */
export interface CheckScenarioOptions extends CommonRunOptions {
  /** The number of runs. Default 20. */
  readonly seeds?: number | undefined
  /**
   * The first seed. Default: the scenario's seed if it has one, 42 for a single run without faults, and otherwise 1.
   */
  readonly seed?: number | undefined
  /**
   * The kinds of random fault. `all` means every survivable fault of the cluster's components, and `pods` every
   * non-deleting fault of the user's pods. A list may contain both, and must not be empty. Default: the scenario's
   * fault profile, otherwise `default`, which means
   * `crash`, `power`, `partition`, `pause`, `reset` and `delay`, and at the calls of programs
   * `fail-request`, `lose-response` and `delay-response`. A controller adds `stale-cache`, and
   * `fail-request` and `lose-response` at its calls.
   */
  readonly faults?: 'all' | 'default' | 'none' | 'pods' | readonly (RandomFaultKind | 'all')[] | undefined
  /** The mean interval between faults. Default `'30s'`. */
  readonly every?: Duration | undefined
  /**
   * How long new faults keep starting after the first command or first `always`, whichever is later. Default `'5m'`.
   */
  readonly until?: Duration | undefined
}

const MAX_SEEDS = 10_000_000

const EMPTY_FAULT_KINDS_MESSAGE = "must not be empty. List some kinds, or use faults: 'none' to run without faults."
const faultKindsSchema = v.pipe(
  listOf(oneOf([...FAULT_KINDS, 'all', 'pods'])),
  v.check((kinds) => kinds.length > 0, EMPTY_FAULT_KINDS_MESSAGE),
)

export const checkScenarioEntries = {
  ...runOptionsSchema.entries,
  seeds: v.optional(wholeNumber(1, MAX_SEEDS)),
  seed: v.optional(wholeNumber(0)),
  faults: v.optional(
    v.lazy((input) => (Array.isArray(input) ? faultKindsSchema : oneOf(['all', 'default', 'none', 'pods']))),
  ),
  every: v.optional(durationSchema),
  until: v.optional(durationSchema),
}

/**
 * Runs a scenario with many seeds and random faults, as `orrery test` does, and shrinks the first failure. Faults start
 * only while the body runs, and not during an `eventually` or its window, so the body must let time pass.
 *
 * @throws {UsageError} When an option or the scenario is invalid.
 * @example
 * const verdict = checkScenario(myScenario, { seeds: 10, faults: ['crash', 'power'], every: '10s' })
 * assert(verdict.ok, formatDiagnostics(verdict))
 */
export const checkScenario = (scenario: Scenario, options: CheckScenarioOptions = {}): SearchVerdict =>
  runSearch(createSeedStrategy(scenario, options))

export const createSeedStrategy = (scenario: Scenario, options: CheckScenarioOptions): SearchStrategy =>
  createRandomFaultStrategy(
    toTaskFunction((each) => executeScenario(scenario, each)),
    options,
    scenario,
  )

/**
 * @param run Runs the test once.
 * @param scenario Supplies the defaults of the seed and of the faults.
 */
export function createRandomFaultStrategy<R extends FinishedRun>(
  run: (options: RunScenarioOptions) => Task<R>,
  options: CheckScenarioOptions,
  scenario?: Scenario,
): SearchStrategy<Coverage, unknown, R> {
  const profile = scenario?.faultProfile ?? {}
  const parsed = parseOptions(closedObject(checkScenarioEntries), options)
  const { seeds = 20, seed: chosenSeed = scenario?.options.seed, faults, every, until, ...runOptions } = parsed
  const named = faults === 'default' ? undefined : (faults ?? profile.kinds)
  const selection = named ?? DEFAULT_RANDOM_FAULT_KINDS
  if (selection.length === 0) throw new UsageError(`faultProfile.kinds: ${EMPTY_FAULT_KINDS_MESSAGE}`)
  const hasFaults = selection !== 'none'
  const isSingleRun = seeds === 1
  // A single run without faults uses the same seed as `runScenario` and `orrery run`.
  const firstSeed = chosenSeed ?? (isSingleRun && !hasFaults ? DEFAULT_SEED : 1)
  const untilMs = parseOptions(positiveMillisecondsSchema, until ?? profile.untilMs ?? '5m', 'until')
  const everyMs = toMilliseconds(every ?? profile.everyMs ?? '30s')
  const namedKinds: readonly string[] = [named ?? 'all'].flat()
  const callProfile = {
    kinds: namedKinds.includes('all') ? CALL_FAULT_KINDS : namedKinds,
    everyMs,
    durationMs: untilMs,
  }
  const listKinds = (cluster: Cluster): readonly RandomFaultKind[] => {
    if (selection === 'none') return []
    if (named === undefined) return listDefaultFaultKinds(cluster)
    return [selection]
      .flat()
      .flatMap<RandomFaultKind>((kind) => (kind === 'all' ? listApplicableFaultKinds(cluster) : [kind]))
  }
  const generateFaults = (cluster: Cluster, seed: number): readonly Fault[] => {
    if (!hasFaults) return []
    return generateRandomFaults(cluster, { kinds: listKinds(cluster), everyMs, untilMs: cluster.now + untilMs }, seed)
  }
  const areFaultsRequested = [faults, every, until, scenario?.faultProfile].some((each) => each !== undefined)
  const areCrashesRequested = [faults ?? profile.kinds].flat().includes('crash')
  return {
    stopsAtFailure: true,
    isSingleRun,
    // The seeds of a model's search choose only the faults.
    mayChangeSeed: scenario !== undefined && !isSingleRun,
    planJobs: (results) =>
      results.length > 0 ? [] : Array.from({ length: seeds }, (_, i) => ({ seed: firstSeed + i })),
    *run({ seed, faults: given }) {
      const finished = yield* run({
        ...runOptions,
        ...(given === undefined && createCallFaultHooks({ ...callProfile, seed, listTimedKinds: listKinds })),
        seed,
        faults: given ?? ((cluster) => generateFaults(cluster, seed)),
        // One fork is enough to find a mistake in the script.
        checksInForks: seed === firstSeed && given === undefined,
      })
      if (!hasFaults) return finished
      const result = requireHit(finished.cluster, finished.result, listKinds(finished.cluster))
      const spared = areCrashesRequested ? warnOfSparedActors(finished.cluster, 'random crash faults') : []
      // The recording also has the generated faults that never fired, so a replay must generate them again.
      const replay = given === undefined && { replayJob: { seed } }
      return { ...finished, ...replay, result: { ...result, warnings: [...result.warnings, ...spared] } }
    },
    groupFailures: (failed) => failed.slice(0, 1).map((first) => [first]),
    summarize(results) {
      const isUntested =
        hasFaults && results.every(({ result }) => !result.hasTestedFault && result.failures.length === 0)
      const unfired = [selection].flat().every((kind) => kind === 'pods') ? NO_POD_FAULT_FIRED : NO_FAULT_FIRED
      const gap = results.some(({ result }) => result.faults.length > 0) ? NO_FAULT_TESTED : unfired
      return { coverage: {}, [areFaultsRequested ? 'inconclusive' : 'warnings']: isUntested ? [gap] : [] }
    },
  }
}

const NO_FAULT_TESTED = createDiagnostic({
  kind: 'coverage',
  property: 'random faults',
  message:
    "no random fault fired while an always() condition was active, or between the first command and an eventually(). Advance time in that part of the scenario with run('2m'), or shorten the interval (every, --every). A fault that affects requests fires only if pods send requests.",
})

const NO_FAULT_FIRED = createDiagnostic({
  kind: 'coverage',
  property: 'random faults',
  message:
    "no random fault fired: faults start only while the scenario's body runs, and not during an eventually(). Advance time in the body with run('2m'), shorten the interval (every, --every), or search systematically.",
})

const NO_POD_FAULT_FIRED = {
  ...NO_FAULT_FIRED,
  message:
    "no random fault fired: faults in pods need a running workload of yours, and start only while the body runs. Apply a workload, and then call run('2m').",
}
