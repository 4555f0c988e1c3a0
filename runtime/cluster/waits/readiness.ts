/**
 * The one definition of "ready": a workload has no problem throughout a stability window.
 *
 * A container that crashes after 20 seconds looks ready until then. So `awaitReadiness` polls the workloads once a
 * second, and starts a workload's window again whenever one of its pods is replaced, restarts or stops being ready. By
 * default, the window lasts at least a minute, and longer if a liveness probe or an earlier crash suggests that a pod
 * takes longer to fail. The time limit applies to the start of the window, so a wait may end after its limit.
 *
 * `queries/workloads.ts` in `cluster-state` says what counts as a problem. This file also describes why a wait has failed.
 */

import { groupBy } from '#actor-model/base/collections'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { parseTime } from '#base/time/time'
import { isSystemWorkload } from '#machines/addons/kubeadm/manifests'
import { type ApiObject, type Event, type Pod, toNamespacedKey } from '#protocol/objects'
import { describeApiDenials } from '#runtime/cluster-state/diagnosis/api-denials'
import { describeEvent, formatName } from '#runtime/cluster-state/diagnosis/blocker'
import { diagnose } from '#runtime/cluster-state/diagnosis/diagnose'
import { createLiveReader } from '#runtime/cluster-state/diagnosis/live-reader'
import { diagnoseProbeKill, diagnoseWorkload } from '#runtime/cluster-state/diagnosis/workloads'
import { describeEtcdProblems } from '#runtime/cluster-state/queries/etcd-status'
import { addLabel } from '#runtime/cluster-state/queries/label'
import type { ReadLog } from '#runtime/cluster-state/queries/read-log'
import { getObjectCondition, hasTrueCondition } from '#runtime/cluster-state/queries/views'
import {
  assessClusterWorkloads,
  findUncheckedWorkloads,
  type WorkloadSource,
} from '#runtime/cluster-state/queries/workload-coverage'
import { getContainerStatuses, WORKLOAD_RESOURCES, type Workload } from '#runtime/cluster-state/queries/workloads'
import { Deadline } from './default-limits.ts'
import { type ObservedControlPlane, StatusFreshness } from './status-freshness.ts'
import { isFullWindow, MAX_WINDOW_MS, MIN_WINDOW_MS, resolveWait, STATUS_LAG_MS, type WaitOptions } from './waiting.ts'

/** The part of `Cluster` that readiness needs. */
export interface ObservedCluster extends Omit<WorkloadSource, 'system'>, ObservedControlPlane {
  readonly now: number
}

export interface WorkloadStatus {
  /** `Kind/namespace/name`. */
  readonly object: string
  readonly ready: boolean
  /** Why the workload is not ready; empty when it is. */
  readonly reason: string
}
export interface ClusterReadiness {
  readonly workloads: readonly WorkloadStatus[]
  /** One line per blocker; empty when everything that was waited for is ready. */
  readonly problems: readonly string[]
  /** The unready workloads that were ready for a while, by the names that `problems` has for them. */
  readonly relapsed?: readonly string[]
  /** Set if the status was stale at the end, so that readiness is unknown. */
  readonly isStale?: boolean
  /** Why a workload was not exercised, by `Kind/namespace/name`. */
  readonly unchecked: ReadonlyMap<string, string>
}
interface ReadinessQuery extends WaitOptions {
  /** Waits for this `Kind/namespace/name` alone. */
  readonly only?: string
  /** Waits only for the workloads for which it is true. */
  readonly selects?: (workload: Workload) => boolean
  /** Lists further blockers, which must be gone when the wait ends. */
  readonly findBlockers?: () => readonly string[]
}
/** What the latest poll has found out about one workload. */
interface Observation {
  readonly workload: Workload
  /** Changes when a pod is replaced, restarts or flaps, even between two polls. */
  readonly signature: string
  /** When the current stability window began and when it ends; infinite while the workload is unready. */
  readonly sinceMs: number
  readonly stableAtMs: number
  readonly lastUnready: Workload | undefined
  /** Whether a stability window has begun and was cut short. */
  readonly hasRelapsed: boolean
}

const POLL_MS = 1_000
export const MAX_DIAGNOSED_OBJECTS = 3

