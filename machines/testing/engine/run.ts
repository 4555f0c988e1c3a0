/**
 * The runner behind scenarios, models, fault searches, convergence tests, manifest experiments and replays. A run is a
 * script, a schedule of generated faults and some properties, followed by a closing phase. See docs/guides/verdicts.md.
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { type Cluster, WaitTimeoutError } from '#cluster/cluster'
import { mergeSimulatorAssumptions } from '#cluster/queries/assumptions'
import { awaitReadiness } from '#cluster/queries/readiness'
import { listEtcdMembers } from '#cluster/topology/topology'
import { listTrafficWithoutSender } from '#cluster/traffic'
import { resolveWait, StatusFreshness, type WaitOptions } from '#cluster/waiting'
import type { EtcdHistoryRecorder } from '#control-plane/etcd/history/recorder'
import type { Fault } from '#faults/kinds'
import { type FaultHandle, type FaultState, listScheduledFaults } from '#faults/schedule'
import type { SenderWorkload } from '#node/workload/network/sender-finder'
import { UsageError } from '#runtime/options/usage-error'
import { checkEtcdHistory, createClusterHistoryRecorder } from '../etcd/consistency.ts'
import { formatInvariantViolation, InvariantMonitor } from '../invariants/invariants.ts'
import { findConvergenceBlockers } from '../invariants/settled.ts'
import { AssertionCounter } from './assertions.ts'
import { classifyError, isAuthoringError, isClusterError, RunEndedError } from './errors.ts'
import { NameTracker, type NameUse } from './names.ts'
import {
  type ClusterPredicate,
  Condition,
  type ExplainFailure,
  Goal,
  NEVER_TRUE_REMARK,
  requireInvariant,
  StabilityWindow,
} from './properties.ts'
import { UserCodeMonitor } from './user-code.ts'
import { createDiagnostic, type Diagnostic, type DiagnosticInput, type Requirement, type RunResult } from './verdict.ts'

/** `within` and `stableFor` are the defaults for the run's `eventually` conditions, `always` conditions and `settles`. */
export interface RunOptions extends WaitOptions {
  /** Checks the components' invariants after each step. Default true. */
  readonly invariants?: boolean | undefined
  /** Also checks that every etcd key is linearizable and every watch is complete and ordered. Default false. */
  readonly linearizable?: boolean | undefined
  /** Requires ready workloads and nodes, finished deletions and current endpoints at the end. Default false. */
  readonly settles?: boolean | undefined
  /**
   * Which names must match. True, the default, means those in queries, scripted faults and webhook keys. False exempts
   * the queries, and `'queries'` the others.
   */
  readonly names?: boolean | 'queries' | undefined
  /** The script is the tool's own, so an unexpected exception in it is a bug, and is thrown. Default false. */
  readonly isBuiltIn?: boolean | undefined
}

/** A run that has ended. Only `result` is JSON data. */
export interface FinishedRun {
  readonly result: RunResult
  /** The cluster as the run left it. Its `recording` replays the run. */
  readonly cluster: Cluster
  /** The exception that ended the run, if any. */
  readonly error: unknown
}

/**
 * Runs a script and the closing phase, up to the first failure. Pass the results of a test's runs to `judge`.
 *
 * @throws {UsageError} When the test is invalid. Other mistakes, such as a ReferenceError, are thrown as they are.
 */
export function runTest(cluster: Cluster, script: (run: TestRun) => void, options: RunOptions = {}): FinishedRun {
  const run = new TestRun(cluster, options)
  run.execute(() => script(run))
  return run.finish()
}

