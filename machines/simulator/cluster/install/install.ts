/** Installs an application with a sequence of kubectl commands, and advances virtual time until they have ended. */

import { isAnnotationWarning } from '#api/assumptions/annotations'
import type { SimulationGapOccurrence } from '#api/assumptions/assumption'
import { CRD_RESOURCE, type CustomResourceDefinition } from '#api/crd/crd'
import { type ApiProfile, findResourceByKind, findResourceByName } from '#api/schema/schema'
import type { JsonObject } from '#base/collections/records'
import { hasControllerForCrd } from '#cluster-core/queries/assumptions'
import type { ReadableCluster } from '#cluster-core/queries/object-reader'
import { RELEASE_NAME_ANNOTATION } from '#cluster-core/queries/release-view'
import { getObjectCondition, hasTrueCondition } from '#cluster-core/queries/views'
import { OPERATOR_ADDRESS } from '#faults/senders'
import { getRedactor } from '#inspection/redaction/cluster-redactor'
import { exceedsAnnotationLimit, LAST_APPLIED_ANNOTATION } from '#machines/kubectl/apply-patch'
import { listUnrenderedApplications } from '#manifests/applications'
import { createPlaceholderCrd } from '#manifests/custom-kinds'
import { findGeneratedSecret } from '#manifests/generated-secrets'
import { type HookEvent, hasDeletePolicy, isHook, listHooks, runsToCompletion } from '#manifests/hooks'
import {
  findMissingObjects,
  getPlaceholderReason,
  listGeneratedSecrets,
  withPlaceholderClass,
} from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { formatObjectProblem, formatRejection, getManifestId } from '#manifests/source-position'
import type { KubectlCommand, KubectlFailure, ManifestObject } from '#protocol/kubectl'
import type { ApiObject, ConfigMap, PersistentVolume, Pod } from '#protocol/objects'
import { groupBy } from '#runtime/base/collections'
import { type Duration, toMilliseconds } from '#runtime/base/options/duration'
import type { Kubectl } from '../commands/kubectl.ts'
import { createCommandLine, toDeleteCommand } from '../commands/kubectl-line.ts'
import { formatCommandFailure, KubectlError, type KubectlResult, toFailedResult } from '../commands/kubectl-result.ts'
import type { ClusterClock } from '../time/clock.ts'
import { DEFAULT_WITHIN } from '../waits/waiting.ts'
import { describeLateObjects } from './late-objects.ts'

export interface ApplyOptions {
  /** The file name to show in error messages. */
  readonly file?: string | undefined
  /** The namespace of objects that name none. It is created if necessary. Default `'default'`. */
  readonly namespace?: string | undefined
  /**
   * Creates placeholders for the Secrets, ConfigMaps, claims, Namespaces, ServiceAccounts, and storage, priority and
   * runtime classes that neither the input nor the cluster has.
   */
  readonly assumeMissing?: boolean | undefined
  /** The limit in virtual time for each hook, each command, and retries. Default `'10m'`, and Helm's `'5m'` for a hook. */
  readonly within?: Duration | undefined
}

export interface InstallOptions extends Omit<ApplyOptions, 'assumeMissing'> {
  /** A list gives the placeholders to create, in place of one for every missing object. */
  readonly assumeMissing?: boolean | readonly ManifestObject[] | undefined
  /** Whether each stage is an upgrade. Attempts share it, so that a retried installation does not become an upgrade. */
  readonly upgradesByStage?: Map<string | undefined, boolean>
}

/** Thrown when objects could not be applied. Other objects of the input may have been. */
export class ManifestRejectedError extends KubectlError {
  override name = 'ManifestRejectedError'
  /** A line per problem that names the object, with its file and line where they are known. */
  readonly problems: readonly string[]
  /** The error of each object that was not applied. `object` is `Kind/namespace/name`. */
  readonly rejections: readonly (KubectlFailure & { readonly object: string })[]
  /** Whether a rejected object has a `resourceVersion` or `uid`, as the output of `kubectl get` does. */
  readonly hasServerFields: boolean

