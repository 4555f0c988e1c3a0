/**
 * A scenario is a test of a cluster: a script, plus conditions that must hold always or eventually. It can be run once
 * (`runScenario`, `orrery run`) or with many seeds and faults (`checkScenario`, `exploreFaults`, `orrery test`).
 */

import * as v from 'valibot'
import { isAssertionError } from '#actor-model/base/assertion'
import { checkArguments } from '#actor-model/options/arguments'
import {
  booleanSchema,
  callbackSchema,
  closedObject,
  expecting,
  openObject,
  optionsObjectSchema,
  stringSchema,
} from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import type { Cluster } from '#runtime/cluster/cluster'
import type { KubectlResult } from '#runtime/cluster/commands/kubectl-result'
import { mergeWarningLevels, withConfiguredWarnings } from '#runtime/cluster/config/warnings'
import { bootCluster, clusterSchema } from '#runtime/cluster/create'
import { setUpCluster } from '#runtime/cluster/install/set-up'
import { listTrafficWithOperations } from '#runtime/cluster/traffic/traffic'
import { DEFAULT_WITHIN } from '#runtime/cluster/waits/waiting'
import { assertSynchronousResult, PLAIN_TEST_ADVICE } from '#runtime/cluster-state/condition'
import { type ClusterOptions, omitSetupOptions } from '#runtime/cluster-state/options/options'
import { type Fault, getAnyTrigger } from '#runtime/faults/kinds'
import type { FaultProfile } from '#runtime/faults/random'
import { explainVerdict } from '../engine/diagnostics/explain.ts'
import type { AlwaysHandle } from '../engine/evaluation/condition.ts'
import type { FaultGenerator } from '../engine/faults/generated-faults.ts'
import { type FinishedRun, runTest, type TestRun } from '../engine/run.ts'
import { type RunOptions, runOptionsSchema } from '../engine/run-options.ts'
import { judge, type Verdict } from '../engine/verdict.ts'
import { warnOfEarlyAssertion, watchForEarlyCondition } from '../engine/warnings/early-assertion.ts'
import { lookForLateCrash } from '../engine/warnings/late-crashes.ts'
import { createScenarioContext, type ScenarioContext } from './context.ts'
import { SCENARIO } from './front-end.ts'

/** The test function of a scenario. It must be synchronous, and TypeScript rejects an async function here. */
export type ScenarioBody = (context: ScenarioContext) => void | KubectlResult | AlwaysHandle

/** A named cluster test, created by `scenario`. */
export interface Scenario {
  readonly name: string
  /** The options of the cluster that is created for each run. */
  readonly options: ClusterOptions
  /** The test function. */
  readonly body: ScenarioBody
  /**
   * Defaults for random faults: their kinds, how often they start, and until when. Command-line flags and test options
   * override these defaults.
   */
  readonly faultProfile?: Partial<FaultProfile>
  /**
   * How long to keep simulating after the test function returns, to catch late failures. Command-line flags and test
   * options override this value.
   */
  readonly lookAhead?: RunOptions['lookAhead']
  /**
   * Which warnings fail the test or are turned off, by their IDs. For each ID, a test's own option `warnings` takes
   * precedence over this setting, and this setting over the config file.
   */
  readonly warnings?: RunOptions['warnings']
  /**
   * Runs after the option `manifests` has been applied, and before the test function and any random fault. The CLI uses
   * it to apply the manifests given on the command line.
   */
  readonly setup?: (cluster: Cluster) => void
  /** Wraps each run. The CLI and the test runners use it to intercept Node.js calls such as `process.exit`. */
  readonly guard?: (run: TestRun, script: () => void) => void
}

/**
 * Defines a scenario: a test function, together with the options of the cluster that it runs on. This call runs
 * nothing. Pass the result to `runScenario` or `scenarioTest`, or export it from a file for `orrery test`.
 *
 * @param options The options of the cluster that is created for each run.
 * @param defaults Settings for random faults, for warnings, and for how long to keep simulating after the test function
 *   returns (`lookAhead`). Command-line flags and test options override them.
 * @example
 * export default scenario('web survives a node loss', { manifests: 'k8s/' }, ({ waitForReady, faults, eventually }) => {
 *   waitForReady()
 *   faults.powerOff('node-1')
 *   eventually('web is available', (c) => c.deployment('web').available)
 * })
 */
