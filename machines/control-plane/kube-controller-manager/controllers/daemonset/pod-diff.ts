/** Finds missing and surplus daemon pods, independently of any rollout (`manage`, `podsShouldBeOnNode`). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { isPodActive, isPodAvailable, isPodReady, isPodTerminal } from '#client/controller/pod-utils'
import { type DaemonSet, isTerminating, type Node, type Pod } from '#protocol/objects'
import { getEligibilityByNode } from './node-eligibility.ts'
import { isPodScheduled, type PodsByNode } from './pods-by-node.ts'
import { allowsSurge } from './rollout-limits.ts'
import { REVISION_HASH_LABEL } from './version.ts'

export interface DaemonPodDiff {
  /** The names of the nodes that need a pod. */
  readonly missing: readonly string[]
  readonly surplus: readonly Pod[]
}
interface DiffWithTerminatedPods extends DaemonPodDiff {
  /** Failed or Succeeded pods. They are also deleted, possibly after a backoff. */
  readonly terminated: readonly Pod[]
}

export function computeDaemonPodDiff(
  set: DaemonSet,
  nodes: SortedMap<Node>,
  pods: PodsByNode,
  hash: string,
  at: number,
): DiffWithTerminatedPods {
  const missing: string[] = []
  const surplus: Pod[] = []
  const terminated: Pod[] = []
  const eligibilityByNode = getEligibilityByNode(set, nodes)
  for (const [name, eligibility] of eligibilityByNode) {
    if (eligibility !== 'must-not-run' && hasSingleActivePod(pods.get(name))) continue
    const nodePods = (pods.get(name) ?? []).filter((pod) => !isTerminating(pod))
    if (eligibility === 'must-not-run') {
      surplus.push(...nodePods)
      continue
    }
    const running = nodePods.filter((pod) => !isPodTerminal(pod))
    if (eligibility === 'should-run' && needsPod(set, pods.get(name), running)) missing.push(name)
    terminated.push(...nodePods.filter(isPodTerminal))
    surplus.push(...(allowsSurge(set) ? findExcessSurgePods(set, running, hash, at) : running.slice(1)))
  }
  return { missing, surplus: [...surplus, ...getUnscheduledPodsWithoutNode(eligibilityByNode, pods)], terminated }
}

/** Fast path: almost every node has exactly one active pod. */
const hasSingleActivePod = (nodePods: readonly Pod[] | undefined): boolean =>
  nodePods?.length === 1 && isPodActive(nodePods[0] as Pod)

/** With surge, a replacement is created without waiting for the old pod to disappear. */
const needsPod = (set: DaemonSet, nodePods: readonly Pod[] | undefined, running: readonly Pod[]): boolean =>
  nodePods === undefined || (allowsSurge(set) && running.length === 0)

/** A node keeps two pods only while the old pod is ready and the new pod is not yet available. */
function findExcessSurgePods({ spec }: DaemonSet, running: readonly Pod[], hash: string, at: number): readonly Pod[] {
  const isNew = ({ metadata }: Pod): boolean => metadata.labels?.[REVISION_HASH_LABEL] === hash
  const next = running.find(isNew)
  const old = running.find((pod) => !isNew(pod))
  const others = running.filter((pod) => pod !== next && pod !== old)
  if (next === undefined || old === undefined) return others
  return isPodReady(old) && !isPodAvailable(next, spec.minReadySeconds ?? 0, at) ? others : [...others, old]
}

/** Returns unscheduled pods whose target node was deleted. No other controller removes them. */
function getUnscheduledPodsWithoutNode(
  eligibilityByNode: ReadonlyMap<string, unknown>,
  pods: PodsByNode,
): readonly Pod[] {
  const unscheduled: Pod[] = []
  for (const [name, nodePods] of pods)
    if (!eligibilityByNode.has(name)) unscheduled.push(...nodePods.filter((pod) => !isPodScheduled(pod)))
  return unscheduled
}
