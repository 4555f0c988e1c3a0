/**
 * Runs a fault search on one path of a model-based test: repeats that sequence of events with injected faults, and
 * shrinks the runs that fail. Start with `PathSearch`.
 *
 * The default search tries points and then random faults. A point is one fault at one site, which is a place from which
 * the user's code makes calls. The option `budget` limits the points of all paths together. With `systematic`, the
 * search instead tries faults at every write.
 *
 * The other functions move faults onto a shrunk path, and combine the results of all paths.
 */

import { UsageError } from '#actor-model/options/usage-error'
import { type Fault, getAnyTrigger } from '#on-demand/runtime/faults/kinds'
import { orderPoints } from '#on-demand/runtime/testing/search/point-plan'
import { runLocalSearch, type SearchStrategy } from '#on-demand/runtime/testing/search/search'
import { type CheckScenarioOptions, createFaultPlanStrategy } from '#on-demand/runtime/testing/search/seeds'
import {
  createWriteFaultStrategy,
  type ExploreFaultsOptions,
} from '#on-demand/runtime/testing/search/systematic/explore-faults'
import { createClusterUnderTest } from '#on-demand/runtime/testing/search/systematic/system-under-test'
import type { Cluster } from '#runtime/cluster/cluster'
import { parseRunOptions } from '../../engine/run-options.ts'
import { type Task, toTaskFunction } from '../../engine/task.ts'
import {
  type Coverage,
  type Diagnostic,
  getDiagnosticKey,
  type PointCoverage,
  type RunResult,
  type TestDiagnostics,
} from '../../engine/verdict.ts'
import type { RunScenarioOptions } from '../../scenario/scenario.ts'
import { DEFAULT_BUDGET, UNTRIED_FAULTS } from '../../search/budget.ts'
import type { FaultCount, FaultCoverage } from '../../search/systematic/coverage.ts'
import type { ParsedModelTest } from '../options/test-options.ts'
import type { PlannedPath } from '../paths/path.ts'
import { findCluster, type PathOutcome } from './path-run.ts'
import { addPathToDiagnostics, runPath, withTeardown } from './run-path.ts'
import { withNewSystem } from './system-date.ts'

type SimulatedOutcome = PathOutcome & { readonly cluster: Cluster }

/** The coverage fields of `exploreFaults`, summed over all paths. They are absent for random faults. */
export type PathFaultCoverage = Partial<Pick<FaultCoverage, 'singles' | 'pairs' | 'exhausted'>>

/** What a search has found on one path. */
export interface PathSearchResult extends TestDiagnostics {
  readonly coverage: PathFaultCoverage & Pick<Coverage, 'points' | 'randomFaults'>
  readonly results: readonly RunResult[]
  /** The shrunk runs that failed. */
  readonly failed: readonly PathOutcome[]
}

const DEFAULT_SEED_COUNT = 10

/** The fault points of a whole model. */
export interface ModelPoints {
  /** The points that the budget allows, for each path. */
  readonly byPath: readonly (readonly Fault[])[]
  readonly total: number
}

/**
 * Shares a model's budget among its paths. Each site belongs to the first path that has it.
 *
 * @param outcomes The runs without faults, in the order of the paths.
 */
export function planModelPoints(
  outcomes: readonly Pick<PathOutcome, 'sites'>[],
  { faults, budget = DEFAULT_BUDGET }: Pick<ParsedModelTest, 'faults' | 'budget'>,
): ModelPoints {
  // Only a run on a cluster has sites.
  const found = outcomes.flatMap(({ sites = [] }) => sites)
  const all = found.length === 0 ? [] : orderPoints(found, faults)
  const allowed = all.slice(0, budget)
  const byPath = outcomes.map(({ sites = [] }) => {
    const own = new Set(sites.flatMap((site) => site.faults))
    return allowed.filter((fault) => own.has(fault))
  })
  return { byPath, total: all.length }
}