export function scenario(
  name: string,
  options: ClusterOptions,
  body: ScenarioBody,
  defaults: Pick<Scenario, 'faultProfile' | 'lookAhead' | 'warnings'> = {},
): Scenario {
  if (typeof options === 'function' || typeof body !== 'function')
    throw new UsageError("scenario takes a name, cluster options and a function: scenario('…', {}, ({ run }) => …)")
  rejectClusterAsOptions('scenario', options)
  checkArguments('scenario(name, options, body, defaults)', arguments, [
    stringSchema,
    openObject(),
    callbackSchema,
    defaultsSchema,
  ])
  return withConfiguredWarnings({ ...defaults, name, options, body }, options)
}

/**
 * A cluster is recognized by a method, because a test file may have loaded another copy of the class.
 *
 * @throws {UsageError} When a cluster stands where options belong.
 */
export function rejectClusterAsOptions(call: 'scenario' | 'scenarioTest', options: unknown): void {
  if (typeof Object(options).fork !== 'function') return
  throw new UsageError(
    `${call} got a cluster in place of options. Each run creates its own cluster, so write ${call}('…', { nodes: 3, manifests: 'k8s/' }, body), and do any further setup at the start of body. To test a cluster that you have created, call its methods in an ordinary test.`,
  )
}

/** The values are checked when the scenario runs. */
const defaultsSchema = v.optional(
  closedObject(
    { faultProfile: optionsObjectSchema, lookAhead: v.optional(v.unknown()), warnings: v.optional(v.unknown()) },
    {
      faults: "write faultProfile: { kinds: ['crash'] }, or give faults to scenarioTest or checkScenario",
      seeds: 'give seeds to scenarioTest or checkScenario',
    },
  ),
)

/** For the public functions that take a scenario. */
export const scenarioSchema = v.custom(
  (value) => typeof Object(value).body === 'function',
  expecting("the result of scenario('…', {}, body)"),
)

/** The options of `runScenario`. */
export interface RunScenarioOptions extends RunOptions {
  /** Overrides the seed in the scenario's cluster options. */
  readonly seed?: number | undefined
  /**
   * An existing cluster to run on, such as a `fork()` of a cluster that was booted with the scenario's options and
   * seed.
   */
  readonly cluster?: Cluster | undefined
  /**
   * Additional faults to inject, such as the faults from a failure report. You can also give a function that returns
   * scheduled faults. It is called before the test function and before each action of the test, and its result replaces
   * the faults that have not started yet.
   */
  readonly faults?: readonly Fault[] | FaultGenerator | undefined
  /** Called before the scenario's `setup` and its test function, for example to subscribe to the cluster. */
  readonly before?: ((run: TestRun) => void) | undefined
  /**
   * Called after the setup, just before the script.
   *
   * @internal
   */
  readonly beforeScript?: ((run: TestRun) => void) | undefined
  /**
   * Whether to find out in forks if the last check came too early, and if a container crashes later.
   * Default: only without `faults`.
   *
   * @internal
   */
  readonly checksInForks?: boolean | undefined
  /**
   * Called after the test function has returned and the simulator has finished waiting for its checks. The `always`
   * conditions are still active, and the function may add more conditions.
   */
  readonly after?: ((run: TestRun) => void) | undefined
}

const runScenarioSchema = v.optional(
  closedObject(
    {
      ...runOptionsSchema.entries,
      invariants: v.optional(booleanSchema),
      seed: v.optional(v.unknown()),
      cluster: v.optional(clusterSchema),
      faults: v.optional(v.union([v.array(v.unknown()), callbackSchema], expecting('a list of faults, or a function'))),
      before: v.optional(callbackSchema),
      beforeScript: v.optional(callbackSchema),
      checksInForks: v.optional(booleanSchema),
      after: v.optional(callbackSchema),
    } satisfies Record<keyof RunScenarioOptions, v.GenericSchema>,
    { seeds: 'runScenario runs once. Write checkScenario(scenario, { seeds })' },
  ),
)

/** The result of `runScenario`: the verdict on one run of a scenario, and the cluster as that run left it. */
export interface ScenarioResult extends Verdict, FinishedRun {}

/**
 * Runs a scenario once, without a test runner, and returns its verdict. The run stops at the first failure, and a
 * failed assertion is returned as a failure too. To explain a failure, the simulator replays the run, so your
 * controllers and webhook functions are then called again.
 *
 * @throws {UsageError} When the test function or a condition is async, or a condition returns something other than a
 *   boolean or undefined. Other mistakes in the scenario, such as a ReferenceError or invalid manifests, are rethrown.
 * @example
 * const verdict = runScenario(myScenario, { seed: 7 })
 * assert(verdict.ok, formatDiagnostics(verdict))
 */
