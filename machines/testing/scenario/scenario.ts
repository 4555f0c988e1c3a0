/**
 * A scenario is a test of a cluster: operations, plus conditions that must hold always or eventually. It can be run
 * once (`runScenario`, `orrery run`) or with many seeds and random faults (`orrery check`).
 */

import { type Cluster, WaitTimeoutError } from '#cluster/cluster'
import { assertSynchronousResult } from '#cluster/condition'
import { createCluster } from '#cluster/create'
import { type Kubectl, KubectlError, type KubectlResult } from '#cluster/kubectl'
import type { ClusterOptions } from '#cluster/options/options'
import { UnmodelledFeatureError } from '#cluster/queries/assumptions'
import { awaitReadiness, diagnoseWorkloads } from '#cluster/queries/readiness'
import type { Manifests, UntypedManifest } from '#cluster/queries/resource-types'
import { InvalidManifestError } from '#cluster/read-manifests'
import type { Duration } from '#cluster/time'
import { listEtcdMembers } from '#cluster/topology/topology'
import { UsageError } from '#cluster/usage-error'
import { EtcdHistoryRecorder } from '#control-plane/etcd/history/recorder'
import type { FaultInjector } from '#faults/injector'
import { builtInMachines } from '#machines/catalogue'
import { MachineCrashedError } from '#runtime/actor-system'
import type { Recording } from '#runtime/record'
import { UnsupportedActorError } from '#runtime/xstate/validate'
import { findConsistencyViolations } from '../etcd/consistency.ts'
import { formatInvariantViolation, InvariantMonitor } from '../invariants/invariants.ts'
import { findConvergenceBlockers } from '../invariants/settled.ts'
import { type ClusterPredicate, InvariantViolationError, ScenarioChecks } from './checks.ts'
import type { FaultProfile } from './fault-injection.ts'

/** The API passed to a scenario's body. Durations are in virtual time: milliseconds or a Go duration. */
export interface ScenarioContext
  extends Pick<Cluster, 'traffic' | 'request' | 'exec' | 'logs' | 'events' | 'fork' | 'rewind' | 'waitForReady'> {
  readonly cluster: Cluster
  readonly kubectl: Kubectl
  readonly faults: FaultInjector
  /** Runs `kubectl apply`, retrying for up to ten minutes while the API is unavailable. */
  apply<V extends string = never>(manifests: Manifests | UntypedManifest<V>): void
  /** Sets a workload's resource usage like `Cluster.load`, retrying while the API is unavailable. */
  load(object: string, load?: Readonly<Record<string, string>>): void
  /** Runs a kubectl command, retrying every five seconds for up to ten minutes while the API is unavailable. */
  withRetry<T>(command: () => T): T
  /** Advances virtual time by `duration`. */
  run(duration: Duration): void
  /**
   * Advances virtual time until `condition` is true. The scenario fails if that takes longer than `within` (default
   * `'5m'`).
   */
  runUntil(condition: ClusterPredicate, options?: { within?: Duration }): void
  /**
   * Requires `condition` to hold from now on. It is evaluated when registered, after every API write, about every 50 ms
   * and at the end, provided that an etcd member can be read. It may return undefined until it first returns true, but
   * not afterwards; never returning a boolean is an error.
   */
  always(name: string, condition: ClusterPredicate): void
  /** Requires `condition` to become true at most `within` (default `'10m'`) after the scenario's body returns. */
  eventually(name: string, condition: ClusterPredicate, options?: { within: Duration }): void
  /**
   * Expects `condition` to be true at least once across all runs, which shows that the scenario reaches the case it
   * tests.
   */
  sometimes(name: string, condition: ClusterPredicate): void
}
/** The body of a scenario. The union rejects async functions, which plain `void` would accept. */
export type ScenarioBody = (context: ScenarioContext) => void | KubectlResult

/** A named cluster test, created by `scenario`. */
export interface Scenario {
  readonly name: string
  readonly options: Partial<ClusterOptions>
  readonly body: ScenarioBody
  /** Default fault settings for `orrery check`. Command-line flags override them. */
  readonly faultProfile?: Partial<FaultProfile>
}

/**
 * Defines a scenario. Pass it to `runScenario`, or export it from a file for the CLI.
 *
 * @param options The options of the cluster that is created for each run.
 * @example
 * export default scenario('web survives a node loss', { nodes: 3 }, ({ apply, faults, eventually }) => {
 *   apply(manifests)
 *   faults.powerOff('node-1')
 *   eventually('web is available', (c) => c.deployment('web').available)
 * })
 */
