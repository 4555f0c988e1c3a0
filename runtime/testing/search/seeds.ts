/**
 * The default fault search, behind `checkScenario` and `orrery test`. It stops at the first failure, and has three
 * parts:
 *
 * 1. `sites`: one run without faults lists the places from which the user's own code makes calls.
 * 2. `points`: one run for each fault point, which is one fault at the first call from one site.
 * 3. `random`: one run for each seed, with random faults.
 *
 * For example, a scenario with a controller whose calls give 12 points has 1 + 12 + 20 runs by default. A scenario
 * without a controller, program or spawned machine has only the 20 random runs.
 *
 * `createFaultPlanStrategy` plans these runs, and search.ts runs them and shrinks a failure.
 */

import * as v from 'valibot'
import { DEFAULT_SEED } from '#actor-model/base/random'
import { deriveRandom } from '#actor-model/contract'
import { checkArguments } from '#actor-model/options/arguments'
import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import { parseOptions, positiveMillisecondsSchema } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { closedObject } from '#base/schema'
import type { Cluster } from '#runtime/cluster/cluster'
import type { Fault } from '#runtime/faults/kinds'
import {
  DEFAULT_RANDOM_FAULT_KINDS,
  drawFirstOffsetMs,
  generateRandomFaults,
  listApplicableFaultKinds,
  listDefaultFaultKinds,
  type RandomFaultKind,
} from '#runtime/faults/random'
import { listProgramNames } from '#runtime/faults/user-code'
import { requireFaultOnUserCode } from '../engine/diagnostics/fault-targets.ts'
import type { FaultGenerator } from '../engine/faults/generated-faults.ts'
import type { FinishedRun } from '../engine/run.ts'
import type { CommonRunOptions } from '../engine/run-options.ts'
import { type Task, toTaskFunction } from '../engine/task.ts'
import {
  type Coverage,
  createWarning,
  hasFailed,
  hasPassed,
  selectFiredFaults,
  toInconclusiveReason,
  type WarningInput,
} from '../engine/verdict.ts'
import { executeScenario, type RunScenarioOptions, type Scenario, scenarioSchema } from '../scenario/scenario.ts'
import { DEFAULT_BUDGET, warnOfUntriedPoints } from './budget.ts'
import { checkScenarioEntries, EMPTY_FAULT_KINDS_MESSAGE } from './option-entries.ts'
import { countPoints, observeSites, orderPoints, type SiteObservation } from './point-plan.ts'
import { measureRandomFaults } from './random-coverage.ts'
import { runSearch, type SearchJob, type SearchJobResult, type SearchStrategy, type SearchVerdict } from './search.ts'

/** The options of `checkScenario`. They correspond to the flags of `orrery test`. */
export interface CheckScenarioOptions extends CommonRunOptions {
  /**
   * The maximum number of runs that each aim one fault at one call of your own Node.js program, controller or spawned
   * machine. These runs come before the runs with random faults, and 0 turns them off. Default 60. See
   * docs/reference/faults.md#fault-points.
   */
  readonly budget?: number | undefined
  /** The number of runs with random faults. Default 20. */
  readonly seeds?: number | undefined
  /**
   * The seed of the first run. The default is the `seed` of the scenario's cluster options. If that is not set, the
   * default is 42 for a single run without faults, and otherwise 1.
   */
  readonly seed?: number | undefined
  /**
   * The kinds of fault to inject, as a list or as the name of a set. `'all'` is every fault that the cluster's
   * components should survive. `'pods'` is every fault of your pods that does not delete them.
   *
   * `'default'` injects `crash`, `power`, `partition`, `pause`, `reset` and `delay` at random, and `stale-cache` if you
   * have your own controller. It also aims faults at the calls of your own code. This set is used unless the scenario
   * names its own kinds.
   */
  readonly faults?: 'all' | 'default' | 'none' | 'pods' | readonly (RandomFaultKind | 'all')[] | undefined
  /**
   * The mean time between two random faults. Default `'30s'`. Random faults come one at a time, and last up to a
   * minute, so a short interval may give fewer faults than it suggests.
   */
  readonly every?: Duration | undefined
  /**
   * For how long new random faults start, counted from the test's first command or its first `always` condition,
   * whichever is later. Default `'5m'`.
   */
  readonly until?: Duration | undefined
}