  /** @param manifests The objects of the command that gave `result`. */
  constructor(cluster: InstallTarget, result: KubectlResult, manifests: readonly LocatedManifest[]) {
    const redactor = getRedactor(cluster)
    for (const { object } of manifests) redactor.learnObject(object)
    super('kubectl apply', result, redactor.redactText)
    const rejections = listRejections(result, manifests)
    this.rejections = rejections.map(({ manifest, failure }) => ({ ...failure, object: getManifestId(manifest) }))
    this.problems = rejections.flatMap(({ manifest, failure }) => formatRejection(manifest, failure))
    this.hasServerFields = rejections
      .map(({ manifest }) => manifest.object.metadata)
      .some(({ resourceVersion, uid }) => Boolean(resourceVersion || uid))
    // The list of the objects that were applied would bury the problems.
    const summary = { ...result, stdout: '', details: [...(result.details ?? []), ...this.problems] }
    this.message = redactor.redactText(formatCommandFailure('kubectl apply', summary))
  }
}

export interface HookFailure extends KubectlFailure {
  /** A line for each object that the hook needs, and that its own chart creates only later. */
  readonly lateObjects?: readonly string[]
}

/** Thrown when a Helm hook fails or takes too long. The hook is kept, and nothing after it is applied. */
export class HookFailedError extends KubectlError {
  override name = 'HookFailedError'
  /** The hook, as `Kind/namespace/name`. */
  readonly object: string
  /** The message without the hook's name and position. */
  readonly summary: string
  readonly lateObjects: readonly string[]

  /** @param failure Its reason is `HookFailed`, `HookTimeout`, or that of the failure to delete the hook. */
  constructor(cluster: InstallTarget, hook: LocatedManifest, { lateObjects = [], ...failure }: HookFailure) {
    super('kubectl apply', toFailedResult(failure), getRedactor(cluster).redactText)
    this.object = getManifestId(hook)
    this.lateObjects = lateObjects
    this.summary = failure.message
    this.message = getRedactor(cluster).redactText(
      [formatObjectProblem(hook, failure.message), ...lateObjects].join('\n  '),
    )
  }
}

const listRejections = ({ failures = [] }: KubectlResult, manifests: readonly LocatedManifest[]) =>
  failures.flatMap((failure) => {
    const manifest = manifests[failure.objectIndex ?? 0]
    return manifest === undefined ? [] : { manifest, failure }
  })

/** The part of `Cluster` that an installation needs. */
export interface InstallTarget extends ReadableCluster {
  readonly now: number
  readonly profile: ApiProfile
  readonly clock: ClusterClock
  readonly kubectl: Kubectl
  readonly assumedWrites: { noteHookSuccess(hook: ManifestObject): void }
}

/** Advances virtual time until a condition holds or a limit has passed. */
export type WaitUntil = (condition: () => boolean, withinMs: number) => void

function waitUntil({ clock }: InstallTarget, condition: () => boolean, withinMs: number): void {
  clock.advance(condition, { withinMs, every: 'step' })
}

const PREREQUISITE_TIMEOUT_MS = 10_000
/** The default of Helm's `--timeout`. */
export const HELM_TIMEOUT: Duration = '5m'
const [WEBHOOK_TIMEOUT_MS, WEBHOOK_RETRY_MS] = [120_000, 5_000]
export const WEBHOOK_CONFIGURATIONS = [
  'mutatingwebhookconfigurations.admissionregistration.k8s.io',
  'validatingwebhookconfigurations.admissionregistration.k8s.io',
]

export const findLive = (cluster: InstallTarget, { resource, object: { metadata } }: ManifestObject) =>
  findResourceByName(cluster.profile, resource) && cluster.reader.find(resource, metadata.name, metadata.namespace)
export const isPlaceholder = ({ object }: ManifestObject) =>
  ['requested', 'assumed'].includes(getPlaceholderReason(object) ?? '')

/** The class of a volume that was provisioned by hand is only a name. */
const isClassOfVolume = ({ reader }: InstallTarget, { object: { kind, metadata } }: ManifestObject) =>
  kind === 'StorageClass' &&
  (reader.list('persistentvolumes') as PersistentVolume[]).some(({ spec }) => spec.storageClassName === metadata.name)

