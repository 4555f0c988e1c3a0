/**
 * Runs a fault search with a real operator's process in each run, as this command does:
 *
 *     orrery test scenario.ts --faults crash --operator 'node operator.ts'
 *
 * The search first runs the test without faults, and then again with a fault at each API write of the operator. It
 * knows the test only as a `SystemUnderTest`, which is an object that can run the test with given faults. This file
 * wraps that object in three steps:
 *
 * 1. `createOperatorStrategy` creates the search.
 * 2. `createOperatorUnderTest` installs what the operator needs to start, such as its CRDs, before any run.
 * 3. `OperatorRunner` starts the operator at the beginning of each run, in an `OperatorSession`.
 *
 * The operator's own timers run in real time, so each run has to decide how long to wait for them. That decision is a
 * `Pacing`. The runner derives it from the `OperatorBehaviour` that earlier runs have shown.
 */

import { toServiceAccountUser } from '#api/authentication/service-account-token'
import { CRD_RESOURCE } from '#api/crd/crd'
import { findNearestName } from '#base/collections/nearest'
import type { UserInfo } from '#protocol/api'
import type { ApplyFlow, KubectlInput, ManifestObject } from '#protocol/kubectl'
import { ACTOR_START_EVENT } from '#runtime/actor-system/observation/trace'
import type { Cluster } from '#runtime/cluster/cluster'
import { mergeWarningLevels } from '#runtime/cluster/config/warnings'
import { bootCluster } from '#runtime/cluster/create'
import { OPERATOR_CONTROLLER } from '#runtime/faults/senders'
import type { TestRun } from '#runtime/testing/engine/run'
import { type Task, toTaskFunction } from '#runtime/testing/engine/task'
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import { executeScenario, type RunScenarioOptions, type Scenario } from '#runtime/testing/scenario/scenario'
import type { SearchStrategy } from '#runtime/testing/search/search'
import { createWriteFaultStrategy, type ExploreFaultsOptions } from '#runtime/testing/search/systematic/explore-faults'
import {
  createClusterUnderTest,
  type ExternalOperator,
  type SystemRun,
  type SystemUnderTest,
} from '#runtime/testing/search/systematic/system-under-test'
import { learnMask } from '#runtime/testing/search/systematic/variation'
import { InvalidInputError } from '../../common/errors.ts'
import { applyManifestInput } from '../../input/apply-manifests.ts'
import type { ManifestInput } from '../../input/manifests.ts'
import { writeKubeconfig } from '../../serve/kubeconfig.ts'
import type { SystemUnderTestFactory } from '../test-files/model-scenarios.ts'
import { splitOperatorManifests } from './manifests.ts'
import type { OperatorSettings } from './options.ts'
import {
  choosePacing,
  createForcedRestartWarning,
  createUnseenRetryDiagnostic,
  detectSlowRetry,
  type OperatorBehaviour,
  type Pacing,
  WAIT_AFTER_RESTART_MS,
} from './pacing.ts'
import { Relay } from './relay.ts'
import { OperatorSession } from './session.ts'

export interface OperatorSetup {
  readonly command: string
  readonly settings: OperatorSettings
  readonly manifests: ManifestInput | undefined
}

/** How to run an operator, as its runs without faults have shown. */
interface Calibration {
  readonly behaviour: OperatorBehaviour
  /** The `silentState` of several runs. What differs between them does not count as the work of a restart. */
  readonly samples: readonly { readonly state: readonly string[] }[]
}

/** How often the search repeats a failing run. An operator runs in real time, so a failure may not happen again. */
const FAILURE_RERUN_COUNT = 3
/** Two runs with restarts show what varies in the stages that only restarts reach, and a third can then finish. */
const MAX_CALIBRATION_RUNS = 3
/** How long to wait for the garbage collector to discover new CRDs, which it does every 30 s. */
const CRD_DISCOVERY_WAIT_MS = 35_000

/**
 * Creates the fault search for an operator. By default it injects one fault per run, because runs take real time.
 *
 * @param createPathUnderTest Replaces the scenario's body when the test is a path through a state machine model.
 */