/** One run. Use `runTest`, unless the script is asynchronous or is given step by step. */
export class TestRun {
  readonly cluster: Cluster
  /** @internal */
  readonly assertions = new AssertionCounter()
  private readonly options: RunOptions
  protected readonly names: NameTracker
  private readonly generatedFaults: FaultHandle[] = []
  private readonly history: EtcdHistoryRecorder | undefined
  private readonly userCode: UserCodeMonitor
  private readonly earlierWaits: number
  private readonly conditions: Condition[] = []
  private readonly goals = new Set<Goal>()
  private readonly monitors: (() => void)[] = []
  private readonly cleanups: (() => void)[] = []
  private readonly checks = new Set<string>()
  private readonly requirements: Requirement[] = []
  private readonly diagnostics = {
    failed: [] as Diagnostic[],
    inconclusive: [] as Diagnostic[],
    warning: [] as Diagnostic[],
  }
  /** The time up to which the closing phase has run. Later activity calls for another one. */
  private closedAtMs: number | undefined
  private ending: { readonly error: unknown } | undefined
  private isFinished = false
  private isTakenOver = false

  constructor(cluster: Cluster, options: RunOptions = {}) {
    const { invariants = true, linearizable = false, within, stableFor } = options
    resolveWait('', { within, stableFor })
    this.cluster = cluster
    this.options = options
    this.earlierWaits = cluster.clock.checkedWaits
    this.userCode = new UserCodeMonitor(cluster.options)
    this.names = new NameTracker(cluster, (tracked) => this.monitorUserCode(tracked))
    // A monitor ends its own run, which may be a nested one, such as that of a matcher.
    this.cleanups.push(cluster.clock.onError((error) => error instanceof RunEndedError || this.end(error)))
    this.history = linearizable ? createClusterHistoryRecorder(cluster) : undefined
    if (this.history !== undefined) this.cleanups.push(cluster.system.observe(this.history.sink))
    if (invariants) this.monitorInvariants()
  }

  /** Whether a failure, or a reason why the run cannot be judged, has ended it. */
  get hasEnded(): boolean {
    return this.ending !== undefined
  }

  /** The number of calls so far of the context's `assert` and of vitest's `expect`, whether or not they held. */
  get assertionCount(): number {
    return this.assertions.count
  }

  /** Runs a part of the script, unless the run has ended. An exception ends the run. */
  execute(step: () => void): void {
    if (this.hasEnded) return
    try {
      step()
    } catch (error) {
      this.end(error)
    }
  }

  /** Ends the run because of an exception. Only the first one counts. */
  end(error: unknown): void {
    if (this.hasEnded) return
    this.ending = { error }
    if (!this.isJudged(error)) return
    const { outcome, diagnostic } = classifyError(error, this.cluster)
    this.report(outcome, diagnostic)
  }

  /**
   * Runs `rest` in place of the rest of the script, whose conditions no longer apply, and ends the run. It is called by
   * an observer, and throws in order to leave the script.
   */
  takeOver(rest: () => void): never {
    this.isTakenOver = true
    this.goals.clear()
    this.execute(() => {
      rest()
      this.awaitGoals()
    })
    const diagnostic = { kind: 'coverage', property: 'script', message: 'the search has ended the script' } as const
    this.ending ??= { error: new RunEndedError('inconclusive', diagnostic) }
    throw this.ending.error
  }

  /** Injects faults that a strategy has generated. Those that start at a time do not start in the closing phase. */
  inject(faults: readonly Fault[]): void {
    for (const fault of faults) this.generatedFaults.push(this.cluster.faults.inject(fault, { owner: 'generated' }))
  }

  /** Adds a diagnostic without ending the run. */
  report(outcome: 'failed' | 'inconclusive' | 'warning', diagnostic: DiagnosticInput): void {
    this.diagnostics[outcome].push(this.locate(diagnostic))
  }

  /** Records a check that is neither a condition nor a wait, such as `assertions`. */
  countCheck(name: string): void {
    this.checks.add(name)
  }

  /**
   * Records whether something happened that must happen in at least one run of the test.
   *
   * @param problem Undefined if it happened.
   */
  require(
    id: string,
    problem?: DiagnosticInput,
    outcome: 'failed' | 'inconclusive' | 'warning' = 'inconclusive',
  ): void {
    this.requirements.push(
      problem === undefined ? { id } : { id, unmet: { outcome, diagnostic: this.locate(problem) } },
    )
  }

