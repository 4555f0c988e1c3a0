/** The strategy that injects each kind of fault at each API write of a test, and then pairs of faults. */

import * as v from 'valibot'
import { closedObject } from '#base/schema'
import type { Cluster } from '#cluster/cluster'
import { nameSchema, wholeNumberSchema } from '#faults/definition'
import { describeFault, type Fault, getTrigger } from '#faults/kinds'
import { RACE_FAULTS, sendAction } from '#faults/kinds/races'
import { listScheduledFaults } from '#faults/schedule'
import { OPERATOR_CONTROLLER } from '#faults/senders'
import type { Duration } from '#runtime/options/duration'
import { parseOptions, positiveMillisecondsSchema } from '#runtime/options/parse'
import { listOf } from '#runtime/options/schema'
import { UsageError } from '#runtime/options/usage-error'
import { awaitPendingRequeues } from '../../engine/look-ahead.ts'
import type { TestRun } from '../../engine/run.ts'
import type { DiagnosticInput } from '../../engine/verdict.ts'
import type { Scenario } from '../../scenario/scenario.ts'
import type { ConvergenceTest } from '../convergence/types.ts'
import { requireFinalState } from '../final-state.ts'
import { diffClusterStates } from '../normalized-state.ts'
import {
  hasFailed,
  hasPassed,
  runSearch,
  type SearchJob,
  type SearchStrategy,
  type SearchVerdict,
  sampleEvenly,
} from '../search.ts'
import { type CheckScenarioOptions, checkScenarioEntries } from '../seeds.ts'
import {
  countFaults,
  type FaultCoverage,
  summarizeSearch,
  UNJUDGED_RUN,
  type WriteFindings,
  type WriteResult,
} from './coverage.ts'
import {
  type ActionEffect,
  diffEarlyAction,
  EARLY_ACTION_PROPERTY,
  hasActionSucceeded,
  replaceScript,
} from './early-action.ts'
import { type FaultPointOptions, findTriggeringWrite, listFaults } from './fault-points.ts'
import { learnVariation, type OrderingRun } from './learn.ts'
import { createConvergenceSubject, createScenarioSubject, type SearchSubject } from './subject.ts'
import { findSurplus, listPeriodicResources } from './surplus.ts'
import { SYSTEMATIC_FAULT_KINDS, type SystematicFaultKind, WriteObserver } from './writes.ts'

/** The options correspond to the flags of `orrery check --systematic`. */
export interface ExploreFaultsOptions extends Omit<CheckScenarioOptions, 'seeds' | 'faults' | 'every' | 'until'> {
  /**
   * Whose writes to inject faults at: controller names such as `job`, or processes such as `kubelet` and
   * `kube-scheduler`. Default: your own controllers if there are any, otherwise every component that writes.
   */
  readonly controllers?: readonly string[] | undefined
  /** Default: all kinds; `fail-request` only if the cluster has external systems, and `early-action` only with `compareFinalState`. */
  readonly faults?: readonly SystematicFaultKind[] | undefined
  /** The most faults in one run: 1, or 2 to try pairs after the single faults. Default 2. */
  readonly depth?: number | undefined
  /**
   * The most runs with faults per seed, excluding those that shrink failures. Setting it accepts a sample:
   * otherwise the verdict is inconclusive if the single faults do not fit. Default 500, which the single faults of
   * `conflict`, `hold-request` and `early-action` get apart from the others.
   */
  readonly budget?: number | undefined
  /** How long a cache stays stale: milliseconds, or text such as `'90s'`. Default `'30s'`. */
  readonly faultDuration?: Duration | undefined
  /** The number of message orderings to search, up to the first with a failure. Default 1. */
  readonly seeds?: number | undefined
  /** Requires the kinds of object that the controllers write, and the external systems, to end up as they do without faults, and your own controllers to create and delete no more objects on the way. Default true. */
  readonly compareFinalState?: boolean | undefined
  /** Field names, at any depth, to leave out of that comparison. */
  readonly ignoredFields?: readonly string[] | undefined
}

const DEFAULT_BUDGET = 500
const RACE_KINDS: ReadonlySet<string> = new Set(Object.keys(RACE_FAULTS))

