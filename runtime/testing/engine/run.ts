/**
 * Runs a test once on one cluster. It is the runner behind scenarios, models, matchers, fault searches, manifest
 * experiments and replays, each of which passes a `FrontEnd` that says how it differs from the others.
 *
 *     const { result } = runTest(cluster, ({ conditions }) => {
 *       cluster.kubectl('create deployment web --image=nginx')
 *       conditions.eventually('web is available', (c) => c.deployment('web').available)
 *     })
 *     const verdict = judge([result])
 *
 * Start with `runTest`. README.md leads through the rest of the engine, and docs/concepts/verdicts.md states its rules
 * for users.
 */

import { mergeSimulatorAssumptions } from '#api/assumptions/assumption'
import type { Cluster } from '#runtime/cluster/cluster'
import { isWarningOn, type WarningId } from '#runtime/cluster/config/warnings'
import { ManifestRejectedError } from '#runtime/cluster/install/apply-objects'
import { isManifestRefusal, listRejectedObjects } from '#runtime/cluster/install/refused-manifests'
import { markAwaitedAddresses } from '#runtime/cluster/waits/awaited-addresses'
import { rejectUnmodelled } from '#runtime/cluster/waits/checked-waits'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { learnCluster } from '#runtime/inspection/redaction/cluster-redactor'
import { findTestRedactor } from '#runtime/inspection/redaction/redact'
import { describeNeverMet } from '#runtime/lint/references/objects'
import { listMachineRuns } from './coverage/machines.ts'
import { NameTracker } from './coverage/names.ts'
import { Diagnostics } from './diagnostics/diagnostics.ts'
import { countFaultsOnUserCode } from './diagnostics/fault-targets.ts'
import { RunEndedError } from './errors.ts'
import { classifyError } from './evaluation/classify-error.ts'
import { GeneratedFaults } from './faults/generated-faults.ts'
import { type FrontEnd, USER_TEST } from './front-end.ts'
import { describeLateFailure } from './look-ahead/late-failures.ts'
import { LookAheadPhase } from './look-ahead/phase.ts'
import { RunConditions } from './run-conditions.ts'
import type { Monitor } from './run-context.ts'
import { parseRunOptions, type RunOptions } from './run-options.ts'
import { AssertionCounter } from './script/assertions.ts'
import { ScriptReads } from './script/script-reads.ts'
import { createRunResult, type RunResult, type Warning, type WarningInput } from './verdict.ts'
import { awaitSettled } from './waiting/settle-period.ts'

/** A run that has ended. Only `result` is JSON data. */
export interface FinishedRun {
  /** The failures and other observations of the run, from which its verdict is made. */
  readonly result: RunResult
  /** The cluster as the run left it. Its `recording` replays the run. */
  readonly cluster: Cluster
  /** The exception that ended the run, if any. */
  readonly error: unknown
}

/**
 * Runs a test script, lets the cluster settle, and advances time to the pending timers. Stops at the first failure.
 * Pass the results of a test's runs to `judge`, which gives the verdict.
 *
 * @throws {UsageError} When the test is invalid. Other mistakes, such as a ReferenceError, are thrown as they are.
 * @internal
 */
export function runTest(
  cluster: Cluster,
  script: (run: TestRun) => void,
  options: RunOptions = {},
  frontEnd: FrontEnd = USER_TEST,
): FinishedRun {
  const inScope = frontEnd.createScope(cluster)
  return inScope(() => {
    // From here on, the front end's monitors observe the cluster.
    const run = new TestRun(cluster, options, frontEnd)
    run.execute(() => script(run))
    run.execute(() => {
      run.settle()
      run.lookAhead()
    })
    return run.finish()
  })
}

