/**
 * The entry point of the manifest check (`orrery check`), which tests manifests without a test script.
 *
 * It deploys the manifests once, and runs each experiment on a fork (a copy) of that cluster. For example, the
 * experiment `drain` drains a node while requests are sent, and finds that a Deployment whose replicas all run there
 * goes down.
 *
 * The constructor of `ManifestCheck` deploys in three stages: `readInput`, `prepareEnvironment` and `deployVersions`.
 * coordinate.ts then calls its `plan`, `run` and `explain`, and builds the report. The *input* is the manifests that
 * are being checked, and the *base* is their previous version, if the user gave one.
 */

import * as v from 'valibot'
import { checkArguments } from '#actor-model/options/arguments'
import { optionsObjectSchema } from '#actor-model/options/schema'
import type { SimulatorAssumption } from '#api/assumptions/assumption'
import type { LocatedManifest } from '#manifests/problems'
import { findManifestSource, getManifestId } from '#manifests/source-position'
import { bootForCheck, requireCheckableOptions } from '#runtime/cluster/checkable'
import type { Cluster } from '#runtime/cluster/cluster'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import {
  type CheckSettings,
  listSelectedExperiments,
  type ResolvedCheckSettings,
  resolveCheckSettings,
} from '#runtime/cluster/config/check-settings'
import { createCluster } from '#runtime/cluster/create'
import { inferAddOns } from '#runtime/cluster/install/add-ons'
import { ManifestRejectedError } from '#runtime/cluster/install/apply-objects'
import type { ApplyOptions } from '#runtime/cluster/install/install'
import { InvalidManifestError } from '#runtime/cluster/install/invalid-manifest-error'
import { supplyProvidedObjects } from '#runtime/cluster/install/provided'
import { listUnusedManifests } from '#runtime/cluster/install/prune'
import { readApplication } from '#runtime/cluster/install/read-manifests'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import type { Manifests } from '#runtime/cluster-state/queries/resource-types'
import { getNodesFromClusterDump } from '#runtime/cluster-state/topology/dump'
import type { Explanation } from '#runtime/inspection/changes/types'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { explainObjectIds, tryTraceRun } from '#runtime/testing/engine/diagnostics/explain'
import { createLocalBatch } from '#runtime/testing/engine/jobs'
import { runTaskSync, toTaskFunction } from '#runtime/testing/engine/task'
import { listUnsupportedCalls } from '#runtime/testing/engine/verdict'
import { withApplyMethod } from './apply-method.ts'
import { applyPatch } from './apply-patch.ts'
import { type AbsentNodes, describeAbsentNodes, isAbsentNode } from './change/absent-nodes.ts'
import { affectsNoWorkload, listChangedObjects, listUnaffectedWorkloads } from './change/affected-workloads.ts'
import { type BaseInput, planPlaceholders, type SuppliedPlaceholders } from './change/base-evidence.ts'
import { planChanges } from './change/coverage.ts'
import { deployWithExternalHosts } from './change/unknown-hosts.ts'
import { coordinateCheck } from './coordinate.ts'
import {
  type DeployedApplication,
  deployApplication,
  type InputChange,
  type ShouldStopWaiting,
} from './deployed-application.ts'
import { measureDowntime } from './downtime/measure.ts'
import { measuresDowntime } from './downtime/table.ts'
import { actsOnlyOn, getExperiment, planExperiments, runExperiment } from './experiments/index.ts'
import { BROKEN_IMAGE, FALLBACK_PROFILE } from './experiments/releases.ts'
import { listSettledWhatIfs } from './experiments/what-ifs.ts'
import { isInformational, listFacts } from './observation/facts.ts'
import { isAutoscaled, listScaleDownNotes } from './queries/node-pools.ts'
import { listCustomObjects } from './queries/operators.ts'
import type { CheckHandlers, ExplanationJob } from './steps.ts'
import type {
  CheckPlan,
  ExperimentJob,
  ExperimentResult,
  InputVersion,
  ManifestCheckReport,
  SuggestedPatch,
  Violation,
} from './types.ts'