export function createOperatorStrategy(
  scenario: Scenario,
  createPathUnderTest: SystemUnderTestFactory | undefined,
  setup: OperatorSetup,
  options: ExploreFaultsOptions,
): SearchStrategy {
  const hasOwnSeeds = options.seed !== undefined || (options.seeds ?? 1) > 1
  if (createPathUnderTest !== undefined && hasOwnSeeds)
    throw new InvalidInputError('a model creates its own cluster, so its seed cannot be changed')
  const needsRoles = setup.settings.serviceAccount !== undefined
  const create = (seed: number) =>
    createOperatorUnderTest(
      createPathUnderTest ?? createScenarioFactory(scenario, seed, needsRoles),
      setup,
      options,
      `${scenario.name}, seed ${seed}`,
    )
  const strategy = createWriteFaultStrategy(
    create,
    // The runs of a model's path do not see `scenario`, which has the levels of the config file.
    { ...options, depth: options.depth ?? 1, warnings: mergeWarningLevels(scenario.warnings, options.warnings) },
    { ...scenario.options, hasOperator: true },
  )
  return { ...strategy, repeats: FAILURE_RERUN_COUNT }
}

function createOperatorUnderTest(
  createSystemUnderTest: SystemUnderTestFactory,
  setup: OperatorSetup,
  { ignoredFields }: ExploreFaultsOptions,
  script: string,
): SystemUnderTest {
  const systemUnderTest = createSystemUnderTest((cluster) => {
    installManifests(cluster, splitOperatorManifests(setup.manifests).prerequisites)
    cluster.run(CRD_DISCOVERY_WAIT_MS)
  }, ignoredFields)
  const runner = new OperatorRunner(systemUnderTest, setup, script)
  return {
    ...systemUnderTest,
    ownControllers: [OPERATOR_CONTROLLER],
    operator: runner,
    run: (options) => runner.run(options),
  }
}

function installManifests(cluster: Cluster, input: ManifestInput): void {
  if (input.manifests.length > 0) applyManifestInput(cluster, input)
}

/** Runs a test script with the operator's process, and learns from earlier runs how long to wait for the operator. */
class OperatorRunner implements ExternalOperator {
  readonly script: string
  calibration: Calibration | undefined
  private readonly userInfo: UserInfo
  private readonly systemUnderTest: SystemUnderTest
  private readonly setup: OperatorSetup
  private readonly account: ServiceAccountName | undefined
  /** Undefined until the first run has measured it. */
  private behaviour: OperatorBehaviour | undefined
  private samples: Calibration['samples'] = []
  /** Whether the operator retried a failed write when it was given more time. Undefined until that has been tried. */
  private retriesSlowly: boolean | undefined
  /** The faults of the last run that failed, as JSON. The search repeats that run, in which waiting has not helped. */
  private lastFailingFaults: string | undefined

  constructor(systemUnderTest: SystemUnderTest, setup: OperatorSetup, script: string) {
    this.script = script
    this.systemUnderTest = systemUnderTest
    this.setup = setup
    this.account = parseServiceAccount(setup.settings.serviceAccount)
    this.userInfo =
      this.account === undefined ? UNRESTRICTED_USER : toServiceAccountUser(this.account.namespace, this.account.name)
  }

  get user(): string {
    return this.userInfo.name
  }

  /**
   * Finds out whether the operator has work left that only a restart triggers, by running the test without faults and
   * restarting the operator whenever it is idle. Returns whether a restart has changed anything.
   */
  *calibrate({ within, stableFor }: RunScenarioOptions, mayRun: () => boolean): Task<boolean> {
    const measured = this.behaviour as OperatorBehaviour
    const usual = choosePacing(this.setup.settings, measured, false)
    const pacing = { ...usual, sleepMs: Math.max(usual.sleepMs, WAIT_AFTER_RESTART_MS), restarts: 'always' } as const
    const samples: Calibration['samples'][number][] = []
    let changesAfterRestart: readonly string[] = []
    while (samples.length < MAX_CALIBRATION_RUNS && mayRun()) {
      const { finished, behaviour, sample } = yield* this.runOnce({ within, stableFor }, pacing)
      changesAfterRestart = behaviour.changesAfterRestart
      const needsAnotherRun = changesAfterRestart.length > 0 && finished.result.inconclusive.length > 0
      if (!needsAnotherRun) break
      samples.push(sample)
      // It takes two samples to see what varies between runs.
      if (samples.length > 1) this.samples = samples
    }
    this.behaviour = { ...measured, changesAfterRestart }
    this.calibration = { behaviour: this.behaviour, samples: this.samples }
    return changesAfterRestart.length > 0
  }