export function listPlaceholderCrds(cluster: InstallTarget, manifests: readonly ManifestObject[]): ManifestObject[] {
  const defined = manifests
    .filter(({ resource }) => resource === CRD_RESOURCE)
    .map(({ object }) => object.metadata.name)
  const unserved = manifests.filter(
    ({ resource, object }) =>
      !defined.includes(resource) && !findResourceByKind(cluster.profile, object.apiVersion, object.kind),
  )
  return groupBy(unserved, ({ resource }) => resource).map((instances) =>
    createPlaceholderCrd(
      instances,
      cluster.reader.find(CRD_RESOURCE, instances[0].resource) as CustomResourceDefinition | undefined,
    ),
  )
}

/** A placeholder never replaces a real object. It extends an earlier placeholder, whose keys pods may still need. */
export function reconcilePlaceholder(cluster: InstallTarget, manifest: LocatedManifest): LocatedManifest[] {
  const live = isPlaceholder(manifest) ? findLive(cluster, manifest) : undefined
  if (live === undefined) return [manifest]
  if (getPlaceholderReason(live) !== 'assumed') return []
  if (manifest.resource === CRD_RESOURCE) return [manifest]
  const { data, stringData } = manifest.object as ConfigMap & { readonly stringData?: object }
  const { data: liveData = {} } = live as ConfigMap
  if (Object.keys({ ...data, ...stringData }).every((key) => Object.hasOwn(liveData, key))) return []
  return [{ ...manifest, object: { ...manifest.object, data: { ...data, ...liveData } } as ConfigMap }]
}

/** Names each object that the manifests need and that neither they nor the cluster have. */
export const describeMissingObjects = (cluster: InstallTarget, manifests: readonly LocatedManifest[]): string[] =>
  findMissingObjects(manifests)
    .filter(({ placeholder }) => findLive(cluster, placeholder) === undefined && !isClassOfVolume(cluster, placeholder))
    .map(({ placeholder, neededBy, path }) =>
      formatObjectProblem(
        neededBy,
        `${getManifestId(placeholder)} is not in the input; add it, or pass --assume-missing if a program or operator creates it`,
        path,
      ),
    )

/** Names one object of each chart that the cluster already has. Several releases may share a Namespace or a CRD. */
export function detectChartUpgrades(
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
): SimulationGapOccurrence[] {
  const isInstalled = (manifest: LocatedManifest): boolean => {
    if (manifest.source?.chart === undefined || ['namespaces', CRD_RESOURCE].includes(manifest.resource)) return false
    // A hook may have only a `generateName`.
    const annotations = isHook(manifest) ? {} : (findLive(cluster, manifest)?.metadata.annotations ?? {})
    return LAST_APPLIED_ANNOTATION in annotations || RELEASE_NAME_ANNOTATION in annotations
  }
  return groupBy(manifests.filter(isInstalled), ({ source }) => source?.chart ?? '').map(([first]) => ({
    feature: 'chart-upgrade',
    object: getManifestId(first),
    field: 'metadata.name',
  }))
}

/** A real cluster would refuse the first query or command too, but those do not know the manifest's file. */
function requireMirroredNamespace({ reader }: InstallTarget, manifests: readonly LocatedManifest[]): void {
  for (const manifest of manifests) {
    const { namespace } = manifest.object.metadata
    if (!namespace || namespace === 'default') continue
    reader.mirror?.refuse(
      formatObjectProblem(manifest, `the namespace "${namespace}"`, 'metadata.namespace'),
      'remove the namespace from the manifests, or set it to "default"',
    )
  }
}

/**
 * Applies Namespaces, CRDs and placeholders, then the pre hooks, the other objects in order, and the post hooks.
 * A GitOps application with hooks does so on its own, after the objects that its hooks may need.
 *
 * @param selects Applies only a part of the input. Placeholders are still those of the whole.
 */