export function runScenario(scenario: Scenario, options: RunScenarioOptions = {}): ScenarioResult {
  checkArguments('runScenario(scenario, options)', arguments, [scenarioSchema, runScenarioSchema])
  const result = executeScenario(scenario, options)
  return explainVerdict(result.cluster, result)
}

/** Like `runScenario`, but skips the replay that explains a failure. A search explains only reported failures. */
export function executeScenario(scenario: Scenario, options: RunScenarioOptions = {}): ScenarioResult {
  rejectMisplacedOption(scenario)
  const { seed, lookAhead = scenario.lookAhead } = options
  const warnings = mergeWarningLevels(scenario.warnings, options.warnings)
  const { guard = (_, script) => script() } = scenario
  const { cluster, bootFailure } =
    options.cluster === undefined
      ? boot({ ...scenario.options, ...(seed !== undefined && { seed }) })
      : { cluster: options.cluster }
  const script = (run: TestRun): void =>
    bootFailure === undefined ? playScenario(scenario, run, options) : repeatBootFailure(run, bootFailure)
  const runOptions = { ...options, lookAhead, warnings }
  const finished = runTest(cluster, (run) => guard(run, () => script(run)), runOptions, SCENARIO)
  return { ...judge([finished.result], { isSample: true }), ...finished }
}

function rejectMisplacedOption({ options }: Scenario): void {
  const name = ['warnings', 'lookAhead'].find((each) => each in Object(options))
  if (name !== undefined)
    throw new UsageError(
      `${name} is an option of the test, and not of its cluster. Move it to the argument after the test function.`,
    )
}

/** Boots the cluster. If an assertion fails meanwhile, returns it with a fresh cluster, so that the run repeats it. */
function boot(options: Scenario['options']): { readonly cluster: Cluster; readonly bootFailure?: unknown } {
  try {
    return { cluster: bootCluster(options) }
  } catch (error) {
    if (!isAssertionError(error)) throw error
    return { cluster: bootCluster({ ...omitSetupOptions(options), ready: false }), bootFailure: error }
  }
}

function repeatBootFailure({ cluster }: TestRun, error: unknown): never {
  cluster.run(DEFAULT_WITHIN)
  throw error
}

function playScenario(scenario: Scenario, run: TestRun, options: RunScenarioOptions): void {
  const { body, setup } = scenario
  const { faults = [], before, after } = options
  const { cluster } = run
  before?.(run)
  if (typeof faults !== 'function') run.generatedFaults.inject(faults.filter(countsRequestsOfSetup))
  cluster.kubectl.runner.retrier.throughEveryOutage(() => setUpCluster(cluster, scenario.options))
  setup?.(cluster)
  options.beforeScript?.(run)
  run.generatedFaults.inject(
    typeof faults === 'function' ? faults : faults.filter((fault) => !countsRequestsOfSetup(fault)),
  )
  const { checksInForks = typeof faults !== 'function' && faults.length === 0 } = options
  const reads = run.logScriptReads()
  const warnOfEarlyCondition = checksInForks ? watchForEarlyCondition(run) : undefined
  let result: unknown
  try {
    result = body(createScenarioContext(run))
  } finally {
    // An assertion that fails is a check too.
    if (run.assertions.count > 0) run.diagnostics.countCheck('assertions')
  }
  assertSynchronousResult(result, 'a scenario', PLAIN_TEST_ADVICE)
  if (result === false)
    throw new UsageError(
      'the scenario returned false, which is not a check. Use always(), eventually() or an assertion.',
    )
  if (run.hasEnded) return
  // Traffic that keeps a history ends with the body. This counts as no action, so regressions are still reported.
  for (const address of listTrafficWithOperations(cluster.system)) {
    run.conditions.completeWindows()
    cluster.system.send(address, { type: 'traffic.stop' })
  }
  if (checksInForks) {
    warnOfEarlyAssertion(run, reads.lastAction, reads.listForFinalAssertion())
    warnOfEarlyCondition?.()
    run.onFinish(() => lookForLateCrash(run))
  }
  reads.stop()
  run.conditions.settle()
  after?.(run)
  run.conditions.reportUncheckedAction()
}

const countsRequestsOfSetup = (fault: Fault): boolean =>
  getAnyTrigger(fault) !== undefined && fault.anchor === undefined