/** One run of a test. Prefer `runTest`, unless the test script is asynchronous or is executed step by step. */
export class TestRun {
  readonly cluster: Cluster
  readonly options: RunOptions
  readonly conditions: RunConditions
  readonly diagnostics: Diagnostics
  /** @internal */
  readonly assertions = new AssertionCounter()
  /** @internal */
  readonly names: NameTracker
  /** @internal */
  readonly generatedFaults: GeneratedFaults
  /** @internal */
  readonly lookAheadPhase: LookAheadPhase
  /** @internal */
  scriptReads: ScriptReads | undefined
  private readonly frontEnd: FrontEnd
  private readonly monitors: readonly Monitor[]
  private readonly verifiers = new Set<() => void>()
  private readonly cleanups: (() => void)[] = []
  /** Holds the exception that has ended the run. A script can throw any value, even undefined. */
  private ending: { readonly error: unknown } | undefined

  /** @internal */
  constructor(cluster: Cluster, options: RunOptions, frontEnd: FrontEnd) {
    parseRunOptions(options)
    // The cluster may have been prepared before the test began, so its Secrets are not known to the redactor yet.
    const redactor = findTestRedactor()
    if (redactor !== undefined) learnCluster(redactor, cluster)
    this.cluster = cluster
    this.options = options
    this.frontEnd = frontEnd
    this.diagnostics = new Diagnostics(cluster)
    this.names = new NameTracker(cluster)
    runsByTracker.set(this.names, this)
    this.generatedFaults = new GeneratedFaults(cluster)
    this.lookAheadPhase = new LookAheadPhase(this)
    this.cleanups.push(cluster.system.lineage.adoptHandles(), () => this.generatedFaults.detach())
    // A RunEndedError is ignored here, because it may belong to a nested run, such as the run of a matcher.
    this.cleanups.push(cluster.clock.onError((error) => error instanceof RunEndedError || this.end(error)))
    this.conditions = new RunConditions(this, frontEnd.anchorsFaultsToScript)
    this.monitors = frontEnd.monitors.flatMap((start) => start(this) ?? [])
  }

  /** Whether an exception has ended the run early. It stays false in a run that completes normally. */
  get hasEnded(): boolean {
    return this.ending !== undefined
  }

  /** @internal */
  get isLookingAhead(): boolean {
    return this.lookAheadPhase.startMs !== undefined
  }

  /** Runs a part of the script, unless the run has ended. An exception ends the run. */
  execute(step: () => void): void {
    if (this.hasEnded) return
    try {
      step()
    } catch (error) {
      // The script goes on after an inconclusive `eventually`, and may fail for that reason, which is reported instead.
      this.end(this.frontEnd.isTestOutcome(error) ? (this.conditions.undecided ?? error) : error)
    }
  }

  /**
   * Runs the settle period, in which the effects of the script's last action show. With the option `settles`, it also
   * requires the whole cluster to become ready.
   *
   * @internal
   */
  settle(): void {
    this.conditions.settle()
    if (this.options.settles) {
      this.diagnostics.countCheck('settles')
      awaitSettled(this.cluster, this.options)
    }
    this.verify()
    this.frontEnd.afterSettling?.(this)
  }

  /**
   * Advances time to the pending timers if the run needs that, and then warns of each `eventually` that has not lasted.
   *
   * @param minMs How far to go even without an `always`, unless the option `lookAhead` is shorter.
   * @internal
   */
  lookAhead(minMs = 0): void {
    this.lookAheadPhase.complete(minMs, this.frontEnd.beforeLookAhead)
    this.conditions.reportRegressions()
  }

  /**
   * Stops observing the cluster, lets the monitors and conditions report their findings, and returns the result.
   *
   * @throws The exception that has ended the run, if it is a mistake in the test and not an outcome.
   */
  finish(): FinishedRun {
    // A feature can first be used during an `eventually`, the settle period or the look-ahead.
    this.execute(() => rejectUnmodelled(this.cluster))
    this.frontEnd.beforeFinish?.(this)
    for (const cleanup of this.cleanups.splice(0)) cleanup()
    this.names.stop()
    const error = this.ending?.error
    if (this.hasEnded && !this.frontEnd.isTestOutcome(error)) throw error
    for (const monitor of this.monitors) monitor.finish()
    this.conditions.finish()
    if (!this.hasEnded) {
      this.scriptReads?.lists.finish()
      this.scriptReads?.statuses.finish()
    }
    return { result: this.collectResult(), cluster: this.cluster, error }
  }