/**
 * Runs a scenario many times with faults, as `orrery test` does, and returns the verdict. It first aims faults at the
 * calls of your own Node.js programs, controllers and spawned machines. It then tries many seeds with random faults.
 * For the first failure, it removes the faults that are not needed to reproduce it.
 *
 * Random faults start only while your test function lets simulated time pass, as in `run('5m')`. They do not start
 * while `eventually` waits for a condition or checks that it stays true.
 *
 * @throws {UsageError} When an option or the scenario is invalid.
 * @example
 * const verdict = checkScenario(myScenario, { seeds: 10, faults: ['crash', 'power'], every: '10s' })
 * assert(verdict.ok, formatDiagnostics(verdict))
 */
export function checkScenario(scenario: Scenario, options: CheckScenarioOptions = {}): SearchVerdict {
  checkArguments('checkScenario(scenario, options)', arguments, [scenarioSchema])
  return runSearch(createSeedStrategy(scenario, options))
}

export const createSeedStrategy = (scenario: Scenario, options: CheckScenarioOptions): SearchStrategy =>
  createFaultPlanStrategy(
    toTaskFunction((each) => executeScenario(scenario, each)),
    options,
    { scenario },
  )

/**
 * Returns the strategy of the default search, for a scenario or for one path of a model.
 *
 * @param run Runs the test once.
 * @param test A scenario, which supplies the defaults of the seed and of the faults, or a model's path with its points.
 */
