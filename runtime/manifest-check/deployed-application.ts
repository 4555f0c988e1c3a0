/** Installs the manifests under test. Every experiment starts from a fork (a copy) of the resulting cluster. */

import { toMilliseconds } from '#actor-model/options/duration'
import { isHook, listInstalledManifests } from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject, Deployment, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import type { ResolvedCheckSettings } from '#runtime/cluster/config/check-settings'
import { ManifestRejectedError } from '#runtime/cluster/install/apply-objects'
import { HookFailedError } from '#runtime/cluster/install/hooks'
import { installManifests } from '#runtime/cluster/install/install'
import { awaitReadiness, listWorkloads } from '#runtime/cluster/waits/readiness'
import { MISSING_OBJECT_HINT } from '#runtime/cluster-state/diagnosis/pods'
import { getId, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { flattenManifestLists } from '#runtime/cluster-state/topology/dump'
import { runTest, type TestRun } from '#runtime/testing/engine/run'
import { adviseOnApplyMethod } from './apply-method.ts'
import type { SuppliedPlaceholders } from './change/base-evidence.ts'
import { MANIFEST_CHECK } from './front-end.ts'
import { Connectivity } from './observation/connectivity.ts'
import type { Fact, FactOf, StuckWorkload } from './observation/facts.ts'
import { type RouteResults, tryRoutes } from './observation/routes.ts'
import { observeSymptoms } from './observation/symptoms.ts'
import { countAutoscaledWorkers, getLongestLaunchMs } from './queries/node-pools.ts'
import { findStored, isLongRunning } from './queries/objects.ts'
import { isPreExisting, listPreExistingObjects } from './queries/pre-existing-objects.ts'
import { getProbeTimeoutMs } from './queries/probe-delays.ts'

/** How the manifests under test (the input) differ from their previous version (the base, given by `--base`). */
export interface InputChange<C = Cluster> {
  /** What the upgrade applies. A chart can render other objects for an upgrade than for an installation. */
  readonly manifests: readonly LocatedManifest[]
  /** The objects that were added, changed or removed. A changed object is listed in both versions. */
  readonly objects: readonly ApiObject[]
  /** What the upgrade deletes, which excludes the objects that are exempt from pruning. */
  readonly removed: readonly LocatedManifest[]
  /** The workloads that the change cannot affect. */
  readonly unaffected: readonly string[]
  /** The deployed base version. Undefined if it cannot be installed; `problems` then says why. */
  readonly base: DeployedApplication<C> | undefined
  readonly problems: readonly string[]
}

/** A cluster with the manifests installed. For rules, `C` is a read-only view of the cluster. */
export interface DeployedApplication<C = Cluster> extends SuppliedPlaceholders {
  readonly change?: InputChange<C> | undefined
  /** The installed new version. It is set only in the `upgrade` experiment, where this object is the old version. */
  readonly upgradesTo?: DeployedApplication<C>
  /** Deploys other manifests on an empty cluster. @throws {KubectlError} As `deployApplication`. */
  redeploy(manifests: readonly LocatedManifest[]): DeployedApplication<C>
  readonly cluster: C
  /** All manifests under test. Unlike `objects`, they include the Helm hooks that an installation does not run. */
  readonly manifests: readonly LocatedManifest[]
  readonly objects: readonly ApiObject[]
  /** The IDs of the objects that come from a cluster dump and not from the input. `workloads` excludes them. */
  readonly preExisting: ReadonlySet<string>
  readonly settings: ResolvedCheckSettings
  readonly timeoutMs: number
  readonly workloads: readonly Workload[]
  /** The workloads that have ready pods and keep them. Only these take part in the experiments. */
  readonly running: readonly Workload[]
  readonly connectivity: Pick<Connectivity, 'requests' | 'untestedPorts' | 'measurements'>
  /** What became of the requests from outside the cluster. */
  readonly routes: Omit<RouteResults, 'facts'>
  /** The hooks, workloads and requests that failed in the deployment. */
  readonly facts: readonly Fact[]
  /** What ended the deployment early, such as the crash of a controller. `deploy` reports it, and nothing else runs. */
  readonly error?: unknown
}

/** Runs built-in check code on the test engine. An exception in that code is a bug, so it is rethrown. */
export const runCheckScript = (cluster: Cluster, script: (test: TestRun) => void) =>
  runTest(cluster, script, { lookAhead: 0 }, MANIFEST_CHECK)

/** Returns true to stop waiting for a workload early, when the caller is going to retry the installation anyway. */
export type ShouldStopWaiting = (cluster: Cluster, workload: Workload) => boolean

/**
 * Installs the manifests, waits until they are ready, and finds out which requests succeed.
 *
 * @throws {KubectlError} When the API server rejects an object.
 */
export function deployApplication(
  cluster: Cluster,
  manifests: readonly LocatedManifest[],
  settings: ResolvedCheckSettings,
  options: SuppliedPlaceholders,
  shouldStopWaiting?: ShouldStopWaiting,
): Omit<DeployedApplication, 'redeploy'> {
  const objects = listInstalledManifests(manifests).map(({ object }) => object)
  const launchMs = getLongestLaunchMs(cluster)
  let timeoutMs = toMilliseconds(settings.timeout) + launchMs
  const preExisting = listPreExistingObjects(cluster, objects)
  let outcome = NOTHING_DEPLOYED
  const { error } = runCheckScript(cluster, () => {
    cluster.assumedWrites.expect(manifests, { onlyHooks: true })
    const failedHooks = catchFailedHook(cluster, () => installManifests(cluster, manifests, options))
    // Only the stored objects are known to be valid.
    const stored = objects.flatMap((object) => findStored(cluster, object) ?? [])
    timeoutMs = Math.max(timeoutMs, getProbeTimeoutMs(stored) + launchMs)
    outcome = awaitDeployment(cluster, preExisting, manifests, timeoutMs, failedHooks, shouldStopWaiting)
  })
  if (error instanceof ManifestRejectedError) {
    const advice = error.rejections.flatMap(({ object }) => adviseOnApplyMethod(cluster, manifests, object) ?? [])
    for (const line of new Set(advice)) error.addAdvice(line)
  }
  if (error instanceof KubectlError) throw error
  return { ...options, cluster, manifests, objects, preExisting, settings, timeoutMs, ...outcome, error }
}

type DeploymentOutcome = Pick<DeployedApplication, 'workloads' | 'running' | 'connectivity' | 'routes' | 'facts'>
const NOTHING_DEPLOYED: DeploymentOutcome = {
  workloads: [],
  running: [],
  connectivity: { requests: [], untestedPorts: [], measurements: [] },
  routes: { requests: [], untested: [], unrepeated: [] },
  facts: [],
}

/** Returns the namespace and labels of the pods that are missing because their workloads were never created. */
function listUncreatedPods(cluster: Cluster, manifests: readonly LocatedManifest[]): Pod[] {
  return manifests.flatMap((manifest) => {
    const { metadata, spec } = manifest.object as Partial<Deployment>
    const labels = spec?.template?.metadata?.labels
    if (!labels || isHook(manifest) || findStored(cluster, manifest.object) !== undefined) return []
    return { metadata: { namespace: metadata?.namespace, labels } } as Pod
  })
}

function awaitDeployment(
  cluster: Cluster,
  preExisting: ReadonlySet<string>,
  manifests: readonly LocatedManifest[],
  timeoutMs: number,
  failedHooks: readonly FactOf<'failed-hook'>[],
  shouldStopWaiting: ShouldStopWaiting | undefined,
): DeploymentOutcome {
  const isOwn = ({ object }: Workload) => !isPreExisting(preExisting, object)
  const selects = (workload: Workload) => isOwn(workload) && !shouldStopWaiting?.(cluster, workload)
  const statuses = awaitWorkloads(cluster, timeoutMs, selects)
  const all = listWorkloads(cluster)
  const workloads = all.filter(isOwn)
  const healthy = workloads.filter(({ id }) => !statuses.some(({ object, ready }) => object === id && !ready))
  const running = healthy.filter(isLongRunning)
  const stuck = workloads
    .filter((each) => !healthy.includes(each) && !failedHooks.some(({ object }) => object === each.id))
    .map((each) => observeUnready(cluster, each))
  const objects = listInstalledManifests(manifests).map(({ object }) => object)
  // If the installation stopped between two waves, the Services and routes of the later workloads are not to blame.
  const uncreated = failedHooks.length > 0 ? listUncreatedPods(cluster, manifests) : []
  const ids = new Set(
    [...objects, ...(preExisting.size > 0 ? flattenManifestLists(cluster.options.objects) : [])].map(getId),
  )
  const services = cluster
    .get('services')
    .filter((service) => ids.has(getId(service)) || service.metadata.ownerReferences)
    .filter((service) => !isPreExisting(preExisting, service))
    .filter((service) => !uncreated.some((pod) => selectsPod(service, pod)))
  const connectivity = new Connectivity(
    cluster,
    all,
    running,
    services,
    all.filter((each) => !isOwn(each) && isLongRunning(each)),
  )
  const routes = tryRoutes(cluster, new Set(uncreated.length > 0 ? [] : objects.map(getId)))
  return {
    workloads,
    running,
    connectivity,
    routes: { ...routes, requests: [...routes.requests, ...connectivity.loadBalancerRequests] },
    facts: [...failedHooks, ...stuck, ...connectivity.facts, ...routes.facts],
  }
}

/** The timeout starts again if a pool has grown, because each pod of a StatefulSet may need a launch of its own. */
function awaitWorkloads(cluster: Cluster, timeoutMs: number, selects: (workload: Workload) => boolean) {
  for (;;) {
    const workerCount = countAutoscaledWorkers(cluster)
    const { workloads, problems } = awaitReadiness(cluster, { within: timeoutMs, selects })
    if (problems.length === 0 || countAutoscaledWorkers(cluster) <= workerCount) return workloads
  }
}

function observeUnready(cluster: Cluster, workload: Workload): StuckWorkload {
  const verb = workload.object.kind === 'Job' ? 'finish' : 'become ready'
  const message = `does not ${verb}: ${workload.problem ?? 'it does not stay ready'}`
  return { type: 'stuck', id: workload.id, stage: 'start', message, ...observeSymptoms(cluster, workload) }
}

/** Runs a part of an installation, and returns the Helm hook that ended it, if any. */
export function catchFailedHook(cluster: Cluster, install: () => void): FactOf<'failed-hook'>[] {
  try {
    install()
    return []
  } catch (error) {
    if (!(error instanceof HookFailedError)) throw error
    const { object, lateObjects, summary: message } = error
    const [hook] = listWorkloads(cluster, object)
    const observed = hook && observeSymptoms(cluster, hook)
    // A late object is in the manifests, so the advice to add it would be wrong.
    const isRelevant = (line: string) => lateObjects.length === 0 || line !== MISSING_OBJECT_HINT
    const symptoms = observed && { ...observed, evidence: observed.evidence.filter(isRelevant) }
    return [{ type: 'failed-hook', object, message, lateObjects, symptoms, isRollback: false }]
  }
}
