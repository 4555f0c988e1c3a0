/**
 * Explains a scheduling decision: every plugin's result for every node, with raw, normalized and weighted scores. The
 * explanation is computed on demand from the scheduler cache.
 */

import { findResourceClaimProblem } from '#api/scheduling/resource-claims'
import type { Pod } from '#protocol/objects'
import { removeCachedPod, type SchedulerCache } from './cache/cache.ts'
import type { ExistingNodeInfo } from './cache/node-info.ts'
import { listNodesInOrder } from './cache/node-list.ts'
import { type PodInfo, toPodInfo } from './cache/pod-info.ts'
import { formatFitError, NO_NODES_AVAILABLE_MESSAGE } from './framework/diagnosis.ts'
import { type PluginRejection, runFilterPlugins, runFilterPluginsWithNominatedPods } from './framework/filtering.ts'
import {
  findNodesThatFitPod,
  getActiveFilterPlugins,
  type NodeFilterResult,
  type PreFilterResult,
  runPreFilterPlugins,
} from './framework/find-nodes.ts'
import type { PluginStatus, SchedulerPlugin } from './framework/plugin.ts'
import { createUnresolvableStatus } from './framework/plugin.ts'
import { DEFAULT_SCHEDULER_PROFILE, type SchedulerProfile } from './framework/profile.ts'
import { getFrameworkForProfile } from './framework/registry.ts'
import { findHighestScoringNodes, type NodeScoreResult, runScorePlugins } from './framework/scoring.ts'
import { taintTolerationPlugin } from './plugins/taint-toleration.ts'
import { runPostFilterPlugins } from './preemption/post-filter.ts'

/** The part of the scheduler's context that a scheduling decision depends on. */
export interface SchedulingDecisionInput {
  readonly cache: SchedulerCache
  readonly profiles: readonly SchedulerProfile[]
  /** The node index at which filtering starts. */
  readonly nextNode: number
}
/** The result of `cluster.explainScheduling`: what each scheduler plugin says about placing a pod on each node. */
export interface SchedulingExplanation {
  /** The pod, as `namespace/name`. */
  readonly pod: string
  /** The `schedulerName` of the scheduler profile that handles the pod. */
  readonly profile: string
  /** Set if a PreEnqueue plugin keeps the pod out of the active queue. */
  readonly gated: PluginRejection | undefined
  /** The result of each PreFilter plugin. */
  readonly preFilter: Readonly<Record<string, 'passed' | 'skipped' | PluginStatus>>
  /** The result for each node, in the order in which the scheduler evaluated them. */
  readonly nodes: readonly NodeFitExplanation[]
  /** The highest-scoring nodes. The scheduler picks one at random. */
  readonly best: readonly string[]
  /** True if the pod fits its nominated node, so no other node was evaluated. */
  readonly fitsNominatedNode: boolean
  /** The reason why the pod is unschedulable; undefined if it can be scheduled. */
  readonly message: string | undefined
  /** The nodes on which the scheduler could make room for the pod, and the pods that it would preempt there. */
  readonly preemption: readonly PreemptionExplanation[]
}
export interface NodeFitExplanation {
  readonly node: string
  readonly fits: boolean
  /** True if the node fits but the search ended before reaching it. */
  readonly passedOver: boolean
  /** The result of each Filter plugin, in plugin order. */
  readonly filter: Readonly<Record<string, 'passed' | PluginStatus>>
  /** Set if the pod fails to fit only because of pods nominated to the node. */
  readonly rejectionWithNominatedPods: PluginRejection | undefined
  /** Scores by plugin. Empty unless the node is one of several feasible nodes. */
  readonly scores: Readonly<Record<string, PluginScoreExplanation>>
  readonly total: number | undefined
}
export interface PluginScoreExplanation {
  readonly raw: number
  readonly normalized: number
  readonly weight: number
  readonly weighted: number
}
export interface PreemptionExplanation {
  readonly node: string
  readonly victims: readonly string[]
  readonly violations: number
  /** True if the candidate has the lowest cost. The scheduler picks one such candidate at random. */
  readonly best: boolean
}

/**
 * Explains where the scheduler would place a pod and why.
 *
 * @param targetPod A new, pending or bound pod. A bound pod is evaluated as if it were scheduled again.
 */
export function explainScheduling(
  { cache, profiles, nextNode }: SchedulingDecisionInput,
  targetPod: Pod,
): SchedulingExplanation {
  const pod = toPodInfo(withoutNodeName(targetPod))
  const profile =
    profiles.find(({ schedulerName }) => schedulerName === targetPod.spec.schedulerName) ??
    profiles[0] ??
    DEFAULT_SCHEDULER_PROFILE
  const snapshot = removeCachedPod(cache, pod.key)
  const preFilterResult = runPreFilterPlugins(pod, snapshot, profile)
  const filterResult =
    preFilterResult.rejection === undefined
      ? findNodesThatFitPod(pod, snapshot, preFilterResult, nextNode, profile)
      : undefined
  const feasible = filterResult?.feasible ?? []
  const scores = feasible.length > 1 ? runScorePlugins(pod, snapshot, feasible, profile) : undefined
  return {
    pod: pod.key,
    profile: profile.schedulerName,
    gated: runPreEnqueuePlugins(pod, cache, profile),
    preFilter: explainPreFilter(pod, snapshot, preFilterResult, profile),
    nodes: listNodesInOrder(snapshot).map((node) =>
      explainNode(node, { pod, snapshot, preFilterResult, profile, filterResult, scores }),
    ),
    best: (scores === undefined ? feasible : findHighestScoringNodes(feasible, scores.totals)).map(({ name }) => name),
    fitsNominatedNode: filterResult?.fitsNominatedNode ?? false,
    ...explainFailure({ pod, snapshot, preFilterResult, profile, filterResult, scores }),
  }
}