export const exploreFaultsEntries = {
  ...v.omit(v.object(checkScenarioEntries), ['every', 'until']).entries,
  controllers: v.optional(v.pipe(listOf(nameSchema), v.minLength(1, 'must not be empty'))),
  faults: v.optional(
    v.pipe(
      listOf(v.picklist(SYSTEMATIC_FAULT_KINDS)),
      v.minLength(1, 'must not be empty'),
      v.transform((kinds) => [...new Set(kinds)]),
    ),
  ),
  depth: v.optional(v.picklist([1, 2]), 2),
  budget: v.optional(wholeNumberSchema(1)),
  faultDuration: v.optional(positiveMillisecondsSchema, '30s'),
  compareFinalState: v.optional(v.boolean(), true),
  ignoredFields: v.optional(v.array(v.string())),
}
const optionsSchema = closedObject(exploreFaultsEntries)
type Options = v.InferOutput<typeof optionsSchema> & { readonly faults: readonly SystematicFaultKind[] }

/**
 * Runs a scenario or convergence test without faults, then once for each fault at each API write of the chosen
 * controllers, then with pairs of faults until the budget is spent. Failures are grouped and shrunk. The verdict is
 * inconclusive if the search could not test what it was asked to, as when no fault fired or a named controller never
 * writes. See docs/guides/systematic-faults.md.
 *
 * @throws {UsageError} When an option or the test is invalid.
 * @example
 * const verdict = exploreFaults(myScenario, { controllers: ['job'], depth: 1 })
 * assert(verdict.ok, formatDiagnostics(verdict))
 */
export const exploreFaults = (
  test: Scenario | ConvergenceTest,
  options: ExploreFaultsOptions = {},
): SearchVerdict<FaultCoverage> => runSearch(createSystematicStrategy(test, options))

/** @param createOwnSubject Creates the subject of each seed in place of that of `test`. */
export function createSystematicStrategy(
  test: Scenario | ConvergenceTest | SearchSubject,
  input: ExploreFaultsOptions,
  createOwnSubject?: (seed: number) => SearchSubject,
): SearchStrategy<FaultCoverage, WriteFindings> {
  if (
    typeof test !== 'object' ||
    test === null ||
    !('body' in test || 'isConverged' in test || 'ownControllers' in test)
  )
    throw new UsageError("exploreFaults takes a scenario or a convergence test: exploreFaults(scenario('…', {}, body))")
  const parsed = parseOptions(optionsSchema, input)
  const { externalSystems = [] } = 'body' in test ? test.options : test
  const defaultFaults = SYSTEMATIC_FAULT_KINDS.filter((kind) => {
    if (kind === 'fail-request') return externalSystems.length > 0
    return kind !== 'early-action' || parsed.compareFinalState
  })
  const options = { ...parsed, faults: parsed.faults ?? defaultFaults }
  const { seeds = 1, seed: firstSeed = ('body' in test ? test.options.seed : undefined) ?? 1, ignoredFields } = options
  const createSubject = (seed: number): SearchSubject => {
    if (createOwnSubject !== undefined) return createOwnSubject(seed)
    if ('body' in test) return createScenarioSubject(test, seed, ignoredFields)
    return 'isConverged' in test ? createConvergenceSubject(test, seed, ignoredFields) : test
  }
  let ordering: Ordering | undefined
  return {
    stopsAtFailure: false,
    planJobs(results) {
      const seed = results.reduce((last, { job }) => Math.max(last, job.seed), firstSeed)
      const jobs = planOrdering(seed, sortResults(results.filter(({ job }) => job.seed === seed)), options.budget)
      const isLastSeed = seed + 1 === firstSeed + seeds || results.some(hasFailed)
      return jobs.length > 0 || isLastSeed ? jobs : [{ seed: seed + 1, faults: [] }]
    },
    run({ seed, faults = [] }) {
      if (ordering?.baseline.result.seed !== seed) ordering = new Ordering(createSubject(seed), options)
      return faults.length === 0 || !hasPassed(ordering.baseline) ? ordering.baseline : ordering.run(faults)
    },
    groupFailures: (failed) => groupFailures(sortResults(failed)),
    summarize: (results) => summarizeSearch(sortResults(results), options),
  }
}

