/** The strategy that injects each kind of fault at each API write of a test, and then pairs of faults. */

import * as v from 'valibot'
import { groupBy } from '#actor-model/base/collections'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import type { Duration } from '#actor-model/options/duration'
import { parseOptions } from '#actor-model/options/parse'
import { listOf } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import type { ImageBehaviour } from '#api/meta/image-behaviour'
import { closedObject } from '#base/schema'
import { mergeWarningLevels } from '#runtime/cluster/config/warnings'
import { getRole, resolveComponentName, selectsInstance } from '#runtime/cluster-state/names/component-name'
import { wholeNumberSchema } from '#runtime/faults/definition'
import { OPERATOR_CONTROLLER } from '#runtime/faults/senders'
import { listProgramNames } from '#runtime/faults/user-code'
import { addWarnings, hasFailed, hasPassed } from '../../engine/verdict.ts'
import { executeScenario, type Scenario } from '../../scenario/scenario.ts'
import { checkScenarioEntries, systematicEntries } from '../option-entries.ts'
import { getHarmKey, runSearch, type SearchJob, type SearchStrategy, type SearchVerdict } from '../search.ts'
import type { CheckScenarioOptions } from '../seeds.ts'
import { type AcceptedFinding, acceptedFindingsSchema, warnOfUnusedAcceptedFindings } from './accepted.ts'
import { countFaults, type FaultCoverage, summarizeSearch, type WriteFindings, type WriteResult } from './coverage.ts'
import { getSystematicKind } from './fault-points.ts'
import { runWithFaults } from './fault-run.ts'
import { assessHarm } from './harm.ts'
import { learnReference, type Reference } from './learn.ts'
import { orderJobs } from './order.ts'
import { createScenarioUnderTest, type SystemRun, type SystemUnderTest } from './system-under-test.ts'
import { SYSTEMATIC_FAULT_KINDS, type SystematicFaultKind } from './writes.ts'

/** The options of `exploreFaults`. They correspond to the flags of `orrery test --systematic`. */
export interface ExploreFaultsOptions
  extends Omit<CheckScenarioOptions, 'seeds' | 'budget' | 'faults' | 'every' | 'until'> {
  /**
   * The components at whose API writes faults are injected, such as `job-controller`, `kubelet` or `scheduler`. The
   * suffix `-controller` is optional. Name your own controllers and Node.js programs by their `name`. The default is
   * all of your own or, if you have none, every component that writes.
   */
  readonly controllers?: readonly string[] | undefined
  /**
   * The kinds of fault to inject. The default is every kind that applies to the test. `downtime` applies to your own
   * controllers, `delay-response` to Node.js programs, and `fail-request` to both. `delay-request` and `disconnect`
   * apply to machines from `cluster.spawn`. `concurrent-write` needs the option `compareFinalState`.
   * `'default'` and `'all'` both name the default.
   */
  readonly faults?: readonly SystematicFaultKind[] | 'default' | 'all' | undefined
  /** The maximum number of faults in one run: 1, or 2 to try pairs after the single faults. Default 2. */
  readonly depth?: number | undefined
  /**
   * The maximum number of runs with faults for each seed. The default is 500, which is raised up to 1,000 if that is
   * needed to try every single fault. If the default is still too small for the single faults, the verdict is
   * inconclusive. If a budget that you set is too small, you get only a warning.
   */
  readonly budget?: number | undefined
  /** Known findings, which do not fail the search. An entry that matches nothing causes a warning. Default: none. */
  readonly accepted?: readonly AcceptedFinding[] | undefined
  /** How long a cache stays stale: milliseconds, or text such as `'90s'`. Default `'30s'`. */
  readonly faultDuration?: Duration | undefined
  /**
   * How many seeds to search. Each seed orders messages differently. The search stops after the first seed that fails.
   * Default 1.
   */
  readonly seeds?: number | undefined
  /**
   * Whether each run with faults must end in the same state as the run without faults. This compares the objects that
   * the controllers write, and the external systems. Your own controllers must also not create or delete extra objects
   * on the way. Default true.
   */
  readonly compareFinalState?: boolean | undefined
  /** Field names, at any depth, to ignore when final states are compared. */
  readonly ignoredFields?: readonly string[] | undefined
}

const DEFAULT_MAX_RUNS = { singles: 1_000, withPairs: 500 }

const kindsSchema = v.pipe(
  listOf(v.picklist(SYSTEMATIC_FAULT_KINDS)),
  v.minLength(1, 'must not be empty'),
  v.transform((kinds) => [...new Set(kinds)]),
)
/** Which kinds apply is known only once the test has run, so the name of the set becomes undefined. */
const everyKindSchema = v.pipe(
  v.picklist(['default', 'all']),
  v.transform(() => undefined),
)

