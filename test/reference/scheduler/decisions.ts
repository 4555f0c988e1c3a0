/**
 * Replays single scheduling decisions of kube-scheduler v1.32.5. Compares filter rejections, plugin scores, total
 * scores, the best nodes and the failure message.
 */

import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { type PodInfo, toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { parseSchedulerConfiguration } from '#machines/control-plane/kube-scheduler/configuration/configuration'
import { formatConfigProblem } from '#machines/control-plane/kube-scheduler/configuration/field-reader'
import {
  formatFitError,
  getUnschedulablePlugins,
  NO_NODES_AVAILABLE_MESSAGE,
} from '#machines/control-plane/kube-scheduler/framework/diagnosis'
import type { PluginRejection } from '#machines/control-plane/kube-scheduler/framework/filtering'
import { findNodesThatFitPod, runPreFilterPlugins } from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import {
  DEFAULT_SCHEDULER_PROFILE,
  type SchedulerProfile,
} from '#machines/control-plane/kube-scheduler/framework/profile'
import { findHighestScoringNodes, runScorePlugins } from '#machines/control-plane/kube-scheduler/framework/scoring'
import { schedulingGatesPlugin } from '#machines/control-plane/kube-scheduler/plugins/scheduling-gates'
import {
  getLowerPriorityNominatedPods,
  type PreemptionCandidate,
} from '#machines/control-plane/kube-scheduler/preemption/dry-run'
import {
  type PostFilterResult,
  runPostFilterPlugins,
} from '#machines/control-plane/kube-scheduler/preemption/post-filter'
import type { Pod } from '#protocol/objects'
import { createCaseFamily, type RecordingFamily } from '../family.ts'
import {
  applyRecordedPodDefaults,
  buildRecordedSchedulerCache,
  type RecordedFilterRejection,
  type RecordedPostFilterResult,
  type RecordedSchedulingDecision,
  readSchedulerRecords,
  type SchedulerRecord,
} from './records.ts'

export const createSchedulingDecisionFamily = (file: string): RecordingFamily =>
  createCaseFamily(
    'scheduler',
    `cases/${file}`,
    (folder) => readSchedulingCases(folder, file),
    ({ name, record, pod, expected }) => {
      const actual = computeDecision(
        toPodInfo(applyRecordedPodDefaults(pod, expected.admittedAffinity)),
        buildRecordedSchedulerCache(record),
        readRecordedSchedulerProfile(record),
      )
      return { name, differences: diffDecisions(actual, expected) }
    },
  )

/** Reads the decisions of one file. */
export const readSchedulingCases = (folder: string, file: string): readonly SchedulingCase[] =>
  readSchedulerRecords(folder, file)?.flatMap(splitIntoCases) ?? []

export interface SchedulingCase {
  readonly record: SchedulerRecord
  readonly pod: Pod
  readonly name: string
  readonly expected: RecordedSchedulingDecision
}
const splitIntoCases = (record: SchedulerRecord): readonly SchedulingCase[] =>
  record.pods.flatMap((pod) => {
    const key = `${pod.metadata.namespace ?? 'default'}/${pod.metadata.name}`
    const expected = record.expect[key]
    return expected === undefined ? [] : [{ record, pod, name: `${record.name} ${key}`, expected }]
  })

/** Returns the scheduler profile that a record configures, or the default profile. */
export function readRecordedSchedulerProfile({ config }: SchedulerRecord): SchedulerProfile {
  if (config === undefined) return DEFAULT_SCHEDULER_PROFILE
  const { configuration, problems } = parseSchedulerConfiguration(config)
  if (configuration === undefined) throw new Error(problems.map(formatConfigProblem).join('\n'))
  return configuration.profiles[0] as SchedulerProfile
}

function computeDecision(
  pod: PodInfo,
  cache: SchedulerCache,
  profile = DEFAULT_SCHEDULER_PROFILE,
): RecordedSchedulingDecision {
  const gates = schedulingGatesPlugin.preEnqueue?.(pod)
  if (gates !== undefined) return { preEnqueue: { plugin: schedulingGatesPlugin.name, ...gates } }
  const nodes = cache.order.positions.size
  if (nodes === 0) return { message: NO_NODES_AVAILABLE_MESSAGE }
  const preFilterResult = runPreFilterPlugins(pod, cache, profile)
  const filterResult =
    preFilterResult.rejection === undefined ? findNodesThatFitPod(pod, cache, preFilterResult, 0, profile) : undefined
  if (filterResult?.fitsNominatedNode === true) {
    // The recordings list filter results for all nodes, although the scheduler evaluates only the nominated node here.
    const withoutNomination = { ...pod, pod: { ...pod.pod, status: {} } }
    const allNodesResult = findNodesThatFitPod(withoutNomination, cache, preFilterResult, 0, profile)
    const names = allNodesResult.feasible.map(({ name }) => name).sort()
    const best = filterResult.feasible.map(({ name }) => name)
    return { filter: toRecordedRejections(allNodesResult.rejected), feasible: names, best, viaNominatedNode: true }
  }
  const feasible = [...(filterResult?.feasible ?? [])].sort((a, b) => (a.name < b.name ? -1 : 1))
  const filter = toRecordedRejections(filterResult?.rejected ?? {}).filter(
    ([, , , [node = '']]) => preFilterResult.narrowed?.nodes.includes(node) ?? true,
  )
  if (feasible.length === 0) {
    const postFilter = runPostFilterPlugins({
      pod,
      snapshot: cache,
      preFiltered: preFilterResult,
      filtered: filterResult,
      profile,
    })
    const message = formatFitError(nodes, preFilterResult, filterResult, postFilter.message)
    return {
      filter,
      message,
      unschedulablePlugins: getUnschedulablePlugins(preFilterResult, filterResult),
      postFilter: toRecordedPostFilter(postFilter, pod, cache),
    }
  }
  const names = feasible.map(({ name }) => name)
  if (feasible.length === 1) return { filter, feasible: names, best: names }
  const { totals, byPlugin, error } = runScorePlugins(pod, cache, feasible, profile)
  if (error !== undefined) return { filter, message: `running PreScore plugin "${error.plugin}": ${error.reasons}` }
  const scores: Record<string, { raw: number[]; norm: number[] }> = {}
  for (const [plugin, { raw, normalized }] of Object.entries(byPlugin))
    scores[plugin] = { raw: [...raw], norm: [...normalized] }
  return {
    filter,
    feasible: names,
    scores,
    total: totals,
    best: findHighestScoringNodes(feasible, totals).map(({ name }) => name),
  }
}

function toRecordedRejections(rejected: Readonly<Record<string, PluginRejection>>): RecordedFilterRejection[] {
  return Object.keys(rejected)
    .sort()
    .map((node) => {
      const { plugin, code, reasons } = rejected[node] as PluginRejection
      return [plugin, code, reasons, [node]] as RecordedFilterRejection
    })
}

/**
 * Converts a PostFilter result to the recorded format, in which `mode` indicates whether the nomination is overridden.
 */
function toRecordedPostFilter(
  { best, candidates, nominate, message, rejected, clearNomination }: PostFilterResult,
  pod: PodInfo,
  cache: SchedulerCache,
) {
  const nominated = best.map(({ node }) => node).sort()
  const cleared = clearNomination
    ? [pod.key]
    : getLowerPriorityNominatedPods(pod, nominated[0] ?? '', cache).map(({ key }) => key)
  const overridesNomination = nominate !== undefined || candidates.length > 0
  return {
    code: candidates.length > 0 ? 'Success' : 'Unschedulable',
    ...(overridesNomination ? { mode: 'Override' } : { ineligible: message.replace('preemption: ', '') }),
    ...(candidates.length > 0 ? { nominated } : {}),
    ...(candidates.length > 0 ? { candidates: Object.fromEntries(candidates.map(toCandidateEntry).sort()) } : {}),
    noHelp: toRecordedRejections(rejected),
    clearsNominationOf: cleared.sort(),
  }
}
const toCandidateEntry = ({ node, victims, violations }: PreemptionCandidate) =>
  [node, { victims: victims.map(({ key }) => key), pdbViolations: violations }] as const

function diffDecisions(actual: RecordedSchedulingDecision, expected: RecordedSchedulingDecision): string[] {
  const differences: string[] = []
  const check = (label: string, actualValue: unknown, expectedValue: unknown): void => {
    if (JSON.stringify(actualValue) !== JSON.stringify(expectedValue))
      differences.push(`${label}: ${JSON.stringify(actualValue)} is not ${JSON.stringify(expectedValue)}`)
  }
  check('preEnqueue', actual.preEnqueue?.reasons, expected.preEnqueue?.reasons)
  check('filter', groupByNode(actual.filter ?? []), groupByNode(expected.filter ?? []))
  check('feasible', actual.feasible, expected.feasible)
  for (const plugin of new Set([...Object.keys(actual.scores ?? {}), ...Object.keys(expected.scores ?? {})])) {
    const expectedValue = expected.scores?.[plugin]
    const nodeCount = expected.feasible?.length ?? 0
    check(`${plugin} raw`, actual.scores?.[plugin]?.raw, expandNodeScores(expectedValue?.raw, nodeCount))
    check(
      `${plugin} norm`,
      actual.scores?.[plugin]?.norm,
      expandNodeScores(expectedValue?.norm ?? expectedValue?.raw, nodeCount),
    )
  }
  check('total', actual.total, expandNodeScores(expected.total, expected.feasible?.length ?? 0))
  check('best', actual.best && [...actual.best].sort(), expected.best && [...expected.best].sort())
  check('message', actual.message, expected.message)
  check('via the nominated node', actual.viaNominatedNode, expected.viaNominatedNode)
  checkPostFilter(actual.postFilter, expected.postFilter, check)
  if (expected.unschedulablePlugins !== undefined)
    check('plugins', actual.unschedulablePlugins, [...expected.unschedulablePlugins].sort())
  return differences
}

function checkPostFilter(
  actual: RecordedPostFilterResult | undefined,
  expected: RecordedPostFilterResult | undefined,
  check: (label: string, actualValue: unknown, expectedValue: unknown) => void,
): void {
  if (expected === undefined) return
  for (const field of ['code', 'mode', 'ineligible', 'nominated'] as const)
    check(field, actual?.[field] ?? null, expected[field] ?? (field === 'mode' ? (actual?.mode ?? null) : null))
  const expectedCandidates = Object.entries(expected.candidates ?? {}).map(([node, { victims, pdbViolations = 0 }]) => [
    node,
    { victims, pdbViolations },
  ])
  check('candidates', Object.entries(actual?.candidates ?? {}), expectedCandidates)
  check('noHelp', groupByNode(actual?.noHelp ?? []), groupByNode(expected.noHelp ?? []))
  check('clearsNominationOf', actual?.clearsNominationOf, [...(expected.clearsNominationOf ?? [])].sort())
}

/** Returns one score per node. The recordings abbreviate identical scores to a single number. */
export const expandNodeScores = (
  scores: number | readonly number[] | undefined,
  nodeCount: number,
): readonly number[] | undefined =>
  typeof scores === 'number' ? Array.from({ length: nodeCount }, () => scores) : scores

const groupByNode = (list: readonly RecordedFilterRejection[]): Record<string, unknown> =>
  Object.fromEntries(
    list
      .flatMap(([plugin, code, reasons, nodes]) => nodes.map((node) => [node, [plugin, code, reasons]] as const))
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  )