export const scenario = (
  name: string,
  options: Partial<ClusterOptions>,
  body: ScenarioBody,
  { faultProfile }: Pick<Scenario, 'faultProfile'> = {},
): Scenario => ({ name, options, body, ...(faultProfile === undefined ? {} : { faultProfile }) })

export interface RunScenarioOptions {
  /** Overrides the seed in the scenario's cluster options. */
  readonly seed?: number
  /** Called with the cluster before the scenario's body runs, to add observers or inject faults. */
  readonly before?: (cluster: Cluster) => void
  /** Called after the last `eventually` is met, with `always` conditions still in force. It fails the run by throwing. */
  readonly after?: (cluster: Cluster) => void
  /** A freshly booted cluster with the scenario's options and seed, such as a fork, to use instead of booting one. */
  readonly cluster?: Cluster
  /** Also checks that every etcd key is linearizable and every watch is complete and ordered. Default false. */
  readonly linearizable?: boolean
  /** Checks the components' invariants after each step. Default true. */
  readonly invariants?: boolean
  /** Requires the cluster to converge to its desired state within 20 minutes at the end. Default false. */
  readonly settles?: boolean
  /** The stability window of `settles`. Default: as for `Cluster.waitForReady`. */
  readonly stableForMs?: number | undefined
  /** How long to keep running, with `always` conditions in force, after the last `eventually` is met. */
  readonly runAfterMs?: number | undefined
  /** Reruns only some steps of an earlier run, to shrink a failure. */
  readonly stepPlan?: ScenarioStepPlan
}
/** Which steps of a scenario to run, and when. A step is one command, fault or wait in the scenario's body. */
export interface ScenarioStepPlan {
  /** The indexes of the steps to skip. */
  readonly skipped: ReadonlySet<number>
  /** The earliest virtual start time of each step. Steps beyond the end of this list are skipped. */
  readonly startTimes: readonly number[]
}
/**
 * The kind of a failure: a component's invariant or a user's machine (`invariant`), an `always` condition, a wait or a
 * kubectl command (`expectation`), an error thrown by the scenario (`assertion`), or a bug in the simulator
 * (`internal`).
 */
type ScenarioFailureKind = 'invariant' | 'always' | 'expectation' | 'assertion' | 'internal'
/** The result of one scenario run. */
export interface ScenarioResult {
  readonly seed: number
  /** One message per failure; empty when the scenario passed. */
  readonly failures: readonly string[]
  /** The kind of the first failure. */
  readonly failureKind: ScenarioFailureKind | undefined
  /** The error that ended the run, if any. */
  readonly error: unknown
  /** After a failure: unready workloads, their pods and their latest Warning Events, one per line. */
  readonly diagnosis: readonly string[]
  /** How many `always`, `eventually` and `sometimes` conditions were registered. */
  readonly conditions: number
  /** How often a body that ran to its end called `runUntil` or `waitForReady`, which fail on a timeout. */
  readonly waits: number
  /** Whether each `sometimes` condition was ever true, by name. */
  readonly seen: Readonly<Record<string, boolean>>
  readonly cluster: Cluster
  /** The start time of each scenario step, in virtual milliseconds. */
  readonly stepStartTimes: readonly number[]
  /** The indexes of the steps that only advance time. */
  readonly waitSteps: ReadonlySet<number>
  readonly recording: Recording<Partial<ClusterOptions>>
}

/**
 * Runs a scenario once, up to its first failure. A thrown assertion is a failure.
 *
 * @throws {UsageError} When the body or a condition is async, or a condition never returns a boolean. Other mistakes
 * in the scenario, such as a ReferenceError or invalid manifests, are rethrown.
 */