/** Advances simulated time until every workload is stably ready or has missed the limit. */
export function awaitReadiness(cluster: ObservedCluster, query: ReadinessQuery = {}): ClusterReadiness {
  const { only, selects = () => true, findBlockers = () => [], within, stableFor } = query
  const wait = resolveWait('', { within, stableFor })
  const windowMs = wait.stableForMs
  cluster.clock.catchUp()
  const startMs = cluster.system.now
  const deadline = new Deadline(cluster, { ...wait, isForCondition: true })
  let deadlineMs = deadline.atMs
  // Controllers get one window to create workloads that do not exist yet.
  const earliestMs = startMs + (windowMs ?? MIN_WINDOW_MS)
  const freshness = new StatusFreshness(cluster)
  let observations: readonly Observation[] = []
  let observedVersion = ''
  let unstable: readonly Observation[] = []
  let lastStableAtMs = 0
  let checkedAtMs = startMs
  let blockers: readonly string[] = []
  let staleness: string | undefined

  const observeWorkloads = (now: number): void => {
    // A workload's problem can also change with time alone, so the workloads are assessed again now and then.
    const version = `${cluster.reader.changeCount}/${Math.floor(now / STATUS_LAG_MS)}`
    if (version !== observedVersion) {
      const previous = new Map(observations.map((each) => [each.workload.id, each]))
      observations = listWorkloads(cluster, only)
        .filter(selects)
        .map((each) => observe(each, previous.get(each.id), now, windowMs))
      observedVersion = version
    }
    const isStable = ({ sinceMs, stableAtMs }: Observation): boolean => stableAtMs <= now && sinceMs <= deadlineMs
    unstable = observations.filter((each) => !isStable(each) && !isHealthyNewJob(each))
    lastStableAtMs = unstable.reduce(
      (last, { stableAtMs }) => (stableAtMs < Infinity ? Math.max(last, stableAtMs) : last),
      0,
    )
  }
  const mayStillChange = (now: number): boolean => {
    const isInWindow = unstable.some(({ sinceMs }) => sinceMs <= deadlineMs)
    // A Job that a CronJob has just created gets one more window to reveal a failure.
    const awaitsNewJob = now < earliestMs + (windowMs ?? MIN_WINDOW_MS) && observations.some(isRunningNewJob)
    // A control plane that cannot write will not record the loss of a node either.
    const isStaleAtLimit = freshness.isStale && now >= deadlineMs
    const awaitsNodeLoss =
      windowMs === undefined &&
      !isStaleAtLimit &&
      now < Math.min(freshness.nodeLossPendingUntilMs, earliestMs + MAX_WINDOW_MS)
    if (unstable.length > 0) return now < deadlineMs || isInWindow || awaitsNewJob
    const awaitsWrite = windowMs !== 0 && !freshness.isConfirmedAfter(startMs) && !freshness.isStale
    return now < earliestMs || awaitsNewJob || awaitsNodeLoss || awaitsWrite
  }
  const isDecided = (): boolean => {
    const { now } = cluster
    checkedAtMs = now
    deadlineMs = deadline.atMs
    freshness.update(now)
    observeWorkloads(now)
    if (mayStillChange(now)) return false
    const needsControllers = observations.some(({ workload }) => workload.object.kind !== 'Pod')
    const wouldPass = isFullWindow(windowMs) && unstable.length === 0
    staleness = freshness.isStale || wouldPass ? freshness.findProblem(needsControllers) : undefined
    blockers = [
      ...(staleness ? [`Readiness is unknown: ${staleness}`] : []),
      ...(only !== undefined && observations.length === 0 ? [`${only} does not exist`] : []),
      ...findBlockers(),
    ]
    return blockers.length === 0 || now >= deadlineMs
  }
  const wakeAtMs = (): number => {
    const windowEnds = [earliestMs, earliestMs + (windowMs ?? MIN_WINDOW_MS), earliestMs + MAX_WINDOW_MS]
    // The wait cannot end while a workload is in its window, so an earlier end need not interrupt idle time.
    const possibleEnds = [lastStableAtMs, ...windowEnds.filter((atMs) => atMs > lastStableAtMs)]
    return Math.min(...[deadlineMs, ...possibleEnds].filter((atMs) => atMs > checkedAtMs))
  }
  cluster.clock.advance(isDecided, { every: POLL_MS, wakeAtMs })
  // In the writes that a watch has missed, a workload may have been unready, or have become ready in time.
  cluster.reader.mirror?.requireEveryWrite('readiness cannot be judged', startMs, WORKLOAD_RESOURCES)

  const reasons = new Map(
    unstable.map((each) => [each.workload, explainUnstable(cluster, each.workload, each.lastUnready)]),
  )
  const problems = [...describeWorkloads(reasons), ...blockers]
  if (problems.length > 0) problems.push(...describeEtcdProblems(cluster.system, cluster.options, cluster.reader))
  return {
    workloads: observations.map(({ workload }) => toStatus(workload, reasons.get(workload))),
    problems,
    relapsed: unstable.filter(({ hasRelapsed }) => hasRelapsed).map(({ workload }) => formatName(workload.object)),
    isStale: staleness !== undefined,
    unchecked: findUncheckedWorkloads(cluster, listWorkloads(cluster)),
  }
}

