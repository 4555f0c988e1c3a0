/** The view of a Helm release, from the labels of Helm's Secrets and the annotations of the release's objects. */

import { MAX_DIAGNOSTIC_NOTES_PER_TOPIC } from '#actor-model/contract'
import { UsageError } from '#actor-model/options/usage-error'
import { findResourceByKind } from '#api/schema/schema'
import { getStorageClassName } from '#api/storage/binding'
import { getPodClaims } from '#api/storage/pod-claims'
import type { ManifestObject } from '#protocol/kubectl'
import { type ApiObject, type PersistentVolumeClaim, type Pod, toNamespacedKey } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { withoutReportingReads } from '#runtime/actor-system/handles/reads'
import { getDefaultNamespace } from '../names/default-namespace.ts'
import { parseNameOptions } from '../names/query-arguments.ts'
import { createCheckedView, type ViewFields, type ViewSource } from './checked-view.ts'
import { memoizeReadiness } from './memoize-readiness.ts'
import type { ObjectReader } from './object-reader.ts'
import { formatNamedQuery, toViews } from './object-view.ts'
import { findRemovedObject } from './objects.ts'
import { getId } from './pod-templates.ts'
import { type ListedPodView, POD_VIEW, withPodLists } from './pod-view.ts'
import { POD_LIST_FIELDS, RELEASE_RESOURCE, reportFieldRead } from './reads.ts'
import type { ResourceTypes } from './resource-types.ts'
import { listUnrunWorkloads } from './unrun-workloads.ts'
import { listRemovedWorkloads } from './workload-coverage.ts'
import { assessWorkloadReadiness, getController, WORKLOAD_RESOURCES, type Workload } from './workloads.ts'

export const RELEASE_SECRET_TYPE = 'helm.sh/release.v1'
export const RELEASE_NAME_ANNOTATION = 'meta.helm.sh/release-name'
export const RELEASE_NAMESPACE_ANNOTATION = 'meta.helm.sh/release-namespace'

/**
 * A summary of a Helm release, as `cluster.release(name)` returns it. It describes the moment of the query. Reading a
 * field whose value has changed since then throws a `UsageError`.
 */
export interface ReleaseView {
  readonly name: string
  readonly namespace: string
  /** The status of the latest revision, as in `helm status`. Undefined if the release does not exist. */
  readonly status:
    | 'deployed'
    | 'failed'
    | 'pending-install'
    | 'pending-upgrade'
    | 'pending-rollback'
    | 'superseded'
    | 'uninstalling'
    | 'uninstalled'
    | 'unknown'
    | undefined
  /** The number of the latest revision, or 0 if the release does not exist. A rollback adds a revision. */
  readonly revision: number
  /**
   * Whether the latest revision is deployed, its workloads exist and are ready as `waitForReady` defines it, and its
   * PersistentVolumeClaims exist and are bound. A `WaitForFirstConsumer` claim may be pending while no pod uses it.
   * Hooks are ignored, and so is a Job or Pod that has been deleted. A revision without any objects is never ready.
   */
  readonly ready: boolean
  /** The pods of the release's workloads, including finished and terminating ones. The pods of hooks are left out. */
  readonly pods: readonly ListedPodView[]
  /** The `pods` that are neither finished (`Succeeded` or `Failed`) nor terminating. */
  readonly activePods: readonly ListedPodView[]
}

export const toReleaseSecretName = (release: string, revision: number): string =>
  `sh.helm.release.v1.${release}.v${revision}`

/** Converts the ID of a release's Secret to `namespace/release`. Returns undefined for any other object. */
export function findReleaseOfSecretId(id: string): string | undefined {
  const [, namespace, name] = /^Secret\/([^/]+)\/sh\.helm\.release\.v1\.(.+)\.v\d+$/.exec(id) ?? []
  return name && toNamespacedKey(namespace, name)
}

/** Each note has the UID of a revision's Secret as its key. */
const WORKLOADS_TOPIC = 'release-workloads'

interface WorkloadsNote {
  /** The workloads and claims that must exist. */
  readonly ids: readonly string[]
  /** Whether the revision has no objects of any kind. */
  readonly isEmpty: boolean
}

/**
 * Notes the workloads and claims of a stored revision, so that the view need not decode its Secret. Jobs and Pods may
 * end.
 *
 * @throws {UsageError} When no further note can be kept. Without it, the view would miss a deleted workload.
 */