export const exploreFaultsEntries = {
  ...v.omit(v.object(checkScenarioEntries), ['every', 'until']).entries,
  ...systematicEntries,
  faults: v.optional(v.lazy((input) => (input === 'default' || input === 'all' ? everyKindSchema : kindsSchema))),
  budget: v.optional(wholeNumberSchema(1)),
  accepted: v.optional(acceptedFindingsSchema),
}
const optionsSchema = closedObject(exploreFaultsEntries)

/**
 * Searches systematically for faults that break a scenario. It runs the scenario once without faults, and then once for
 * each fault at each API write of the chosen controllers. If none of those runs fails, it tries pairs of faults until
 * the `budget` is spent. Similar failures are grouped, and unnecessary faults are removed from them.
 *
 * The verdict is inconclusive if the search could not test what you asked for, for example because a controller that
 * you named never writes. See docs/guides/your-own-controller.md.
 *
 * @throws {UsageError} When an option or the test is invalid.
 * @example
 * const verdict = exploreFaults(myScenario, { controllers: ['job'], depth: 1 })
 * assert(verdict.ok, formatDiagnostics(verdict))
 */
export function exploreFaults(test: Scenario, options: ExploreFaultsOptions = {}): SearchVerdict<FaultCoverage> {
  rejectExtraArguments('exploreFaults(scenario, options)', arguments)
  const verdict = runSearch(createSystematicStrategy(test, options))
  const levels = mergeWarningLevels(test.warnings, options.warnings)
  return addWarnings(verdict, warnOfUnusedAcceptedFindings([verdict], options), levels, (failure) => {
    const { recording } = executeScenario(test, { seed: verdict.coverage.seeds[0] }).cluster
    return { ...failure, faults: [], originalFaultCount: 0, runs: 1, recording }
  })
}

export function createSystematicStrategy(
  scenario: Scenario,
  options: ExploreFaultsOptions,
): SearchStrategy<FaultCoverage, WriteFindings> {
  if (typeof scenario?.body !== 'function')
    throw new UsageError("exploreFaults takes a scenario: exploreFaults(scenario('…', {}, body))")
  const create = (seed: number) => createScenarioUnderTest(scenario, seed, options.ignoredFields)
  return createWriteFaultStrategy(create, options, scenario.options)
}

/** Whether a name selects one of the user's controllers, which run in the controller manager. */
const namesController = (name: string, controller: string): boolean =>
  [controller, `${controller}-controller`, 'kube-controller-manager'].includes(getRole(resolveComponentName(name)))

/**
 * @param createSystemUnderTest Called once for each seed.
 * @param test The cluster's options and the sort of test, which supply the defaults of the seed and of the faults.
 */
