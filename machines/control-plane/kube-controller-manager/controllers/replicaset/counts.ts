/** Counts a ReplicaSet's pods by state. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type Labels, matchesLabelSet, NO_LABELS } from '#api/selectors/selector'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { isPodActive, isPodAvailable, isPodReady, isPodTerminal } from '#client/controller/pod-utils'
import type { Pod, ReplicaSet } from '#protocol/objects'

/** The pod counts of a ReplicaSet. All but `terminating` include only active pods. */
export interface ReplicaSetPodCounts {
  readonly active: number
  readonly ready: number
  readonly fullyLabeled: number
  readonly available: number
  /** The pods that are being deleted and have not finished (`IsPodTerminating`). */
  readonly terminating: number
}

export function countReplicaSetPods({ spec }: ReplicaSet, pods: SortedMap<Pod>, at: number): ReplicaSetPodCounts {
  const sum = countIncrementally(pods, spec.template?.metadata?.labels ?? NO_LABELS)
  const minReadySeconds = spec.minReadySeconds ?? 0
  return { available: minReadySeconds === 0 ? sum.ready : countAvailable(pods, minReadySeconds, at), ...sum }
}

/** Availability depends on the current time, so this count cannot be cached. */
function countAvailable(pods: SortedMap<Pod>, minReadySeconds: number, at: number): number {
  let available = 0
  pods.forEach((pod) => {
    if (isPodActive(pod) && isPodAvailable(pod, minReadySeconds, at)) available++
  })
  return available
}

type CachedCounts = Omit<ReplicaSetPodCounts, 'available'>
const ZERO_COUNTS: CachedCounts = { active: 0, ready: 0, fullyLabeled: 0, terminating: 0 }

/**
 * Caches the last pods and their counts per frozen template label object, so that the next count only visits pods that
 * changed.
 */
const getCacheEntry = memoizeByIdentity((_: Labels) => ({ pods: SortedMap.of<Pod>(), sum: ZERO_COUNTS }))

function countIncrementally(pods: SortedMap<Pod>, labels: Labels): CachedCounts {
  const entry = getCacheEntry(labels)
  let { sum } = entry
  pods.differences(entry.pods, (_, current, previous) => {
    if (previous !== undefined) sum = addCounts(sum, countPod(previous, labels), -1)
    if (current !== undefined) sum = addCounts(sum, countPod(current, labels), 1)
  })
  entry.pods = pods
  entry.sum = sum
  return sum
}

const countPod = (pod: Pod, labels: Labels): CachedCounts =>
  isPodActive(pod)
    ? {
        active: 1,
        ready: isPodReady(pod) ? 1 : 0,
        fullyLabeled: matchesLabelSet(labels, pod.metadata.labels) ? 1 : 0,
        terminating: 0,
      }
    : { ...ZERO_COUNTS, terminating: isPodTerminal(pod) ? 0 : 1 }

const addCounts = (a: CachedCounts, b: CachedCounts, sign: 1 | -1): CachedCounts => ({
  active: a.active + sign * b.active,
  ready: a.ready + sign * b.ready,
  fullyLabeled: a.fullyLabeled + sign * b.fullyLabeled,
  terminating: a.terminating + sign * b.terminating,
})
