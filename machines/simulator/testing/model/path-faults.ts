/** Runs a fault search on one path of a model. */
import type { Cluster } from '#cluster/cluster'
import type { Fault } from '#faults/kinds'
import { UsageError } from '#runtime/options/usage-error'
import { parseRunOptions } from '../engine/run-options.ts'
import { type Task, toTaskFunction } from '../engine/task.ts'
import {
  type Coverage,
  type Diagnostic,
  getDiagnosticKey,
  type RunResult,
  type TestDiagnostics,
} from '../engine/verdict.ts'
import type { RunScenarioOptions } from '../scenario/scenario.ts'
import { runLocalSearch, type SearchStrategy } from '../search/search.ts'
import { type CheckScenarioOptions, createRandomFaultStrategy } from '../search/seeds.ts'
import { type FaultCount, type FaultCoverage, UNTRIED_FAULTS } from '../search/systematic/coverage.ts'
import { createWriteFaultStrategy, type ExploreFaultsOptions } from '../search/systematic/explore-faults.ts'
import { createClusterUnderTest } from '../search/systematic/system-under-test.ts'
import type { PlannedPath } from './path.ts'
import { findCluster, type PathOutcome } from './path-run.ts'
import { addPathToDiagnostics, runPath, withSystem } from './run-path.ts'
import { FAULT_SLOT_MS } from './step-faults.ts'
import type { ParsedModelTest } from './test-options.ts'

type SimulatedOutcome = PathOutcome & { readonly cluster: Cluster }

/** The coverage fields of `exploreFaults`, summed over all paths. They are absent for random faults. */
export type PathFaultCoverage = Partial<Pick<FaultCoverage, 'singles' | 'pairs' | 'exhausted'>>

/** What a search has found on one path. */
export interface PathSearchResult extends TestDiagnostics {
  readonly coverage: PathFaultCoverage
  readonly results: readonly RunResult[]
  /** The shrunk runs that failed. */
  readonly failed: readonly PathOutcome[]
}

const DEFAULT_SEED_COUNT = 10

/** The random or systematic fault search for one path of a model. */
export class PathSearch {
  private readonly seed: number
  private readonly path: PlannedPath
  private readonly strategy: SearchStrategy<Coverage, unknown, SimulatedOutcome>

  /** @param cluster The result of `forkAfterSetup`. */
  constructor(test: ParsedModelTest, path: PlannedPath, cluster: Cluster) {
    this.seed = cluster.system.seed
    this.path = path
    const { faults, every, seeds = DEFAULT_SEED_COUNT, seed = 1 } = test
    const { controllers, depth, budget, faultDuration, compareFinalState, ignoredFields } = test
    const { until = Math.max(1, path.length - 1) * FAULT_SLOT_MS } = test
    const play = (search: RunScenarioOptions) => runPath(test, path, { search }) as Task<SimulatedOutcome>
    if (test.systematic) {
      const kinds = (faults === 'all' || faults === 'default' ? undefined : faults) as ExploreFaultsOptions['faults']
      const options = { controllers, depth, budget, faultDuration, compareFinalState, faults: kinds }
      const systemUnderTest = createClusterUnderTest(cluster, play, ignoredFields)
      this.strategy = createWriteFaultStrategy(
        () => systemUnderTest,
        { ...parseRunOptions(test), ...options },
        { ...cluster.options, isModel: true },
      )
    } else {
      // Every path gets the same seeds, so that its faults do not depend on its place among the other paths.
      const options = { faults, every, until, seeds, seed }
      this.strategy = createRandomFaultStrategy(play, options as CheckScenarioOptions)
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
  const fork = yield* withSystem(
    test,
    toTaskFunction((system) => findCluster(system)?.fork()),
  )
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
  return {
    inconclusive: searches
      .flatMap(({ inconclusive = [] }) => inconclusive)
      .filter((gap) => !hasFired || gap.property === UNTRIED_FAULTS || isOnEveryPath(gap)),
    warnings: searches.flatMap(({ warnings = [] }) => warnings),
  }
}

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