/** The options of `checkManifests`. */
export interface CheckManifestsOptions extends CheckSettings, Omit<ApplyOptions, 'within'> {
  /**
   * The cluster to deploy to. By default it has three nodes in three zones, metrics-server if your manifests have a
   * HorizontalPodAutoscaler, and an ingress controller if they have an Ingress or an HTTPRoute. It takes `provided`,
   * but neither `namespace` nor `manifests`.
   */
  readonly cluster?: ClusterOptions
  /**
   * The previous version of your manifests, to compare with. If you give it, the `upgrade` experiment runs, and only
   * new findings fail the check. If the previous version is invalid or cannot be installed, `report.base` says so.
   * Objects, keys, node labels and hosts that it needs but lacks are made up for both versions, and listed in
   * `report.assumptions`. Default: none.
   */
  readonly base?: Manifests | undefined
}

/**
 * Deploys manifests, sends requests to every Service, and reports what breaks in rollouts, drains, node losses and the
 * other experiments of `orrery check`. It runs synchronously, on one thread. The verdict is inconclusive if no workload
 * was tested, or if an experiment named in `experiments` could not be carried out, unless `allowUntested` is set.
 *
 * @throws {InvalidManifestError} When a manifest is malformed, or there is none.
 * @throws {KubectlError} When the API server rejects an object.
 * @throws {InvalidOptionsError} When an option is unknown or invalid.
 * @example
 * const { ok, findings } = checkManifests(await loadManifests('k8s/'), { experiments: ['rollout', 'drain'] })
 */
export function checkManifests(manifests: Manifests, options: CheckManifestsOptions = {}): ManifestCheckReport {
  checkArguments('checkManifests(manifests, options)', arguments, [v.unknown(), optionsObjectSchema])
  const check = new ManifestCheck(manifests, options)
  const batch = createLocalBatch<CheckHandlers<ExperimentResult>>({
    plan: toTaskFunction((version) => check.plan(version)),
    run: toTaskFunction(({ job, version }) => check.run(job, version)),
    explain: toTaskFunction((job) => check.explain(job, job.result)),
  })
  return runTaskSync(coordinateCheck(batch, check.settings)).report
}

/** What only the CLI knows about a change, because it loads and renders both versions. */
interface LoadedChange extends Pick<BaseInput, 'needs'> {
  /** Why the base could not be loaded. It takes the place of `base`. */
  readonly baseProblems?: readonly string[] | undefined
  /** The input as Helm renders it for an upgrade. */
  readonly upgraded?: Manifests | undefined
}

/** A deployed application and its experiments, for running them one by one. `checkManifests` runs them all. */
export class ManifestCheck {
  readonly settings: ResolvedCheckSettings
  /** The options that the cluster was created with. Replaying a recorded run needs them. */
  readonly clusterOptions: ClusterOptions
  private readonly deployed: DeployedApplication
  private readonly assumptions: readonly SimulatorAssumption[]
  private readonly absentNodes: AbsentNodes
  /** Caches the last installation with suggested patches. `deployed` is undefined if the patches were rejected. */
  private patched: { readonly key: string; readonly deployed: DeployedApplication | undefined } | undefined
  /** Caches the same check with the last other seed that was asked for. */
  private reseeded: { readonly seedOffset: number; readonly check: ManifestCheck } | undefined
  private readonly createWithSeed: (seed: number) => ManifestCheck