  /**
   * Ends the run, and reports `error` unless it is a mistake in the test, which `finish` throws.
   * Only the first call has an effect.
   */
  end(error: unknown): void {
    if (this.hasEnded) return
    this.ending = { error }
    if (this.frontEnd.isTestOutcome(error)) this.reportEnding(error)
  }

  /**
   * Like `end`, but withdraws an earlier failure, because `error` shows that the run's observations cannot be trusted.
   * For example, a condition may have timed out only because the connection to a real cluster was lost.
   *
   * @internal
   */
  replaceEnding(error: unknown): void {
    if (this.ending?.error === error) return
    this.diagnostics.discardFailures()
    this.ending = undefined
    this.end(error)
  }

  /**
   * Abandons the test script and its conditions, and runs `replacement`, whose outcome is the result of the run. After
   * a concurrent write, for example, a systematic search only lets the controllers finish, and compares final states.
   *
   * @throws Always, to unwind the script's call stack. If `replacement` has not ended the run, the error is not reported.
   */
  replaceScript(replacement: () => void): never {
    this.conditions.abandon()
    this.generatedFaults.stop()
    this.execute(replacement)
    const diagnostic = {
      kind: 'coverage',
      property: 'script',
      message: 'the search stopped the test function early',
    } as const
    // Unlike `end`, this assignment reports nothing, so the run does not become inconclusive.
    this.ending ??= { error: new RunEndedError('inconclusive', diagnostic) }
    throw this.ending.error
  }

  /** Calls `cleanup` when the run has ended, before its result is collected. */
  onFinish(cleanup: () => void): void {
    this.cleanups.push(cleanup)
  }

  /**
   * Calls `verify` now and whenever the cluster's observers run. If `verify` throws, the run ends.
   *
   * @param isDue Selects the other steps after which `verify` is called, such as those of an actor that it reads.
   * @returns A function that stops these calls.
   */
  verifyContinuously(verify: () => void, isDue?: () => boolean): () => void {
    const guarded = this.guard(verify)
    const verifyIfDue = (): void => {
      if (isDue?.()) guarded()
    }
    const stopObserving = this.cluster.clock.addObserver(guarded, isDue && verifyIfDue)
    this.verifiers.add(guarded)
    this.cleanups.push(stopObserving)
    guarded()
    return () => {
      stopObserving()
      this.verifiers.delete(guarded)
    }
  }

  /** Runs the checks of `verifyContinuously` now, since a change to a variable of the script triggers no observer. */
  verify(): void {
    for (const verify of this.verifiers) verify()
  }

  /** Wraps `verify` so that its exceptions end the run, even if the test script catches them. */
  guard<A extends unknown[]>(verify: (...args: A) => void): (...args: A) => void {
    return (...args) => {
      try {
        verify(...args)
      } catch (error) {
        this.end(error)
        throw error
      }
    }
  }

  /**
   * Starts to log what the script reads, so that a failed assertion can show those values. Returns the run's one log.
   *
   * @internal
   */
  logScriptReads(): ScriptReads {
    this.scriptReads ??= new ScriptReads(this)
    return this.scriptReads
  }

  /** @internal */
  warn(warning: WarningInput | Warning): void {
    this.diagnostics.warn(warning)
  }

  /**
   * Whether the option `warnings` leaves a warning on. If not, callers skip the work of finding it.
   *
   * @internal
   */
  isWarningOn(id: WarningId): boolean {
    return isWarningOn(this.options.warnings, id)
  }