export function runScenario({ options, body }: Scenario, runOptions: RunScenarioOptions = {}): ScenarioResult {
  const { seed, before, linearizable = false, invariants = true, settles = false, stepPlan } = runOptions
  const clusterOptions = { ...options, ...(seed === undefined ? {} : { seed }) }
  const cluster = runOptions.cluster ?? createCluster(clusterOptions)
  const history = new EtcdHistoryRecorder()
  if (linearizable) cluster.system.observe(history.sink)
  const checks = new ScenarioChecks(cluster)
  if (invariants) monitorInvariants(cluster, checks)
  before?.(cluster)
  const steps = new StepRunner(cluster, stepPlan)
  let verdict: Verdict = { failures: [], failureKind: undefined, error: undefined, diagnosis: [] }
  const earlierWaits = cluster.clock.checkedWaits
  let waits = 0
  try {
    const result: unknown = body(createScenarioContext(cluster, steps, checks))
    assertSynchronousResult(result, 'a scenario')
    if (result === false)
      throw new UsageError('the scenario returned false, which is not a check. Use always, eventually or an assertion.')
    waits = cluster.clock.checkedWaits - earlierWaits
    checks.awaitGoals()
    runOptions.after?.(cluster)
    if (settles) awaitSettled(cluster, runOptions.stableForMs)
    if (runOptions.runAfterMs !== undefined) cluster.run(runOptions.runAfterMs)
    checks.finish()
  } catch (error) {
    if (isAuthoringError(error)) throw error
    verdict = toVerdict(error, cluster)
  } finally {
    checks.close()
  }
  const failures = linearizable ? [...verdict.failures, ...findConsistencyViolations(history)] : verdict.failures
  return {
    ...verdict,
    seed: cluster.system.seed,
    failures,
    failureKind: verdict.failureKind ?? (failures.length > 0 ? 'invariant' : undefined),
    conditions: checks.count,
    waits,
    seen: Object.fromEntries(checks.seen),
    cluster,
    stepStartTimes: steps.startTimes,
    waitSteps: steps.waitSteps,
    recording: { ...cluster.recording, setting: clusterOptions },
  }
}

/** Fails the scenario when a component violates one of its invariants. */
function monitorInvariants(cluster: Cluster, checks: ScenarioChecks): void {
  const { system, profile, options } = cluster
  const monitor = new InvariantMonitor(system, profile, listEtcdMembers(options))
  system.observe(monitor.sink)
  checks.monitor(() => {
    if (monitor.violation !== undefined) throw new ComponentInvariantError(formatInvariantViolation(monitor.violation))
  })
}

/** The limit is generous because components may be in long backoffs after faults. */
const SETTLE_TIMEOUT = '20m'

function awaitSettled(cluster: Cluster, stableFor: number | undefined): void {
  const { problems } = awaitReadiness(cluster, {
    within: SETTLE_TIMEOUT,
    stableFor,
    findBlockers: () => findConvergenceBlockers(cluster),
  })
  if (problems.length > 0)
    throw new WaitTimeoutError(`the cluster did not settle within ${SETTLE_TIMEOUT}`, cluster, problems)
}

/** Runs and records a scenario's steps, following the step plan if there is one. Nested calls count as one step. */
class StepRunner {
  readonly startTimes: number[] = []
  readonly waitSteps = new Set<number>()
  private isInStep = false
  private readonly cluster: Cluster
  private readonly stepPlan: ScenarioStepPlan | undefined

  constructor(cluster: Cluster, stepPlan: ScenarioStepPlan | undefined) {
    this.cluster = cluster
    this.stepPlan = stepPlan
  }

  /** Runs a step and returns its result, or undefined if the plan skips it. */
  run<T>(step: () => T): T {
    if (this.isInStep) return step()
    const { cluster, stepPlan, startTimes } = this
    const startAt =
      stepPlan === undefined || stepPlan.skipped.has(startTimes.length)
        ? undefined
        : stepPlan.startTimes[startTimes.length]
    if (startAt !== undefined) cluster.run(Math.max(0, startAt - cluster.now))
    startTimes.push(cluster.now)
    if (stepPlan !== undefined && startAt === undefined) return undefined as T
    this.isInStep = true
    try {
      return step()
    } finally {
      this.isInStep = false
    }
  }

  /** Runs a step that only advances time. */
  wait(step: () => void): void {
    if (!this.isInStep) this.waitSteps.add(this.startTimes.length)
    this.run(step)
  }

  /** Returns a proxy of `api` on which each method call is a step. */
  wrapMethods<T extends object>(api: T): T {
    return new Proxy(api, {
      get: (target, name) => {
        const value: unknown = Reflect.get(target, name)
        if (typeof value !== 'function') return value
        return (...args: unknown[]) => this.run((): unknown => value.apply(target, args))
      },
    })
  }
}

type Verdict = Pick<ScenarioResult, 'failures' | 'failureKind' | 'error' | 'diagnosis'>