  /** Runs the test once, with the waits that earlier runs suggest, and learns from the result. */
  *run(options: RunScenarioOptions): Task<SystemRun> {
    const { faults = [] } = options
    // The calibration may have come from another worker.
    this.behaviour ??= this.calibration?.behaviour
    this.samples = this.calibration?.samples ?? this.samples
    const isRetryKnown = this.retriesSlowly !== undefined || this.lastFailingFaults === JSON.stringify(faults)
    const pacing = choosePacing(this.setup.settings, this.behaviour, faults.length > 0, isRetryKnown)
    const { finished, behaviour, sample } = yield* this.runOnce(options, pacing)
    if (this.calibration === undefined) this.samples = [...this.samples, sample]
    this.behaviour ??= behaviour
    const hasSleptLonger = faults.length === 0 && behaviour.longestSleepMs > this.behaviour.longestSleepMs
    if (hasSleptLonger) this.behaviour = { ...this.behaviour, longestSleepMs: behaviour.longestSleepMs }
    this.retriesSlowly ??= detectSlowRetry(pacing, behaviour)
    if (finished.result.failures.length > 0) this.lastFailingFaults = JSON.stringify(faults)
    return finished
  }

  /**
   * Runs the test with a new process of the operator. Returns the result, and what the operator has shown in this run.
   */
  private *runOnce(options: RunScenarioOptions, pacing: Pacing) {
    const { webhooks, customResources } = splitOperatorManifests(this.setup.manifests)
    let session: OperatorSession | undefined
    const finished = yield* this.systemUnderTest.run({
      ...options,
      beforeScript: (run) => {
        session = this.createSession(run, pacing)
        session.start()
        // The operator serves the webhooks, so they and the custom resources are installed only once it runs.
        installManifests(run.cluster, webhooks)
        installManifests(run.cluster, customResources)
        options.beforeScript?.(run)
      },
      after(run) {
        session?.settler.settle()
        options.after?.(run)
      },
    })
    // Without faults, the operator's log is added to each failure here. With faults, the search calls `formatLog`
    // later, when it knows which API write caused the failure.
    const formatLog = (writeAtMs?: number) => session?.process.formatLog(writeAtMs) ?? []
    const withLog = (failure: Diagnostic) => ({
      ...failure,
      details: [
        ...failure.details,
        ...formatRequeueHint(failure, pacing),
        ...(options.faults?.length ? questionRestartedReference(failure, pacing) : formatLog()),
      ],
    })
    // These assumptions say that no operator acts on the custom resources, but here one does.
    const assumptions = finished.result.assumptions.filter(
      ({ feature }) => feature !== 'operator' && feature !== 'workload-operator',
    )
    const result = { ...finished.result, failures: finished.result.failures.map(withLog), assumptions }
    const behaviour: OperatorBehaviour = {
      longestSleepMs: session?.idleness.longestSleepMs ?? 0,
      usesWatches: session?.idleness.usesWatches ?? true,
      changesAfterRestart: session?.wakeUpRestarts.changes ?? [],
    }
    const sample = { state: [...(session?.wakeUpRestarts.silentState.values() ?? [])] }
    return { finished: { ...finished, formatLog, result }, behaviour, sample }
  }

  private createSession(run: TestRun, pacing: Pacing): OperatorSession {
    const { account, userInfo: user, systemUnderTest } = this
    const { command, settings } = this.setup
    if (account !== undefined) requireServiceAccount(run.cluster, account)
    const relay = Relay.shared
    const { kubeconfig, url, certificates } = relay.address
    writeKubeconfig(kubeconfig, url, certificates, account?.namespace)
    const states = { read: systemUnderTest.normalize, mask: learnMask(this.samples, false).mask }
    const session = new OperatorSession(run, relay, { ...settings, command, user, pacing, states })
    run.onFinish(() => this.reportRestarts(run, pacing, session.wakeUpRestarts.changes))
    return session
  }

  private reportRestarts(run: TestRun, { restarts }: Pacing, changes: readonly string[]): void {
    if (changes.length === 0 || run.hasEnded) return
    const hasSlowTimers = restarts === 'always' || this.retriesSlowly
    if (hasSlowTimers) run.warn(createForcedRestartWarning(changes))
    else run.diagnostics.report('inconclusive', createUnseenRetryDiagnostic(changes))
  }
}

