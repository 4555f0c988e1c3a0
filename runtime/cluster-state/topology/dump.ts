/**
 * Converts a cluster dump (`kubectl get nodes,pods,… -A -o yaml`) into etcd entries, as if restored from a backup.
 * Objects specific to the source cluster are dropped.
 */

import { hashString } from '#actor-model/contract'
import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { detectGatedFields } from '#api/assumptions/gated-fields'
import { findWorkloadOwner, isCreatedFromTemplate } from '#api/assumptions/origin'
import { convertToStorageVersion, getStorageResourceInfo } from '#api/conversion/index'
import { getEstablishedCrdResources } from '#api/crd/served-resources'
import { applyDefaults } from '#api/defaults/defaults'
import { withCustomResources } from '#api/schema/custom-resource'
import { decodeObject } from '#api/schema/decoding'
import { type ApiProfile, findResourceByKind, type ResourceInfo } from '#api/schema/schema'
import { RESTORED_ANNOTATION } from '#api/storage/binding'
import { getKindReleaseHint } from '#api/versions/other-releases'
import type { KubernetesVersion } from '#api/versions/releases'
import { deepFreeze } from '#base/collections/deep-freeze'
import { formatRfc3339, parseTime } from '#base/time/time'
import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import { flattenList } from '#manifests/lists'
import { type ApiObject, type Node, objectKey, type Pod } from '#protocol/objects'

/** Replaces each List object with its items, recursively. */
export const flattenManifestLists = (objects: readonly ApiObject[]): readonly ApiObject[] =>
  objects.flatMap(flattenList) as ApiObject[]

/** A Node in a cluster dump, with its 1-based position among the dump's nodes. */
export interface NodeFromClusterDump {
  readonly node: Node
  readonly ordinal: number
}

/** Returns the Nodes among `objects` by name, memoized. Objects count as a dump only if they include a Node. */
export function getNodesFromClusterDump(objects: readonly ApiObject[]): ReadonlyMap<string, NodeFromClusterDump> {
  let nodes = dumpedNodesCache.get(objects)
  if (nodes === undefined) {
    const nodeObjects = flattenManifestLists(objects).filter(
      ({ apiVersion, kind }) => apiVersion === 'v1' && kind === 'Node',
    )
    nodes = new Map(nodeObjects.map((node, i) => [node.metadata.name, { node: node as Node, ordinal: i + 1 }]))
    dumpedNodesCache.set(objects, nodes)
  }
  return nodes
}
const dumpedNodesCache = new WeakMap<readonly ApiObject[], ReadonlyMap<string, NodeFromClusterDump>>()

/** Returns the latest `creationTimestamp` in milliseconds since the epoch, or undefined if no object has one. */
export function findLatestCreationTime(objects: readonly ApiObject[]): number | undefined {
  const times = flattenManifestLists(objects).flatMap(({ metadata }) => metadata.creationTimestamp ?? [])
  return times.length === 0 ? undefined : times.reduce((newest, time) => Math.max(newest, parseTime(time)), 0)
}

export interface EtcdRestoreEntry {
  readonly key: string
  readonly value: ApiObject
}

/**
 * Builds the etcd entries for a dump, skipping kinds that the API does not serve.
 *
 * @param at The cluster's start time in milliseconds since the epoch.
 */
export function toEtcdRestoreEntries(
  objects: readonly ApiObject[],
  profile: ApiProfile,
  at: number,
): readonly EtcdRestoreEntry[] {
  const portable = withPodServiceAccounts(flattenManifestLists(objects).filter((object) => !isClusterSpecific(object)))
  const servedProfile = withCustomResources(
    profile,
    getEstablishedCrdResources(portable.filter(({ kind }) => kind === 'CustomResourceDefinition')),
  )
  const uids = new Set(portable.map(({ metadata }) => metadata.uid))
  const restored = portable.flatMap((object) => {
    const resourceInfo = findResourceByKind(servedProfile, object.apiVersion, object.kind)
    if (resourceInfo === undefined) return []
    const storageInfo = getStorageResourceInfo(servedProfile, resourceInfo)
    const converted = convertToStorageVersion(
      resourceInfo,
      storageInfo,
      normalizeMetadata(object, resourceInfo.namespaced, uids, at),
    )
    const storedObject = applyDefaults(storageInfo, withInitialState(withoutUnknownFields(storageInfo, converted)))
    return [{ key: toEtcdKey(storageInfo, objectKey(storedObject)), value: deepFreeze(storedObject) }]
  })
  const restoredKeys = new Set(restored.map(({ key }) => key))
  return [...createNamespaceEntries(portable, profile, at).filter(({ key }) => !restoredKeys.has(key)), ...restored]
}

/** The dump may come from another release. */
function withoutUnknownFields({ schema, custom }: ResourceInfo, object: ApiObject): ApiObject {
  if (custom === true) return object
  const { value, unknown, error } = decodeObject(schema, object)
  return unknown.length === 0 || error !== undefined ? object : (value as ApiObject)
}

/** Reports the kinds and fields of a dump that `profile` drops, and the fields that it keeps without simulating them. */
export function detectGatedFieldsInDump(
  objects: readonly ApiObject[],
  profile: ApiProfile,
): readonly SimulationGapOccurrence[] {
  const items = flattenManifestLists(objects).filter((object) => !isClusterSpecific(object))
  const uids = new Set(items.flatMap(({ metadata }) => metadata.uid ?? []))
  return items.flatMap((object) => {
    const { apiVersion, kind, metadata } = object
    // The workload's template is reported instead.
    if (isCreatedFromTemplate(object) && uids.has(findWorkloadOwner(object)?.uid ?? '')) return []
    const resourceInfo = findResourceByKind(profile, apiVersion, kind)
    if (resourceInfo !== undefined) return detectGatedFields(resourceInfo, object)
    const detail = getKindReleaseHint(profile.features.release, apiVersion.split('/')[0] ?? '', kind)
    return detail === undefined
      ? []
      : [{ feature: 'dropped-field', object: formatObjectId(kind, metadata), field: 'kind', detail }]
  })
}

