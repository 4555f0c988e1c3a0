/**
 * Starts and retries the garbage collector's delete and orphan attempts (`runAttemptToDeleteWorker`,
 * `runAttemptToOrphanWorker`).
 */

import { type Address, type Effect, setTimer, spawn } from '#actor-model/contract'
import { getLruEntry } from '#client/util/lru-cache'
import {
  addWorkQueueKeyAfter,
  forgetWorkQueueKey,
  getNextWorkQueueKey,
  markWorkQueueKeyDone,
  recordWorkQueueKeyFailure,
} from '#client/work-queue'
import { getAbsentOwnerKeys } from './absent-owners.ts'
import {
  type GarbageCollectorContext,
  type GcActionResult,
  type GcRetryDueEvent,
  ORPHAN_KEY_PREFIX,
} from './context.ts'
import { type GcObjectIdentity, getBlockingDependents, type OwnershipGraph } from './graph.ts'
import { type GcAttemptInput, gcAttemptActor } from './messages.ts'

const WORKERS = 20

export function requeueGcAttempt({ queue }: GarbageCollectorContext, key: string, at: number): GcActionResult {
  const [backingOff, backOffMs] = recordWorkQueueKeyFailure(queue, key, at)
  const [next, delayMs] = addWorkQueueKeyAfter(backingOff, key, backOffMs, at)
  const due: GcRetryDueEvent = { type: 'attempt.due', key }
  return [{ queue: next }, delayMs === undefined ? [] : [setTimer(`again ${key}`, delayMs, due)]]
}

export function getBlockingDependentsToDelete(graph: OwnershipGraph, uid: string): readonly string[] {
  const node = graph.get(uid)
  if (node === undefined) return []
  return getBlockingDependents(graph, node)
    .filter(({ isDeletingDependents }) => !isDeletingDependents)
    .map((dependent) => dependent.uid)
}

export function dispatchGcAttempts(context: GarbageCollectorContext, self: Address): GcActionResult {
  let { queue } = context
  const effects: Effect[] = []
  while (queue.processingCount < WORKERS) {
    const next = getNextWorkQueueKey(queue)
    if (next === undefined) break
    const [key, rest] = next
    queue = rest
    const input = buildAttemptInput(context, key, self)
    if (input === undefined) queue = forgetWorkQueueKey(markWorkQueueKeyDone(queue, key), key)
    else effects.push(spawn(gcAttemptActor.under(self, key.replace(' ', '-')), 'garbage-attempt', input))
  }
  return [{ queue }, effects]
}

/** Returns `undefined` if the object has left the graph, or is already terminating without waiting for dependents. */
function buildAttemptInput(
  { graph, absentOwners, monitored, apiserver, user, recorder, reflectors }: GarbageCollectorContext,
  key: string,
  collector: Address,
): GcAttemptInput | undefined {
  const task = key.startsWith(ORPHAN_KEY_PREFIX) ? 'orphan' : 'delete'
  const node = graph.get(task === 'orphan' ? key.slice(ORPHAN_KEY_PREFIX.length) : key)
  if (node === undefined) return undefined
  if (task === 'delete' && node.isBeingDeleted && !node.isDeletingDependents) return undefined
  const dependents = node.dependents.keys().flatMap((uid) => graph.get(uid) ?? [])
  return {
    apiserver,
    user,
    recorder,
    reflectors,
    collector,
    task,
    customResources: monitored,
    item: toIdentity(node),
    isDeletingDependents: node.isDeletingDependents,
    isBlocked: node.isDeletingDependents && getBlockingDependents(graph, node).length > 0,
    hasDependents: dependents.length > 0,
    hasWaitingDependents: dependents.some(({ isDeletingDependents }) => isDeletingDependents),
    dependents: task === 'orphan' ? dependents.map(toIdentity) : [],
    absent: node.owners
      .flatMap((owner) => getAbsentOwnerKeys(owner, node))
      .filter((ownerKey) => getLruEntry(absentOwners, ownerKey) === true),
  }
}

const toIdentity = ({ uid, resource, apiVersion, kind, namespace, name }: GcObjectIdentity): GcObjectIdentity => ({
  uid,
  resource,
  apiVersion,
  kind,
  namespace,
  name,
})
