/** Installs an application with a sequence of kubectl commands, and advances simulated time until they have ended. */

import { groupBy, sumBy } from '#actor-model/base/collections'
import type { Duration } from '#actor-model/options/duration'
import { LimitExceededError } from '#actor-model/options/usage-error'
import type { SimulationGapOccurrence } from '#api/assumptions/assumption'
import { CRD_RESOURCE } from '#api/crd/crd'
import {
  formatObjectLimitProblem,
  REPLICATED_RESOURCES,
} from '#machines/control-plane/kube-apiserver/admission/object-limit'
import { LAST_APPLIED_ANNOTATION } from '#machines/kubectl/apply-patch'
import { getSyncWave, isHook } from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import { formatObjectProblem, getManifestId } from '#manifests/source-position'
import type { ManifestObject } from '#protocol/kubectl'
import type { Deployment } from '#protocol/objects'
import type { ProvidedObjects } from '#runtime/cluster-state/options/provided'
import { RELEASE_NAME_ANNOTATION } from '#runtime/cluster-state/queries/release-view'
import { applyObjects } from './apply-objects.ts'
import { addPlaceholders, listDeferredSecrets } from './placeholders.ts'
import { supplyProvidedObjects, withProvidedKeys } from './provided.ts'
import { noteReferenceSources } from './reference-sources.ts'
import { type ChartReleases, selectNewReleases, storeReleases, withHelmMetadata } from './releases.ts'
import { requireReferences } from './require-references.ts'
import { findOwner, listStages } from './stages.ts'
import { awaitUsable, findLive, type InstallTarget, isPlaceholder } from './target.ts'
import { Sync } from './waves.ts'

/** The options of `cluster.apply`. */
export interface ApplyOptions {
  /** The file name to show in error messages. */
  readonly file?: string | undefined
  /**
   * The namespace of objects that name none. It is created if necessary.
   * Default: that of `kubectl config set-context`, or else the cluster option `namespace`, or else `default`.
   */
  readonly namespace?: string | undefined
  /**
   * Whether to create placeholders for objects that your manifests refer to, but that neither they nor the cluster
   * contain. This covers Secrets, ConfigMaps, PersistentVolumeClaims, PersistentVolumes, Namespaces, ServiceAccounts,
   * StorageClasses, PriorityClasses and RuntimeClasses. Default false.
   */
  readonly assumeMissing?: boolean | undefined
  /**
   * The timeout in simulated time for each Helm hook and each kubectl command that `apply` runs, including retries. The
   * default is `'5m'` for a hook, as in Helm, and otherwise `'10m'`.
   */
  readonly within?: Duration | undefined
}

export interface InstallOptions extends Omit<ApplyOptions, 'assumeMissing'> {
  /** A list gives the placeholders to create, in place of one for every missing object. */
  readonly assumeMissing?: boolean | readonly ManifestObject[] | undefined
  /**
   * The cluster option `provided`. Its placeholders are created first, and then the references of the input are checked.
   * Later installations keep these objects without being given the option again.
   */
  readonly provided?: ProvidedObjects | undefined
  /**
   * Whether the check of `provided` skips the references that get no placeholder, such as those to image pull Secrets.
   * Default: whether `assumeMissing` is true.
   */
  readonly assumesTolerated?: boolean | undefined
  /** Whether each stage is an upgrade. Attempts share it, so that a retried installation does not become an upgrade. */
  readonly upgradesByStage?: Map<string | undefined, boolean>
  /** The releases that objects may belong to. Default: none, so that the objects of a chart are merely applied. */
  readonly releases?: ChartReleases | undefined
}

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
  const { mirror } = reader
  if (mirror === undefined) return
  for (const manifest of manifests) {
    const { namespace } = manifest.object.metadata
    if (!namespace || namespace === mirror.namespace) continue
    mirror.refuse(
      formatObjectProblem(manifest, `the namespace "${namespace}"`, 'metadata.namespace'),
      `remove the namespace from the manifests, or set it to "${mirror.namespace}"`,
    )
  }
}

/** The API server sees one workload at a time, so it would notice their sum only after minutes of creating pods. */
function requireRoomForPods({ options, reader }: InstallTarget, manifests: readonly LocatedManifest[]): void {
  const { strict, apiOnly, maxObjects } = options
  if (!strict || apiOnly || reader.mirror !== undefined) return
  // The replicas of an owned ReplicaSet are those of its Deployment.
  const workloads = manifests.filter(
    ({ resource, object }) => REPLICATED_RESOURCES.includes(resource) && !object.metadata.ownerReferences?.length,
  )
  const replicasById = new Map(
    workloads.map((each) => [getManifestId(each), (each.object as Deployment).spec?.replicas ?? 1]),
  )
  const counts = [...replicasById.values()]
  const total = sumBy(counts, (count) => count)
  // If one workload is too large by itself, the API server names it.
  if (total <= maxObjects || counts.some((count) => count > maxObjects)) return
  throw new LimitExceededError(formatObjectLimitProblem(`${counts.length} workloads ask for ${total} pods`, maxObjects))
}

const selectAll = (): boolean => true