  /** Calls `cleanup` when the run has ended, before its result is collected. */
  onFinish(cleanup: () => void): void {
    this.cleanups.push(cleanup)
  }

  /** Calls `verify` now and at each observation of the cluster. It ends the run by throwing. */
  monitor(verify: () => void): void {
    const guarded = this.guard(verify)
    this.monitors.push(guarded)
    this.cleanups.push(this.cluster.addObserver(guarded))
    guarded()
  }

  always(name: string, predicate: ClusterPredicate): void {
    const { cluster, names } = this
    const condition = this.register('always', name, predicate)
    this.closedAtMs = undefined
    this.monitor(() => {
      if (!this.isTakenOver)
        condition.evaluate(cluster, names, (result) => requireInvariant(condition, result, cluster.now))
    })
  }

  sometimes(name: string, predicate: ClusterPredicate): void {
    const condition = this.register('sometimes', name, predicate)
    this.monitor(() => {
      if (!condition.wasTrue && !this.isTakenOver) condition.evaluate(this.cluster, this.names, () => undefined)
    })
  }

  /** @param explain Default: the object that the condition named last, and the unready workloads. */
  eventually(name: string, predicate: ClusterPredicate, options?: WaitOptions, explain?: ExplainFailure): void {
    const wait = resolveWait(`eventually: ${name}`, options, this.options)
    this.goals.add(new Goal(this.register('eventually', name, predicate), wait, explain))
  }

  /**
   * Waits for the pending `eventually` conditions now, all at once, so that one does not extend the limit of another.
   * Their limits count from the end of the last timed fault, or the start of a later triggered one.
   *
   * @param isAlsoDone Prolongs the wait. It receives the time from which the limits count.
   */
  awaitGoals(isAlsoDone: (freshness: StatusFreshness, startMs: number) => boolean = () => true): void {
    const { cluster, goals, names } = this
    const freshness = new StatusFreshness(cluster)
    const allGoals = [...goals]
    let startedFaults = 0
    let startMs: number | undefined
    let undecided: RunEndedError | undefined
    // A goal that cannot be decided must not hide the failure of another condition.
    const isOver = (goal: Goal, fromMs: number): boolean => {
      try {
        return goal.update(cluster, names, freshness, fromMs)
      } catch (error) {
        if (!(error instanceof RunEndedError)) throw error
        if (error.outcome === 'failed') {
          if (!cluster.clock.awaitLateWork()) throw error
          startMs = undefined
          return false
        }
        undecided ??= error
        return true
      }
    }
    const isDone = (): boolean => {
      freshness.update(cluster.now)
      const faults = listScheduledFaults(cluster.system)
      const started = faults.filter(({ startedAtMs }) => startedAtMs !== undefined).length
      const isFaultUnderWay = faults.some(isTimedAndUnfinished)
      // A request may start a fault at any time, and what held before it says nothing about its effect.
      if (isFaultUnderWay || started > startedFaults) startMs = undefined
      startedFaults = started
      if (isFaultUnderWay) return false
      if (startMs === undefined) {
        startMs = cluster.now
        undecided = undefined
        for (const goal of allGoals) {
          goals.add(goal)
          goal.restart()
          cluster.clock.scheduleObservation(startMs + goal.wait.withinMs)
        }
      }
      for (const goal of goals) if (startMs !== undefined && isOver(goal, startMs)) goals.delete(goal)
      return startMs !== undefined && isAlsoDone(freshness, startMs) && goals.size === 0
    }
    this.verify()
    if (!cluster.clock.advance(isDone))
      throw new RunEndedError('inconclusive', {
        kind: 'coverage',
        property: 'closing phase',
        message: 'time stopped before the conditions were decided, because nothing runs any more',
      })
    if (undecided !== undefined) throw undecided
  }