export function installManifests(
  cluster: InstallTarget,
  input: readonly LocatedManifest[],
  { assumeMissing, within, upgradesByStage = new Map() }: InstallOptions,
  selects: (manifest: LocatedManifest) => boolean = () => true,
): void {
  const manifests = input.filter(selects)
  requireMirroredNamespace(cluster, manifests)
  const assumed =
    assumeMissing === true ? findMissingObjects(input).map((each) => each.placeholder) : assumeMissing || []
  // On a real cluster, the operators that these objects stand in for must be installed.
  const standIns = cluster.reader.mirror ? [] : [...listPlaceholderCrds(cluster, input), ...listGeneratedSecrets(input)]
  const placeholders = [...standIns, ...assumed.filter((each) => !isClassOfVolume(cluster, each))]
  const wanted = [...placeholders, ...manifests].filter((each) => !isHook(each))
  const objects = withPlaceholderClass(wanted.flatMap((each) => reconcilePlaceholder(cluster, each)))
  const first = new Set([
    ...objects.filter(({ resource }) => resource === 'namespaces'),
    ...objects.filter((each) => each.resource === CRD_RESOURCE || isPlaceholder(each)),
  ])
  const rest = objects.filter((each) => !first.has(each))
  if (!manifests.some(isHook) && !objects.some(({ resource }) => [CRD_RESOURCE, 'pods'].includes(resource)))
    return applyObjects(cluster, [...first, ...rest], input, within)
  const withHooks = new Set(manifests.filter(isHook).map(({ source }) => source?.application))
  const getStage = ({ source }: LocatedManifest) =>
    withHooks.has(source?.application) ? source?.application : undefined
  const stages = [...new Set([undefined, ...withHooks])].map((stage) => {
    const own = rest.filter((each) => getStage(each) === stage)
    const wasApplied = own.some((each) => findLive(cluster, each)?.metadata.annotations?.[LAST_APPLIED_ANNOTATION])
    const isUpgrade = upgradesByStage.get(stage) ?? wasApplied
    upgradesByStage.set(stage, isUpgrade)
    return { own, isUpgrade, hooks: manifests.filter((each) => getStage(each) === stage) }
  })
  applyObjects(cluster, [...first], manifests, within)
  awaitUsable(cluster, [...first])
  for (const { own, isUpgrade, hooks } of stages) {
    executeHooks(cluster, hooks, isUpgrade ? 'pre-upgrade' : 'pre-install', within)
    applyObjects(cluster, own, input, within)
    executeHooks(cluster, hooks, isUpgrade ? 'post-upgrade' : 'post-install', within)
  }
}

const servesEveryVersion = ({ profile }: InstallTarget, { spec }: CustomResourceDefinition): boolean =>
  spec.versions.every(({ name }) => findResourceByKind(profile, `${spec.group}/${name}`, spec.names.kind))

export const RESOURCE_POLICY_ANNOTATION = 'helm.sh/resource-policy'
export const isKeptByHelm = ({ metadata }: ApiObject): boolean =>
  metadata.annotations?.[RESOURCE_POLICY_ANNOTATION] === 'keep'

/** Whether Helm, Flux or Argo CD is told to leave the object in place. */
function isExemptFromPruning({ object }: LocatedManifest): boolean {
  const marks = { ...object.metadata.labels, ...object.metadata.annotations }
  return (
    isKeptByHelm(object) ||
    marks['kustomize.toolkit.fluxcd.io/prune'] === 'disabled' ||
    (marks['argocd.argoproj.io/sync-options'] ?? '').split(/, */).includes('Prune=false')
  )
}

/** Identifies an object in any version of its API. Two groups may have a kind of the same name, as Traefik's do. */
export function getQualifiedId(manifest: ManifestObject): string {
  const group = manifest.object.apiVersion.replace(/[^/]*$/, '')
  return `${group}${getManifestId(manifest)}`
}

/** Lists the objects of `before` that `after` lacks. */
export function listRemovedManifests<T extends ManifestObject>(
  before: readonly T[],
  after: readonly ManifestObject[],
): T[] {
  const remaining = new Set(after.map(getQualifiedId))
  return before.filter((each) => !remaining.has(getQualifiedId(each)))
}

