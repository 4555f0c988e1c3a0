/**
 * Replays sequences of arriving pods. Each pod is placed on its recorded node and affects later decisions. With 100 or
 * more nodes, node sampling and the next start index are compared too.
 */
import { formatRfc3339, parseTime } from '#base/time/time'
import { assumePod, removeCachedPod, type SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { listNodeNamesRoundRobin } from '#machines/control-plane/kube-scheduler/cache/node-tree'
import { type PodInfo, toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { formatFitError } from '#machines/control-plane/kube-scheduler/framework/diagnosis'
import { findNodesThatFitPod, runPreFilterPlugins } from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import {
  DEFAULT_SCHEDULER_PROFILE,
  type SchedulerProfile,
} from '#machines/control-plane/kube-scheduler/framework/profile'
import { findHighestScoringNodes, runScorePlugins } from '#machines/control-plane/kube-scheduler/framework/scoring'
import { runPostFilterPlugins } from '#machines/control-plane/kube-scheduler/preemption/post-filter'
import type { Pod } from '#protocol/objects'
import { createCaseFamily, type RecordingFamily, type ReplayOutcome } from '../family.ts'
import {
  applyRecordedPodDefaults,
  buildRecordedSchedulerCache,
  readSchedulerRecords,
  type SchedulerRecord,
} from './records.ts'

interface Step {
  readonly pod: string
  readonly best?: readonly string[]
  readonly total?: readonly number[] | number
  readonly pick?: string
  readonly message?: string
  readonly victims?: readonly string[]
  readonly nominated?: readonly string[]
  readonly nominate?: string
  readonly retryBest?: readonly string[]
  readonly retryMessage?: string
  readonly start?: number
  readonly next?: number
  readonly evaluated?: number
  readonly feasible?: number
}
interface Sequence extends SchedulerRecord {
  readonly arrivals: readonly (readonly [pod: string, template: string])[]
  readonly templates: Readonly<Record<string, Pod>>
}
/** Sequences may include preemption. Victims are removed immediately. */
export const schedulingSequenceFamily: RecordingFamily = createCaseFamily(
  'scheduler',
  'cases/sequences',
  (folder) => readSchedulerRecords<Sequence>(folder, 'sequences'),
  (record) => replaySequence(record, record.expect as unknown as Step[]),
)
export const nodeSamplingFamily: RecordingFamily = createCaseFamily(
  'scheduler',
  'cases/sampling',
  (folder) => readSchedulerRecords<Sequence>(folder, 'sampling'),
  (record) => {
    const { nodeOrder, steps } = record.expect as unknown as { nodeOrder: readonly string[]; steps: readonly Step[] }
    const order = listNodeNamesRoundRobin(buildRecordedSchedulerCache(record).order)
    if (order.join() === nodeOrder.join()) return replaySequence(record, steps)
    return { name: record.name, differences: [`nodes in the order ${order}, not ${nodeOrder}`] }
  },
)

/** Stops at the first step that differs, because later steps depend on it. */
function replaySequence(record: Sequence, steps: readonly Step[]): ReplayOutcome {
  const { percentageOfNodesToScore = 0 } = (record.config ?? {}) as { percentageOfNodesToScore?: number }
  const profile = { ...DEFAULT_SCHEDULER_PROFILE, percentageOfNodesToScore }
  const { name } = record
  let cache = buildRecordedSchedulerCache(record)
  let start = 0
  for (const [i, step] of steps.entries()) {
    const pod = restoreArrivedPod(record, step.pod)
    const actual = attemptScheduling(pod, cache, start, profile)
    let misses = diffStep(step, actual)
    start = actual.next
    if (step.victims !== undefined) {
      cache = removeVictims(cache, step)
      const { best = [], message } = attemptScheduling(
        withNominatedNode(pod, step.nominate as string),
        cache,
        start,
        profile,
      )
      const retried = { retryBest: best, ...(message === undefined ? {} : { retryMessage: message }) }
      misses = [...misses, ...diffStep(step, retried)]
    }
    if (misses.length > 0) return { name, differences: misses }
    const nodeName = step.pick ?? step.retryBest?.[0]
    if (nodeName !== undefined) cache = assumePod(cache, withStartTime(pod, i), nodeName)
  }
  return { name, differences: [] }
}

const diffStep = (step: Step, actual: object): readonly string[] =>
  Object.entries(step).flatMap(([field, expected]) => {
    const actualValue = (actual as Record<string, unknown>)[field]
    if (actualValue === undefined || JSON.stringify(actualValue) === JSON.stringify(expected)) return []
    return [`${step.pod} ${field}: ${JSON.stringify(actualValue)} is not ${JSON.stringify(expected)}`]
  })

const removeVictims = (cache: SchedulerCache, { victims = [] }: Step): SchedulerCache =>
  victims.reduce((remaining, victim) => removeCachedPod(remaining, `default/${victim}`), cache)

const withNominatedNode = ({ pod }: PodInfo, nominatedNodeName: string): PodInfo =>
  toPodInfo({ ...pod, status: { ...pod.status, nominatedNodeName } } as Pod)

/** Sets the pod's `startTime` to `i` seconds after a fixed time. */
function withStartTime({ pod }: PodInfo, i: number): PodInfo {
  const startTime = formatRfc3339(parseTime('2024-01-01T01:00:00Z') + i * 1_000)
  return toPodInfo({ ...pod, status: { ...pod.status, startTime } } as Pod)
}

function restoreArrivedPod({ arrivals, templates }: Sequence, name: string): PodInfo {
  const template = templates[arrivals.find(([pod]) => pod === name)?.[1] ?? ''] as Pod
  const metadata = { ...template.metadata, name, uid: `default-${name}` }
  return toPodInfo(applyRecordedPodDefaults({ ...template, metadata } as Pod))
}

interface Outcome extends Partial<Step> {
  readonly next: number
}
function attemptScheduling(pod: PodInfo, cache: SchedulerCache, start: number, profile: SchedulerProfile): Outcome {
  const preFilterResult = runPreFilterPlugins(pod, cache, profile)
  const filterResult = findNodesThatFitPod(pod, cache, preFilterResult, start, profile)
  const feasible = [...filterResult.feasible].sort((a, b) => (a.name < b.name ? -1 : 1))
  const sampling = { start, next: filterResult.nextStartNodeIndex, feasible: feasible.length }
  const evaluated = feasible.length + Object.keys(filterResult.rejected).length
  if (feasible.length === 0) {
    const postFilterResult = runPostFilterPlugins({
      pod,
      snapshot: cache,
      preFiltered: preFilterResult,
      filtered: filterResult,
      profile,
    })
    const victims = postFilterResult.best.map((candidate) =>
      candidate.victims.map(({ pod }) => pod.metadata.name).sort(),
    )[0]
    const nominated = postFilterResult.best.map(({ node }) => node).sort()
    const message = formatFitError(cache.order.positions.size, preFilterResult, filterResult, postFilterResult.message)
    return { ...sampling, message, ...(victims === undefined ? {} : { victims, nominated }) }
  }
  const { totals } = runScorePlugins(pod, cache, feasible, profile)
  const chosen = (feasible.length === 1 ? feasible : findHighestScoringNodes(feasible, totals))
    .map(({ name }) => name)
    .sort()
  const total = feasible.length === 1 ? {} : { total: totals }
  return { ...sampling, evaluated, best: chosen, pick: chosen[0] as string, ...total }
}
