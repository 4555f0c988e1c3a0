/** Runs a fault search on one path of a model. */
import type { Cluster } from '#cluster/cluster'
import { DEFAULT_WITHIN } from '#cluster/waiting'
import { acceptsWrites } from '#cluster-core/queries/write-probe'
import { postponeFault } from '#faults/aim'
import { type Fault, getTrigger } from '#faults/kinds'
import type { FaultState } from '#faults/schedule'
import { listUserCode } from '#faults/user-code'
import { toMilliseconds } from '#runtime/options/duration'
import type { FaultGenerator } from '../engine/generated-faults.ts'
import type { TestRun } from '../engine/run.ts'
import { parseRunOptions } from '../engine/run-options.ts'
import { runTaskSync, toTaskFunction } from '../engine/task.ts'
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
import {
  addInvariants,
  findCluster,
  type PathOutcome,
  requireSynchronous,
  runStep,
  SimulatedRun,
  toOutcome,
} from './run-path.ts'
import type { ParsedModelTest } from './test-options.ts'

/** Creates and releases the system under test for each run of a search. Both operations are synchronous. */
export interface SystemFactory {
  /** A fork of the cluster directly after `setup`. It is only read, and its time never advances. */
  readonly cluster: Cluster
  create(): unknown
  release(system: unknown): void
}

/** The coverage fields of `exploreFaults`, summed over all paths. They are absent for random faults. */
export type PathFaultCoverage = Partial<Pick<FaultCoverage, 'singles' | 'pairs' | 'exhausted'>>

/** What a search has found on one path. */
export interface PathSearchResult extends TestDiagnostics {
  readonly coverage: PathFaultCoverage
  readonly results: readonly RunResult[]
  /** The shrunk runs that failed. */
  readonly failed: readonly PathOutcome[]
}

/** The schedule of random faults is divided into slots of this length, one for each event of the path. */
const FAULT_SLOT_MS = 60_000
/** How long a fault starts before a step's action, so that the fault is in effect when the action runs. */
const FAULT_LEAD_MS = 100
/** How long an aimed fault waits for the work that a step's action causes. */
const WORK_WAIT_MS = 5_000
const API_PROBE_INTERVAL_MS = 1_000
/** The extra wait after an API server restart, because custom resources are served later than built-in ones. */
const API_STARTUP_MS = 10_000
const DEFAULT_SEED_COUNT = 10

/** The random or systematic fault search for one path of a model. */
export class PathSearch {
  private readonly systems: SystemFactory
  private readonly strategy: SearchStrategy<Coverage, unknown, ReturnType<typeof playPath>>

  /** @param index The index of the path, which gives each path different seeds for its random faults. */
  constructor(test: ParsedModelTest, path: PlannedPath, systems: SystemFactory, index = 0) {
    this.systems = systems
    const { cluster } = systems
    const { faults, every, seeds = DEFAULT_SEED_COUNT, seed = 1 } = test
    const { controllers, depth, budget, faultDuration, compareFinalState, ignoredFields } = test
    const { until = Math.max(1, path.length - 1) * FAULT_SLOT_MS } = test
    const play = toTaskFunction((options: RunScenarioOptions) => playPath(test, path, systems, options))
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
      const options = { faults, every, until, seeds, seed: seed + index * seeds }
      this.strategy = createRandomFaultStrategy(play, options as CheckScenarioOptions)
    }
  }

  search(onFailure?: (outcome: PathOutcome) => void): PathSearchResult {
    const { verdict, results } = runTaskSync(runLocalSearch(this.strategy, undefined, undefined, onFailure))
    const failed = verdict.failures.map(
      ({ run, faults, originalFaultCount, runs, firstRun, exposedBy, ...failure }) => ({
        ...run,
        result: { ...run.result, failures: [failure] },
      }),
    )
    return { ...this.strategy.summarize(results), results: results.map(({ result }) => result), failed }
  }

  /** Runs the path once, with the `result.faults` of an earlier run. */
  run(faults: readonly Fault[]): PathOutcome {
    return runTaskSync(this.strategy.run({ seed: this.systems.cluster.system.seed, faults }))
  }
}

/** Runs a path once on a new system, with the faults and hooks in `options`. */
export function playPath(
  test: ParsedModelTest,
  path: PlannedPath,
  systems: SystemFactory,
  options: RunScenarioOptions,
): PathOutcome & { readonly cluster: Cluster } {
  const { faults = [], before, beforeScript, after } = options
  const system = systems.create()
  try {
    const cluster = findCluster(system) as Cluster
    const pathRun = new SimulatedRun(cluster, test)
    const run = pathRun.testRun
    before?.(run)
    const schedule = new StepFaultSchedule(run, faults)
    run.execute(() => beforeScript?.(run))
    let end = 0
    for (const [i, step] of path.entries()) {
      if (run.hasEnded) break
      end++
      // The fault schedule has one time slot per event. Step 0 is the initial state, so step `i` uses slot `i - 1`. A
      // path without events uses slot 0 for its initial state.
      const slot = path.length === 1 ? 0 : i - 1
      run.execute(() => {
        if (i === 0) addInvariants(test, system, pathRun)
        const afterAction = schedule.begin(slot)
        const task = runStep(test, system, step, pathRun, afterAction)
        runTaskSync(task, (result) => requireSynchronous(result, 'actions and assertions'))
      })
    }
    run.execute(() => after?.(run))
    const { result, ...outcome } = toOutcome(pathRun, path.slice(0, end))
    const scheduled = result.faults.map((fault) => schedule.findOriginal(fault))
    return { ...outcome, cluster, faults: result.faults, result: { ...result, faults: scheduled } }
  } finally {
    systems.release(system)
  }
}

