/** Enqueues the keys affected by cache changes and dispatches them to object actors. */

import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type Address,
  cancelTimer,
  type Effect,
  type EventDeliveryMetadata,
  type PeriodicOptions,
  periodic,
  send,
  setTimer,
  spawn,
} from '#actor-model/contract'
import { type CacheDelta, type ObjectReconcilerInput, objectReconcilerActor } from '#protocol/cache'
import type { ResourceName } from '#protocol/objects'
import {
  addWorkQueueKey,
  addWorkQueueKeyAfter,
  getNextWorkQueueKey,
  numRequeues,
  type WorkQueue,
} from '../work-queue.ts'
import type { ControllerContext, ControllerDefinition, RequeueDelayElapsedEvent } from './definition.ts'

const toAddDelta = ([key, current]: readonly [string, NonNullable<CacheDelta['current']>]): CacheDelta => ({
  key,
  previous: undefined,
  current,
})

type QueueUpdate = readonly [change: Partial<ControllerContext>, effects: readonly Effect[]]
/** Shared result for the common case that a change affects no key. */
const NO_UPDATE: QueueUpdate = [{}, []]

/** Handles every cached object as an addition, as an informer does after its initial list. */
export function enqueueAllObjects(
  controller: ControllerDefinition,
  initial: ControllerContext,
  at: number,
  environment?: EventDeliveryMetadata['environment'],
): QueueUpdate {
  const context = { ...initial, runningSince: at }
  const resources = new Set([controller.resource, ...controller.caches.map(({ resource }) => resource)])
  let { queue } = context
  const effects: Effect[] = []
  for (const resource of resources) {
    const entries = (context.view[resource]?.objects ?? SortedMap.of()).entries()
    const [change, timers] = enqueueAffectedKeys(
      controller,
      { ...context, queue },
      resource,
      entries.map(toAddDelta),
      at,
      environment,
    )
    queue = change.queue ?? queue
    effects.push(...timers)
  }
  return [
    { queue: (controller.initialKeys?.(context.view) ?? []).reduce(addWorkQueueKey, queue), runningSince: at },
    effects,
  ]
}

export function enqueueAffectedKeys(
  controller: ControllerDefinition,
  context: ControllerContext,
  resource: ResourceName,
  deltas: readonly CacheDelta[],
  at: number,
  environment?: EventDeliveryMetadata['environment'],
): QueueUpdate {
  const { view, queue } = context
  const effects: Effect[] = []
  let next = queue
  for (const delta of deltas) {
    const isRedundant = controller.isRedundantChange?.(resource, delta, view)
    if (isRedundant && queue.failures.size === 0) continue
    for (const request of controller.mapToKeys(resource, delta, view, environment)) {
      if (isRedundant && numRequeues(queue, typeof request === 'string' ? request : request.key) === 0) continue
      if (typeof request === 'string') next = addWorkQueueKey(next, request)
      else {
        const [{ queue: delayedQueue = next }, timers] = enqueueAfter(
          next,
          request.key,
          alignToResyncPeriod(controller, context, request.afterMs, at),
          at,
        )
        next = delayedQueue
        effects.push(...timers)
      }
    }
  }
  return next === queue && effects.length === 0 ? NO_UPDATE : [{ queue: next }, effects]
}

/** Extends a delay to the controller's next resync, if it has a resync period. */
export function alignToResyncPeriod(
  { resyncPeriodMs }: ControllerDefinition,
  { runningSince }: ControllerContext,
  afterMs: number,
  at: number,
): number {
  if (resyncPeriodMs === undefined) return afterMs
  const elapsedMs = Math.round(at + afterMs - runningSince)
  return afterMs + resyncPeriodMs - (elapsedMs % resyncPeriodMs)
}

/** @param period Declares the timer periodic. */
export function enqueueAfter(
  queue: WorkQueue,
  key: string,
  afterMs: number,
  at: number,
  period?: PeriodicOptions,
): QueueUpdate {
  const [next, timerMs] = addWorkQueueKeyAfter(queue, key, afterMs, at)
  if (timerMs === undefined) return [{ queue: next }, []]
  const timer = setTimer(`again ${key}`, timerMs, { type: 'key.due', key } satisfies RequeueDelayElapsedEvent)
  return [{ queue: next }, [period === undefined ? timer : periodic(timer, period)]]
}

export const cancelRequeue = (queue: WorkQueue, key: string): QueueUpdate =>
  queue.due.has(key) ? [{ queue: { ...queue, due: queue.due.delete(key) } }, [cancelTimer(`again ${key}`)]] : NO_UPDATE

/** Sends queued keys to their object actors, spawning them as needed, with at most `workers` syncs in flight. */
export function dispatchQueuedKeys(
  { object, workers }: ControllerDefinition,
  context: ControllerContext,
  self: Address,
): QueueUpdate {
  let { queue } = context
  if (queue.processingCount >= workers || queue.processingCount === queue.keyStates.size) return NO_UPDATE
  const { apiserver, user, recorder, reflectors, view } = context
  let { alive } = context
  const effects: Effect[] = []
  while (queue.processingCount < workers) {
    const next = getNextWorkQueueKey(queue)
    if (next === undefined) break
    const key = next[0]
    const address = objectReconcilerActor.under(self, key)
    queue = next[1]
    if (!alive.has(key)) {
      alive = alive.set(key, true)
      const input: ObjectReconcilerInput = { key, supervisor: self, apiserver, user, recorder, reflectors }
      effects.push(spawn(address, object, context.config === undefined ? input : { ...input, config: context.config }))
    }
    effects.push(send(address, { type: 'sync.requested', view }))
  }
  return effects.length === 0 ? NO_UPDATE : [{ queue, alive }, effects]
}