/** Returns the new observation of a workload. Its stability window goes on, begins now, or ends because of a problem. */
function observe(workload: Workload, previous: Observation | undefined, nowMs: number, windowMs?: number): Observation {
  // A Job has no problem while it runs, but it was not complete either.
  const wasReady = previous !== undefined && previous.signature !== 'unready' && workload.object.kind !== 'Job'
  const hasRelapsed = wasReady || previous?.hasRelapsed === true
  if (workload.problem !== undefined) {
    // A pod that exits successfully is briefly unready before its phase becomes Succeeded.
    if (previous !== undefined && isCompleting(workload.object)) return previous
    return {
      workload,
      signature: 'unready',
      sinceMs: Infinity,
      stableAtMs: Infinity,
      lastUnready: workload,
      hasRelapsed,
    }
  }
  const running = listLastingPods(workload)
  const signature = running.map(computeSignature).join()
  const isWindowOpen = previous !== undefined && previous.signature !== 'unready'
  if (isWindowOpen && (previous.signature === signature || running.length === 0)) return { ...previous, workload }
  const neededMs = windowMs ?? running.reduce((longest, pod) => Math.max(longest, computeWindowMs(pod)), 0)
  return {
    workload,
    signature,
    sinceMs: nowMs,
    stableAtMs: nowMs + neededMs,
    lastUnready: previous?.lastUnready,
    hasRelapsed,
  }
}

/** The default stability window of a condition: that of the running pod which may take longest to fail. */
export const computeDefaultWindowMs = (cluster: ObservedCluster): number =>
  listRunningUserPods(cluster).reduce((longest, pod) => Math.max(longest, computeWindowMs(pod)), MIN_WINDOW_MS)

/** Finds the container whose liveness probe needs the longest default window, and names it with its workload. */
export function findSlowestProbe(cluster: ObservedCluster): { container: string; windowMs: number } | undefined {
  const probes = listRunningUserPods(cluster).flatMap((pod) => listLivenessKills(pod).map((kill) => ({ pod, ...kill })))
  const [slowest] = probes.sort((a, b) => b.afterMs - a.afterMs)
  if (slowest === undefined) return undefined
  const { pod, name, afterMs } = slowest
  // A call of `cluster.get` or a read of `cluster.now` would count as one of the test's own reads.
  const get = <T extends ApiObject>(resource: string) => cluster.reader.list(resource) as T[]
  const workloads = assessClusterWorkloads({ system: cluster.system, get }, cluster.options.epoch + cluster.system.now)
  const owner = workloads.find(({ pods }) => pods.some(({ metadata }) => metadata.uid === pod.metadata.uid))
  return { container: `container ${name} of ${formatName(owner?.object ?? pod)}`, windowMs: toWindowMs(afterMs) }
}

const listRunningUserPods = ({ reader }: ObservedCluster): Pod[] =>
  (reader.list('pods') as Pod[]).filter((pod) => isRunning(pod) && !isSystemWorkload(pod))

const isRunning = ({ status, metadata }: Pod): boolean =>
  status?.phase === 'Running' && metadata.deletionTimestamp === undefined

/** A CronJob keeps creating Jobs after the wait's time limit. These new Jobs do not count as late. */
const isHealthyNewJob = ({ workload, lastUnready }: Observation): boolean =>
  workload.object.kind === 'Job' && lastUnready === undefined

const isRunningNewJob = (each: Observation): boolean =>
  isHealthyNewJob(each) && !hasTrueCondition(each.workload.object, 'Complete')