  private collectResult(): RunResult {
    const { cluster, options, conditions, diagnostics, names, generatedFaults } = this
    const hits = countFaultsOnUserCode(cluster)
    const machines = listMachineRuns(names.clusters)
    const unfiredFaults = generatedFaults.listUnfiredPositions()
    const result = createRunResult({
      ...diagnostics.toResult(),
      seed: cluster.system.seed,
      ...(options.warnings && { warningLevels: options.warnings }),
      conditions: conditions.count,
      faults: generatedFaults.listFaultsForReplay(),
      ...(unfiredFaults.length > 0 && { unfiredFaults }),
      ...(hits !== undefined && { hits }),
      ...(machines.length > 0 && { machines }),
      hasTestedFault: generatedFaults.hasTestedCondition,
      assumptions: mergeSimulatorAssumptions(
        ...names.clusters.map(({ system, assumptions }) => markAwaitedAddresses(system, assumptions)),
        diagnostics.lookAhead?.assumptions ?? [],
      ),
    })
    const error = this.ending?.error
    if (result.failures.length !== 1 || !isManifestRefusal(error)) return result
    // How the other objects would have behaved cannot explain the failure, and would bury its cause.
    const rejected = listRejectedObjects(error)
    return { ...result, assumptions: result.assumptions.filter(({ object }) => rejected.includes(object)) }
  }

  /**
   * Describes what unready workloads need and has never existed, for the first lines of a failure.
   *
   * @param rejected The objects that are in the manifests, but that the API server has rejected.
   * @internal
   */
  describeMissingObjects(rejected: readonly string[] = []): string[] {
    const { cluster, names } = this
    // The mirror of a real cluster has only the resources that the test has read.
    if (cluster.real !== undefined) return []
    const unready = listWorkloads(cluster).flatMap(({ object, problem }) => (problem === undefined ? [] : object))
    if (unready.length === 0) return []
    const { lines, targets } = describeNeverMet(cluster.system, names.readHistory(), unready, rejected)
    for (const target of targets) this.diagnostics.reportedAsMissing.add(target)
    return lines
  }

  /** Records an exception as a failure or an inconclusive result, with hints such as what the script has last read. */
  private reportEnding(error: unknown): void {
    const { cluster, frontEnd } = this
    const { outcome, diagnostic } = classifyError(error, cluster)
    const { kind } = diagnostic
    const details: string[] = []
    const { startMs } = this.lookAheadPhase
    if (startMs !== undefined) details.push(...describeLateFailure(cluster, startMs, kind, frontEnd.lateFailureRemedy))
    // An exception from a controller or a subscriber has nothing to do with what the script has read.
    const isFromScript = kind === 'assertion' && !cluster.clock.isStepping
    const lastReads = isFromScript ? this.scriptReads?.stopAndDescribe() : undefined
    details.push(...(lastReads?.details ?? []), ...(diagnostic.details ?? []))
    if (isFromScript || kind === 'command') details.push(...this.generatedFaults.suggestWaitingForRecovery())
    const isTestFailure = outcome === 'failed' && kind !== 'internal'
    if (isTestFailure) details.unshift(...this.describeMissingObjects(listRejectedObjects(error)))
    const hasKnownCause = error instanceof ManifestRejectedError
    if (isTestFailure && !hasKnownCause)
      details.push(...frontEnd.suggestCauses(cluster, { ...diagnostic, ...lastReads }))
    this.diagnostics.report(outcome, { ...diagnostic, ...lastReads, details })
  }
}

const runsByTracker = new WeakMap<object, TestRun>()

/**
 * Returns the run that is testing a cluster or its original, so that a matcher inside a scenario can pass its warnings
 * to that run. The listener of the cluster's queries is the run's `NameTracker`, which serves as the key.
 */
export function findEnclosingRun(cluster: Cluster): TestRun | undefined {
  const { listener } = cluster.queries
  return listener && runsByTracker.get(listener)
}
