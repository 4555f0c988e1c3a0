/**
 * Tracks the nominated nodes of pods that wait for their preemption victims to terminate (the nominator in
 * backend/queue). Pods of equal or lower priority are scheduled as if the nominated pods were already running.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { Pod } from '#protocol/objects'
import { type PodInfo, toPodInfo } from '../cache/pod-info.ts'

export interface PodNominations {
  /** The nominated node name, by pod key. */
  readonly nodes: SortedMap<string>
  /** The nominated pods, by node name and then pod key. */
  readonly pods: SortedMap<SortedMap<PodInfo>>
}
export const NO_POD_NOMINATIONS: PodNominations = { nodes: SortedMap.of(), pods: SortedMap.of() }
const NO_PODS: SortedMap<PodInfo> = SortedMap.of()

export const getNominatedNodeName = (pod: Pod): string => (pod.status as Status | undefined)?.nominatedNodeName ?? ''
interface Status {
  readonly nominatedNodeName?: string
}

export const getNominatedPodsForNode = ({ pods }: PodNominations, node: string): SortedMap<PodInfo> =>
  pods.get(node) ?? NO_PODS

/**
 * Nominates a pod to a node (`AddNominatedPod`).
 *
 * @param node Defaults to `status.nominatedNodeName`. An empty string clears the nomination.
 */
export function addNominatedPod(
  nominations: PodNominations,
  pod: Pod,
  node: string = getNominatedNodeName(pod),
): PodNominations {
  const info = toPodInfo(pod)
  const others = deleteNominatedPod(nominations, info.key)
  if (node === '') return others
  const { nodes, pods } = others
  return {
    nodes: nodes.set(info.key, node),
    pods: pods.update(node, (nodePods) => (nodePods ?? NO_PODS).set(info.key, info)),
  }
}

/** Keeps the in-memory nomination if neither version of the pod has a `nominatedNodeName` (`UpdateNominatedPod`). */
export function updateNominatedPod(nominations: PodNominations, previous: Pod, current: Pod): PodNominations {
  const inMemory = nominations.nodes.get(toPodInfo(current).key)
  const isUnsetInStatus = getNominatedNodeName(previous) === '' && getNominatedNodeName(current) === ''
  if (inMemory === undefined && getNominatedNodeName(current) === '') return nominations
  return addNominatedPod(nominations, current, isUnsetInStatus ? inMemory : undefined)
}

/** Removes a pod's nomination, if any (`DeleteNominatedPodIfExists`). */
export function deleteNominatedPod(nominations: PodNominations, key: string): PodNominations {
  const node = nominations.nodes.get(key)
  if (node === undefined) return nominations
  const remaining = getNominatedPodsForNode(nominations, node).delete(key)
  return {
    nodes: nominations.nodes.delete(key),
    pods: remaining.size === 0 ? nominations.pods.delete(node) : nominations.pods.set(node, remaining),
  }
}