/** Describes what holds up the first few of the objects that wait for something. */
export function describeBlockers(cluster: ObservedCluster, objects: readonly ApiObject[]): string[] {
  const reader = createLiveReader(cluster)
  const diagnoses: string[][] = []
  for (const object of objects) {
    const blockers = diagnose(reader, object)
    const messages = [...blockers.map(({ message }) => message), ...describeApiDenials(cluster.system, blockers)]
    if (messages.length > 0 && diagnoses.push(messages) === MAX_DIAGNOSED_OBJECTS) break
  }
  return [...new Set(diagnoses.flat()), ...describeEtcdProblems(cluster.system, cluster.options, cluster.reader)]
}

/** Describes a wait that has timed out. */
export function describeUnmetCondition(cluster: ObservedCluster, log: ReadLog) {
  // This comes first, because it finds out which object the condition has read last.
  const reads = log.describeFailure()
  const [named, listed] = [log.listObjects('object'), log.listObjects('items')]
  const blockers = describeBlockers(cluster, named)
  const errors = named.length > 0 || listed.length === 0 ? describeReconcileErrors(cluster, named) : []
  // Which items of a list matter to the condition is unknown.
  const ofListed =
    listed.length === 0 ? [] : [...describeBlockers(cluster, listed), ...describeReconcileErrors(cluster, listed)]
  const others = ofListed
    .filter((line) => !blockers.includes(line) && !errors.includes(line))
    .map((line) => `  ${line}`)
  const details = [
    ...reads,
    ...addLabel('Blocked by', blockers),
    ...errors,
    ...(others.length > 0 ? ['These problems of listed objects may be unrelated:', ...others] : []),
  ]
  return { details, reads: log.summarize() }
}

/**
 * Describes the exceptions of the user's controllers about the objects or their owners. If there are no objects, any
 * controller may have failed to create one.
 */
function describeReconcileErrors(cluster: ObservedCluster, objects: readonly ApiObject[]): string[] {
  const reader = createLiveReader(cluster)
  const owners = new Map(reader.listAll().map(({ metadata }) => [metadata.uid, metadata.ownerReferences]))
  const uids = new Set(objects.map(({ metadata }) => metadata.uid))
  for (const uid of uids) for (const owner of owners.get(uid) ?? []) uids.add(owner.uid)
  const errors = reader
    .list('events')
    .filter(({ reason }) => reason === 'ReconcileError')
    .filter(({ involvedObject }) => objects.length === 0 || uids.has(involvedObject.uid))
    .sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
    .slice(-MAX_DIAGNOSED_OBJECTS)
    .map(formatWarning)
  return objects.length === 0 && errors.length > 0 ? ['These errors may be unrelated:', ...errors] : errors
}

const formatWarning = ({ reason, message, involvedObject: { kind, namespace, name = '' } }: Event): string =>
  `Warning ${reason} on ${kind} ${toNamespacedKey(namespace, name)}: ${message}`

export function listWorkloads(
  cluster: WorkloadSource & Pick<ObservedCluster, 'now' | 'options'>,
  only?: string,
): readonly Workload[] {
  return assessClusterWorkloads(cluster, cluster.options.epoch + cluster.now, only)
}

/** Lists the pods that must keep running. A Job may try again. */
const listLastingPods = ({ object, pods }: Workload): Pod[] => (object.kind === 'Job' ? [] : pods.filter(isRunning))

const countRestarts = (pods: readonly Pod[]): number =>
  pods.flatMap(getContainerStatuses).reduce((sum, each) => sum + each.restartCount, 0)

/** Finds a workload with a container that has restarted. Without a readiness probe, its pod may have stayed ready. */
export function findRestartedWorkload(before: readonly Workload[], after: readonly Workload[]): Workload | undefined {
  if (after.every((workload, i) => workload === before[i])) return undefined
  const counts = new Map(before.flatMap(listLastingPods).map((pod) => [pod.metadata.uid, countRestarts([pod])]))
  const hasRestarted = (pod: Pod): boolean => countRestarts([pod]) > (counts.get(pod.metadata.uid) ?? Infinity)
  return after.find((workload) => listLastingPods(workload).some(hasRestarted))
}

export const describeRestarts = (cluster: ObservedCluster, workload: Workload): readonly string[] =>
  addName(workload, explainUnstable(cluster, workload))

function isCompleting(object: ApiObject): boolean {
  const { kind, spec, status } = object as Pod
  if (kind !== 'Pod' || spec.restartPolicy === 'Always' || status?.phase !== 'Running') return false
  return status.containerStatuses?.every(({ state }) => state?.terminated?.exitCode === 0) === true
}

