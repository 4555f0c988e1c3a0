/** Applies informer deltas to the ownership graph and enqueues the resulting work (`processGraphChanges`). */

import type { Effect } from '#actor-model/contract'
import { affectsOwnership } from '#client/controller/owner-references'
import { recordEvent } from '#client/controller/sync'
import { resolveKind } from '#client/discovery'
import { setLruEntry } from '#client/util/lru-cache'
import { addWorkQueueKey } from '#client/work-queue'
import type { InformerCacheChanged } from '#protocol/cache'
import type { ApiObject, OwnerReference, ResourceName } from '#protocol/objects'
import { getAbsentOwnerKeys } from './absent-owners.ts'
import { type GarbageCollectorContext, type GcActionResult, ORPHAN_KEY_PREFIX } from './context.ts'
import { type OwnershipGraphChange, removeOwnershipGraphNode, upsertOwnershipGraphNode } from './graph.ts'

export function processGraphChanges(
  context: GarbageCollectorContext,
  resource: ResourceName,
  deltas: InformerCacheChanged['deltas'],
): GcActionResult {
  let next: Pick<GarbageCollectorContext, 'graph' | 'queue' | 'absentOwners'> = context
  const effects: Effect[] = []
  const resolveResource = ({ apiVersion, kind }: OwnerReference) =>
    resolveKind(context.monitored, apiVersion, kind)?.resource ?? ''
  for (const { previous, current } of deltas) {
    if (!affectsOwnership(previous, current)) continue
    if (previous !== undefined && previous.metadata.uid !== current?.metadata.uid)
      next = applyOwnershipGraphChange(next, removeOwnershipGraphNode(next.graph, previous.metadata.uid ?? ''))
    const before = previous?.metadata.uid === current?.metadata.uid ? previous : undefined
    if (current === undefined) continue
    const change = upsertOwnershipGraphNode(next.graph, resource, before, current, resolveResource)
    next = applyOwnershipGraphChange(next, change)
    for (const owner of change.misplaced ?? []) effects.push(reportInvalidNamespaceOwnerRef(context, current, owner))
  }
  const { graph, queue, absentOwners } = next
  return [{ graph, queue, absentOwners }, effects]
}

function reportInvalidNamespaceOwnerRef(
  context: GarbageCollectorContext,
  dependent: ApiObject,
  { apiVersion, kind, name, uid }: OwnerReference,
): Effect {
  const { namespace = '' } = dependent.metadata
  const owner = `[${apiVersion}/${kind}, namespace: ${namespace}, name: ${name}, uid: ${uid}]`
  const message = `ownerRef ${owner} does not exist in namespace "${namespace}"`
  return recordEvent(context, dependent, 'Warning', 'OwnerRefInvalidNamespace', message)
}

/** Enqueues the delete and orphan attempts of a graph change, and caches a deleted owner as absent. */
export function applyOwnershipGraphChange<C extends Pick<GarbageCollectorContext, 'graph' | 'queue' | 'absentOwners'>>(
  { graph: before, queue, absentOwners }: C,
  { graph, attempts, orphans, absent: absentUid }: OwnershipGraphChange,
): Pick<GarbageCollectorContext, 'graph' | 'queue' | 'absentOwners'> {
  const node = absentUid === undefined ? undefined : before.get(absentUid)
  return {
    graph,
    queue: orphans.reduce(
      (pending, uid) => addWorkQueueKey(pending, `${ORPHAN_KEY_PREFIX}${uid}`),
      attempts.reduce(addWorkQueueKey, queue),
    ),
    absentOwners:
      node === undefined ? absentOwners : setLruEntry(absentOwners, getAbsentOwnerKeys(node, node)[1] ?? '', true),
  }
}