/**
 * Assigns each scheduled fault to a step of the path. Time spent waiting for a step's conditions does not count towards
 * the schedule, so a fault stays with its step when shrinking removes other faults.
 */
class StepFaultSchedule {
  private readonly run: TestRun
  private readonly originMs: number
  private timed: readonly Fault[]
  /** Draws the faults again once a step has spawned an actor. Undefined if they need no such update. */
  private redraw: FaultGenerator | undefined
  private readonly originals = new Map<Fault['start'], Fault>()

  constructor(run: TestRun, source: readonly Fault[] | FaultGenerator) {
    const faults = typeof source === 'function' ? source(run.cluster) : source
    if (typeof source === 'function' && listUserCode(run.cluster).length === 0) this.redraw = source
    this.run = run
    this.originMs = run.cluster.now
    this.timed = faults.filter((fault) => getTrigger(fault) === undefined)
    run.inject(faults.filter((fault) => getTrigger(fault) !== undefined))
  }

  /** Starts the first fault of a time slot, before the step's action. Call the result afterwards to run the others. */
  begin(slot: number): () => void {
    const { cluster } = this.run
    if (this.redraw !== undefined && listUserCode(cluster).length > 0) {
      const offsetMs = Math.ceil(this.originMs + slot * FAULT_SLOT_MS - cluster.now)
      this.timed = this.redraw(cluster).map((fault) => postponeFault(fault, offsetMs))
      this.redraw = undefined
    }
    const isInSlot = (fault: Fault): boolean => Math.floor((getStartMs(fault) - this.originMs) / FAULT_SLOT_MS) === slot
    const [first, ...others] = this.timed.filter(isInSlot)
    if (first === undefined) return () => undefined
    const awaitsWork = getWaitMs(first) > 0
    if (awaitsWork) this.schedule(first, WORK_WAIT_MS, WORK_WAIT_MS)
    else this.start(first, 0)
    awaitApi(cluster)
    return () => {
      if (awaitsWork) cluster.clock.advance(() => !cluster.faults.list().some(isAwaitingWork))
      let previous = first
      for (const fault of others) {
        this.start(fault, getStartMs(fault) - getStartMs(previous))
        previous = fault
      }
      cluster.clock.advance(() => cluster.faults.list().every(needsNoWaitForFault))
    }
  }

  findOriginal(fault: Fault): Fault {
    const original = this.originals.get(fault.aim?.untilMs ?? fault.start) ?? fault
    // An aimed fault keeps the target that it has found, so that reports name it.
    return fault.aim ? { ...fault, start: original.start, aim: original.aim } : original
  }

  private start(fault: Fault, delayMs: number): void {
    const { cluster } = this.run
    cluster.run(this.schedule(fault, delayMs, getWaitMs(fault)) - cluster.now + FAULT_LEAD_MS)
  }

  /**
   * Returns the time at which the fault starts at the latest.
   *
   * @param waitMs For how long before that time an aimed fault waits for work.
   */
  private schedule(fault: Fault, delayMs: number, waitMs: number): number {
    const start = Math.ceil(this.run.cluster.now + delayMs)
    const aim = fault.aim && { aim: { ...fault.aim, fromMs: start - waitMs, untilMs: start } }
    this.originals.set(start, fault)
    this.run.inject([{ ...fault, ...aim, start }])
    return start
  }
}

/** Waits until the API server accepts writes, so that an injected outage does not fail the test's own action. */
function awaitApi(cluster: Cluster): void {
  const isAvailable = (): boolean => acceptsWrites(cluster.system, cluster.options)
  if (isAvailable()) return
  cluster.clock.advance(isAvailable, { every: API_PROBE_INTERVAL_MS, withinMs: toMilliseconds(DEFAULT_WITHIN) })
  cluster.run(API_STARTUP_MS)
}

const getStartMs = ({ start }: Fault): number => Number(start)

const getWaitMs = ({ aim }: Fault): number => (aim === undefined ? 0 : aim.untilMs - aim.fromMs)

const isAwaitingWork = ({ fault, status }: FaultState): boolean => status === 'pending' && fault.aim !== undefined

const needsNoWaitForFault = ({ owner, status, endsAtMs }: FaultState): boolean =>
  owner !== 'generated' || status !== 'active' || endsAtMs === undefined

const MAX_FAULT_SHIFTS = 10

/** Yields the faults unchanged, and then shifted earlier step by step, to fit a path that shrinking has shortened. */
export function* listEarlierFaults(faults: readonly Fault[], originMs: number): Generator<readonly Fault[]> {
  const moveEarlier = (fault: Fault): Fault => {
    const trigger = getTrigger(fault)
    const nth = trigger?.nth ?? 1
    if (trigger !== undefined) return nth > 1 ? { ...fault, start: { ...trigger, nth: nth - 1 } } : fault
    const start = getStartMs(fault) - FAULT_SLOT_MS
    return start >= originMs ? { ...fault, start } : fault
  }
  let moved = faults
  for (let i = 0; i < MAX_FAULT_SHIFTS; i++) {
    yield moved
    const previous = moved
    moved = previous.map(moveEarlier)
    if (moved.every((fault, index) => fault === previous[index])) return
  }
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