export function noteReleaseWorkloads(
  { system, reader }: { readonly system: ActorSystem; readonly reader: ObjectReader },
  { name, namespace, version }: { readonly name: string; readonly namespace: string; readonly version: number },
  manifests: readonly ManifestObject[],
): void {
  const key = reader.find('secrets', toReleaseSecretName(name, version), namespace)?.metadata.uid
  const ids = manifests
    .filter(({ resource }) => WORKLOAD_RESOURCES.includes(resource) || resource === 'persistentvolumeclaims')
    .filter(({ object }) => object.metadata.name && object.kind !== 'Job' && object.kind !== 'Pod')
    .map(({ object }) => getId(object))
  const isEmpty = manifests.length === 0
  if (key === undefined || (ids.length === 0 && !isEmpty)) return
  if (system.notes.get(WORKLOADS_TOPIC)?.size === MAX_DIAGNOSTIC_NOTES_PER_TOPIC)
    throw new UsageError(
      `helm: a cluster can track at most ${MAX_DIAGNOSTIC_NOTES_PER_TOPIC} revisions of releases; continue in a new cluster`,
    )
  system.operate({ op: 'diagnose', note: { do: 'note', topic: WORKLOADS_TOPIC, key, value: { ids, isEmpty } } })
}

const getRevision = (secret: ApiObject | undefined): number => Number(secret?.metadata.labels?.['version'] ?? 0)

function findLatestSecret(reader: ObjectReader, name: string, namespace: string): ApiObject | undefined {
  return reader
    .list('secrets', namespace)
    .filter(({ metadata: { labels } }) => labels?.['owner'] === 'helm' && labels['name'] === name)
    .sort((a, b) => getRevision(a) - getRevision(b))
    .at(-1)
}

/** Returns the controller of an object, even if it has just been deleted. */
function findController(reader: ObjectReader, object: ApiObject): ApiObject | undefined {
  const owner = getController(object)
  const resource = owner && findResourceByKind(reader.profile, owner.apiVersion, owner.kind)
  if (owner === undefined || resource === undefined || !resource.namespaced) return undefined
  const { namespace } = object.metadata
  return (
    reader.find(resource, owner.name, namespace) ??
    findRemovedObject(reader.store, resource, toNamespacedKey(namespace, owner.name))
  )
}

const isMarkedByHelm = ({ metadata: { annotations = {} } }: ApiObject, name: string, namespace: string): boolean =>
  annotations[RELEASE_NAME_ANNOTATION] === name && annotations[RELEASE_NAMESPACE_ANNOTATION] === namespace

/** Whether Helm has marked the object, or one of its controllers, as a part of the release. */
function isInRelease(reader: ObjectReader, object: ApiObject, name: string, namespace: string): boolean {
  // Owner references can form a cycle.
  const visited = new Set<string | undefined>()
  let current: ApiObject | undefined = object
  while (current !== undefined && !visited.has(current.metadata.uid)) {
    if (isMarkedByHelm(current, name, namespace)) return true
    visited.add(current.metadata.uid)
    current = findController(reader, current)
  }
  return false
}

/** Nothing is wrong with a claim that only waits for its first consumer, such as the next pod of a CronJob. */
function isClaimReady(reader: ObjectReader, claim: PersistentVolumeClaim): boolean {
  if (claim.status?.phase === 'Bound') return true
  const className = getStorageClassName(claim)
  if (className === '' || claim.spec?.volumeName) return false
  const classes = reader.list('storageclasses.storage.k8s.io') as ResourceTypes['storageclasses'][]
  const storageClass = classes.find(({ metadata }) => metadata.name === className)
  if (storageClass?.volumeBindingMode !== 'WaitForFirstConsumer') return false
  const pods = reader.list('pods', claim.metadata.namespace) as Pod[]
  return !pods.flatMap(getPodClaims).some(({ name }) => name === claim.metadata.name)
}

/** The objects behind the fields of a view. */
interface ReleaseObjects {
  readonly secret: ApiObject | undefined
  /** The stored workloads that no other one controls. */
  readonly workloads: readonly ApiObject[]
  readonly assessed: readonly Workload[]
  readonly claims: readonly ApiObject[]
  readonly unready: readonly ApiObject[]
  /** The IDs of the latest revision's workloads and claims that no longer exist. */
  readonly missing: readonly string[]
  readonly isEmpty: boolean
  readonly pods: readonly Pod[]
}