export function createFaultPlanStrategy<R extends FinishedRun>(
  run: (options: RunScenarioOptions) => Task<R>,
  options: CheckScenarioOptions,
  test: { readonly scenario?: Scenario; readonly points?: readonly Fault[] },
): SearchStrategy<Coverage, readonly Fault[], R> {
  const { scenario } = test
  const profile = scenario?.faultProfile ?? {}
  parseOptions(faultProfileSchema, profile, 'faultProfile')
  const parsed = parseOptions(closedObject(checkScenarioEntries), options)
  const {
    budget = DEFAULT_BUDGET,
    seeds = 20,
    seed: chosenSeed = scenario?.options.seed,
    faults,
    every,
    until,
    ...runOptions
  } = parsed
  // Undefined stands for the default kinds, which depend on the cluster.
  const namedKinds = faults === 'default' ? undefined : (faults ?? profile.kinds)
  const selection = namedKinds ?? DEFAULT_RANDOM_FAULT_KINDS
  if (selection.length === 0) throw new UsageError(`faultProfile.kinds: ${EMPTY_FAULT_KINDS_MESSAGE}`)
  const hasFaults = selection !== 'none'
  const listsSites = hasFaults && budget > 0 && scenario !== undefined
  const startsWithSites = listsSites && declaresUserCode(scenario)
  const isSingleRun = seeds === 1 && !startsWithSites && !test.points?.length
  // A single run without faults uses the same seed as `runScenario` and `orrery run`.
  const firstSeed = chosenSeed ?? (isSingleRun && !hasFaults ? DEFAULT_SEED : 1)
  const untilMs = parseOptions(positiveMillisecondsSchema, until ?? profile.until ?? '5m', 'until')
  const everyMs = toMilliseconds(every ?? profile.every ?? '30s')
  const createGenerator =
    (seed: number): FaultGenerator =>
    (cluster, { nth, earliestMs, originMs }) => {
      const actionSeed = deriveRandom(seed, nth)
      // A model lets no time pass between its events, so their work would be over before a later first fault.
      const offsetMs = scenario === undefined ? 0 : drawFirstOffsetMs(actionSeed, everyMs)
      const actionProfile = { kinds: listRandomKinds(cluster, namedKinds), every: everyMs, until: originMs + untilMs }
      return generateRandomFaults(cluster, actionProfile, actionSeed, earliestMs + offsetMs)
    }
  const listPoints = (results: readonly PlanResult[]): readonly Fault[] =>
    test.points ?? selectPart(results, 'sites')[0]?.found ?? []
  const areFaultsRequested = [faults, every, until, scenario?.faultProfile].some((each) => each !== undefined)
  const areRandomFaultsRequested = areFaultsRequested && [selection].flat().some(canBeRandom)
  return {
    stopsAtFailure: true,
    isSingleRun,
    // The seeds of a model's search choose only the faults.
    mayChangeSeed: scenario !== undefined && !isSingleRun,
    planJobs(results) {
      const isStillToRun = (part: SearchJob['part']): boolean => selectPart(results, part).length === 0
      // Only a run shows that a script spawns actors, so their points follow the random runs.
      const hasUserCode = startsWithSites || results.some(({ result }) => result.hits !== undefined)
      if (listsSites && hasUserCode && isStillToRun('sites')) return [{ part: 'sites', seed: firstSeed, faults: [] }]
      const points = isStillToRun('points') ? listPoints(results).slice(0, budget) : []
      return [
        ...points.map((fault): SearchJob => ({ part: 'points', seed: firstSeed, faults: [fault] })),
        ...planRandomJobs(firstSeed, seeds, selectPart(results, 'random').length),
      ]
    },
    *run({ part, seed, faults: given }) {
      if (part === 'sites') return yield* runAndListPoints(run, { ...runOptions, seed }, namedKinds)
      const finished = yield* run({
        ...runOptions,
        seed,
        faults: given ?? (hasFaults ? createGenerator(seed) : []),
        // One fork is enough to find a mistake in the script.
        checksInForks: seed === firstSeed && given === undefined && !startsWithSites,
      })
      if (!hasFaults) return finished
      const result = requireFaultOnUserCode(
        finished.cluster,
        finished.result,
        listRandomKinds(finished.cluster, namedKinds),
      )
      // The recording also has the generated faults that never fired, so a replay must generate them again.
      const replay = given === undefined && { replayJob: { seed } }
      return { ...finished, ...replay, result }
    },
    groupFailures: (failed) => failed.slice(0, 1).map((first) => [first]),
    summarize(results) {
      const gap = hasFaults ? findCoverageGap(results, [selection].flat()) : undefined
      const pointRuns = selectPart(results, 'points').map(({ result }) => result)
      const points = countPoints(pointRuns, listPoints(results).length)
      const randomRuns = selectPart(results, 'random').map(({ result }) => result)
      const coverage = { ...(points.total > 0 && { points }), ...measureRandomFaults(randomRuns, everyMs) }
      const warnings = results.some(hasFailed) ? [] : warnOfUntriedPoints(points)
      // A budget in real time can end before the first point, which a count of at least 1 cannot.
      const hasTriedNoPoint = listsSites && pointRuns.length === 0 && warnings.length > 0
      if (hasTriedNoPoint) return { coverage, warnings: [], inconclusive: warnings.map(toInconclusiveReason) }
      if (gap === undefined && areRandomFaultsRequested && hasTriedOnlyPoints(results))
        return { coverage, warnings: [...warnings, ONLY_POINTS_TRIED] }
      if (gap === undefined) return { coverage, warnings }
      // If the user has asked for faults and none was tested, a pass would mislead. Otherwise a warning is enough.
      if (areFaultsRequested) return { coverage, warnings, inconclusive: [toInconclusiveReason(createWarning(gap))] }
      return { coverage, warnings: [...warnings, createWarning(gap)] }
    },
  }
}

const FIRST_BATCH_OF_SEEDS = 10_000

/** Millions of jobs would fill the memory before the first has run. Each plan reads all results, so the batches double. */
function planRandomJobs(firstSeed: number, seeds: number, finished: number): SearchJob[] {
  const length = Math.min(seeds - finished, Math.max(FIRST_BATCH_OF_SEEDS, finished))
  return Array.from({ length }, (_, i) => ({ part: 'random', seed: firstSeed + finished + i }))
}

const faultProfileSchema = closedObject({
  kinds: v.optional(v.array(v.string())),
  every: checkScenarioEntries.every,
  until: checkScenarioEntries.until,
})

