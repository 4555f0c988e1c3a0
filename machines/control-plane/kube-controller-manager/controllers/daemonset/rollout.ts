/**
 * Plans one step of a DaemonSet rolling update: old pods to delete and surge pods to create (`rollingUpdate` in
 * update.go).
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { isPodAvailable } from '#client/controller/pod-utils'
import { type DaemonSet, isTerminating, type Node, type Pod } from '#protocol/objects'
import { getEligibilityByNode } from './node-eligibility.ts'
import type { DaemonPodDiff } from './pod-diff.ts'
import type { PodsByNode } from './pods-by-node.ts'
import { computeRolloutLimits } from './rollout-limits.ts'
import { getTemplateVersionLabels, isDaemonPodUpdated, type TemplateVersionLabels } from './version.ts'

/** The updated (`next`) and old daemon pods on one node. */
interface NodePods {
  readonly node: string
  readonly next: Pod | undefined
  readonly old: Pod | undefined
  readonly isNextAvailable: boolean
  readonly isOldAvailable: boolean
  /** The node has several old or several updated pods. The rollout skips it until the excess is deleted. */
  readonly hasExcessPods: boolean
}

export interface DaemonSetRolloutStep extends DaemonPodDiff {
  /** A deleted node that still has an old pod. It blocks a surge rollout until the pod is removed. */
  readonly deletedNode?: string
}

export function planRollingUpdateStep(
  set: DaemonSet,
  nodes: SortedMap<Node>,
  pods: PodsByNode,
  hash: string,
  at: number,
): DaemonSetRolloutStep {
  const version = getTemplateVersionLabels(set, hash)
  if (areAllPodsUpdated(pods, version)) return { missing: [], surplus: [] }
  const pairs = [...pods].map(([node, nodePods]) =>
    classifyNodePods(node, nodePods, version, set.spec.minReadySeconds ?? 0, at),
  )
  const eligibilityByNode = getEligibilityByNode(set, nodes)
  const desired = [...eligibilityByNode.values()].filter((eligibility) => eligibility === 'should-run').length
  const { surge, unavailable } = computeRolloutLimits(set, desired)
  if (surge === 0) return { missing: [], surplus: selectPodsToReplace(pairs, unavailable) }
  const deletedNode = pairs.find((pair) => isOutdated(pair) && !eligibilityByNode.has(pair.node))?.node
  if (deletedNode !== undefined) return { missing: [], surplus: [], deletedNode }
  return planSurgeStep(pairs, ({ node }) => eligibilityByNode.get(node) === 'should-run', surge, desired)
}

/** Fast path: outside a rollout, every pod is up to date. */
function areAllPodsUpdated(pods: PodsByNode, version: TemplateVersionLabels): boolean {
  for (const nodePods of pods.values()) if (nodePods.some((pod) => !isDaemonPodUpdated(pod, version))) return false
  return true
}

function classifyNodePods(
  node: string,
  nodePods: readonly Pod[],
  version: TemplateVersionLabels,
  minReadySeconds: number,
  at: number,
): NodePods {
  const livePods = nodePods.filter((pod) => !isTerminating(pod))
  const next = livePods.filter((pod) => isDaemonPodUpdated(pod, version))
  const old = livePods.filter((pod) => !isDaemonPodUpdated(pod, version))
  const available = (pod: Pod | undefined): boolean => pod !== undefined && isPodAvailable(pod, minReadySeconds, at)
  return {
    node,
    next: next[0],
    old: old[0],
    isNextAvailable: available(next[0]),
    isOldAvailable: available(old[0]),
    hasExcessPods: next.length > 1 || old.length > 1,
  }
}
/** Returns whether the node has exactly one old pod and no updated pod. */
const isOutdated = ({ next, old, hasExcessPods }: NodePods): boolean =>
  !hasExcessPods && old !== undefined && next === undefined

/**
 * Without surge, deletes all unavailable old pods, and available ones up to the limit. A later sync creates
 * replacements.
 */
function selectPodsToReplace(pairs: readonly NodePods[], unavailable: number): readonly Pod[] {
  const outdated = pairs.filter(isOutdated)
  const missing = pairs.filter((pair) => !isOutdated(pair) && !isUpToDate(pair)).length
  const notServing = outdated.filter(({ isOldAvailable }) => !isOldAvailable)
  const serving = outdated.filter(({ isOldAvailable }) => isOldAvailable)
  // Unavailable old pods count too, or each further broken template would take down more nodes (kubernetes#123233).
  const remaining = Math.max(0, unavailable - missing - notServing.length)
  return getOldPods([...notServing, ...serving.slice(0, remaining)])
}
const isUpToDate = ({ old, isNextAvailable, hasExcessPods }: NodePods): boolean =>
  !hasExcessPods && old === undefined && isNextAvailable

/** With surge, creates a new pod next to the old one and deletes the old pod once the new one is available. */
function planSurgeStep(
  pairs: readonly NodePods[],
  shouldRun: (pair: NodePods) => boolean,
  surge: number,
  desired: number,
): DaemonSetRolloutStep {
  const outdated = pairs.filter(isOutdated)
  const ineligible = outdated.filter((pair) => !shouldRun(pair))
  const notServing = outdated.filter((pair) => shouldRun(pair) && !pair.isOldAvailable)
  const serving = outdated.filter((pair) => shouldRun(pair) && pair.isOldAvailable)
  const surging = pairs.filter(
    ({ old, next, hasExcessPods }) => !hasExcessPods && old !== undefined && next !== undefined,
  )
  const finished = surging.filter(({ isNextAvailable }) => isNextAvailable)
  const surgeInUse = surging.length - finished.length + pairs.filter(({ hasExcessPods }) => hasExcessPods).length
  return {
    missing: [...notServing, ...serving.slice(0, Math.max(0, surge - surgeInUse))].map(({ node }) => node),
    surplus: getOldPods([...finished, ...selectIneligibleToDelete(ineligible, pairs, desired)]),
  }
}

/** On nodes that are no longer eligible, an available pod is deleted only if enough other pods are available. */
function selectIneligibleToDelete(
  ineligible: readonly NodePods[],
  pairs: readonly NodePods[],
  desired: number,
): readonly NodePods[] {
  const available = pairs.filter(({ hasExcessPods, old, isOldAvailable, isNextAvailable }) =>
    hasExcessPods ? false : old === undefined ? isNextAvailable : isOldAvailable,
  ).length
  const notServing = ineligible.filter(({ isOldAvailable }) => !isOldAvailable)
  const serving = ineligible.filter(({ isOldAvailable }) => isOldAvailable)
  return [...notServing, ...serving.slice(0, Math.max(0, available - desired))]
}

const getOldPods = (pairs: readonly NodePods[]): readonly Pod[] => pairs.flatMap(({ old }) => old ?? [])