/** Removes `nodeName`, which would restrict a bound pod to its current node. */
function withoutNodeName(pod: Pod): Pod {
  const { nodeName: _, ...spec } = pod.spec
  return pod.spec.nodeName === undefined ? pod : { ...pod, spec }
}

interface PhaseResults {
  readonly pod: PodInfo
  readonly snapshot: SchedulerCache
  readonly preFilterResult: PreFilterResult
  readonly profile: SchedulerProfile
  readonly filterResult: NodeFilterResult | undefined
  readonly scores: NodeScoreResult | undefined
}

function runPreEnqueuePlugins(
  pod: PodInfo,
  cache: SchedulerCache,
  profile: SchedulerProfile,
): PluginRejection | undefined {
  for (const { name, preEnqueue } of getFrameworkForProfile(profile).preEnqueue) {
    const verdict = preEnqueue?.(pod)
    if (verdict !== undefined) return { plugin: name, ...verdict }
  }
  const problem = findResourceClaimProblem(pod.pod, (name) => cache.resourceClaims.get(`${pod.namespace}/${name}`))
  return problem === undefined ? undefined : { plugin: 'DynamicResources', ...createUnresolvableStatus(problem) }
}

function explainPreFilter(
  pod: PodInfo,
  snapshot: SchedulerCache,
  { active }: PreFilterResult,
  profile: SchedulerProfile,
): SchedulingExplanation['preFilter'] {
  const results: Record<string, 'passed' | 'skipped' | PluginStatus> = {}
  for (const { name, preFilter } of getFrameworkForProfile(profile).preFilter) {
    if (!active.includes(name)) {
      results[name] = 'skipped'
      continue
    }
    const result = preFilter?.(pod, snapshot)
    const verdict = result !== undefined && 'verdict' in result ? result.verdict : undefined
    results[name] = verdict ?? 'passed'
    // Plugins after the first rejection do not run.
    if (verdict !== undefined) break
  }
  return results
}

function explainNode(
  node: ExistingNodeInfo,
  { pod, snapshot, preFilterResult, profile, filterResult, scores }: PhaseResults,
): NodeFitExplanation {
  const index = filterResult?.feasible.findIndex(({ name }) => name === node.name) ?? -1
  const filters = preFilterResult.rejection === undefined ? getActiveFilterPlugins(preFilterResult, profile) : []
  const nodeState = { node, states: preFilterResult.states }
  const rejection = runFilterPlugins(filters, pod, nodeState)
  const nominatedRejection =
    rejection === undefined ? runFilterPluginsWithNominatedPods(filters, pod, nodeState, snapshot) : undefined
  const excludedByPreFilter =
    preFilterResult.narrowed !== undefined && !preFilterResult.narrowed.nodes.includes(node.name)
  const fits =
    preFilterResult.rejection === undefined &&
    !excludedByPreFilter &&
    rejection === undefined &&
    nominatedRejection === undefined
  return {
    node: node.name,
    fits,
    passedOver: fits && index < 0,
    filter: Object.fromEntries(
      filters.map((plugin) => [plugin.name, runFilterPlugin(plugin, pod, node, preFilterResult)]),
    ),
    rejectionWithNominatedPods: nominatedRejection,
    scores: index < 0 ? {} : explainScores(index, scores),
    total: index < 0 ? undefined : scores?.totals[index],
  }
}

const runFilterPlugin = (
  plugin: SchedulerPlugin,
  pod: PodInfo,
  node: ExistingNodeInfo,
  { states }: PreFilterResult,
): 'passed' | PluginStatus => {
  // An explanation names the taint even if the scheduler's message does not.
  const detailed = plugin.name === taintTolerationPlugin.name ? taintTolerationPlugin : plugin
  return detailed.filter?.(pod, node, states[plugin.name]) ?? 'passed'
}

const explainScores = (index: number, scores: NodeScoreResult | undefined): NodeFitExplanation['scores'] =>
  Object.fromEntries(
    Object.entries(scores?.byPlugin ?? {}).map(([plugin, { raw, normalized, weight }]) => {
      const score = normalized[index] as number
      return [plugin, { raw: raw[index] as number, normalized: score, weight, weighted: score * weight }]
    }),
  )

function explainFailure({
  pod,
  snapshot,
  preFilterResult,
  profile,
  filterResult,
  scores,
}: PhaseResults): Pick<SchedulingExplanation, 'message' | 'preemption'> {
  const nodes = snapshot.order.positions.size
  if (nodes === 0) return { message: NO_NODES_AVAILABLE_MESSAGE, preemption: [] }
  const error =
    preFilterResult.rejection?.code === 'Error' ? preFilterResult.rejection : (filterResult?.error ?? scores?.error)
  if (error !== undefined) return { message: `${error.plugin}: ${error.reasons.join(', ')}`, preemption: [] }
  if (filterResult !== undefined && filterResult.feasible.length > 0) return { message: undefined, preemption: [] }
  const postFilterResult = runPostFilterPlugins({
    pod,
    snapshot,
    preFiltered: preFilterResult,
    filtered: filterResult,
    profile,
  })
  const preemption = postFilterResult.candidates.map(({ node, victims, violations }) => {
    const isBest = postFilterResult.best.some((candidate) => candidate.node === node)
    return { node, victims: victims.map(({ key }) => key), violations, best: isBest }
  })
  return { message: formatFitError(nodes, preFilterResult, filterResult, postFilterResult.message), preemption }
}
