/**
 * Compares the recorded scheduling decisions per plugin: whether it was skipped, its filter result for every node (even
 * those that an earlier plugin rejected), and its raw and normalized scores.
 */

import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { type ExistingNodeInfo, hasNodeObject } from '#machines/control-plane/kube-scheduler/cache/node-info'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  findNodesThatFitPod,
  getActiveFilterPlugins,
  runPreFilterPlugins,
} from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import { getFrameworkForProfile } from '#machines/control-plane/kube-scheduler/framework/registry'
import { type NodeScoreResult, runScorePlugins } from '#machines/control-plane/kube-scheduler/framework/scoring'
import { schedulingGatesPlugin } from '#machines/control-plane/kube-scheduler/plugins/scheduling-gates'
import { getNominatedPodsForNode } from '#machines/control-plane/kube-scheduler/queue/nominations'
import { createCaseFamily, createUnreplayableOutcome, type RecordingFamily, type ReplayOutcome } from '../family.ts'
import {
  expandNodeScores,
  readRecordedSchedulerProfile,
  readSchedulingCases,
  type SchedulingCase,
} from './decisions.ts'
import {
  applyRecordedPodDefaults,
  buildRecordedSchedulerCache,
  type RecordedFilterRejection,
  type RecordedSchedulingDecision,
} from './records.ts'

const PLUGINS = [
  'NodeUnschedulable',
  'NodeName',
  'TaintToleration',
  'NodeAffinity',
  'NodePorts',
  'NodeResourcesFit',
  'VolumeRestrictions',
  'NodeVolumeLimits',
  'VolumeBinding',
  'VolumeZone',
  'PodTopologySpread',
  'InterPodAffinity',
  'NodeResourcesBalancedAllocation',
  'ImageLocality',
] as const

/** Returns one family per plugin. They share one pass over the given files of decisions. */
export function createSchedulerPluginFamilies(files: readonly string[]): readonly RecordingFamily[] {
  let byPlugin: ReadonlyMap<string, readonly ReplayOutcome[]> | undefined
  return PLUGINS.map((plugin) =>
    createCaseFamily(
      'scheduler',
      `plugins/${plugin}`,
      (folder) => (byPlugin ??= replayByPlugin(folder, files)).get(plugin),
      (outcome) => outcome,
    ),
  )
}

function replayByPlugin(folder: string, files: readonly string[]): ReadonlyMap<string, readonly ReplayOutcome[]> {
  const outcomesByPlugin = new Map<string, ReplayOutcome[]>(PLUGINS.map((plugin) => [plugin, []]))
  const guard = (name: string, replay: () => void): void => {
    try {
      replay()
    } catch (error) {
      for (const outcomes of outcomesByPlugin.values()) outcomes.push(createUnreplayableOutcome(name, error))
    }
  }
  const replayDecision = (decision: SchedulingCase): void => {
    for (const [plugin, differences] of diffByPlugin(decision))
      outcomesByPlugin.get(plugin)?.push({ name: decision.name, differences })
  }
  for (const file of files)
    guard(file, () => {
      for (const decision of readSchedulingCases(folder, file)) guard(decision.name, () => replayDecision(decision))
    })
  return outcomesByPlugin
}

type DifferencesByPlugin = Map<string, string[]>

/** Returns the differences of each plugin that took part in the decision. */
function diffByPlugin({ record, pod, expected }: SchedulingCase): DifferencesByPlugin {
  const differences: DifferencesByPlugin = new Map()
  const info = toPodInfo(applyRecordedPodDefaults(pod, expected.admittedAffinity))
  const [cache, profile] = [buildRecordedSchedulerCache(record), readRecordedSchedulerProfile(record)]
  const { active } = expected.preFilter ?? {}
  if (schedulingGatesPlugin.preEnqueue?.(info) !== undefined || cache.order.positions.size === 0) return differences
  const preFilterResult = runPreFilterPlugins(info, cache, profile)
  if (preFilterResult.rejection !== undefined || expected.preFilter?.status !== undefined) return differences
  const report = (plugin: string, differs: boolean, message: string): void => {
    differences.set(plugin, [...(differences.get(plugin) ?? []), ...(differs ? [message] : [])])
  }
  for (const { name } of getFrameworkForProfile(profile).preFilter)
    if (name !== 'NodeResourcesFit' && active !== undefined)
      report(
        name,
        preFilterResult.active.includes(name) !== active.includes(name),
        `skips: ${!preFilterResult.active.includes(name)}`,
      )
  for (const plugin of getActiveFilterPlugins(preFilterResult, profile))
    for (const node of listRecordedNodes(expected, cache)) {
      const expectedVerdict = getRecordedVerdict(expected, plugin.name, node, cache)
      if (expectedVerdict === UNKNOWN) continue
      const verdict = plugin.filter?.(info, node, preFilterResult.states[plugin.name])
      const actualVerdict = verdict && JSON.stringify([verdict.code, verdict.reasons])
      report(
        plugin.name,
        actualVerdict !== expectedVerdict,
        `of ${node.name}: ${actualVerdict}, not ${expectedVerdict}`,
      )
    }
  const { feasible } = findNodesThatFitPod(info, cache, preFilterResult, 0, profile)
  const sorted = [...feasible].sort((a, b) => (a.name < b.name ? -1 : 1))
  if (sorted.length > 1 && expected.scores !== undefined)
    compareScores(runScorePlugins(info, cache, sorted, profile), expected, report)
  return differences
}

/** Returns the nodes that have a recorded filter result. */
function listRecordedNodes(
  { filter = [], feasible = [] }: RecordedSchedulingDecision,
  cache: SchedulerCache,
): readonly ExistingNodeInfo[] {
  const names = [...feasible, ...filter.flatMap(([, , , nodes]) => nodes)]
  return names.flatMap((name) => {
    const node = cache.nodes.get(name)
    return node !== undefined && hasNodeObject(node) ? [node] : []
  })
}

/** Marks a rejection on a node with nominated pods, where the recorder did not run the plugin in isolation. */
const UNKNOWN = 'unknown'
function getRecordedVerdict(
  expected: RecordedSchedulingDecision,
  plugin: string,
  { name }: ExistingNodeInfo,
  { nominations }: SchedulerCache,
): string | undefined {
  const findRejection = (lists: readonly RecordedFilterRejection[] = []) =>
    lists.find(([rejectingPlugin, , , nodes]) => rejectingPlugin === plugin && nodes.includes(name))
  const first = findRejection(expected.filter)
  if (first !== undefined && getNominatedPodsForNode(nominations, name).size > 0) return UNKNOWN
  const rejection = first ?? findRejection(expected.alsoRejects)
  return rejection && JSON.stringify([rejection[1], rejection[2]])
}

function compareScores(
  { byPlugin }: NodeScoreResult,
  { scores = {}, feasible = [] }: RecordedSchedulingDecision,
  report: (plugin: string, differs: boolean, message: string) => void,
): void {
  for (const plugin of new Set([...Object.keys(byPlugin), ...Object.keys(scores)])) {
    const [actual, expected] = [byPlugin[plugin], scores[plugin]]
    const expectedScores = [expected?.raw, expected?.norm ?? expected?.raw].map((values) =>
      expandNodeScores(values, feasible.length),
    )
    const actualScores = [actual?.raw, actual?.normalized]
    report(
      plugin,
      JSON.stringify(actualScores) !== JSON.stringify(expectedScores),
      `scores ${JSON.stringify(actualScores)}, not ${JSON.stringify(expectedScores)}`,
    )
  }
}
