/**
 * Applies the change to a cluster that runs the base, and rolls it back.
 *
 * Every other object changes at once, but pods take as long as their images and programs need. The workloads are
 * therefore applied last, after a pause, so that the result does not depend on how fast the simulated pods start. Under
 * Argo CD, this is repeated for each sync wave.
 */

import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import { CRD_RESOURCE } from '#api/crd/crd'
import { formatDuration } from '#base/time/duration'
import { isForcedByApplication, isKnownToBePruned, listUnrenderedApplications } from '#manifests/applications'
import { hasSyncOption, isHook, listHooks } from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ApiObject, Job } from '#protocol/objects'
import { toAppliedObject } from '#runtime/cluster/install/apply-objects'
import { executeHooks, HELM_TIMEOUT } from '#runtime/cluster/install/hooks'
import { installManifests } from '#runtime/cluster/install/install'
import { listUnusedManifests, pruneObjects } from '#runtime/cluster/install/prune'
import { listStages } from '#runtime/cluster/install/stages'
import { isPlaceholder } from '#runtime/cluster/install/target'
import { Sync } from '#runtime/cluster/install/waves'
import { asMeasurement } from '#runtime/cluster/traffic/traffic'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { listChangedObjects } from '../change/affected-workloads.ts'
import type { DeployedApplication, InputChange } from '../deployed-application.ts'
import { tryRequest } from '../observation/connectivity.ts'
import { isInformational, listFacts, type TestRequest } from '../observation/facts.ts'
import { isServing, WORKLOAD_KINDS } from '../queries/objects.ts'
import { install } from './install.ts'
import { type Experiment, type ExperimentRun, type RunPlan, requestDeletion } from './run.ts'

/** The least time that a real pod needs to pull its image and become ready. It also outlasts a short preStop hook. */
const MIXED_VERSIONS_PAUSE = '10s'

const isWorkload = ({ object }: LocatedManifest): boolean => WORKLOAD_KINDS.includes(object.kind)
/** Webhooks and APIServices are applied with the workloads, because they fail until their backend is running. */
const isAppliedLast = (manifest: LocatedManifest): boolean =>
  isWorkload(manifest) ||
  ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration', 'APIService'].includes(manifest.object.kind)
const getNewVersion = ({ deployed }: ExperimentRun): DeployedApplication => deployed.upgradesTo as DeployedApplication
const listRemovedManifests = (run: ExperimentRun) => getNewVersion(run).change?.removed ?? []

function planUpgrade({ change, running }: DeployedApplication, description: string): RunPlan[] {
  if (change === undefined || change.objects.length === 0) return []
  const affected = running.filter(({ id }) => !change.unaffected.includes(id))
  const skipReason = change.base === undefined ? 'the version before the change does not install' : undefined
  return [{ description, affected, skipReason }]
}

const findRequest = (
  { connectivity }: DeployedApplication,
  { service, port, path }: TestRequest,
): TestRequest | undefined =>
  connectivity.requests.find((each) => each.service === service && each.port === port && each.path === path)

function prepareBase(target: DeployedApplication): DeployedApplication {
  const { base, manifests } = target.change as InputChange & { readonly base: DeployedApplication }
  const untestedPorts = [...base.connectivity.untestedPorts]
  // Removed ports get no test requests. The table of references has the addresses that name them.
  const requests = base.connectivity.requests.flatMap((request) => {
    const next = findRequest(target, request)
    if (next === undefined) return []
    // A request has failed only if it takes longer than either version needs.
    const timeout = Math.max(Number(request.options.timeout), Number(next.options.timeout))
    if (next.sender === undefined || next.sender === request.sender)
      return { ...request, options: { ...request.options, timeout } }
    // A new NetworkPolicy admits fewer clients, so the requests come from one that both versions admit.
    const mayUseSender = base.running.some(({ id }) => id === next.sender)
    const isAdmitted = mayUseSender && !base.cluster.fork().request(request.url, asMeasurement(next.options)).failure
    if (isAdmitted) return { ...request, sender: next.sender, options: { ...next.options, timeout } }
    untestedPorts.push({
      ...request,
      reason: `there is no client that the NetworkPolicies of both versions allow to reach port ${request.port}`,
    })
    return []
  })
  const connectivity = { ...base.connectivity, requests, untestedPorts }
  return { ...base, connectivity, upgradesTo: { ...target, manifests } }
}

/** Whether an immutable object can be created anew: Argo CD or Flux is set to force it, or it is a Job with a TTL. */
function mayBeRecreated(object: ApiObject): boolean {
  // A chart often renders `annotations:` without entries, which is null.
  const annotations = object.metadata.annotations ?? {}
  return (
    hasSyncOption(annotations, 'Force=true') ||
    annotations['kustomize.toolkit.fluxcd.io/force'] === 'enabled' ||
    (object.kind === 'Job' && (object as Job).spec?.ttlSecondsAfterFinished !== undefined)
  )
}