/** Lists the objects that an upgrade from `before` to `after` prunes. */
export function listUnusedManifests(
  before: readonly LocatedManifest[],
  after: readonly LocatedManifest[],
): LocatedManifest[] {
  const unrendered = listUnrenderedApplications(after).map(({ object }) => object)
  // What an application would install after the upgrade is unknown if it, or one above it, was not rendered.
  const owners = new Map(before.map((each) => [getManifestId(each), each.source?.application]))
  const isUnknown = ({ source }: LocatedManifest): boolean => {
    const ancestors = new Set([source?.application])
    for (const id of ancestors) if (id !== undefined) ancestors.add(owners.get(id))
    return unrendered.some((id) => ancestors.has(id))
  }
  const isChartCrd = ({ resource, source }: LocatedManifest) =>
    resource === CRD_RESOURCE && source?.renderedBy === 'helm' && source.file.split(/[\\/]/).includes('crds')
  return listRemovedManifests(before, [...after, ...listGeneratedSecrets(after)]).filter(
    (each) => !isUnknown(each) && ![isHook, isPlaceholder, isExemptFromPruning, isChartCrd].some((is) => is(each)),
  )
}

/** Deletes objects without waiting for them. As in Helm, a deletion that fails does not stop the upgrade. */
export function pruneObjects(cluster: InstallTarget, manifests: readonly LocatedManifest[]): void {
  for (const { resource, object } of manifests) runCommand(cluster, toDeleteCommand(resource, object, '--wait=false'))
}

/** A timeout is not an error here: the objects that depend on these are then rejected with the reason. */
export function awaitUsable(
  cluster: InstallTarget,
  manifests: readonly ManifestObject[],
  wait: WaitUntil = (condition, withinMs) => waitUntil(cluster, condition, withinMs),
): void {
  const deadlineMs = cluster.now + PREREQUISITE_TIMEOUT_MS
  for (const manifest of manifests) {
    const { name } = manifest.object.metadata
    const withinMs = deadlineMs - cluster.now
    // Admission rejects Pods until their ServiceAccount exists.
    if (manifest.resource === 'namespaces')
      wait(() => cluster.reader.find('serviceaccounts', 'default', name) !== undefined, withinMs)
    const isServed = (): boolean =>
      findResourceByName(cluster.profile, name) !== undefined &&
      (!isPlaceholder(manifest) || servesEveryVersion(cluster, manifest.object as CustomResourceDefinition)) &&
      hasTrueCondition(findLive(cluster, manifest), 'Established')
    if (manifest.resource === CRD_RESOURCE) wait(isServed, withinMs)
  }
}

function runCommand(cluster: InstallTarget, command: KubectlCommand, within: Duration = DEFAULT_WITHIN): KubectlResult {
  const withinMs = toMilliseconds(within)
  const { runner } = cluster.kubectl
  const id = runner.start(command)
  waitUntil(cluster, () => runner.getResult(id) !== undefined, withinMs)
  return runner.getResult(id) ?? runner.interrupt(id, withinMs)
}

/** Retries the objects that fail only because a webhook of the same input has not started yet. */
function applyObjects(
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
  input: readonly ManifestObject[],
  within: Duration | undefined,
): void {
  let deadlineMs: number | undefined
  let pending = manifests
  while (pending.length > 0) {
    const objects = pending.map(({ resource, object }) => ({
      resource,
      object,
      ...(exceedsAnnotationLimit({ resource, object }) && { serverSide: true }),
    }))
    const secretValues = [...new Set(pending.flatMap(({ source }) => source?.secretValues ?? []))]
    const command = { command: 'apply', objects, ...(secretValues.length > 0 && { secretValues }) } as const
    const result = runCommand(cluster, command, within)
    // The result of a test already lists the simulator's own remarks, as assumptions.
    const warnings = result.warnings.filter((warning) => !isAnnotationWarning(warning))
    cluster.kubectl.runner.recordWarnings('kubectl', 'apply', warnings, result.warnedObjects)
    if (result.exitCode === 0) return reportGeneratedSecrets(cluster, manifests)
    // A test may have completed a stability window before the first attempt was sent.
    deadlineMs ??= cluster.now + WEBHOOK_TIMEOUT_MS
    const rejections = listRejections(result, pending)
    const canRetry =
      cluster.now < deadlineMs &&
      input.some(({ resource }) => WEBHOOK_CONFIGURATIONS.includes(resource)) &&
      rejections.every(({ failure }) => failure.status?.unavailableBackend === 'webhook')
    if (!canRetry) throw new ManifestRejectedError(cluster, result, pending)
    pending = rejections.map(({ manifest }) => manifest)
    waitUntil(cluster, () => false, WEBHOOK_RETRY_MS)
  }
}

