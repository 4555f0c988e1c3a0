/** Builds a scheduler cache from a cluster dump (`kubectl get nodes,pods,… -A -o yaml`). */

import { SortedMap } from '#actor-model/base/sorted-map'
import { RESOURCE_CLAIMS } from '#api/scheduling/resource-claims'
import { type ApiObject, objectKey, type Pod, type ResourceName } from '#protocol/objects'
import { handleInformerChanges } from '../event-handlers.ts'
import { EMPTY_SCHEDULING_QUEUE } from '../queue/queue.ts'
import { SCHEDULER_WATCHED_RESOURCES } from '../scheduling-cycle.ts'
import { EMPTY_SCHEDULER_CACHE, type SchedulerCache } from './cache.ts'

export interface ClusterDumpEntry {
  readonly resource: ResourceName
  readonly object: ApiObject
}

/** Builds the cache, ignoring terminal pods and resources that the scheduler does not watch. */
export function buildSchedulerCache(objects: readonly ClusterDumpEntry[]): SchedulerCache {
  const options = { profiles: [], at: 0 }
  return [RESOURCE_CLAIMS, ...SCHEDULER_WATCHED_RESOURCES].reduce((cache, resource) => {
    const deltas = objects
      .filter((entry) => entry.resource === resource && !isTerminalPod(entry))
      .map(({ object: current }) => ({ key: objectKey(current), previous: undefined, current }))
    const informerCache = { view: '', resourceVersion: '', objects: SortedMap.of<ApiObject>(), indexes: {} }
    const event = { type: 'cache.changed', resource, cache: informerCache, deltas, isInitialList: true } as const
    return handleInformerChanges({ cache, queue: EMPTY_SCHEDULING_QUEUE }, event, options).cache
  }, EMPTY_SCHEDULER_CACHE)
}

const isTerminalPod = ({ resource, object }: ClusterDumpEntry): boolean =>
  resource === 'pods' && ['Succeeded', 'Failed'].includes((object as Pod).status?.phase ?? '')