/** Extends the runs with the most faults by one fault. What exceeds the budget is sampled evenly. */
function planOrdering(seed: number, results: readonly WriteResult[], budget: number | undefined): readonly SearchJob[] {
  const last = results.at(-1)
  if (last === undefined) return [{ seed, faults: [] }]
  const jobs = results
    .filter((result) => countFaults(result) === countFaults(last))
    .flatMap(
      ({ job, found }) => found?.nextFaults.map((next) => ({ seed, faults: [...(job.faults ?? []), next] })) ?? [],
    )
  if (budget !== undefined || countFaults(last) > 0)
    return sampleEvenly(jobs, (budget ?? DEFAULT_BUDGET) - (results.length - 1))
  const isRace = ({ faults }: (typeof jobs)[number]): boolean => faults.some(({ kind }) => RACE_KINDS.has(kind))
  return [jobs.filter((job) => !isRace(job)), jobs.filter(isRace)].flatMap((each) => sampleEvenly(each, DEFAULT_BUDGET))
}

/** Orders results by their jobs alone: fewer and earlier faults first. */
const sortResults = (results: readonly WriteResult[]): readonly WriteResult[] =>
  results.toSorted(
    (a, b) =>
      countFaults(a) - countFaults(b) ||
      (a.found?.firstFaultAtMs ?? 0) - (b.found?.firstFaultAtMs ?? 0) ||
      (JSON.stringify(a.job) < JSON.stringify(b.job) ? -1 : 1),
  )

/** Groups failures by property and by the kinds and victims of their faults. */
function groupFailures(failed: readonly WriteResult[]): readonly (readonly WriteResult[])[] {
  const groups = new Map<string, WriteResult[]>()
  for (const each of failed) {
    const { faults, failures } = each.result
    const causes = faults.map((fault) => `${fault.kind} ${getTrigger(fault)?.controller}`)
    // A pair belongs with a single fault that is enough to violate the same property.
    const keys = [...causes, causes.join()].map((cause) => `${failures[0]?.property} ${cause}`)
    const key = keys.find((candidate) => groups.has(candidate)) ?? (keys.at(-1) as string)
    groups.set(key, [...(groups.get(key) ?? []), each])
  }
  return [...groups.values()]
}

/** The run without faults ends when its state has not changed for this long, or after this many such periods. */
const QUIET_MS = 90_000
const MAX_QUIET_PERIODS = 6
/** Covers a crashed process's restart and the expiry of its leader lease. */
const RECOVERY_MS = 30_000

/** The runs of one seed. The constructor performs the one without faults. */
class Ordering {
  readonly baseline: OrderingRun
  private readonly subject: SearchSubject
  /** The further runs without faults of an external operator. */
  private readonly otherBaselines: readonly WriteObserver[]
  private readonly options: Options
  private readonly chosen: readonly string[]
  private readonly finalStates = new Map<string, readonly string[]>()
  private readonly periodic: readonly string[]
  private hasFinalState = false
  /** Whether a requeue has changed the reference, so that a run with faults must wait for its requeues too. */
  private dependsOnRequeue = false
  /** The names of the `eventually` conditions that turn false again even without faults. */
  private readonly transientGoals = new Set<string>()

  constructor(subject: SearchSubject, options: Options) {
    this.subject = subject
    this.options = options
    this.chosen = options.controllers ?? listOwnControllers(subject)
    const first = this.run([])
    const learned =
      subject.operator && learnVariation(first, (delayMs) => this.run([], delayMs), subject, this.faultPoints)
    const run = learned?.run ?? first
    this.otherBaselines = learned?.others ?? []
    if (learned !== undefined)
      this.subject = { ...subject, normalize: (...args) => learned.state.mask(subject.normalize(...args)) }
    this.periodic = [run.observer, ...this.otherBaselines].flatMap((observer) =>
      listPeriodicResources(observer, listOwnControllers(subject)),
    )
    const { writes, writers, writtenKinds } = run.observer
    const { chosen, hasFinalState } = this
    const baseline = {
      chosen,
      writes: writes.map(({ controller }) => controller),
      writers: [...writers],
      writtenKinds,
      hasFinalState,
      periodic: this.periodic,
      ...(learned && { varying: learned.descriptions, unrepeated: learned.unrepeated }),
    }
    this.baseline = { ...run, found: { ...run.found, baseline } }
  }

  private get faultPoints(): FaultPointOptions {
    return { kinds: this.options.faults, durationMs: this.options.faultDuration }
  }