export function createWriteFaultStrategy<R extends SystemRun>(
  createSystemUnderTest: (seed: number) => SystemUnderTest<R>,
  input: ExploreFaultsOptions,
  test: Pick<Scenario['options'], 'seed' | 'controllers'> & {
    readonly images?: readonly ImageBehaviour[] | undefined
  } & { hasOperator?: boolean; isModel?: boolean } = {},
): SearchStrategy<FaultCoverage, WriteFindings, R> {
  const parsed = parseOptions(optionsSchema, input)
  const own = test.hasOperator
    ? [OPERATOR_CONTROLLER]
    : (test.controllers ?? []).map(({ descriptor }) => descriptor.name)
  const programs = listProgramNames(test.images ?? [])
  const testsProgram = (parsed.controllers ?? programs).some((name) => programs.includes(name))
  /** @param actors The spawned actors that count as the user's controllers. */
  const resolveOptions = (actors: readonly string[]) => {
    const namesOwnCode = (name: string): boolean =>
      own.some((controller) => namesController(name, controller)) ||
      actors.some((actor) => selectsInstance(name, actor))
    const testsOwnController = parsed.controllers?.some(namesOwnCode) ?? own.length + actors.length > 0
    const testsActor = actors.some((actor) =>
      (parsed.controllers ?? actors).some((name) => selectsInstance(name, actor)),
    )
    const defaultFaults = SYSTEMATIC_FAULT_KINDS.filter((kind) => {
      if (kind === 'delay-response') return testsProgram
      if (kind === 'fail-request') return testsOwnController || testsProgram
      if (kind === 'downtime') return testsOwnController
      if (kind === 'delay-request' || kind === 'disconnect') return testsActor
      return kind !== 'concurrent-write' || parsed.compareFinalState
    })
    // A model declares each state that it expects, so a failed one may be intended.
    const judgesReference = testsOwnController && !test.isModel
    return { ...parsed, faults: parsed.faults ?? defaultFaults, judgesReference }
  }
  const options = resolveOptions([])
  const { seeds = 1, seed: firstSeed = test.seed ?? 1 } = options
  let reference: Reference<R> | undefined
  return {
    stopsAtFailure: false,
    planJobs(results) {
      // Pairs and further seeds would mostly find the same bug again, and delay its report.
      if (results.some(hasFailed)) return []
      const seed = results.reduce((last, { job }) => Math.max(last, job.seed), firstSeed)
      const jobs = planSeedJobs(seed, sortResults(results.filter(({ job }) => job.seed === seed)), options.budget)
      const isLastSeed = seed + 1 === firstSeed + seeds
      if (jobs.length === 0 && !isLastSeed) return [{ seed: seed + 1, faults: [] }]
      const earlier = results.filter((result) => countFaults(result) > 0).length
      return jobs.map((job, i) => (job.faults?.length ? { ...job, position: earlier + i + 1 } : job))
    },
    *run({ seed, faults = [], hints }, mayRun) {
      // A job with faults that has started is finished, even if its worker must first learn the reference.
      const mayRunReference = (progress: string): boolean => {
        if (faults.length === 0) return mayRun?.(progress) ?? true
        mayRun?.(`${progress} in another worker`)
        return true
      }
      const setup = { options, learned: hints?.learned, mayRunReference }
      if (reference?.referenceRun.result.seed !== seed) {
        const systemUnderTest = createSystemUnderTest(seed)
        reference = yield* learnReference({ ...setup, systemUnderTest })
        // Only a run shows which actors the script spawns, and what a run records depends on whose writes are tested.
        const actors = reference.referenceRun.found.referenceRun?.actors ?? []
        if (actors.length > 0) {
          const withActors = { ...systemUnderTest, ownControllers: [...systemUnderTest.ownControllers, ...actors] }
          reference = yield* learnReference({ ...setup, options: resolveOptions(actors), systemUnderTest: withActors })
        }
      }
      const { referenceRun } = reference
      if (faults.length === 0 || !hasPassed(referenceRun)) {
        // Drop the warning that the script's last action is unchecked: comparing final states checks it. A run that
        // skips the comparison reports the warning itself.
        const warnings = referenceRun.result.warnings.filter(({ id }) => id !== 'unchecked-action')
        const found = { ...referenceRun.found, earlierFaults: hints?.earlierFaults }
        return { ...referenceRun, result: { ...referenceRun.result, warnings }, found }
      }
      const run = yield* runWithFaults(reference, faults)
      const { result, accepted } = assessHarm(run, referenceRun.observer, options.accepted ?? [])
      return { ...run, result, found: { ...run.found, accepted } }
    },
    groupFailures: (failed) => groupBy(sortResults(failed), ({ result }) => getHarmKey(result)),
    describeGroup,
    summarize(results) {
      const actors = results.flatMap(({ found }) => found?.referenceRun?.actors ?? [])
      return summarizeSearch(sortResults(results), resolveOptions(actors))
    },
  }
}

/** Plans the next round for one seed: adds one fault to each run of the previous round, within the budget. */
function planSeedJobs(seed: number, results: readonly WriteResult[], budget: number | undefined): readonly SearchJob[] {
  const last = results.at(-1)
  if (last === undefined) return [{ seed, faults: [] }]
  const jobs = results
    .filter((result) => countFaults(result) === countFaults(last))
    .flatMap(
      ({ job, found }) => found?.nextFaults.map((next) => ({ seed, faults: [...(job.faults ?? []), next] })) ?? [],
    )
  const limit = budget ?? (countFaults(last) === 0 ? DEFAULT_MAX_RUNS.singles : DEFAULT_MAX_RUNS.withPairs)
  return orderJobs(jobs, last.found?.earlierFaults).slice(0, Math.max(0, limit - (results.length - 1)))
}

/** Sorts results independently of the order in which workers finished: fewer and earlier faults come first. */
const sortResults = <J extends WriteResult>(results: readonly J[]): readonly J[] =>
  results.toSorted(
    (a, b) =>
      countFaults(a) - countFaults(b) ||
      (a.found?.firstFaultAtMs ?? 0) - (b.found?.firstFaultAtMs ?? 0) ||
      (JSON.stringify([a.job.seed, a.job.faults]) < JSON.stringify([b.job.seed, b.job.faults]) ? -1 : 1),
  )

/**
 * Returns which kinds of fault caused a failure, and the number of the first run that showed it. A pair of faults
 * counts only if neither of its kinds is listed yet.
 *
 * @param group The runs with this failure, those with a single fault first.
 */
function describeGroup(group: readonly WriteResult[]) {
  const exposing = new Set<string>()
  for (const { result } of group) {
    const kinds = result.faults.map(getSystematicKind)
    if (!kinds.some((kind) => exposing.has(kind))) for (const kind of kinds) exposing.add(kind)
  }
  return {
    exposedBy: SYSTEMATIC_FAULT_KINDS.filter((kind) => exposing.has(kind)),
    firstRun: Math.min(...group.map(({ job }) => job.position ?? 0)),
  }
}
