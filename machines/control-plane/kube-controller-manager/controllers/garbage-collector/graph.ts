/**
 * The ownership graph (pkg/controller/garbagecollector/graph_builder.go) has one node per object UID, linked by owner
 * references. An owner that is referenced but not yet observed has a virtual node.
 *
 * Invariant: `b` is a dependent of `a` exactly when the node of `b` lists `a` as an owner.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { isDeletionCandidate } from '#client/controller/protection'
import type { ApiObject, OwnerReference, ResourceName } from '#protocol/objects'

export const ORPHAN_FINALIZER = 'orphan'
export const FOREGROUND_DELETION_FINALIZER = 'foregroundDeletion'

export interface GcObjectIdentity {
  readonly uid: string
  readonly resource: ResourceName
  readonly apiVersion: string
  readonly kind: string
  readonly namespace: string | undefined
  readonly name: string
}
export interface OwnershipGraphNode extends GcObjectIdentity {
  readonly owners: readonly OwnerReference[]
  readonly dependents: SortedMap<true>
  /** The object is known only from owner references, not from an informer. */
  readonly isVirtual: boolean
  readonly isBeingDeleted: boolean
  /** The object is in foreground deletion and waits for its dependents. */
  readonly isDeletingDependents: boolean
}
export type OwnershipGraph = SortedMap<OwnershipGraphNode>

/** The updated graph, and the UIDs to enqueue for deletion (`attempts`) and for orphaning (`orphans`). */
export interface OwnershipGraphChange {
  readonly graph: OwnershipGraph
  readonly attempts: readonly string[]
  readonly orphans: readonly string[]
  /** The UID of an owner that is confirmed not to exist. */
  readonly absent?: string
  /** References to owners in a different namespace than the dependent. */
  readonly misplaced?: readonly OwnerReference[]
}

/**
 * Applies an informer add or update to the graph (`processGraphChanges`). `resolveResource` maps an owner's kind to its
 * resource name.
 */
export function upsertOwnershipGraphNode(
  graph: OwnershipGraph,
  resource: ResourceName,
  previous: ApiObject | undefined,
  current: ApiObject,
  resolveResource: (owner: OwnerReference) => ResourceName,
): OwnershipGraphChange {
  const uid = current.metadata.uid ?? ''
  const existing = graph.get(uid)
  const owners = current.metadata.ownerReferences ?? []
  const waits = waitsForDependents(current)
  const node: OwnershipGraphNode = {
    owners,
    dependents: existing?.dependents ?? SortedMap.of<true>(),
    isVirtual: false,
    isBeingDeleted: current.metadata.deletionTimestamp !== undefined,
    isDeletingDependents: waits,
    ...toIdentity(resource, current),
  }
  const before = existing?.owners ?? []
  let next = graph.set(uid, node)
  const attempts: string[] = []
  const misplaced: OwnerReference[] = []
  for (const owner of before) if (!hasOwner(owners, owner.uid)) next = withoutDependent(next, owner.uid, uid)
  for (const owner of owners) {
    if (hasOwner(before, owner.uid) && next.has(owner.uid)) continue
    const isNew = !next.has(owner.uid)
    const mismatch = findOwnerMismatch(next.get(owner.uid), owner, current)
    if (mismatch === 'misplaced') misplaced.push(owner)
    if (mismatch !== undefined) attempts.push(uid)
    next = withDependent(next, owner, current, uid, resolveResource)
    if (isNew) attempts.push(owner.uid)
  }
  attempts.push(...findUnblockedOwners(before, owners))
  if (deletionStartsWithFinalizer(previous, current, ORPHAN_FINALIZER))
    return { graph: next, attempts, orphans: [uid], misplaced }
  if (deletionStartsWithFinalizer(previous, current, FOREGROUND_DELETION_FINALIZER))
    attempts.push(...node.dependents.keys(), uid)
  return { graph: next, attempts, orphans: [], misplaced }
}