  /** @param delayMs How long the cluster runs before the subject starts. */
  run(faults: readonly Fault[], delayMs = 0): OrderingRun {
    const { depth } = this.options
    const early = faults.find((fault) => fault.kind === 'early-action')
    const effect = early && this.findEffect(early)
    const { observer, ...finished } = this.observe(faults, {
      before: (run, writes) => {
        if (delayMs > 0) run.cluster.run(delayMs)
        if (early) this.judgeEarlyAction(run, writes, effect)
      },
      after: (run, writes) => {
        if (faults.length > 0) {
          this.awaitFinalState(run, writes)
          // The fault may have fired after an eventually had completed its window.
          run.awaitAgain(run.listRelapsedGoals().filter(({ condition }) => !this.transientGoals.has(condition.name)))
        } else {
          this.awaitReference(run, writes)
          for (const { condition } of run.listRelapsedGoals()) this.transientGoals.add(condition.name)
        }
      },
    })
    const [fired] = listGeneratedFaults(finished.cluster)
    const firstFaultAtMs = fired?.startedAtMs ?? 0
    const hasFired = finished.result.faults.length === faults.length
    const isExtensible = faults.length < depth && hasFired && hasPassed(finished)
    const first = fired && { fault: fired.fault, atMs: firstFaultAtMs }
    const nextFaults = isExtensible ? listFaults(observer, { ...this.faultPoints, first }) : []
    return { ...finished, observer, found: { nextFaults, firstFaultAtMs } }
  }

  private observe(faults: readonly Fault[], { before, after }: Partial<Record<'before' | 'after', RunHook>>) {
    const { subject, chosen } = this
    const { within, stableFor, lookAhead, settles, linearizable } = this.options
    let observer!: WriteObserver
    const finished = subject.run({
      faults,
      within,
      stableFor,
      lookAhead,
      settles,
      linearizable,
      before(run) {
        observer = new WriteObserver(run.cluster, chosen.length > 0 ? chosen : undefined, subject.operator?.user)
        before?.(run, observer)
      },
      after(run) {
        after?.(run, observer)
        // A late resync would heal real bugs, so the look-ahead has no part in the final state.
        observer.stop()
      },
    })
    return { ...finished, observer }
  }

  private awaitReference(run: TestRun, observer: WriteObserver): void {
    const { cluster } = run
    const scriptEndMs = cluster.now
    const readState = (): string => this.subject.normalize(cluster, observer.writtenKinds).join()
    // A reconcile that is under way at the end of the script has not asked for its requeue yet.
    this.hasFinalState = this.awaitQuiet(run, observer)
    const before = readState()
    if (!awaitPendingRequeues(cluster, scriptEndMs)) return
    this.hasFinalState = this.awaitQuiet(run, observer)
    this.dependsOnRequeue = readState() !== before
  }

  /** Returns whether the state has stopped changing. */
  private awaitQuiet(run: TestRun, observer: WriteObserver): boolean {
    const readState = (): string => this.subject.normalize(run.cluster, observer.writtenKinds).join()
    let previous: string | undefined
    const isQuiet = (): boolean => {
      const [before, present] = [previous, readState()]
      previous = present
      return before === present
    }
    return run.cluster.clock.advance(isQuiet, { every: QUIET_MS, withinMs: MAX_QUIET_PERIODS * QUIET_MS })
  }

  private awaitFinalState(run: TestRun, observer: WriteObserver): void {
    const { cluster } = run
    const { baseline, subject, options } = this
    // The closing phase usually covers this, but it is skipped without conditions and may end before a late write.
    const hasRecovered = (): boolean =>
      listGeneratedFaults(cluster).every(
        ({ endsAtMs, startedAtMs }) =>
          cluster.now >= (endsAtMs ?? startedAtMs ?? baseline.observer.lastWriteAtMs) + RECOVERY_MS,
      )
    cluster.clock.advance(hasRecovered)
    if (!options.compareFinalState || !this.hasFinalState) return
    if (this.dependsOnRequeue) awaitPendingRequeues(cluster, cluster.now)
    const findDifferences = () => {
      const kinds = [...new Set([...baseline.observer.writtenKinds, ...observer.writtenKinds])]
      const expected = this.finalStates.get(kinds.join()) ?? subject.normalize(baseline.observer.finalCluster, kinds)
      this.finalStates.set(kinds.join(), expected)
      return diffClusterStates(subject.normalize(cluster, kinds), expected)
    }
    if (hasOtherInput(observer, baseline.observer)) {
      const details = [
        ...findDifferences().map(({ message }) => message),
        ...(this.findSurplus(observer)?.details ?? []),
      ]
      if (details.length > 0)
        reportUnjudged(run, 'the fault changed the outcome or order of writes of the script', details)
      return
    }
    requireFinalState(run, findDifferences, { stableFor: options.stableFor ?? 0 })
    run.onFinish(() => {
      const surplus = this.findSurplus(observer)
      if (surplus !== undefined && !run.hasEnded) run.report('failed', surplus)
    })
  }