/** Reports a dump in which no node runs the simulated release. Kubelets may lag behind their control plane. */
export function detectOtherDumpRelease(
  objects: readonly ApiObject[],
  release: KubernetesVersion,
): readonly SimulationGapOccurrence[] {
  const versions = [...getNodesFromClusterDump(objects).values()].flatMap(
    ({ node }) => node.status?.nodeInfo?.kubeletVersion || [],
  )
  if (versions.length === 0 || versions.some((version) => version.startsWith(`v${release}.`))) return []
  return [
    {
      feature: 'dump-release',
      object: 'Cluster',
      field: 'kubernetesVersion',
      detail: `${release} is simulated, but the nodes run ${versions[0]}`,
    },
  ]
}

/** Adds the ServiceAccounts that the dump omits although its pods mount their tokens. */
function withPodServiceAccounts(objects: readonly ApiObject[]): readonly ApiObject[] {
  const missing = new Map<string, ApiObject>()
  for (const {
    metadata: { namespace = 'default' },
    spec,
  } of objects.filter(({ kind }) => kind === 'Pod') as Pod[]) {
    const name = spec?.serviceAccountName
    if (name)
      missing.set(`${namespace}/${name}`, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } })
  }
  for (const { kind, metadata } of objects)
    if (kind === 'ServiceAccount') missing.delete(`${metadata.namespace ?? 'default'}/${metadata.name}`)
  return [...objects, ...missing.values()]
}

/** Kinds that are not restored, because the new cluster creates its own. */
const REGENERATED_KINDS = ['Event', 'Lease', 'ComponentStatus']
const isClusterSpecific = ({ kind, metadata }: ApiObject): boolean =>
  REGENERATED_KINDS.includes(kind) ||
  (['Service', 'Endpoints', 'EndpointSlice'].includes(kind) &&
    metadata.name === 'kubernetes' &&
    (metadata.namespace ?? 'default') === 'default')

/** Keeps the UID but drops references to owners missing from the dump, which would trigger garbage collection. */
function normalizeMetadata(
  object: ApiObject,
  namespaced: boolean,
  uids: ReadonlySet<string | undefined>,
  at: number,
): ApiObject {
  const { resourceVersion: _, managedFields: __, selfLink: ___, ownerReferences = [], ...metadata } = object.metadata
  const owners = ownerReferences.filter(({ uid }) => uids.has(uid))
  const namespace = namespaced ? { namespace: metadata.namespace ?? 'default' } : {}
  const { uid = deriveUid(object), creationTimestamp = formatRfc3339(at) } = metadata
  const restoredMetadata = { ...metadata, ...namespace, uid, creationTimestamp }
  return {
    ...object,
    metadata: owners.length === 0 ? restoredMetadata : { ...restoredMetadata, ownerReferences: owners },
  }
}

/** Derives a stable UID from the object's kind, namespace and name. */
function deriveUid({ kind, metadata }: ApiObject): string {
  const parts = ['a', 'b', 'c', 'd'].map((part) => {
    const hash = hashString(`${part} ${kind} ${metadata.namespace ?? ''} ${metadata.name}`) >>> 0
    return hash.toString(16).padStart(8, '0')
  })
  const [a = '', b = '', c = '', d = ''] = parts
  return `${a}-${b.slice(0, 4)}-4${b.slice(5)}-a${c.slice(1, 4)}-${c.slice(4)}${d}`
}

/** Defaults a Pod's phase to Pending, marks a volume, and clears a Node's pod CIDRs so that they are allocated again. */
function withInitialState(object: ApiObject): ApiObject {
  if (object.kind === 'Pod') {
    const pod = object as Pod
    return { ...pod, status: { phase: 'Pending', ...pod.status } } as ApiObject
  }
  if (object.kind === 'PersistentVolume') {
    const annotations = { ...object.metadata.annotations, [RESTORED_ANNOTATION]: 'true' }
    return { ...object, metadata: { ...object.metadata, annotations } }
  }
  if (object.kind !== 'Node') return object
  const node = object as Node
  const { podCIDR: _, podCIDRs: __, ...spec } = node.spec ?? {}
  return { ...node, spec } as ApiObject
}

/** Creates a Namespace for each namespace in use, because dumps often omit them. */
function createNamespaceEntries(
  objects: readonly ApiObject[],
  profile: ApiProfile,
  at: number,
): readonly EtcdRestoreEntry[] {
  const names = new Set(objects.flatMap(({ metadata }) => metadata.namespace ?? []))
  const resourceInfo = findResourceByKind(profile, 'v1', 'Namespace')
  if (resourceInfo === undefined) return []
  return [...names].map((name) => {
    const bare = { apiVersion: 'v1', kind: 'Namespace', metadata: { name }, spec: { finalizers: ['kubernetes'] } }
    const storedObject = applyDefaults(resourceInfo, {
      ...normalizeMetadata(bare, false, new Set(), at),
      status: { phase: 'Active' },
    })
    return { key: toEtcdKey(resourceInfo, name), value: deepFreeze(storedObject) as ApiObject }
  })
}