/** Returns the patch of the status that an operator would write, if a placeholder stands in for the object's Secret. */
export function findStandInStatus(cluster: InstallTarget, manifest: ManifestObject): JsonObject | undefined {
  const { reader, options } = cluster
  const secret = findGeneratedSecret(manifest.object)
  if (secret === undefined || reader.mirror !== undefined) return undefined
  const hasController = hasControllerForCrd(options.controllers, `CustomResourceDefinition/${manifest.resource}`)
  if (hasController || cluster.system.internals.externalHandlers.has(OPERATOR_ADDRESS)) return undefined
  const live = reader.find('secrets', secret.name, manifest.object.metadata.namespace)
  const isReported = getObjectCondition(findLive(cluster, manifest), secret.condition.type) !== undefined
  if (getPlaceholderReason(live) !== 'assumed' || isReported) return undefined
  return { status: { conditions: [{ ...secret.condition, status: 'True' }] } }
}

function reportGeneratedSecrets(cluster: InstallTarget, manifests: readonly ManifestObject[]): void {
  for (const manifest of manifests) {
    const patch = findStandInStatus(cluster, manifest)
    if (patch === undefined) continue
    const { name, namespace = 'default' } = manifest.object.metadata
    const flags = ['-n', namespace, '--subresource=status', '--type=merge', '-p', JSON.stringify(patch)]
    const result = runCommand(cluster, createCommandLine(['patch', `${manifest.resource}/${name}`, ...flags]))
    // A CRD of the input may lack the subresource.
    if (result.exitCode !== 0 && result.reason !== 'NotFound')
      throw new ManifestRejectedError(cluster, result, [manifest])
  }
}

/** How hooks reach the cluster: through kubectl for `apply` and the check, or through Helm's own requests. */
export interface HookRunner {
  /** Whether the delete policies also apply after a hook has failed. Otherwise the hooks are kept for diagnosis. */
  readonly cleansUpAfterFailure: boolean
  readonly waitUntil: WaitUntil
  create(hook: LocatedManifest): void
  /** Does nothing if the hook does not exist. */
  delete(hook: LocatedManifest): void
  describeLateObjects(hook: LocatedManifest): string[]
  /** Is called when a hook has ended, before it is deleted. Returns whether to run it again. */
  onEnd?(hook: LocatedManifest, failure: HookFailure | undefined): boolean
  /** Is called after the last hook that runs, before the policies for success and failure delete any. */
  readonly beforeCleanup?: (() => void) | undefined
}

const createKubectlHookRunner = (
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
  event: HookEvent,
  within: Duration,
): HookRunner => ({
  cleansUpAfterFailure: false,
  waitUntil: (condition, withinMs) => waitUntil(cluster, condition, withinMs),
  create(hook) {
    try {
      applyObjects(cluster, [hook], manifests, within)
    } catch (error) {
      // Admission rejects a Pod whose ServiceAccount is missing.
      if (error instanceof ManifestRejectedError && error.reason === 'Forbidden')
        error.message = [error.message, ...this.describeLateObjects(hook)].join('\n  ')
      throw error
    }
  },
  delete: (hook) => deleteHook(cluster, hook, within),
  describeLateObjects: (hook) => describeLateObjects(cluster, hook, event, manifests),
})

/**
 * Runs the hooks of one event, each to its end, as Helm's `execHook` does.
 *
 * @throws {HookFailedError} When a hook fails or takes longer than `within`.
 */
