/** Every sync of a Service needs what all its pods contribute, although usually only one of them has changed. */

import type { Pod } from '#protocol/objects'

/**
 * Returns a function like `pods.map(create)`, which reuses the results of its last call for the pods that are unchanged.
 * It finds all of those if the lists are sorted by name. That takes one comparison of references for each pod, which is
 * many times cheaper than a lookup in a WeakMap.
 *
 * @param discard Gets each result of the last call that is not reused.
 */
export function createPodMapper<T>(
  create: (pod: Pod) => T,
  discard: (result: T) => void,
): (pods: readonly Pod[]) => readonly T[] {
  let lastPods: readonly Pod[] = []
  let lastResults: readonly T[] = []
  return (pods) => {
    const results: T[] = []
    let index = 0
    for (const pod of pods) {
      while (isOutdatedPod(lastPods[index], pod)) discard(lastResults[index++] as T)
      results.push(lastPods[index] === pod ? (lastResults[index++] as T) : create(pod))
    }
    while (index < lastPods.length) discard(lastResults[index++] as T)
    lastPods = pods
    lastResults = results
    return results
  }
}

/** Whether a pod of the last list has been deleted or replaced, given the next pod of the new list. */
export const isOutdatedPod = (last: Pod | undefined, next: Pod): boolean =>
  last !== next && last !== undefined && last.metadata.name <= next.metadata.name