  /**
   * @throws As `checkManifests`.
   */
  constructor(manifests: Manifests, options: CheckManifestsOptions = {}, loaded: LoadedChange = {}) {
    const { cluster: given, file, namespace, assumeMissing, base, ...settings } = options
    this.createWithSeed = (seed) => new ManifestCheck(manifests, { ...options, cluster: { ...given, seed } }, loaded)
    this.settings = resolveCheckSettings(settings)
    requireCheckableOptions(given)
    // The provided objects are installed with each version of the manifests, and not at the boot.
    const { provided, ...cluster } = given ?? {}
    const input = readInput(manifests, { cluster, file, namespace, base, apply: this.settings.apply }, loaded)
    const environment = prepareEnvironment(input, assumeMissing, provided)
    const { deployed, clusterOptions } = deployVersions(input, environment, this.settings)
    this.assumptions = environment.supplies?.assumptions ?? []
    this.absentNodes = describeAbsentNodes(environment.empty, input.base?.manifests, input.installed)
    this.clusterOptions = clusterOptions
    this.deployed = deployed
  }

  /** Lists the selected experiments. They are independent, and may run in any order or process. */
  plan({ seedOffset, ...version }: InputVersion = {}): CheckPlan {
    if (seedOffset) return this.withSeedOffset(seedOffset).plan(version)
    const deployed = this.findDeployedVersion(version)
    const change = deployed?.change ?? this.deployed.change
    const skipped = change?.unaffected ?? []
    const all = deployed === undefined ? [] : planExperiments(deployed, listSelectedExperiments(this.settings))
    // In a check of a change, the experiments that concern only workloads which it does not affect are left out.
    const skipsTeardown = affectsNoWorkload(deployed?.change ? deployed : this.deployed)
    const omitted = all.filter((job) =>
      job.experiment === 'teardown' ? skipsTeardown : deployed && actsOnlyOn(deployed, job, skipped),
    )
    const changes =
      deployed === this.deployed ? [...planChanges(this.deployed), ...this.absentNodes.changes] : undefined
    const base = change && { problems: change.problems, skipped }
    return { jobs: all.filter((job) => !omitted.includes(job)), omitted, base, changes }
  }

  /** @param job One of `plan(version).jobs`. */
  run(job: ExperimentJob, { seedOffset, ...version }: InputVersion = {}): ExperimentResult {
    if (seedOffset) return this.withSeedOffset(seedOffset).run(job, version)
    const deployed = this.findDeployedVersion(version) as DeployedApplication
    const { run, result, observation, resolution } = runExperiment(deployed, job)
    const { cluster } = run
    const { violations, harms, risks = [], measurements, untested } = resolution
    const { setting, ...recording } = cluster.recording
    const settled = listSettledWhatIfs(deployed, job.experiment).filter(({ object }) => run.affected.includes(object))
    // After a call that is not simulated, the run is inconclusive, and neither finds nor clears anything.
    const isTrusted = listUnsupportedCalls(result).length === 0
    const isPlainDeployment = job.experiment === 'deploy' && !job.variant
    const clusterNotes = isPlainDeployment ? [...this.absentNodes.measurements, ...listScaleDownNotes(cluster)] : []
    const downtime = observation && isTrusted && measuresDowntime(job) ? measureDowntime(observation) : []
    return {
      job,
      violations: isTrusted ? violations.map((violation) => addSourceLocation(deployed.manifests, violation)) : [],
      harms,
      risks,
      measurements: [...measurements, ...clusterNotes],
      untested,
      workloads: run.affected.filter((id) => isTrusted && !untested.some(({ object }) => object === id)),
      series: run.monitor.series,
      downtime: downtime.map((each) => addSourceLocation(deployed.manifests, each)),
      requests: deployed.connectivity.requests.map((request) => ({
        service: request.service,
        backends: request.backends,
        isInformational: isInformational(request),
      })),
      result: { ...result, assumptions: [...result.assumptions, ...this.assumptions, ...settled] },
      endMs: cluster.now,
      customObjects: listCustomObjects(deployed.cluster)
        .map(getId)
        .filter((id) => !deployed.preExisting.has(id)),
      recording,
    }
  }

  /** Runs a finding's `job` and returns the cluster at its end, for `rewind` or `writeReport`. */
  replay(job: ExperimentJob): Cluster {
    return runExperiment(this.deployed, job).run.cluster
  }