  /**
   * Runs the closing phase: no generated fault starts at a time any more, timed faults end, each `eventually` is
   * decided, and the `always` conditions hold for at least one stability window. `finish` calls it too.
   */
  close(): void {
    const { cluster } = this
    for (const fault of this.generatedFaults)
      if (fault.status === 'pending' && fault.startsAtMs !== undefined) fault.end()
    const invariants = this.closedAtMs === cluster.now ? [] : this.conditions.filter(({ kind }) => kind === 'always')
    const hasGoals = this.goals.size > 0 || (this.options.settles ?? false)
    // With nothing to decide, the run does not wait for its faults to end.
    if (invariants.length === 0 && !hasGoals) return
    const { stableForMs } = resolveWait('', {}, this.options)
    let staleness: readonly DiagnosticInput[] = []
    let window: StabilityWindow | undefined
    this.awaitGoals((freshness, startMs) => {
      if (invariants.length === 0) return true
      if (window?.sinceMs !== startMs) window = new StabilityWindow(cluster, stableForMs)
      if (!window.hasEnded(freshness)) return false
      staleness = invariants.flatMap((condition) => {
        const problem = condition.findStaleness(freshness)
        return problem === undefined ? [] : [condition.describe(problem)]
      })
      return true
    })
    for (const warning of staleness) this.report('warning', warning)
    this.closedAtMs = cluster.now
  }

  /**
   * Runs the closing phase unless the run has ended, and stops observing the cluster.
   *
   * @throws See `runTest`.
   */
  finish(): FinishedRun {
    const { cluster, options, history } = this
    this.execute(() => {
      this.close()
      if (options.settles) this.awaitSettled()
      this.verify()
    })
    this.isFinished = true
    for (const cleanup of this.cleanups.splice(0)) cleanup()
    const nameUses = this.finishNames()
    for (const { id, problem } of this.userCode.listUses()) this.require(id, problem, 'warning')
    const error = this.ending?.error
    if (this.hasEnded && !this.isJudged(error)) throw error
    for (const { id, problem, outcome } of nameUses) this.require(id, problem, outcome)
    this.requireConditionsToBeTrue()
    this.requireSenders()
    const waits = this.names.clusters.reduce((sum, { clock }) => sum + clock.checkedWaits, 0)
    if (waits > this.earlierWaits) this.countCheck('waits')
    if (history !== undefined) this.checkConsistency(history)
    return { result: this.toResult(), cluster, error }
  }

  protected finishNames(): readonly NameUse[] {
    return this.names.finish(this.options.names ?? true)
  }

  private toResult(): RunResult {
    return {
      seed: this.cluster.system.seed,
      failures: this.diagnostics.failed,
      inconclusive: this.diagnostics.inconclusive,
      warnings: this.diagnostics.warning,
      requirements: this.requirements,
      conditions: this.conditions.length,
      checks: [...this.checks],
      faults: this.generatedFaults.filter(({ injected }) => injected > 0).map(({ fault }) => fault),
      assumptions: mergeSimulatorAssumptions(...this.names.clusters.map(({ assumptions }) => assumptions)),
    }
  }

  private register(kind: Condition['kind'], name: string, predicate: ClusterPredicate): Condition {
    if (typeof name !== 'string' || typeof predicate !== 'function')
      throw new UsageError(`${kind} takes a name and a function: ${kind}('web is ready', (c) => c.pod('web').ready)`)
    if (this.isFinished)
      throw new UsageError(`${kind}: ${name}: registered after the scenario ended. Remove timers and callbacks.`)
    const condition = new Condition(kind, name, predicate)
    this.conditions.push(condition)
    return condition
  }

  private isJudged(error: unknown): boolean {
    return !isAuthoringError(error) && (this.options.isBuiltIn !== true || isClusterError(error))
  }

  /** Evaluates the monitors now, as after a change that the cluster cannot observe. */
  verify(): void {
    for (const monitor of this.monitors) monitor()
  }