function deleteForRecreation(run: ExperimentRun, manifests: readonly LocatedManifest[], isRollback: boolean): void {
  const { objects, manifests: input } = getNewVersion(run)
  const changed = listChangedObjects(run.deployed.manifests, input)
  const forced = input.filter((each) => changed.includes(each.object) && isForcedByApplication(each, input))
  const marked = [...objects.filter(mayBeRecreated).map(getId), ...forced.map(getManifestId)]
  for (const manifest of manifests.filter((each) => !isHook(each) && marked.includes(getManifestId(each)))) {
    const { resource, object } = manifest
    const { status } = run.cluster.kubectl.runner.attempt({ command: 'apply', objects: [toAppliedObject(manifest)] })
    if (status?.reason !== 'Invalid') continue
    run.facts.push({ type: 'replacement', object, message: status.message ?? '', isRollback })
    pruneObjects(run.cluster, [{ resource, object }])
  }
}

function applySelectedManifests(
  run: ExperimentRun,
  target: DeployedApplication,
  selects: (manifest: LocatedManifest) => boolean,
): boolean {
  const { manifests, assumeMissing } = target
  const isRollback = target !== getNewVersion(run)
  deleteForRecreation(run, manifests.filter(selects), isRollback)
  run.cluster.assumedWrites.expect(manifests, { onlyHooks: true })
  const apply = () =>
    installManifests(run.cluster, manifests, { assumeMissing }, (each) => !isHook(each) && selects(each))
  return install(run, apply, isRollback)
}

const createSync = (run: ExperimentRun): Sync => {
  const { manifests, timeoutMs } = getNewVersion(run)
  const within = timeoutMs > toMilliseconds(HELM_TIMEOUT) ? (formatDuration(timeoutMs) as Duration) : undefined
  return new Sync(run.cluster, manifests, 'upgrade', within)
}

/** Applies the new version wave by wave. Returns false if an object is rejected, a hook fails, or a wave is blocked. */
function applyWaves(run: ExperimentRun, sync: Sync): boolean {
  const target = getNewVersion(run)
  const changed = listChangedObjects(run.deployed.manifests, target.manifests)
  let isFirst = true
  const applyWave = (wave: readonly LocatedManifest[]): boolean => {
    const ids = new Set(wave.map(getManifestId))
    // Argo CD moves a CRD to the wave of its first instance.
    const isInWave = (each: LocatedManifest) =>
      ids.has(getManifestId(each)) || (isFirst && each.resource === CRD_RESOURCE)
    const isEarly = (each: LocatedManifest): boolean => isInWave(each) && !isAppliedLast(each)
    if (!applySelectedManifests(run, target, isEarly)) return false
    if (isFirst || wave.some((each) => isEarly(each) && changed.includes(each.object))) observeMixedVersions(run, true)
    if (isFirst) pruneInStages(run)
    isFirst = false
    return applySelectedManifests(run, target, (each) => isInWave(each) && isAppliedLast(each))
  }
  let isApplied = false
  install(run, () => {
    isApplied = sync.applyWaves(target.manifests, applyWave)
  })
  return isApplied
}

const prepareUpgrade = (run: ExperimentRun, sync: Sync): boolean =>
  applySelectedManifests(run, getNewVersion(run), ({ object }) => object.kind === 'Namespace') &&
  runPreUpgradeHooks(run, sync)

/** Runs the hooks of each stage after the objects of the earlier stages. Workloads that already run keep their old pods. */
function runPreUpgradeHooks(run: ExperimentRun, sync: Sync): boolean {
  const target = getNewVersion(run)
  const existing = new Set(run.deployed.manifests.map(getManifestId))
  const isAppliedEarly = (each: LocatedManifest): boolean =>
    !isHook(each) &&
    !isPlaceholder(each) &&
    (isWorkload(each) ? !existing.has(getManifestId(each)) : !isAppliedLast(each))
  const earlier = new Set<string>()
  const isEarlier = (each: LocatedManifest) => each.resource === CRD_RESOURCE || earlier.has(getManifestId(each))
  for (const stage of listStages(target.manifests)) {
    if (listHooks(stage.manifests, 'pre-upgrade').length > 0) {
      if (earlier.size > 0 && !applySelectedManifests(run, target, isEarlier)) return false
      earlier.clear()
      if (!install(run, () => sync.runPreHooks(stage.manifests))) return false
    }
    for (const each of stage.manifests.filter(isAppliedEarly)) earlier.add(getManifestId(each))
  }
  return true
}

function prune(run: ExperimentRun, manifests: readonly LocatedManifest[]): void {
  pruneObjects(run.cluster, manifests)
  for (const manifest of manifests)
    run.facts.push({ type: 'pruning', manifest, isCertain: isKnownToBePruned(manifest, getNewVersion(run).manifests) })
}