  /** Replays the `recording` of a run, and returns an explanation or null for each of its findings. */
  explain(
    { job, findings }: ExplanationJob,
    { recording }: Pick<ExperimentResult, 'recording'>,
  ): (Explanation | null)[] {
    const trace = tryTraceRun(this.deployed.cluster, { ...recording, setting: this.clusterOptions })
    return findings.map(({ property, object, workload = object }) => {
      // A drain that does not complete is stuck on its node, although the workload is healthy.
      const node =
        property === 'completes' && getExperiment(this.deployed, job)?.targetsNodes ? [`Node/${job.target}`] : []
      const explanation = trace && explainObjectIds(trace, [...node, workload, object])
      return getRedactor(this.deployed.cluster).redactData(explanation ?? null)
    })
  }

  private withSeedOffset(seedOffset: number): ManifestCheck {
    if (this.reseeded?.seedOffset !== seedOffset)
      this.reseeded = { seedOffset, check: this.createWithSeed(this.deployed.cluster.options.seed + seedOffset) }
    return this.reseeded.check
  }

  /**
   * Returns the base, the input, or the input with suggested patches, which is deployed on first use. Returns undefined
   * if that version could not be deployed.
   */
  private findDeployedVersion({ base, patches, fromInput }: InputVersion): DeployedApplication | undefined {
    if (base) return this.deployed.change?.base
    if (patches === undefined) return this.deployed
    const key = JSON.stringify(patches)
    if (this.patched?.key !== key) this.patched = { key, deployed: deployWithPatches(this.deployed, patches) }
    const { deployed } = this.patched
    if (deployed === undefined || !fromInput) return deployed
    const unpatched = { deployed: { ...this.deployed, change: undefined }, problems: [] }
    return { ...deployed, change: describeChange(deployed, deployed.manifests, unpatched) }
  }
}

interface CheckInput {
  readonly installed: readonly LocatedManifest[]
  /** What an upgrade applies, if that is rendered separately. */
  readonly upgraded: readonly LocatedManifest[] | undefined
  readonly base: BaseInput | undefined
  /** The user's options, with the defaults that the manifests call for. */
  readonly clusterOptions: ClusterOptions
}

/**
 * Pools grow in a check, but never shrink. A scale-down would evict pods in the middle of any long experiment, which would
 * get the blame. The experiment `drain` shows what a scale-down does.
 */
const NO_SCALE_DOWN = { scaleDownUnneededTime: '8760h', scaleDownUnreadyTime: '8760h' }

/** The first stage: parses every version of the manifests, and chooses a cluster for them. */
function readInput(
  manifests: Manifests,
  {
    cluster,
    file,
    namespace,
    base,
    apply,
  }: { [Key in keyof CheckManifestsOptions]: CheckManifestsOptions[Key] | undefined },
  loaded: LoadedChange,
): CheckInput {
  // This cluster is never booted. It only supplies the schemas and the resolved options.
  const parser = createCluster({ ...cluster, ready: false })
  const installed = readApplication(manifests, parser, { file, namespace })
  const upgraded = loaded.upgraded ? readApplication(loaded.upgraded, parser, { file, namespace }) : undefined
  const { baseProblems, needs } = loaded
  const previous = baseProblems ? { manifests: [], problems: baseProblems } : readBase(base, parser, namespace)
  const addOns = inferAddOns(cluster ?? {}, [...installed, ...(previous?.manifests ?? [])])
  const clusterOptions: ClusterOptions = {
    ...(getNodesFromClusterDump(parser.options.objects).size === 0 && { zones: 3 }),
    metricsServer: addOns.metricsServer ?? false,
    ...cluster,
    ...(addOns.ingress && { ingress: true }),
    ...(isAutoscaled(parser) && { autoscalerSettings: { ...cluster?.autoscalerSettings, ...NO_SCALE_DOWN } }),
    images: [BROKEN_IMAGE, ...parser.options.images, FALLBACK_PROFILE],
  }
  const next = upgraded ?? installed
  return {
    installed: withApplyMethod(installed, { apply }),
    upgraded: upgraded && withApplyMethod(upgraded, { apply }),
    base: previous && { ...previous, manifests: withApplyMethod(previous.manifests, { apply }, next), needs },
    clusterOptions,
  }
}