/** Ends a scenario when a component violates one of its invariants. */
class ComponentInvariantError extends Error {}

/** Whether the scenario itself is wrong, whatever the cluster does. */
function isAuthoringError(error: unknown): boolean {
  // Reading a field of a missing object depends on the cluster's state, so it deserves a seed and a replay.
  if (error instanceof TypeError) return !/undefined|null/.test(error.message)
  if (error instanceof Error && 'syscall' in error) return true
  return [
    UsageError,
    UnsupportedActorError,
    UnmodelledFeatureError,
    InvalidManifestError,
    ReferenceError,
    SyntaxError,
  ].some((type) => error instanceof type)
}

function toVerdict(error: unknown, cluster: Cluster): Verdict {
  if (error instanceof WaitTimeoutError)
    return { failures: [error.summary], failureKind: 'expectation', error, diagnosis: error.details }
  const message = (error instanceof Error && error.message) || String(error)
  return {
    failures: [message],
    failureKind: classifyFailure(error, cluster.options),
    error,
    diagnosis: diagnoseWorkloads(cluster),
  }
}

function classifyFailure(
  error: unknown,
  { machines, permitPlugins, controllers }: ClusterOptions,
): ScenarioFailureKind {
  if (error instanceof InvariantViolationError) return 'always'
  if (error instanceof ComponentInvariantError) return 'invariant'
  if (error instanceof KubectlError) return 'expectation'
  if (!(error instanceof MachineCrashedError)) return 'assertion'
  const userMachines = [...machines, ...permitPlugins, ...controllers.flatMap((controller) => controller.machines)]
  const hasCrashed = ({ id }: { id: string }) => id === error.machine
  return userMachines.some(hasCrashed) || !builtInMachines.some(hasCrashed) ? 'invariant' : 'internal'
}

const createScenarioContext = (cluster: Cluster, steps: StepRunner, checks: ScenarioChecks): ScenarioContext => ({
  cluster,
  kubectl: steps.wrapMethods(cluster.kubectl),
  faults: steps.wrapMethods(cluster.faults),
  apply: (manifests) => steps.run(() => retryWhileUnavailable(cluster, () => cluster.apply(manifests))),
  load: (object, load) => steps.run(() => retryWhileUnavailable(cluster, () => cluster.load(object, load))),
  exec: (...args) => steps.run(() => retryWhileUnavailable(cluster, () => cluster.exec(...args))),
  logs: (...args) => steps.run(() => retryWhileUnavailable(cluster, () => cluster.logs(...args))),
  events: (...args) => cluster.events(...args),
  traffic: (...args) => cluster.traffic(...args),
  request: (...args) => cluster.request(...args),
  fork: () => cluster.fork(),
  rewind: (time) => cluster.rewind(time),
  waitForReady: (options) => steps.wait(() => cluster.waitForReady(options)),
  withRetry: (command) => steps.run(() => retryWhileUnavailable(cluster, command)),
  run: (duration) => steps.wait(() => cluster.run(duration)),
  runUntil: (condition, options) => steps.wait(() => cluster.runUntil(condition, options)),
  always: (name, condition) => checks.always(name, condition),
  eventually: (name, condition, options = { within: '10m' }) => {
    if (typeof options !== 'object' || Object.keys(options).some((key) => key !== 'within'))
      throw new UsageError(`eventually: ${name}: write the limit as { within: '2m' }`)
    checks.eventually(name, condition, options.within)
  },
  sometimes: (name, condition) => checks.sometimes(name, condition),
})

const [RETRY_INTERVAL_MS, RETRY_TIMEOUT_MS] = [5_000, 600_000]
/** Matches kubectl errors that indicate an unavailable API rather than an invalid request. */
const TRANSIENT_ERROR_PATTERN =
  /connect|unavailable|timed? ?out|deadline|no leader|leader changed|too many requests|EOF|reset by peer/i

function retryWhileUnavailable<T>(cluster: Cluster, command: () => T): T {
  for (const until = cluster.now + RETRY_TIMEOUT_MS; ; cluster.run(RETRY_INTERVAL_MS)) {
    try {
      const result = command()
      assertSynchronousResult(result, 'the command of withRetry')
      return result
    } catch (error) {
      if (!(error instanceof KubectlError) || !TRANSIENT_ERROR_PATTERN.test(error.message) || cluster.now >= until)
        throw error
    }
  }
}