/** A downtime needs a write of the script, and a disconnection a spawned actor, so they exist only as points. */
const canBeRandom = (kind: string): boolean => kind !== 'downtime' && kind !== 'disconnect'

function listRandomKinds(cluster: Cluster, selection: CheckScenarioOptions['faults']): readonly RandomFaultKind[] {
  if (selection === 'none') return []
  if (selection === undefined || selection === 'default') return listDefaultFaultKinds(cluster)
  const kinds = [selection].flat().filter(canBeRandom)
  return kinds.flatMap<RandomFaultKind>((kind) => (kind === 'all' ? listApplicableFaultKinds(cluster) : [kind]))
}

/** Returns why the faults of a search have tested nothing, if that is so. */
function findCoverageGap(results: readonly PlanResult[], kinds: readonly string[]): WarningInput | undefined {
  if (results.some((each) => each.result.hasTestedFault || hasFailed(each))) return undefined
  if (results.some(({ result }) => selectFiredFaults(result).length > 0)) return NO_FAULT_TESTED
  return kinds.every((kind) => kind === 'pods') ? NO_POD_FAULT_FIRED : NO_FAULT_FIRED
}

/** Whether a search has passed with faults at its points, but without any random fault. */
function hasTriedOnlyPoints(results: readonly PlanResult[]): boolean {
  const hasFired = (part: SearchJob['part']): boolean =>
    selectPart(results, part).some(({ result }) => selectFiredFaults(result).length > 0)
  return hasFired('points') && !hasFired('random') && !results.some(hasFailed)
}

type PlanResult = SearchJobResult<readonly Fault[]>

const selectPart = (results: readonly PlanResult[], part: SearchJob['part']): PlanResult[] =>
  results.filter(({ job }) => job.part === part)

/** Whether a scenario's options have a controller or a program. */
export const declaresUserCode = ({ options: { controllers = [], images = [] } }: Scenario): boolean =>
  controllers.length > 0 || listProgramNames(images).length > 0

/** Runs a scenario without faults. If it passes, `found` lists its points in order. */
function* runAndListPoints<R extends FinishedRun>(
  run: (options: RunScenarioOptions) => Task<R>,
  options: RunScenarioOptions,
  selection: CheckScenarioOptions['faults'],
): Task<R & Pick<PlanResult, 'found'>> {
  let observation: SiteObservation | undefined
  const finished = yield* run({
    ...options,
    beforeScript({ cluster }) {
      observation = observeSites(cluster, 0)
    },
    after() {
      observation?.endScript()
    },
  })
  const sites = observation?.finish() ?? []
  return { ...finished, found: hasPassed(finished) ? orderPoints(sites, selection) : [] }
}

const NO_FAULT_TESTED: WarningInput = {
  id: 'no-fault-tested',
  property: 'random faults',
  message: 'No random fault fired at a time when a condition could notice it.',
  why: 'A fault is tested only if it fires while an `always` condition is active, or between the first command and a call of eventually(). A fault that affects requests fires only if pods send requests.',
  fix: "let time pass in that part of the test with run('2m'), or make faults more frequent with `every` (--every).",
}

const WHEN_FAULTS_START =
  'Random faults start only while your test function lets time pass, and not while eventually() waits.'

const NO_FAULT_FIRED: WarningInput = {
  ...NO_FAULT_TESTED,
  message: 'No random fault fired, so the test says nothing about faults.',
  why: WHEN_FAULTS_START,
  fix: "add run('2m') to the test function, make faults more frequent with `every` (--every), or use --systematic.",
}

const ONLY_POINTS_TRIED = createWarning({
  ...NO_FAULT_TESTED,
  id: 'no-random-fault',
  message: 'Faults at the calls and timers of your code were tested, but no random fault fired.',
  why: `A bug that needs a fault at another moment, or elsewhere in the cluster, would be missed. ${WHEN_FAULTS_START}`,
  fix: "add run('2m') to the test function, or make faults more frequent with `every` (--every).",
})

const NO_POD_FAULT_FIRED: WarningInput = {
  ...NO_FAULT_FIRED,
  why: 'Faults in pods need a running workload of yours, and start only while your test function lets time pass.',
  fix: "apply a workload, and then call run('2m').",
}