  /** Returns a surplus only if the run has one over every run without faults. */
  private findSurplus(observer: WriteObserver): DiagnosticInput | undefined {
    const { baseline, periodic } = this
    const scope = {
      controllers: listOwnControllers(this.subject),
      untilMs: baseline.observer.finalCluster.now,
      periodic,
    }
    const all = [baseline.observer, ...this.otherBaselines].map((expected) => findSurplus(observer, expected, scope))
    return all.includes(undefined) ? undefined : all[0]
  }

  /** Runs the script up to the write of an early action, and sends the action when the controllers are done. */
  private findEffect({ action, start }: Fault<'early-action'>): ActionEffect | undefined {
    if (!this.options.compareFinalState) return undefined
    const { writtenKinds } = this.baseline.observer
    let effect: ActionEffect | undefined
    const before: RunHook = (run, observer) => {
      const readQuietState = () =>
        this.awaitQuiet(run, observer) ? this.subject.normalize(run.cluster, writtenKinds) : undefined
      const isDue = (): boolean => findTriggeringWrite(observer, getTrigger({ start })) !== undefined
      replaceScript(run, isDue, () => {
        const earlier = readQuietState()
        sendAction(run.cluster, action)
        const after = readQuietState()
        if (earlier && after && hasActionSucceeded(observer)) effect = { before: earlier, after }
      })
    }
    this.observe([], { before })
    return effect
  }

  private judgeEarlyAction(run: TestRun, observer: WriteObserver, effect: ActionEffect | undefined): void {
    const { cluster } = run
    const hasFired = (): boolean =>
      listGeneratedFaults(cluster).some(({ fault, injected }) => fault.kind === 'early-action' && injected > 0)
    replaceScript(run, hasFired, () => {
      cluster.run(RECOVERY_MS)
      if (!hasActionSucceeded(observer)) return reportUnjudged(run, 'the API server rejected the early action')
      if (effect === undefined) return reportUnjudged(run, 'the early action has no final state to be compared with')
      const readState = () => this.subject.normalize(cluster, this.baseline.observer.writtenKinds)
      const wait = { stableFor: this.options.stableFor ?? 0 }
      requireFinalState(run, () => diffEarlyAction(readState(), effect), wait, EARLY_ACTION_PROPERTY)
    })
  }
}

type RunHook = (run: TestRun, observer: WriteObserver) => void

const listOwnControllers = ({ ownControllers, operator }: SearchSubject): readonly string[] => [
  ...new Set([...ownControllers, ...(operator === undefined ? [] : [OPERATOR_CONTROLLER])]),
]

/** A fault can change which writes of the script succeed, or hold one of them. The final state then differs rightly. */
function hasOtherInput(observer: WriteObserver, baseline: WriteObserver): boolean {
  const isScriptHeld = listGeneratedFaults(observer.cluster).some(
    ({ fault }) => fault.kind === 'hold-request' && getTrigger(fault)?.controller === undefined,
  )
  const listRejections = ({ scriptWrites }: WriteObserver): string =>
    scriptWrites
      .filter(({ response }) => response?.code === 404 || response?.status?.reason === 'AlreadyExists')
      .map(({ request }) => `${request.verb} ${request.resource}`)
      .join()
  return isScriptHeld || listRejections(observer) !== listRejections(baseline)
}

function reportUnjudged(run: TestRun, reason: string, details: readonly string[] = []): void {
  const faults = listGeneratedFaults(run.cluster).map(({ fault }) => `Fault: ${describeFault(fault)}`)
  const message = `the final state of a run was not judged, because ${reason}`
  run.report('warning', { kind: 'coverage', property: UNJUDGED_RUN, message, details: [...faults, ...details] })
}

const listGeneratedFaults = ({ system }: Cluster) =>
  listScheduledFaults(system).filter(({ owner }) => owner === 'generated')