const computeSignature = (pod: Pod): string =>
  JSON.stringify([
    pod.metadata.uid,
    getObjectCondition(pod, 'Ready'),
    getContainerStatuses(pod).map((c) => c.restartCount),
  ])

/** Lists each container that has a liveness probe, with the time that the probe needs to kill it. */
function listLivenessKills({ spec }: Pod): { name: string; afterMs: number }[] {
  const { containers, initContainers = [], terminationGracePeriodSeconds = 30 } = spec
  return [...initContainers, ...containers].flatMap(({ name, livenessProbe }) => {
    if (livenessProbe === undefined) return []
    const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 } = livenessProbe
    const seconds = initialDelaySeconds + periodSeconds * failureThreshold + terminationGracePeriodSeconds
    return { name, afterMs: seconds * 1_000 }
  })
}

const toWindowMs = (failureMs: number): number =>
  Math.min(MAX_WINDOW_MS, Math.max(MIN_WINDOW_MS, failureMs + STATUS_LAG_MS))

/** Returns how long a pod must stay ready: longer than its liveness probes need to kill it, and than its previous run. */
const computeWindowMs = memoizeByIdentity((pod: Pod): number => {
  const livenessKillsMs = listLivenessKills(pod).map(({ afterMs }) => afterMs)
  const previousRunsMs = getContainerStatuses(pod).map(({ lastState }) => {
    const { startedAt, finishedAt, reason } = lastState?.terminated ?? {}
    // The reason is Unknown after a node reboot, which says nothing about the container.
    return startedAt && finishedAt && reason !== 'Unknown' ? parseTime(finishedAt) - parseTime(startedAt) : 0
  })
  return toWindowMs(Math.max(0, ...livenessKillsMs, ...previousRunsMs))
})

/** Returns the workload's problem, followed by its blockers. */
function explainUnstable(cluster: ObservedCluster, workload: Workload, lastUnready?: Workload): readonly string[] {
  const reader = createLiveReader(cluster)
  const restarts = countRestarts(workload.pods)
  const unready = workload.problem === undefined && restarts === 0 ? (lastUnready ?? workload) : workload
  if (unready.problem === undefined) {
    const warning = describeEvent(reader, workload.members)
    const kills = workload.pods.flatMap((pod) =>
      getContainerStatuses(pod).map((status) => diagnoseProbeKill(reader, pod, status)),
    )
    const causes = kills.find(({ length }) => length > 0)?.map(({ message }) => message) ?? []
    return [
      `did not stay ready (${restarts} container restarts)`,
      ...(warning === undefined ? [] : [warning]),
      ...causes,
    ]
  }
  const diagnosis = diagnoseWorkload(reader, unready)
  const blockers = diagnosis.filter(
    ({ reason, object }) => object !== unready.object || (reason !== 'WorkloadNotReady' && reason !== 'PodFailed'),
  )
  return [unready.problem, ...blockers.map(({ message }) => message), ...describeApiDenials(cluster.system, diagnosis)]
}

/** Two explanations cost few lines, and are easier to read in full. */
const MIN_FOLDED_WORKLOADS = 3

/** Lists each workload's problem and blockers. Blockers that differ only in the names of pods are given once. */
function describeWorkloads(reasons: ReadonlyMap<Workload, readonly string[]>): string[] {
  const groups = groupBy([...reasons], ([workload, [, ...blockers]]) => {
    if (blockers.length === 0) return workload.id
    return workload.pods.reduce((text, pod) => text.replaceAll(formatName(pod), 'Pod'), blockers.join('\n'))
  })
  const lines = new Map(reasons)
  for (const [[first], ...others] of groups.filter(({ length }) => length >= MIN_FOLDED_WORKLOADS)) {
    const suffix = `, for the same reason as ${formatName(first.object)}`
    for (const [workload, [problem]] of others) lines.set(workload, [`${problem}${suffix}`])
  }
  return [...lines].flatMap(([workload, own]) => addName(workload, own))
}

const addName = ({ object }: Workload, [problem, ...details]: readonly string[]): readonly string[] => [
  `${formatName(object)}: ${problem}`,
  ...details,
]

const toStatus = ({ id }: Workload, reasons: readonly string[] = []): WorkloadStatus => ({
  object: id,
  ready: reasons.length === 0,
  reason: reasons.join('; '),
})