/**
 * Explains after a timeout how much real time the operator had, because the timeout itself is in simulated time. A restart
 * does not rule out a late requeue: kopf stores the time of its next try in the object.
 */
const formatRequeueHint = ({ kind }: Diagnostic, { retryMs }: Pacing): string[] =>
  kind === 'wait' || kind === 'eventually'
    ? [`If a requeue would repair this after more than ${retryMs / 1_000}s of real time, raise --requeue-time.`]
    : []

/** A restart may have finished the operator's work or damaged it, and the search cannot tell which. */
const questionRestartedReference = ({ harms }: Diagnostic, { restarts }: Pacing): string[] =>
  restarts === 'always' && harms?.some(({ difference }) => difference !== undefined)
    ? [
        'The run without faults, with which this run is compared, may itself be wrong: its final state includes changes that the operator made only after a restart',
      ]
    : []

interface ServiceAccountName {
  readonly namespace: string
  readonly name: string
}

const UNRESTRICTED_USER: UserInfo = { name: 'operator', groups: ['system:masters', 'system:authenticated'] }

/** Parses `namespace/name`, or a name in the namespace `default`. */
function parseServiceAccount(text: string | undefined): ServiceAccountName | undefined {
  const [name, namespace = 'default'] = text?.split('/').reverse() ?? []
  return name === undefined ? undefined : { namespace, name }
}

function requireServiceAccount({ reader }: Cluster, { namespace, name }: ServiceAccountName): void {
  if (reader.find('serviceaccounts', name, namespace) !== undefined) return
  const names = reader.list('serviceaccounts').map(({ metadata }) => `${metadata.namespace}/${metadata.name}`)
  throw new InvalidInputError(
    `there is no ServiceAccount ${namespace}/${name}; did you mean ${findNearestName(`${namespace}/${name}`, names)}? Name the manifests with the account and its roles too.`,
  )
}

/**
 * Returns a factory that boots the scenario's cluster once, and runs the scenario on a fork of that cluster each time.
 */
const createScenarioFactory =
  (scenario: Scenario, seed: number, needsRoles: boolean): SystemUnderTestFactory =>
  (prepare, ignoredFields) => {
    const booted = bootCluster({ ...scenario.options, seed })
    prepare(booted)
    const manifests = findPrerequisites(scenario, booted, needsRoles)
    if (manifests.length > 0) {
      applyManifestInput(booted, { manifests })
      booted.run(CRD_DISCOVERY_WAIT_MS)
    }
    return createClusterUnderTest(
      booted,
      toTaskFunction((options) => executeScenario(scenario, { ...options, cluster: booted.fork() })),
      ignoredFields,
    )
  }

const DRY_RUN_DURATION_MS = 30_000
const ROLE_RESOURCES = [
  'namespaces',
  'serviceaccounts',
  ...['roles', 'rolebindings', 'clusterroles', 'clusterrolebindings'].map(
    (name) => `${name}.rbac.authorization.k8s.io`,
  ),
]

/** Finds the CRDs and roles that the scenario applies, with a short dry run. The operator needs them to start. */
function findPrerequisites({ name, options, body }: Scenario, booted: Cluster, needsRoles: boolean): ManifestObject[] {
  const resources = new Set([CRD_RESOURCE, ...(needsRoles ? ROLE_RESOURCES : [])])
  const found = new Map<string, ManifestObject>()
  const cluster = booted.fork()
  cluster.system.observers.trace.subscribe(({ machine, event }) => {
    if (machine !== 'kubectl-apply' || event.type !== ACTOR_START_EVENT) return
    const { command } = Reflect.get(event, 'input') as KubectlInput<ApplyFlow>
    for (const manifest of command.objects) {
      const { resource, object } = manifest
      const { name, namespace } = object.metadata
      const isMissing = resources.has(resource) && booted.reader.find(resource, name, namespace) === undefined
      const key = `${resource}/${namespace}/${name}`
      if (isMissing && !found.has(key)) found.set(key, manifest)
    }
  })
  const endEarly = (): void => {
    if (cluster.now > booted.now + DRY_RUN_DURATION_MS)
      throw new Error('the dry run of the scenario has reached its time limit')
  }
  try {
    executeScenario(
      { name, options, body },
      { cluster, invariants: false, lookAhead: 0, before: (run) => run.verifyContinuously(endEarly) },
    )
  } catch {
    // Errors in the scenario are ignored in this dry run, because the real runs report them.
  }
  return [...found.values()]
}