/**
 * Deletes the removed objects. Those that are known to be pruned go first, so their effects can be reported as errors.
 */
function pruneInStages(run: ExperimentRun): void {
  for (const isCertain of [true, false]) {
    const group = listRemovedManifests(run).filter(
      (each) => isKnownToBePruned(each, getNewVersion(run).manifests) === isCertain,
    )
    if (group.length === 0) continue
    prune(run, group)
    observeMixedVersions(run, isCertain)
  }
}

/** Marks applications whose base was not rendered as untested, as when the chart cache has only the new version. */
function skipUnrenderedInBase(run: ExperimentRun): void {
  const reported = listUnrenderedApplications(getNewVersion(run).manifests).map(({ object }) => object)
  for (const { object, reason } of listUnrenderedApplications(run.deployed.manifests))
    if (!reported.includes(object)) run.skip(object, `before the change, ${reason}`)
}

export const upgrade: Experiment = {
  plan: (deployed) => planUpgrade(deployed, 'the upgrade from the previous version'),
  prepare: prepareBase,
  traffic: 'voluntary',
  keepsPods: true,
  disrupt(run) {
    const { cluster, deployed } = run
    const target = getNewVersion(run)
    skipUnrenderedInBase(run)
    const isRunningAfterwards = ({ id }: Workload) => target.running.some((each) => each.id === id)
    const isBroken = ({ id }: Workload) => listFacts(target, 'stuck').some((each) => each.id === id)
    for (const each of deployed.running) if (!isRunningAfterwards(each) && !isBroken(each)) run.stopped.add(each.id)
    const sync = createSync(run)
    if (!prepareUpgrade(run, sync) || !applyWaves(run, sync)) return
    run.facts.push({ type: 'apply', cluster: cluster.fork() })
    const hasHookFailed = !install(run, () => {
      for (const stage of listStages(target.manifests)) sync.runPostHooks(stage.manifests)
      sync.deleteSucceededHooks()
    })
    // A workload that runs in neither version cannot be harmed by the upgrade.
    const expected = [...target.workloads.filter((each) => !isBroken(each)), ...deployed.running.filter(isBroken)]
    const unsettled = run.settle(expected)
    run.recordStuck(unsettled, 'operation')
    run.endMonitoring()
    if (unsettled.length === 0 && !hasHookFailed) rollBack(run)
  },
}

/** Records the requests that fail while the old pods run with the new Services, policies and configuration. */
function observeMixedVersions(run: ExperimentRun, isCertain: boolean): void {
  const { cluster, monitor } = run
  cluster.run(MIXED_VERSIONS_PAUSE)
  const requests = [...monitor.traffic.keys()]
    .filter((request) => !isInformational(request) && monitor.summarizeRequests(request).failed > 0)
    .flatMap((request) => tryRequest(cluster, request.url, request.options).map((failed) => ({ ...failed, request })))
  run.facts.push({ type: 'mixed-versions', cluster: cluster.fork(), isCertain, requests })
}

function rollBack(run: ExperimentRun): void {
  const { cluster, deployed } = run
  const isApplied =
    install(run, () => executeHooks(cluster, deployed.manifests, 'pre-rollback'), true) &&
    applySelectedManifests(run, deployed, () => true)
  if (!isApplied) return
  pruneObjects(cluster, listUnusedManifests(getNewVersion(run).manifests, deployed.manifests))
  install(run, () => executeHooks(cluster, deployed.manifests, 'post-rollback'), true)
  run.recordStuck(run.settle(), 'rollback')
}

/** Tests that old pods can still start after the change, as they must during a rollout or after a rollback. */
export const oldPodReplacement: Experiment = {
  plan: (deployed) =>
    deployed.change?.objects.some((object) => !WORKLOAD_KINDS.includes(object.kind))
      ? planUpgrade(deployed, 'the loss of an old pod during the upgrade')
      : [],
  prepare: prepareBase,
  disrupt(run) {
    const { cluster } = run
    if (!prepareUpgrade(run, createSync(run))) return
    if (!applySelectedManifests(run, getNewVersion(run), (each) => !isAppliedLast(each))) return
    const removed = listRemovedManifests(run).filter((each) => !isWorkload(each))
    prune(run, removed)
    const workloads = run.deployed.running.filter(
      ({ id, object }) => run.affected.includes(id) && object.kind !== 'Pod',
    )
    // Downtime is ignored here, because the `pod-loss` experiment checks it.
    for (const { id } of run.deployed.running) run.stopped.add(id)
    for (const { pods } of workloads) {
      const pod = pods.find((each) => isServing(cluster, each))
      if (pod !== undefined) requestDeletion(cluster, pod)
    }
    run.recordStuck(run.settle(workloads), 'old-pods')
  },
}
