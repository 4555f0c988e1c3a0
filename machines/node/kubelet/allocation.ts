/** Decides which pending resizes fit the node (`retryPendingResizes` in pkg/kubelet/allocation). */

import { type Effect, send, spawn } from '#actor-model/contract'
import { haveSameResources, isResizeCondition, withResourcesOf } from '#api/scheduling/pod-resize'
import { type KubeletDependencies, podResizeActor, type ResizeDecided } from '#protocol/kubelet'
import { type Node, objectKey, type Pod } from '#protocol/objects'
import {
  addResourceUsage,
  checkResizeCapacity,
  checkResources,
  computePodResourceUsage,
  subtractResourceUsage,
} from './node/admission.ts'
import type { PodManagerResult, PodManagerState } from './pod-manager-state.ts'

/** Queues a pod's desired resources. An update of a queued pod keeps its place. */
export function pushPendingResize(pods: PodManagerState, desired: Pod): PodManagerState {
  const index = pods.pendingResizes.findIndex((pod) => objectKey(pod) === objectKey(desired))
  return {
    ...pods,
    pendingResizes: index < 0 ? [...pods.pendingResizes, desired] : pods.pendingResizes.with(index, desired),
  }
}

/** Tries resizes that add no requests first, then orders by priority, QoS class and age. Deferred ones stay queued. */
export function retryPendingResizes(
  [pods, earlierEffects]: PodManagerResult,
  parts: KubeletDependencies,
  node: Node,
): PodManagerResult {
  if (pods.pendingResizes.length === 0) return [pods, earlierEffects]
  const grows = (desired: Pod): number => {
    const allocated = pods.byKey.get(objectKey(desired))?.usage?.amounts
    const { amounts } = computePodResourceUsage(desired)
    return Number(['cpu', 'memory'].some((name) => (amounts[name] ?? 0) > (allocated?.[name] ?? 0)))
  }
  const isGuaranteed = ({ status }: Pod): number => Number(status?.qosClass === 'Guaranteed')
  const queue = pods.pendingResizes.toSorted(
    (a, b) =>
      grows(a) - grows(b) || (b.spec.priority ?? 0) - (a.spec.priority ?? 0) || isGuaranteed(b) - isGuaranteed(a),
  )
  let state: PodManagerState = { ...pods, pendingResizes: [] }
  const effects = [...earlierEffects]
  for (const desired of queue) {
    const [next, added] = decideResize(state, desired, parts, node)
    state = next
    effects.push(...added)
  }
  return [state, effects]
}

function decideResize(pods: PodManagerState, desired: Pod, parts: KubeletDependencies, node: Node): PodManagerResult {
  const key = objectKey(desired)
  const tracked = pods.byKey.get(key)
  if (tracked?.pod === undefined || tracked.uid !== desired.metadata.uid || tracked.removed) return [pods, []]
  const { pod: allocated, usage: oldUsage, wasResized } = tracked
  const address = podResizeActor.at(parts.node, key)
  const decide = (decision: ResizeDecided['decision'], message = ''): Effect[] => {
    const pod = decision === 'allocated' ? desired : withResourcesOf(desired, allocated)
    return [
      ...(wasResized ? [] : [spawn(address, 'pod-resize', { parts, pod })]),
      send(address, { type: 'resize.decided', decision, message, desired, pod }),
    ]
  }
  const unchanged = { ...pods, byKey: pods.byKey.set(key, { ...tracked, wasResized: true }) }
  // After a kubelet restart, only the conditions show that a resize was not finished.
  const isResumed = !wasResized && desired.status?.conditions?.some(isResizeCondition)
  if (oldUsage === undefined || tracked.stopped || (haveSameResources(desired, allocated) && !isResumed))
    return [unchanged, decide('withdrawn')]
  const usage = computePodResourceUsage(desired)
  const allocatable = node.status?.allocatable ?? {}
  const infeasible = checkResizeCapacity(usage, allocatable)
  if (infeasible !== undefined) return [unchanged, decide('infeasible', infeasible)]
  const usedByOthers = subtractResourceUsage(pods.used, oldUsage)
  const shortage = checkResources(usage, usedByOthers, allocatable)
  if (shortage !== undefined) return [pushPendingResize(unchanged, desired), decide('deferred', shortage.message)]
  const byKey = pods.byKey.set(key, { ...tracked, pod: desired, usage, wasResized: true })
  return [{ ...pods, byKey, used: addResourceUsage(usedByOthers, usage) }, decide('allocated')]
}