export function executeHooks(
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
  event: HookEvent,
  within = HELM_TIMEOUT,
  runner = createKubectlHookRunner(cluster, manifests, event, within),
): void {
  const hooks = listHooks(manifests, event).map((hook, i) => {
    const { generateName, name = `${generateName}${Math.floor(cluster.now + i).toString(36)}` } = hook.object.metadata
    return { ...hook, object: { ...hook.object, metadata: { ...hook.object.metadata, name } } }
  })
  function deleteSucceeded(succeeded: readonly LocatedManifest[]): void {
    for (const hook of succeeded) if (hasDeletePolicy(hook, 'hook-succeeded')) runner.delete(hook)
  }
  for (const [index, hook] of hooks.entries()) {
    if (hasDeletePolicy(hook, 'before-hook-creation')) runner.delete(hook)
    const failure = runHook(cluster, hook, event, within, runner)
    if (failure === undefined) continue
    runner.beforeCleanup?.()
    if (runner.cleansUpAfterFailure) {
      if (hasDeletePolicy(hook, 'hook-failed')) runner.delete(hook)
      deleteSucceeded(hooks.slice(0, index))
    }
    throw new HookFailedError(cluster, hook, failure)
  }
  runner.beforeCleanup?.()
  deleteSucceeded([...hooks].reverse())
}

function runHook(
  cluster: InstallTarget,
  hook: LocatedManifest,
  event: HookEvent,
  within: Duration,
  runner: HookRunner,
): HookFailure | undefined {
  for (;;) {
    runner.create(hook)
    awaitUsable(cluster, [hook], runner.waitUntil)
    const failure = runsToCompletion(hook) ? awaitHook(cluster, hook, event, within, runner) : undefined
    if (!runner.onEnd?.(hook, failure)) return failure
  }
}

function awaitHook(
  cluster: InstallTarget,
  hook: LocatedManifest,
  event: HookEvent,
  within: Duration,
  runner: HookRunner,
): HookFailure | undefined {
  const hasEnded = (condition: string, phase: string): boolean => {
    const live = findLive(cluster, hook)
    return hasTrueCondition(live, condition) || (live as Pod | undefined)?.status?.phase === phase
  }
  // The mirror of a real cluster may not have the hook yet.
  let hasExisted = false
  const wasDeleted = (): boolean => {
    const exists = findLive(cluster, hook) !== undefined
    hasExisted ||= exists
    return hasExisted && !exists
  }
  const hasFailed = () => hasEnded('Failed', 'Failed') || wasDeleted()
  const hasSucceeded = () => hasEnded('Complete', 'Succeeded')
  let lateObjects: readonly string[] | undefined
  const until = (): boolean => {
    // A Job that gives up deletes its active pods, and has failed only when those are gone.
    if (hasTrueCondition(findLive(cluster, hook), 'FailureTarget')) lateObjects ??= runner.describeLateObjects(hook)
    return hasSucceeded() || hasFailed()
  }
  runner.waitUntil(until, toMilliseconds(within))
  if (hasSucceeded()) {
    cluster.assumedWrites.noteHookSuccess(hook)
    return undefined
  }
  lateObjects ??= runner.describeLateObjects(hook)
  if (!hasFailed())
    return { reason: 'HookTimeout', message: `the ${event} hook did not finish within ${within}`, lateObjects }
  if (wasDeleted()) return { reason: 'HookFailed', message: `the ${event} hook was deleted before it finished` }
  const explanation = getObjectCondition(findLive(cluster, hook), 'Failed')?.reason ?? 'a container failed'
  return { reason: 'HookFailed', message: `the ${event} hook failed: ${explanation}`, lateObjects }
}

function deleteHook(cluster: InstallTarget, hook: LocatedManifest, within: Duration): void {
  if (findLive(cluster, hook) === undefined) return
  const { failures } = runCommand(cluster, toDeleteCommand(hook.resource, hook.object), within)
  if (findLive(cluster, hook) === undefined) return
  // A hook that is still terminating is held by a finalizer or its node, which a retry does not change.
  const isTerminating = findLive(cluster, hook)?.metadata.deletionTimestamp !== undefined
  const failure = (isTerminating ? undefined : failures?.[0]) ?? { reason: 'HookTimeout' }
  throw new HookFailedError(cluster, hook, { ...failure, message: 'the hook could not be deleted' })
}
