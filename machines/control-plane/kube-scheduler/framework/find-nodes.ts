/** Finds the nodes that fit a pod: the PreFilter and Filter phases of a scheduling attempt (schedule_one.go). */

import { getOwnProperty } from '#base/collections/own-property'
import type { SchedulerSnapshot } from '../cache/cache.ts'
import { type ExistingNodeInfo, hasNodeObject } from '../cache/node-info.ts'
import { getNodesAtIndexes, listNodesInOrder, NO_NODE_INDEX } from '../cache/node-list.ts'
import type { PodInfo } from '../cache/pod-info.ts'
import { getNominatedNodeName } from '../queue/nominations.ts'
import { createNodeFilter, type PluginRejection, runFilterPluginsWithNominatedPods } from './filtering.ts'
import type { SchedulerPlugin } from './plugin.ts'
import { createScoreList } from './plugin.ts'
import { DEFAULT_SCHEDULER_PROFILE, type SchedulerProfile } from './profile.ts'
import { getFrameworkForProfile } from './registry.ts'
import { numFeasibleNodesToFind } from './sampling.ts'

export interface PreFilterResult {
  /** The PreFilter state of each plugin, by plugin name. */
  readonly states: Readonly<Record<string, unknown>>
  /** The names of the plugins that did not return Skip, in order. */
  readonly active: readonly string[]
  /** The nodes that PreFilter restricted the pod to, and the plugins that imposed the restriction. */
  readonly narrowed: { readonly nodes: readonly string[]; readonly by: readonly string[] } | undefined
  /** Set if a plugin failed or rejected the pod for all nodes. The Filter phase is then skipped. */
  readonly rejection: PluginRejection | undefined
}
export interface NodeFilterResult {
  readonly feasible: readonly ExistingNodeInfo[]
  /** The first rejection of each node, by node name. */
  readonly rejected: Readonly<Record<string, PluginRejection>>
  /** The node index at which the next scheduling attempt starts. */
  readonly nextStartNodeIndex: number
  /** True if the pod fits its nominated node, so no other node was evaluated. */
  readonly fitsNominatedNode: boolean
  /** The plugin that rejected the pod's nominated node, if any. */
  readonly nominatedNodeRejectedBy?: string
  /** A plugin error. Unlike a rejection, it aborts the scheduling attempt. */
  readonly error: PluginRejection | undefined
}
interface CachedPreFilterResult {
  readonly pod: PodInfo
  readonly snapshot: SchedulerSnapshot
  readonly profile: SchedulerProfile
  readonly result: PreFilterResult
}
/** The most recent PreFilter result, which later phases of the same attempt reuse. */
let lastPreFilter: CachedPreFilterResult | undefined

/** Runs the profile's PreFilter plugins (`RunPreFilterPlugins`). */
export function runPreFilterPlugins(
  pod: PodInfo,
  snapshot: SchedulerSnapshot,
  profile: SchedulerProfile = DEFAULT_SCHEDULER_PROFILE,
): PreFilterResult {
  if (lastPreFilter?.pod === pod && lastPreFilter.snapshot === snapshot && lastPreFilter.profile === profile)
    return lastPreFilter.result
  const result = computePreFilterResult(pod, snapshot, profile)
  lastPreFilter = { pod, snapshot, profile, result }
  return result
}

function computePreFilterResult(pod: PodInfo, snapshot: SchedulerSnapshot, profile: SchedulerProfile): PreFilterResult {
  const states: Record<string, unknown> = {}
  for (const { name } of profile.customPlugins ?? []) states[name] = snapshot
  const active: string[] = []
  let nodes: readonly string[] | undefined
  const narrowedBy: string[] = []
  for (const plugin of getFrameworkForProfile(profile).preFilter) {
    const result = plugin.preFilter?.(pod, snapshot)
    if (result === undefined || 'skip' in result) continue
    active.push(plugin.name)
    const narrowed = nodes === undefined ? undefined : { nodes, by: narrowedBy }
    if ('verdict' in result) return { states, active, narrowed, rejection: { plugin: plugin.name, ...result.verdict } }
    states[plugin.name] = result.state
    if (result.nodes === undefined) continue
    const allowedNames = result.nodes
    nodes = nodes === undefined ? allowedNames : nodes.filter((name) => allowedNames.includes(name))
    narrowedBy.push(plugin.name)
  }
  return { states, active, narrowed: nodes === undefined ? undefined : { nodes, by: narrowedBy }, rejection: undefined }
}