/**
 * Applies Namespaces, CRDs and placeholders. Then, for each stage of `listStages`, it runs the pre hooks, applies the
 * other objects in order, and runs the post hooks.
 *
 * @param selects Applies only a part of the input, without sync waves. Placeholders are still those of the whole.
 * @throws {InvalidOptionsError} When an entry of `provided` is invalid.
 * @throws {MissingReferenceError} When `provided` is given, and the input needs an object or a key that nothing has.
 * @throws {SyncBlockedError} When an object needs another that Argo CD creates only once the first is healthy.
 */
export function installManifests(
  cluster: InstallTarget,
  given: readonly LocatedManifest[],
  {
    assumeMissing,
    assumesTolerated = assumeMissing === true,
    provided,
    within,
    upgradesByStage = new Map(),
    releases: knownReleases,
  }: InstallOptions,
  selects: (manifest: LocatedManifest) => boolean = selectAll,
): void {
  requireMirroredNamespace(cluster, given.filter(selects))
  requireRoomForPods(cluster, given.filter(selects))
  const declared = provided && supplyProvidedObjects(cluster, provided, given, within)
  const releases = selectNewReleases(cluster, given, knownReleases)
  const input = withProvidedKeys(cluster, given).map((each) => withHelmMetadata(cluster, each, releases))
  const manifests = input.filter(selects)
  const objects = addPlaceholders(cluster, manifests, input, assumeMissing)
  const placeholders = objects.filter(isPlaceholder)
  if (declared !== undefined) requireReferences(cluster, input, declared, placeholders, assumesTolerated)
  noteReferenceSources(cluster, input, placeholders)
  const prerequisites = listPrerequisites(objects)
  const rest = objects.filter((each) => !prerequisites.has(each))
  const hasPhases = manifests.some((each) => isHook(each) || getSyncWave(each) !== 0)
  const needsOrder = hasPhases || objects.some(({ resource }) => [CRD_RESOURCE, 'pods'].includes(resource))
  if (!needsOrder && releases.size === 0) return applyObjects(cluster, [...prerequisites, ...rest], input, within)

  const stages = planStages(cluster, manifests, rest, upgradesByStage)
  // A Secret such as an ExternalSecret's comes with the object that it is made of, so earlier hooks and waves lack it.
  const deferred = new Set(selects === selectAll ? listDeferredSecrets(input) : [])
  const first = [...prerequisites].filter((each) => !deferred.has(getManifestId(each)))
  applyObjects(cluster, first, manifests, within)
  awaitUsable(cluster, first)
  storeReleases(cluster, releases, given, 'pending-install', within)
  // A hook may rely on an object of an earlier installation, which these manifests define only after the hook.
  const early = manifests.filter((each) => declared?.some(({ id }) => id === getManifestId(each)))
  applyObjects(cluster, early, input, within)
  for (const { stage, own, isUpgrade } of stages) {
    const sync = new Sync(cluster, input, isUpgrade ? 'upgrade' : 'install', within)
    const hooks = stage.manifests.filter(isHook)
    const apply = (wave: readonly LocatedManifest[]): boolean => {
      applyObjects(cluster, wave, input, within)
      return true
    }
    sync.runPreHooks(hooks)
    // The workloads of a part may need the rest of the input, so waiting for them would be in vain.
    if (selects === selectAll) sync.applyWaves([...own, ...hooks], apply)
    else apply(own)
    sync.runPostHooks([...own, ...hooks])
    sync.deleteSucceededHooks()
  }
  storeReleases(cluster, releases, given, 'deployed', within)
}

/** Lists what the other objects may need in order to be accepted: Namespaces, and then CRDs and placeholders. */
const listPrerequisites = (objects: readonly LocatedManifest[]): ReadonlySet<LocatedManifest> =>
  new Set([
    ...objects.filter(({ resource }) => resource === 'namespaces'),
    ...objects.filter((each) => each.resource === CRD_RESOURCE || isPlaceholder(each)),
  ])

/** Gives each stage its share of `objects`, and decides whether it is an installation or an upgrade. */
function planStages(
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
  objects: readonly LocatedManifest[],
  upgradesByStage: Map<string | undefined, boolean>,
) {
  const stages = listStages(manifests)
  const ownersById = new Map(
    stages.flatMap(({ owner, manifests: all }) =>
      all.filter((each) => !isHook(each)).map((each) => [getManifestId(each), owner] as const),
    ),
  )
  const wasApplied = (each: LocatedManifest) =>
    findLive(cluster, each)?.metadata.annotations?.[LAST_APPLIED_ANNOTATION] !== undefined
  return stages.map((stage) => {
    const own = objects.filter((each) => ownersById.get(getManifestId(each)) === stage.owner)
    // Other paths may have been applied before the chart ever was. They decide only for a chart that has just hooks.
    const ofOwner = own.filter((each) => findOwner(each) === stage.owner)
    const isUpgrade = upgradesByStage.getOrInsertComputed(stage.owner, () =>
      (ofOwner.length > 0 ? ofOwner : objects).some(wasApplied),
    )
    return { stage, own, isUpgrade }
  })
}