/** What both versions are deployed to. */
interface Environment {
  /** A booted cluster without the application. Only its forks run. */
  readonly empty: Cluster
  readonly clusterOptions: ClusterOptions
  readonly assumeMissing: boolean | undefined
  readonly provided: ClusterOptions['provided']
  /** What the base needs and lacks. */
  readonly supplies?: ReturnType<typeof planPlaceholders>
}

/** The second stage: boots the cluster, and plans the objects, keys and node labels that are supplied. */
function prepareEnvironment(
  input: CheckInput,
  assumeMissing: boolean | undefined,
  provided: ClusterOptions['provided'],
): Environment {
  const { installed, upgraded = [], base, clusterOptions } = input
  const plain = { empty: bootForCheck(clusterOptions), clusterOptions, assumeMissing, provided }
  const areNeedsKnown = base !== undefined && (base.problems.length === 0 || base.needs !== undefined)
  if (!areNeedsKnown) return plain
  const platform = provided === undefined ? plain.empty : plain.empty.fork()
  if (provided !== undefined) supplyProvidedObjects(platform, provided, installed, undefined)
  const supplies = planPlaceholders(base, [...installed, ...upgraded], platform, { assumeMissing, provided })
  const environment = { ...plain, supplies }
  return supplies.nodeOptions ? rebootWith(environment, supplies.nodeOptions) : environment
}

function rebootWith(environment: Environment, options: ClusterOptions): Environment {
  const clusterOptions = { ...environment.clusterOptions, ...options }
  return { ...environment, clusterOptions, empty: bootForCheck(clusterOptions) }
}

/** The third stage: deploys the base, which reveals the external hosts that both versions get, and then the input. */
function deployVersions(
  { installed, upgraded = installed, base }: CheckInput,
  initial: Environment,
  settings: ResolvedCheckSettings,
): { deployed: DeployedApplication; clusterOptions: ClusterOptions } {
  const baseAttempt =
    base &&
    deployWithExternalHosts(base.manifests, (hosts, shouldStopWaiting) => {
      const externalHosts = [...initial.empty.options.externalHosts, ...hosts]
      const environment = hosts.length > 0 ? rebootWith(initial, { externalHosts }) : initial
      const deploy = createDeployer(environment, settings, initial.supplies?.base)
      return { ...deployBase((manifests) => deploy(manifests, shouldStopWaiting), base), environment }
    })
  const environment = baseAttempt?.environment ?? initial
  const deploy = createDeployer(environment, settings, initial.supplies?.target)
  const deployed = deploy(installed)
  const change = baseAttempt && describeChange(deployed, adaptManifests(environment, upgraded), baseAttempt)
  return { deployed: { ...deployed, change }, clusterOptions: environment.clusterOptions }
}

/** Returns a function that deploys manifests to a new fork of the empty cluster. */
function createDeployer(
  environment: Environment,
  settings: ResolvedCheckSettings,
  supplied: SuppliedPlaceholders = { assumeMissing: environment.assumeMissing },
) {
  return function deploy(
    manifests: readonly LocatedManifest[],
    shouldStopWaiting?: ShouldStopWaiting,
  ): DeployedApplication {
    const adapted = adaptManifests(environment, manifests)
    const options = { ...supplied, provided: environment.provided }
    const deployed = deployApplication(environment.empty.fork(), adapted, settings, options, shouldStopWaiting)
    return { ...deployed, redeploy: deploy }
  }
}

/** Adds the supplied keys, and leaves out the Nodes that have no machine. */
const adaptManifests = ({ supplies, empty }: Environment, manifests: readonly LocatedManifest[]): LocatedManifest[] =>
  (supplies?.addKeys(manifests) ?? manifests).filter((each) => !isAbsentNode(empty, each))