/** Tries the pod's nominated node first, then all nodes (`findNodesThatFitPod`). */
export function findNodesThatFitPod(
  pod: PodInfo,
  snapshot: SchedulerSnapshot,
  preFilterResult: PreFilterResult,
  start: number,
  profile: SchedulerProfile = DEFAULT_SCHEDULER_PROFILE,
): NodeFilterResult {
  const nominatedNode = snapshot.nodes.get(getNominatedNodeName(pod.pod))
  if (nominatedNode !== undefined && hasNodeObject(nominatedNode)) {
    const rejection = runFilterPluginsWithNominatedPods(
      getActiveFilterPlugins(preFilterResult, profile),
      pod,
      { node: nominatedNode, states: preFilterResult.states },
      snapshot,
    )
    if (rejection === undefined)
      return {
        feasible: [nominatedNode],
        rejected: {},
        nextStartNodeIndex: start,
        fitsNominatedNode: true,
        error: undefined,
      }
    if (rejection.code !== 'Error')
      return addNominatedNodeRejection(
        nominatedNode,
        rejection,
        findNodesThatPassFilters(pod, snapshot, preFilterResult, start, profile),
        snapshot,
      )
  }
  return findNodesThatPassFilters(pod, snapshot, preFilterResult, start, profile)
}

/** Records the nominated node's rejection even if the search did not reach that node (`evaluateNominatedNode`). */
function addNominatedNodeRejection(
  { name }: ExistingNodeInfo,
  rejection: PluginRejection,
  result: NodeFilterResult,
  { order }: SchedulerSnapshot,
): NodeFilterResult {
  const withPlugin = { ...result, nominatedNodeRejectedBy: rejection.plugin }
  if (getOwnProperty(result.rejected, name) !== undefined) return withPlugin
  return {
    ...withPlugin,
    rejected: { ...result.rejected, [name]: rejection },
    nextStartNodeIndex: (result.nextStartNodeIndex + 1) % order.positions.size,
  }
}

/** Filters nodes from index `start`, wrapping around, until enough are feasible (`findNodesThatPassFilters`). */
export function findNodesThatPassFilters(
  pod: PodInfo,
  snapshot: SchedulerSnapshot,
  preFilterResult: PreFilterResult,
  start: number,
  profile: SchedulerProfile = DEFAULT_SCHEDULER_PROFILE,
): NodeFilterResult {
  const { narrowed } = preFilterResult
  const nodeFilter = createNodeFilter({
    filters: getActiveFilterPlugins(preFilterResult, profile),
    pod,
    states: preFilterResult.states,
    snapshot,
    profile,
  })
  const allNodes = listNodesInOrder(snapshot)
  const allowedNames = narrowed && new Set(narrowed.nodes)
  const nodes = allowedNames === undefined ? allNodes : allNodes.filter(({ name }) => allowedNames.has(name))
  const cached = allowedNames === undefined ? nodeFilter.cached : []
  const numNodesToFind = numFeasibleNodesToFind(nodes.length, profile.percentageOfNodesToScore)
  const feasibleIndexes = createScoreList(numNodesToFind)
  let feasibleCount = 0
  const rejected: Record<string, PluginRejection> = {}
  let evaluated = 0
  let error: PluginRejection | undefined
  for (let index = start % nodes.length; evaluated < nodes.length; evaluated++) {
    const node = nodes[index] as ExistingNodeInfo
    const cachedRejection = cached[index]
    const rejection =
      cachedRejection === undefined
        ? nodeFilter.evaluate(node, allowedNames === undefined ? index : NO_NODE_INDEX)
        : cachedRejection
    // As upstream does, stop at the first surplus feasible node and discard it.
    if (rejection === null && feasibleCount === numNodesToFind) break
    if (rejection === null) feasibleIndexes[feasibleCount++] = index
    else rejected[node.name] = rejection
    if (rejection?.code === 'Error') error ??= rejection
    index = index + 1 === nodes.length ? 0 : index + 1
  }
  const next = allNodes.length === 0 ? 0 : (start + evaluated) % allNodes.length
  return {
    feasible: getNodesAtIndexes(
      nodes,
      feasibleCount === numNodesToFind ? feasibleIndexes : feasibleIndexes.slice(0, feasibleCount),
    ),
    rejected,
    nextStartNodeIndex: next,
    fitsNominatedNode: false,
    error,
  }
}

/** Returns the Filter plugins whose PreFilter did not return Skip. */
export const getActiveFilterPlugins = (
  { active }: PreFilterResult,
  profile: SchedulerProfile = DEFAULT_SCHEDULER_PROFILE,
): readonly SchedulerPlugin[] =>
  getFrameworkForProfile(profile).filter.filter(
    ({ name, preFilter }) => preFilter === undefined || active.includes(name),
  )