/** Removes a deleted object, or a virtual node whose object does not exist. */
export function removeOwnershipGraphNode(graph: OwnershipGraph, uid: string): OwnershipGraphChange {
  const node = graph.get(uid)
  if (node === undefined) return { graph, attempts: [], orphans: [] }
  let next = graph.delete(uid)
  for (const owner of node.owners) next = withoutDependent(next, owner.uid, uid)
  const waiting = node.owners.map(({ uid }) => uid).filter((owner) => graph.get(owner)?.isDeletingDependents === true)
  const attempts = [...node.dependents.keys(), ...waiting]
  return { graph: next, attempts, orphans: [], ...(node.dependents.size === 0 ? {} : { absent: uid }) }
}

/** Returns the dependents whose reference to this node sets `blockOwnerDeletion`. */
export const getBlockingDependents = (
  graph: OwnershipGraph,
  { uid, dependents }: OwnershipGraphNode,
): readonly OwnershipGraphNode[] =>
  dependents.keys().flatMap((key) => {
    const dependent = graph.get(key)
    const blocks = dependent?.owners.some((owner) => owner.uid === uid && owner.blockOwnerDeletion === true)
    return dependent !== undefined && blocks === true ? [dependent] : []
  })

/** Checks whether the owner's node differs from the reference in namespace, apiVersion, kind or name. */
function findOwnerMismatch(
  ownerNode: OwnershipGraphNode | undefined,
  { apiVersion, kind, name }: OwnerReference,
  { metadata }: ApiObject,
): 'misplaced' | 'other' | undefined {
  if (ownerNode === undefined) return undefined
  const isNamespaced = ownerNode.namespace !== undefined && ownerNode.namespace !== ''
  if (isNamespaced && ownerNode.namespace !== metadata.namespace) return ownerNode.isVirtual ? 'other' : 'misplaced'
  return ownerNode.apiVersion === apiVersion && ownerNode.kind === kind && ownerNode.name === name ? undefined : 'other'
}

const hasOwner = (owners: readonly OwnerReference[], uid: string): boolean => owners.some((owner) => owner.uid === uid)

const toIdentity = (resource: ResourceName, { apiVersion, kind, metadata }: ApiObject): GcObjectIdentity => ({
  uid: metadata.uid ?? '',
  resource,
  apiVersion,
  kind,
  namespace: metadata.namespace,
  name: metadata.name,
})

function withDependent(
  graph: OwnershipGraph,
  owner: OwnerReference,
  dependent: ApiObject,
  uid: string,
  resolveResource: (owner: OwnerReference) => ResourceName,
): OwnershipGraph {
  return graph.update(owner.uid, (node) => {
    const ownerNode = node ?? createVirtualNode(owner, dependent, resolveResource(owner))
    return { ...ownerNode, dependents: ownerNode.dependents.set(uid, true) }
  })
}

const createVirtualNode = (
  { uid, apiVersion, kind, name }: OwnerReference,
  { metadata }: ApiObject,
  resource: ResourceName,
) => ({
  uid,
  resource,
  apiVersion,
  kind,
  name,
  namespace: metadata.namespace,
  owners: [],
  dependents: SortedMap.of<true>(),
  isVirtual: true,
  isBeingDeleted: false,
  isDeletingDependents: false,
})

const withoutDependent = (graph: OwnershipGraph, owner: string, uid: string): OwnershipGraph =>
  graph.has(owner)
    ? graph.update(owner, (node) => (node === undefined ? node : { ...node, dependents: node.dependents.delete(uid) }))
    : graph

/** Returns the UIDs of owners that the object no longer blocks (`addUnblockedOwnersToDeleteQueue`). */
const findUnblockedOwners = (
  before: readonly OwnerReference[],
  current: readonly OwnerReference[],
): readonly string[] =>
  before
    .filter(
      ({ uid, blockOwnerDeletion }) =>
        blockOwnerDeletion === true && current.find((owner) => owner.uid === uid)?.blockOwnerDeletion !== true,
    )
    .map(({ uid }) => uid)

const waitsForDependents = (object: ApiObject): boolean => isDeletionCandidate(object, FOREGROUND_DELETION_FINALIZER)
const deletionStartsWithFinalizer = (previous: ApiObject | undefined, current: ApiObject, finalizer: string): boolean =>
  isDeletionCandidate(current, finalizer) && (previous === undefined || !isDeletionCandidate(previous, finalizer))
