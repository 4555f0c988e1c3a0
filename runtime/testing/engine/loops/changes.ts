/**
 * Links a write to the change that it causes in the caches of controllers and watches. All detectors of loops need this
 * link to tell who has caused a change. For example, a write that etcd stores at revision 812 has the change ID `'812'`,
 * and so has the delta with which a cache later reports the object at that resourceVersion.
 */

import type { ControllerContext, ControllerDefinition } from '#client/controller/definition'
import type { WriteRequestContext } from '#machines/control-plane/kube-apiserver/request/context'
import { isTxnSuccessful } from '#machines/control-plane/kube-apiserver/storage/etcd-requests'
import type { CacheDelta, InformerCacheChanged } from '#protocol/cache'
import type { EtcdResponse, TxnReply } from '#protocol/etcd'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'

/** How often in a row a controller or an actor may trigger itself on one object before that counts as a hot loop. */
export const MAX_SELF_TRIGGERS = 100

/** A write that etcd has stored. */
export interface StoredWrite {
  readonly context: WriteRequestContext
  /** The IDs under which the write will appear in caches, as `getChangeId` returns them. */
  readonly changeIds: readonly string[]
  readonly atMs: number
}

/**
 * Returns the write that etcd confirms in this step, if any. The API server's response would mislead, because a write
 * that changes nothing returns the resourceVersion of an earlier write.
 */
export function findStoredWrite(
  { machine, event, at }: TraceRecord,
  { before }: ActorStepSnapshots,
): StoredWrite | undefined {
  if (machine !== 'api-request' || event.type !== 'etcd.response') return undefined
  const response = event as EtcdResponse
  if (!isTxnSuccessful(response)) return undefined
  const context = before?.context as WriteRequestContext
  const changeIds = [String(response.revision)]
  const isRemoval = (response.reply as TxnReply).replies.some((reply) => 'deleted' in reply)
  if (isRemoval) changeIds.push(context.current?.metadata.uid ?? '')
  return { context, changeIds, atMs: at }
}

/** Identifies a change by its resourceVersion, or a deletion by its UID, since the cache keeps no version for it. */
export const getChangeId = ({ previous, current }: CacheDelta): string =>
  (current === undefined ? previous?.metadata.uid : current.metadata.resourceVersion) ?? ''

/** Lists the keys that an event makes a controller enqueue, each with the change that is the reason. */
export function listTriggers(
  controller: ControllerDefinition,
  { resource, deltas = [], isInitialList }: Partial<InformerCacheChanged>,
  { view }: ControllerContext,
): { readonly key: string; readonly delta: CacheDelta }[] {
  const isRunning = controller.caches.every((cache) => view[cache.resource] !== undefined)
  if (resource === undefined || !isRunning || isInitialList) return []
  return deltas.flatMap((delta) =>
    controller.mapToKeys(resource, delta, view).flatMap((key) => (typeof key === 'string' ? { key, delta } : [])),
  )
}

/** Leaves out what an actor has seen before from the list of a watch that it starts again, as on each entry of a state. */
export class RelistFilter {
  private readonly seenChanges = new Set<string>()

  listNewDeltas({ deltas, isInitialList }: InformerCacheChanged): readonly CacheDelta[] {
    const newDeltas = deltas.filter((delta) => !isInitialList || !this.seenChanges.has(getChangeId(delta)))
    for (const delta of newDeltas) this.seenChanges.add(getChangeId(delta))
    return newDeltas
  }
}