  private locate(diagnostic: DiagnosticInput): Diagnostic {
    return createDiagnostic({ atMs: this.cluster.now, seed: this.cluster.system.seed, ...diagnostic })
  }

  private requireConditionsToBeTrue(): void {
    const counts = new Map<string, number>()
    for (const condition of this.conditions) {
      const { kind, name, wasTrue } = condition
      if (kind === 'eventually') continue
      const remark = kind === 'always' ? NEVER_TRUE_REMARK : 'never true'
      const outcome = kind === 'always' ? 'inconclusive' : 'failed'
      // Conditions that share a name must each be true.
      const label = `${kind}: ${name}`
      counts.set(label, (counts.get(label) ?? 0) + 1)
      this.require(`${label} #${counts.get(label)}`, wasTrue ? undefined : condition.describe(remark), outcome)
    }
  }

  private requireSenders(): void {
    for (const { input, senderLostAtMs } of listTrafficWithoutSender(this.cluster.system)) {
      const { kind, namespace, name } = input.workload as SenderWorkload
      const object = formatObjectId(kind, { namespace, name })
      const property = `traffic to ${input.request.host}`
      const message =
        `${property}: no request was sent after ${Math.round(senderLostAtMs ?? 0)} ms, because ${object} has had no ` +
        'running pod since. Stop the traffic before its sender ends, or send it from a workload that lasts.'
      this.require(`${property} from ${object}`, { kind: 'coverage', property, object, message })
    }
  }

  /** Makes an exception of `verify` end the run, so that a `catch` in the script cannot hide it. */
  private guard<A extends unknown[]>(verify: (...args: A) => void): (...args: A) => void {
    return (...args) => {
      try {
        verify(...args)
      } catch (error) {
        this.end(error)
        throw error
      }
    }
  }

  private monitorUserCode({ system }: Cluster): void {
    const sink = this.userCode.createSink()
    if (sink !== undefined) this.cleanups.push(system.observe(this.guard(sink)))
  }

  private monitorInvariants(): void {
    const { system, profile, options } = this.cluster
    const monitor = new InvariantMonitor(system, profile, listEtcdMembers(options))
    this.cleanups.push(system.observe(monitor.sink))
    this.monitor(() => {
      const { violation } = monitor
      if (violation === undefined) return
      const message = formatInvariantViolation(violation)
      throw new RunEndedError('failed', { kind: 'invariant', property: violation.description, message })
    })
  }

  private checkConsistency(history: EtcdHistoryRecorder): void {
    this.countCheck('linearizable')
    const property = 'etcd is consistent'
    const isExternal = typeof this.cluster.options.etcd !== 'number'
    const { violations, unchecked } = isExternal
      ? { violations: [], unchecked: ['the requests to an external etcd are not recorded'] }
      : checkEtcdHistory(history)
    for (const message of violations) this.report('failed', { kind: 'invariant', property, message })
    for (const message of unchecked) this.report('inconclusive', { kind: 'coverage', property, message })
  }

  private awaitSettled(): void {
    const { cluster } = this
    const { within, stableForMs } = resolveWait('', {}, this.options)
    const findBlockers = (): readonly string[] => findConvergenceBlockers(cluster)
    const { problems, workloads, isStale } = awaitReadiness(cluster, { within, stableFor: stableForMs, findBlockers })
    this.countCheck('settles')
    const unready = workloads.find(({ ready }) => !ready)?.object
    if (problems.length > 0)
      throw new WaitTimeoutError(`the cluster did not settle within ${within}`, cluster, problems, unready, isStale)
  }
}

/** A fault that waits for a request, or lasts until it is ended, does not hold up the conditions. */
const isTimedAndUnfinished = ({ status, owner, startsAtMs, endsAtMs }: FaultState): boolean =>
  (status === 'pending' && owner === 'script' && startsAtMs !== undefined) ||
  (status === 'active' && endsAtMs !== undefined)