function findReleaseObjects(source: ViewSource, name: string, namespace: string): ReleaseObjects {
  const { reader, system, options } = source
  const isMember = (object: ApiObject): boolean => isInRelease(reader, object, name, namespace)
  // A chart may put objects into any namespace, but a test on a real cluster can read only its own.
  const scope = reader.mirror === undefined ? undefined : namespace
  const get = <T extends ApiObject>(resource: string) => reader.list(resource, scope) as T[]
  const stored = WORKLOAD_RESOURCES.flatMap((resource) => get(resource)).filter(isMember)
  const removed = listRemovedWorkloads({ system, get }, stored).filter(isMember)
  const clockMs = options.epoch + reader.nowMs
  const workloads = assessWorkloadReadiness([...stored, ...removed], clockMs, { onlyTopLevel: true })
  const secret = findLatestSecret(reader, name, namespace)
  const note = system.notes.get(WORKLOADS_TOPIC)?.get(secret?.metadata.uid ?? '') as WorkloadsNote | undefined
  // A claim that a controller has made for a pod counts through that pod.
  const claims = get<PersistentVolumeClaim>('persistentvolumeclaims').filter((claim) =>
    isMarkedByHelm(claim, name, namespace),
  )
  const storedIds = new Set([...stored, ...claims].map(getId))
  return {
    secret,
    assessed: workloads,
    claims,
    isEmpty: note?.isEmpty ?? false,
    missing: (note?.ids ?? []).filter((id) => !storedIds.has(id)),
    workloads: workloads.map(({ object }) => object).filter((object) => !removed.includes(object)),
    unready: [
      ...workloads.filter(({ problem }) => problem !== undefined).map(({ object }) => object),
      ...listUnrunWorkloads(source).filter(isMember),
      ...claims.filter((claim) => !isClaimReady(reader, claim)),
    ],
    pods: stored.filter((object): object is Pod => object.kind === 'Pod'),
  }
}

const getReleaseObjects = memoizeReadiness(findReleaseObjects)

const objectsByView = new WeakMap<ViewFields<ReleaseView>, ReleaseObjects>()

export function readRelease(source: ViewSource, name: string, namespace: string): ViewFields<ReleaseView> {
  const objects = getReleaseObjects(source, name, namespace)
  const { secret, workloads, claims, unready, missing, pods } = objects
  // These queries tell the test which statuses it depends on, and whether the release exists. Reports show the fields.
  withoutReportingReads(() => {
    for (const { kind, metadata } of [...workloads, ...claims])
      source.queries.find(kind, metadata.name, metadata.namespace ?? namespace)
    source.queries.find('secrets', secret?.metadata.name ?? toReleaseSecretName(name, 1), namespace)
  })
  const status = secret?.metadata.labels?.['status'] as ReleaseView['status']
  const ready = status === 'deployed' && unready.length === 0 && missing.length === 0 && !objects.isEmpty
  const view = withPodLists({ name, namespace, status, revision: getRevision(secret), ready }, () => pods)
  objectsByView.set(view, objects)
  return view
}

/** Implements `Cluster.release`. */
export function createReleaseView(source: ViewSource, name: unknown, options: unknown): ReleaseView {
  if (typeof name !== 'string' || name === '' || name.includes('/'))
    throw new UsageError(
      "cluster.release: expected the name of a release, as in release('web', { namespace: 'shop' }).",
    )
  const namespace = parseNameOptions('cluster.release', options) ?? getDefaultNamespace(source.system)
  return createCheckedView<ReleaseView>(source, {
    formatQuery: () => formatNamedQuery(source, 'release', name, namespace),
    read: (tested) => readRelease(tested, name, namespace),
    report(tested, view, field, value) {
      if (field === 'name' || field === 'namespace') return value
      const { system } = tested
      const { secret, assessed, unready = [], missing = [], isEmpty } = objectsByView.get(view) ?? {}
      const secrets = secret === undefined ? [] : [secret]
      const sources = field === 'ready' ? [...unready, ...secrets] : secrets
      const target = { resource: RELEASE_RESOURCE, namespace, name, isKnown: view.status !== undefined, sources }
      // A release whose workloads are all ready may still have failed, which only its status shows.
      if (field === 'ready' && view.status !== 'deployed')
        reportFieldRead(system, { target, field: 'status', value: view.status })
      else if (field === 'ready' && missing.length > 0)
        reportFieldRead(system, { target, field: 'missing objects', value: missing.join(', ') })
      else if (field === 'ready' && isEmpty) reportFieldRead(system, { target, field: 'rendered objects', value: 0 })
      const readyWorkloads = field === 'ready' && view.ready ? assessed : undefined
      const result = reportFieldRead(system, { target, field, value, readyWorkloads })
      return POD_LIST_FIELDS.includes(field) ? toViews(tested, POD_VIEW, result as Pod[]) : result
    },
  })
}
