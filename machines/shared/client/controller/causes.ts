/**
 * Declares that a sync is caused by the change that queued its key, not by the sync that freed a worker. It also says
 * what a delayed key waits for.
 */
import type { CacheDelta } from '#protocol/cache'
import { type DeclaredStep, declareCauses, type QueuedWork } from '#protocol/causes'
import { toNamespacedKey } from '#protocol/objects'
import { numRequeues, type WorkQueue } from '../work-queue.ts'
import type { ControllerContext, ControllerDefinition, RequeueDelayElapsedEvent } from './definition.ts'
import { getControllerOf } from './owner-references.ts'

export const WORK_QUEUE_CAUSES = declareCauses<{ readonly queue: WorkQueue }>({
  queue({ before, after, deltas }) {
    const previous = before.queue.keyStates
    const current = after.queue.keyStates
    const added: QueuedWork[] = []
    current.differences(previous, (key) => {
      const wasQueued = (previous.get(key) ?? 'processing') !== 'processing'
      if (!wasQueued && current.has(key)) added.push({ key, delta: deltas.at(-1) })
    })
    return [...added, ...deltas.flatMap(rankDelta).filter(({ key }) => current.has(key))]
  },
  effect(effect, { self }) {
    const to = effect.do === 'send' ? effect.to : effect.do === 'spawn' ? effect.address : ''
    const isChild = to.startsWith(self) && to[self.length] === '/'
    return isChild ? { queued: to.slice(self.length + 1) } : undefined
  },
})

/** Says what the key of a `key.due` event has waited for. */
export function describeRequeue(
  { name, resource, requeueReason }: ControllerDefinition,
  { before: { queue, view }, event, timerMs, isDeadline = false }: DeclaredStep<ControllerContext>,
): string {
  const { key } = event as RequeueDelayElapsedEvent
  if (requeueReason === undefined || numRequeues(queue, key) > 0)
    return `the ${name} controller's back-off after a failure`
  if (typeof requeueReason === 'string') return requeueReason
  return requeueReason({
    object: view[resource]?.objects.get(key),
    at: queue.due.get(key) ?? 0,
    delayMs: timerMs,
    isDeadline,
  })
}

/** Ranks a change for the keys of the object and of its controller. A new spec ranks highest, a new status lowest. */
function rankDelta(delta: CacheDelta): (QueuedWork & { readonly key: string })[] {
  const { key, previous, current } = delta
  const object = current ?? previous
  const isDeletion =
    current === undefined || current.metadata.deletionTimestamp !== previous?.metadata.deletionTimestamp
  const isNewSpec = previous === undefined || previous.metadata.generation !== current?.metadata.generation
  const own = { key, delta, rank: isNewSpec || isDeletion ? 3 : 0 }
  const owner = object && getControllerOf(object)
  if (owner === undefined) return [own]
  return [own, { key: toNamespacedKey(object?.metadata.namespace, owner.name), delta, rank: isDeletion ? 2 : 1 }]
}
