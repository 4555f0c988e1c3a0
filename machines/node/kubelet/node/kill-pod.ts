/** What the eviction manager and the shutdown manager share. */

import { type Effect, send } from '#actor-model/contract'
import { podWorkerActor } from '#protocol/kubelet'
import type { KillPodRequest } from '#protocol/node-pressure'
import { objectKey, type Pod } from '#protocol/objects'

const SYSTEM_CRITICAL_PRIORITY = 2_000_000_000

export const hasCriticalPriority = ({ spec }: Pod): boolean => (spec.priority ?? 0) >= SYSTEM_CRITICAL_PRIORITY

/** Static pods and pods of the two system priority classes are never evicted (`kubetypes.IsCriticalPod`). */
export const isCriticalPod = (pod: Pod): boolean =>
  hasCriticalPriority(pod) || pod.metadata.annotations?.['kubernetes.io/config.source'] === 'file'

export const requestPodKill = (node: string, pod: Pod, options: Omit<KillPodRequest, 'type' | 'uid'>): Effect =>
  send(podWorkerActor.at(node, objectKey(pod)), {
    type: 'pod.kill',
    uid: pod.metadata.uid ?? '',
    ...options,
  })