export function sumPoints(searches: readonly PathSearchResult[], total: number): PointCoverage {
  const sum = (field: keyof PointCoverage): number =>
    searches.reduce((count, { coverage }) => count + (coverage.points?.[field] ?? 0), 0)
  const skipped = sum('skipped')
  return { tried: sum('tried'), unfired: sum('unfired'), ...(skipped > 0 && { skipped }), total }
}

/** Maps the steps of a path to those of a shrunk path, by index. They are matched from the end, where the failure is. */
function matchSteps(from: PlannedPath, to: PlannedPath): ReadonlyMap<number, number> {
  const indexes = new Map([[0, 0]])
  let unmatched = from
  for (const [index, step] of [...to.entries()].slice(1).reverse()) {
    let match = unmatched.findLastIndex(({ key }) => key === step.key)
    // Shrinking may have simplified the payload, even to that of an earlier event.
    if (match < index) match = unmatched.findLastIndex(({ event }) => event.type === step.event.type)
    if (match < 0) continue
    indexes.set(match, index)
    unmatched = unmatched.slice(0, match)
  }
  return indexes
}

/** Keeps each fault of a failed run with its event in a shrunk path. A fault that belongs to a removed event is dropped. */
export function transferFaults({ path, faults = [] }: PathOutcome, shrunk: PlannedPath): Fault[] {
  const indexes = matchSteps(path, shrunk)
  return faults.flatMap((fault) => {
    if (fault.anchor === undefined) return fault
    const action = indexes.get(fault.anchor.action)
    return action === undefined ? [] : { ...fault, anchor: { ...fault.anchor, action } }
  })
}

const MAX_OCCURRENCES = 10

/**
 * Lists the faults as they are, and then at each earlier occurrence of their triggers. A systematic fault belongs to no
 * event, but counts the requests of the whole run, of which a shrunk path has fewer.
 */
export function listOccurrences(faults: readonly Fault[]): Fault[][] {
  const highest = Math.max(1, ...faults.map((fault) => getAnyTrigger(fault)?.nth ?? 1))
  return Array.from({ length: Math.min(highest, MAX_OCCURRENCES) }, (_, removed) =>
    faults.map((fault) => {
      const trigger = getAnyTrigger(fault)
      if (trigger?.nth === undefined) return fault
      return { ...fault, start: { ...trigger, nth: Math.max(1, trigger.nth - removed) } }
    }),
  )
}

/** The random or systematic fault search for one path of a model. */
export class PathSearch {
  private readonly seed: number
  private readonly path: PlannedPath
  private readonly strategy: SearchStrategy<Coverage, unknown, SimulatedOutcome>

  /** @param cluster The result of `forkAfterSetup`. */
  constructor(test: ParsedModelTest, path: PlannedPath, cluster: Cluster, points: readonly Fault[] = []) {
    this.seed = cluster.system.seed
    this.path = path
    const { faults, every, until = '1m', seeds = DEFAULT_SEED_COUNT, seed = 1 } = test
    const { controllers, depth, budget, faultDuration, compareFinalState, ignoredFields } = test
    const play = (search: RunScenarioOptions) => runPath(test, path, { search }) as Task<SimulatedOutcome>
    if (test.systematic) {
      const kinds = faults as ExploreFaultsOptions['faults']
      const options = { controllers, depth, budget, faultDuration, compareFinalState, faults: kinds }
      const systemUnderTest = createClusterUnderTest(cluster, play, ignoredFields)
      this.strategy = createWriteFaultStrategy(
        () => systemUnderTest,
        { ...parseRunOptions(test), ...options },
        { ...cluster.options, isModel: true },
      )
    } else {
      // Every path gets the same seeds, so that its faults do not depend on its place among the other paths.
      const options = { faults, every, until, seeds, seed, budget }
      this.strategy = createFaultPlanStrategy(play, options as CheckScenarioOptions, { points })
    }
  }

