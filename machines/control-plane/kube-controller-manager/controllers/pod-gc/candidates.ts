/** Selects the pods that the pod garbage collector deletes (pkg/controller/podgc/gc_controller.go). */

import { MemoizedTreeFold, type SortedMap } from '#actor-model/base/sorted-map'
import { isStatusConditionTrue } from '#api/meta/conditions'
import { compareStrings } from '#base/collections/compare'
import { isPodTerminal } from '#client/controller/pod-utils'
import { isTerminating, type Node, type Pod } from '#protocol/objects'

/** The default of `--terminated-pod-gc-threshold`. */
export const TERMINATED_POD_GC_THRESHOLD = 12_500

export interface PodGcCandidate {
  readonly pod: Pod
  /** The pod's node no longer exists, so the pod gets a DisruptionTarget condition before deletion. */
  readonly isOrphaned: boolean
}

const OUT_OF_SERVICE_TAINT_KEY = 'node.kubernetes.io/out-of-service'
const NO_PODS: readonly Pod[] = []

const concatPods = (a: readonly Pod[], b: readonly Pod[]): readonly Pod[] => {
  if (a.length === 0) return b
  return b.length === 0 ? a : [...a, ...b]
}

const TERMINATED_PODS = new MemoizedTreeFold<Pod, readonly Pod[]>(
  NO_PODS,
  (pod) => (isPodTerminal(pod) ? [pod] : NO_PODS),
  concatPods,
)
const TERMINATING_PODS = new MemoizedTreeFold<Pod, readonly Pod[]>(
  NO_PODS,
  (pod) => (isTerminating(pod) ? [pod] : NO_PODS),
  concatPods,
)

/** Returns the terminated pods above the threshold: evicted pods first, then the oldest (`gcTerminated`). */
export function findExcessTerminatedPods(pods: SortedMap<Pod>, threshold: number): readonly PodGcCandidate[] {
  const terminated = pods.fold(TERMINATED_PODS)
  if (threshold <= 0 || terminated.length <= threshold) return []
  return [...terminated]
    .sort(compareEvictedThenOldest)
    .slice(0, terminated.length - threshold)
    .map(toCandidate)
}

function compareEvictedThenOldest(a: Pod, b: Pod): number {
  const [first, second] = [isEvicted(a), isEvicted(b)]
  if (first !== second) return first ? -1 : 1
  return (
    compareStrings(a.metadata.creationTimestamp ?? '', b.metadata.creationTimestamp ?? '') ||
    compareStrings(a.metadata.name, b.metadata.name)
  )
}
const isEvicted = ({ status }: Pod): boolean => status?.phase === 'Failed' && status.reason === 'Evicted'

/** Returns the terminating pods on unready nodes that have the out-of-service taint (`gcTerminating`). */
export const findPodsOnOutOfServiceNodes = (pods: SortedMap<Pod>, nodes: SortedMap<Node>): readonly PodGcCandidate[] =>
  pods
    .fold(TERMINATING_PODS)
    .filter(({ spec }) => isOutOfService(nodes.get(spec.nodeName ?? '')))
    .map(toCandidate)

const isOutOfService = (node: Node | undefined): boolean =>
  !isStatusConditionTrue(node?.status, 'Ready') &&
  node?.spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE_TAINT_KEY) === true

/** Models `gcUnscheduledTerminating`. */
export const findUnscheduledTerminatingPods = (pods: SortedMap<Pod>): readonly PodGcCandidate[] =>
  pods
    .fold(TERMINATING_PODS)
    .filter(({ spec }) => spec.nodeName === undefined || spec.nodeName === '')
    .map(toCandidate)

/** Returns all pods of nodes that are confirmed to be deleted (`gcOrphaned`). */
export const findPodsOnDeletedNodes = (
  podsByNode: SortedMap<SortedMap<Pod>>,
  deletedNodes: readonly string[],
): readonly PodGcCandidate[] =>
  deletedNodes.flatMap((node) => (podsByNode.get(node)?.values() ?? []).map((pod) => ({ pod, isOrphaned: true })))

/** Returns the node names that pods reference but the node cache lacks. */
export const findUncachedNodeNames = (
  podsByNode: SortedMap<SortedMap<Pod>>,
  nodes: SortedMap<Node>,
): readonly string[] => podsByNode.keys().filter((node) => !nodes.has(node))

const toCandidate = (pod: Pod): PodGcCandidate => ({ pod, isOrphaned: false })

export const mustMarkPodFailed = ({ pod }: PodGcCandidate): boolean => !isPodTerminal(pod)
