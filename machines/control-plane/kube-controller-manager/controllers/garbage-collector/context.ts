/** The context and events of the garbage collector machine. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { Effect } from '#actor-model/contract'
import type { ApproximateLruCache } from '#client/util/lru-cache'
import type { WorkQueue } from '#client/work-queue'
import type { InformerCacheChanged, InformerInput } from '#protocol/cache'
import type { GcDiscoveryDueEvent, GcDiscoveryState } from './discovery.ts'
import type { OwnershipGraph } from './graph.ts'
import type { GcAttemptFinishedEvent } from './messages.ts'

export interface GarbageCollectorContext extends InformerInput, GcDiscoveryState {
  readonly graph: OwnershipGraph
  readonly syncedResources: SortedMap<true>
  /** Keys are object UIDs, prefixed with `orphan ` for orphan tasks. */
  readonly queue: WorkQueue
  readonly absentOwners: ApproximateLruCache<true>
}
export interface GcRetryDueEvent {
  readonly type: 'attempt.due'
  readonly key: string
}
export type GarbageCollectorEvent =
  InformerCacheChanged | GcAttemptFinishedEvent | GcRetryDueEvent | GcDiscoveryDueEvent
export type GcActionResult = readonly [change: Partial<GarbageCollectorContext>, effects: readonly Effect[]]

export const ORPHAN_KEY_PREFIX = 'orphan '
/** Returns the work queue key of a finished attempt. */
export const getGcQueueKey = ({ task, uid }: GcAttemptFinishedEvent): string =>
  task === 'orphan' ? `${ORPHAN_KEY_PREFIX}${uid}` : uid