  *search(onFailure?: (outcome: PathOutcome) => void): Task<PathSearchResult> {
    const { verdict, results } = yield* runLocalSearch(this.strategy, undefined, undefined, onFailure)
    const failed = verdict.failures.map(
      ({ run, faults, originalFaultCount, runs, firstRun, exposedBy, ...failure }) => ({
        ...run,
        result: { ...run.result, failures: [failure] },
      }),
    )
    return {
      ...this.strategy.summarize(results),
      results: results.map(({ result }) => addPathToDiagnostics({ result, path: this.path })),
      failed,
    }
  }

  /** Runs the path once, with the `result.faults` of an earlier run. */
  run(faults: readonly Fault[]): Task<PathOutcome> {
    return this.strategy.run({ seed: this.seed, faults })
  }
}

/**
 * Returns a fork of the cluster that `setup` creates, from which a search reads its options, nodes and time.
 *
 * @param feature What needs the cluster, for the error.
 * @throws {UsageError} When the system has no simulated cluster.
 */
export function* forkAfterSetup(test: ParsedModelTest, feature: string): Task<Cluster> {
  const forkCluster = toTaskFunction((system: unknown) => findCluster(system)?.forkUnfrozen())
  const fork = yield* withNewSystem(test, (system) => withTeardown(test, system, forkCluster(system)))
  if (fork !== undefined) return fork
  throw new UsageError(`${feature}: setup must return a simulated cluster, or an object with a "cluster" field`)
}

/**
 * Merges the diagnostics of all paths. Once any fault has fired, an inconclusive result is kept only if every path has
 * it, or if it reports faults that were never tried.
 */
export function combineSearches(searches: readonly PathSearchResult[]): TestDiagnostics {
  const hasFired = searches.some(({ results }) => results.some(({ faults }) => faults.length > 0))
  const isOnEveryPath = (gap: Diagnostic): boolean =>
    searches.every(({ inconclusive = [] }) => inconclusive.map(getDiagnosticKey).includes(getDiagnosticKey(gap)))
  // A path on which nothing has fired has no warning of its own, but has not met a random fault either.
  const hasMetRandomFault = searches.some(
    ({ results, warnings = [] }) =>
      results.some(({ faults }) => faults.length > 0) && !warnings.some(concernsUnfiredRandomFaults),
  )
  return {
    inconclusive: searches
      .flatMap(({ inconclusive = [] }) => inconclusive)
      .filter((gap) => !hasFired || gap.property === UNTRIED_FAULTS || isOnEveryPath(gap)),
    warnings: searches
      .flatMap(({ warnings = [] }) => warnings)
      .filter((warning) => !(hasMetRandomFault && concernsUnfiredRandomFaults(warning))),
  }
}

const concernsUnfiredRandomFaults = ({ id }: Diagnostic): boolean =>
  id === 'no-fault-tested' || id === 'no-random-fault'

/**
 * Sums the fault counts of the searched paths.
 *
 * @param pathCount The number of planned paths, which exceeds `searches.length` if a failure ended the search.
 */
export function combineFaultCoverage(searches: readonly PathSearchResult[], pathCount: number): PathFaultCoverage {
  const singles = sumCounts(searches, 'singles')
  if (singles === undefined) return {}
  const pairs = sumCounts(searches, 'pairs')
  const hasRunAll = singles.run === singles.total && pairs?.run === pairs?.total
  return { singles, pairs, exhausted: searches.length === pathCount && singles.total > 0 && hasRunAll }
}

function sumCounts(searches: readonly PathSearchResult[], field: 'singles' | 'pairs'): FaultCount | undefined {
  const counts = searches.flatMap(({ coverage }) => coverage[field] ?? [])
  return counts.length === 0 ? undefined : counts.reduce((a, b) => ({ run: a.run + b.run, total: a.total + b.total }))
}