function addSourceLocation<T extends Pick<Violation, 'object' | 'workload'>>(
  manifests: readonly LocatedManifest[],
  subject: T,
): T {
  const source = findManifestSource(manifests, subject.object) ?? findManifestSource(manifests, subject.workload ?? '')
  return source === undefined ? subject : { ...subject, file: source.file, line: source.line }
}

function readBase(base: Manifests | undefined, parser: Cluster, namespace?: string): BaseInput | undefined {
  if (base === undefined) return undefined
  try {
    return { manifests: readApplication(base, parser, { file: 'base', namespace }), problems: [] }
  } catch (error) {
    if (!(error instanceof InvalidManifestError)) throw error
    return { manifests: [], problems: error.message.split('\n') }
  }
}

interface DeploymentAttempt {
  readonly deployed?: DeployedApplication | undefined
  readonly problems: readonly string[]
}

function tryToDeploy(
  deploy: DeployedApplication['redeploy'],
  manifests: readonly LocatedManifest[],
): DeploymentAttempt {
  try {
    return { deployed: deploy(manifests), problems: [] }
  } catch (error) {
    if (!(error instanceof KubectlError)) throw error
    return { problems: error instanceof ManifestRejectedError ? error.problems : [error.message] }
  }
}

/**
 * Deploys the base. One that cannot be installed is no error of the input, so its problems are returned, not thrown.
 */
function deployBase(deploy: DeployedApplication['redeploy'], { manifests, problems }: BaseInput): DeploymentAttempt {
  const result = problems.length > 0 ? { problems } : tryToDeploy(deploy, manifests)
  const { error, facts = [] } = result.deployed ?? {}
  const failures = [
    ...(error === undefined ? [] : [String(error)]),
    ...listFacts({ facts }, 'failed-hook').map(({ object, message }) => `${object}: ${message}`),
  ]
  return failures.length > 0 ? { problems: failures } : result
}

/** Compares the deployed input with the base. `manifests` is the input as an upgrade applies it. */
function describeChange(
  target: DeployedApplication,
  manifests: readonly LocatedManifest[],
  { deployed: base, problems }: DeploymentAttempt,
): InputChange {
  const objects = [target.manifests, manifests].flatMap((each) => listChangedObjects(base?.manifests ?? [], each))
  const maySkip = base !== undefined && !target.settings.failOnExisting
  return {
    manifests,
    objects,
    removed: listUnusedManifests(base?.manifests ?? [], manifests),
    unaffected: maySkip ? listUnaffectedWorkloads(base, target, objects) : [],
    base,
    problems,
  }
}

/** Returns undefined if a patch does not apply. */
function applyPatches(
  { reader: { profile } }: Cluster,
  original: readonly LocatedManifest[],
  patches: readonly SuggestedPatch[],
): LocatedManifest[] | undefined {
  const manifests = [...original]
  for (const { object: id, patch } of patches) {
    const index = manifests.findIndex((each) => getManifestId(each) === id)
    const manifest = manifests[index]
    if (manifest === undefined) return undefined
    const object = applyPatch(manifest.object, patch, profile)
    if (object === undefined) return undefined
    manifests[index] = { ...manifest, object }
  }
  return manifests
}

/** Returns undefined if a patch does not apply, or if the API server rejects the result. */
function deployWithPatches(
  original: DeployedApplication,
  patches: readonly SuggestedPatch[],
): DeployedApplication | undefined {
  const { cluster, change } = original
  const manifests = applyPatches(cluster, original.manifests, patches)
  const patched = manifests && tryToDeploy(original.redeploy, manifests).deployed
  // The look-ahead for delayed failures is skipped, because its findings have no patches to verify.
  const deployed = patched && { ...patched, settings: { ...patched.settings, lookAhead: 0 } }
  if (deployed === undefined || change === undefined) return deployed
  const upgraded = applyPatches(cluster, change.manifests, patches)
  const base = { deployed: change.base, problems: change.problems }
  return upgraded && { ...deployed, change: describeChange(deployed, upgraded, base) }
}
