/** Finds workloads that become ready but fail later, when the look-ahead advances time to the pending timers. */

import { type Duration, formatSimulatedTime } from '#actor-model/options/duration'
import type { Event, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { getObjectCondition, isReady } from '#runtime/cluster-state/queries/views'
import { getContainerStatuses, getController, type Workload } from '#runtime/cluster-state/queries/workloads'
import type { DiagnosticInput, LookAheadResult, WarningInput } from '../verdict.ts'
import { lookAhead } from './look-ahead.ts'

const SLEEP_ADVICE = 'If its command only imitates a server, use "sleep infinity".'

interface WorkloadFailure {
  /** Identifies this eviction, crash or failure, so that it is not confused with an earlier one. */
  readonly id: string
  /** The reason that Kubernetes gives, such as `Evicted`, `OOMKilled` or `BackoffLimitExceeded`. */
  readonly reason: string
  readonly description: string
  /** Whether a container has exited with 0 of its own accord, which is only a warning. */
  readonly isCleanExit?: boolean
}

/** The first eviction, crash or failure of a workload. */
export interface LateFailure extends Pick<WorkloadFailure, 'reason' | 'description'> {
  readonly workload: Workload
  /** A fork of the cluster at the time of the eviction, crash or failure. */
  readonly cluster: Cluster
}

export interface LateFailures {
  readonly failures: readonly LateFailure[]
  /** One for each workload that has a container that exited with 0, and so is restarted. */
  readonly warnings: readonly WarningInput[]
  readonly lookAhead: LookAheadResult
}

interface LateFailureOptions {
  /** See `LookAheadOptions`. */
  readonly limit?: Duration | undefined
  /** Selects the workloads to watch. Default: all. */
  readonly selects?: (workload: Workload) => boolean
  /** Whether to stop at the first eviction, crash or failure. Default false. */
  readonly stopsAtFailure?: boolean
}

/**
 * Advances `cluster` itself through its pending timers, so pass a fork to keep the original. Returns the workloads that
 * fail meanwhile: a pod is evicted, crashes or ends up unready, or a Job fails. Earlier failures are ignored.
 */
export function findLateFailures(cluster: Cluster, options: LateFailureOptions): LateFailures {
  const { limit, selects = () => true, stopsAtFailure = false } = options
  const seen = new Set(listAllWorkloadFailures(cluster).map(({ id }) => id))
  const failures = new Map<string, LateFailure>()
  const warnings = new Map<string, WarningInput>()
  const readyPodUids = new Set(
    cluster
      .get('pods')
      .filter(isReady)
      .map(({ metadata }) => metadata.uid),
  )
  let observedChanges = cluster.reader.changeCount
  // The look-ahead calls this after each step, so it also collects the failures.
  const isDone = (): boolean => {
    if (cluster.reader.changeCount === observedChanges) return false
    observedChanges = cluster.reader.changeCount
    for (const { id, workload, reason, description, isCleanExit } of listAllWorkloadFailures(cluster)) {
      if (seen.has(id) || failures.has(workload.id) || !selects(workload)) continue
      seen.add(id)
      if (!isCleanExit) failures.set(workload.id, { workload, reason, description, cluster: cluster.forkUnfrozen() })
      else if (!warnings.has(workload.id)) warnings.set(workload.id, describeCleanExit(cluster, workload, description))
    }
    return stopsAtFailure && failures.size > 0
  }
  const result = lookAhead(cluster, { limit, isDone })
  for (const workload of listWorkloads(cluster).filter(selects)) {
    const pod = workload.pods.find((each) => readyPodUids.has(each.metadata.uid) && isRunningUnready(each))
    const isExplained = failures.has(workload.id) || warnings.has(workload.id)
    if (pod === undefined || isExplained || workload.object.kind === 'Job') continue
    const description = `Pod ${pod.metadata.name} was no longer ready`
    failures.set(workload.id, { workload, reason: 'Unhealthy', description, cluster: cluster.forkUnfrozen() })
  }
  return { failures: [...failures.values()], warnings: [...warnings.values()], lookAhead: result }
}

const isRunningUnready = (pod: Pod): boolean =>
  pod.status?.phase === 'Running' && pod.metadata.deletionTimestamp === undefined && !isReady(pod)

function describeCleanExit({ now }: Cluster, { id }: Workload, description: string): WarningInput {
  return {
    id: 'late-exit',
    property: 'late exit',
    object: id,
    atMs: now,
    message: `${id}: ${description} at ${formatSimulatedTime(now)}, and is restarted.`,
    why: 'Kubernetes restarts such a container even after exit code 0, and the pod is not ready meanwhile.',
    fix: 'give the container a command that does not end, such as "sleep infinity", or run it as a Job.',
  }
}

/**
 * Returns lines for a failure's report, which say that it happened in the look-ahead that began at `startMs`.
 *
 * @param remedy Tells the user how to limit an `always` that need not stay true that long, such as `set "lookAhead"`.
 */
export function describeLateFailure(
  cluster: Cluster,
  startMs: number,
  kind: DiagnosticInput['kind'],
  remedy: string,
): string[] {
  const timing = `The failure happened after your test had ended, ${formatSimulatedTime(cluster.now - startMs)} into the look-ahead, in which the simulator keeps running to catch late failures.`
  if (kind !== 'always') return [timing]
  const advice = `If the condition need not stay true that long, ${remedy}.`
  return [`${timing} ${advice}`, ...describeEndedSleep(cluster)]
}

/** Returns a hint if a placeholder for a server, such as `sleep 3600`, has exited, which may have caused the failure. */
function describeEndedSleep({ reader }: Cluster): string[] {
  const pods = reader.list('pods') as Pod[]
  for (const pod of pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined)) {
    const ended = getContainerStatuses(pod).find(({ name, state, lastState }) => {
      const exit = state?.terminated ?? lastState?.terminated
      return exit?.exitCode === 0 && isSleepingServer(pod, name)
    })
    if (ended !== undefined)
      return [`Container ${ended.name} of Pod ${pod.metadata.name} has exited with 0. ${SLEEP_ADVICE}`]
  }
  return []
}

/** Whether a container is meant to keep running, but its command is a `sleep` of limited length. */
function isSleepingServer({ spec }: Pod, name: string): boolean {
  const initContainer = spec.initContainers?.find((each) => each.name === name)
  const { command = [], args = [] } = initContainer ?? spec.containers.find((each) => each.name === name) ?? {}
  return (initContainer ?? spec).restartPolicy === 'Always' && /\bsleep +\d/.test([...command, ...args].join(' '))
}

/** Lists the evictions, crashes and failed Jobs that the cluster's objects show now, each with its workload. */
function listAllWorkloadFailures(cluster: Cluster) {
  const events = cluster.get('events').filter(({ reason }) => reason === 'Evicted' || reason === 'Killing')
  return listWorkloads(cluster).flatMap((workload) =>
    listWorkloadFailures(workload, events).map((failure) => ({ ...failure, workload })),
  )
}

/** Lists the evictions and crashes of a workload. A Job retries its pods, so only the failure of the Job counts. */
function listWorkloadFailures({ id, object, pods }: Workload, events: readonly Event[]): WorkloadFailure[] {
  // The pods of a deleted Job remain until the garbage collector removes them.
  if (getController(object)?.kind === 'Job') return []
  if (object.kind !== 'Job') return pods.flatMap((pod) => listPodFailures(pod, events))
  const { status, reason = 'Failed' } = getObjectCondition(object, 'Failed') ?? {}
  return status === 'True' ? [{ id, reason, description: `Job ${object.metadata.name} failed (${reason})` }] : []
}

/** Returns a pod's eviction, or else its failure, or else the exits of its containers. A deleted pod has none. */
function listPodFailures(pod: Pod, events: readonly Event[]): WorkloadFailure[] {
  const { uid: id = '', name, deletionTimestamp } = pod.metadata
  const { phase, reason } = pod.status ?? {}
  const ownEvents = events.filter(({ involvedObject }) => involvedObject.uid === id)
  // An evicted pod that exits with 0 ends as Succeeded, so its phase hides the eviction.
  const eviction = ownEvents.find((event) => event.reason === 'Evicted') ?? findDisruption(pod)
  if (eviction !== undefined)
    return [{ id, reason: eviction.reason ?? 'Evicted', description: `Pod ${name} was evicted (${eviction.message})` }]
  if (deletionTimestamp !== undefined) return []
  if (phase === 'Failed' && reason !== undefined) return [{ id, reason, description: `Pod ${name} failed (${reason})` }]
  return listExits(pod, ownEvents)
}

/** Finds an involuntary disruption. The eviction API respects disruption budgets, so its evictions are ignored. */
function findDisruption(pod: Pod) {
  const condition = getObjectCondition(pod, 'DisruptionTarget')
  return condition?.status === 'True' && condition.reason !== 'EvictionByEvictionAPI' ? condition : undefined
}

/**
 * Lists the latest exit of each container that is restarted or has failed for good. `events` show the kubelet's kills.
 */
export function listExits(pod: Pod, events: readonly Event[]): (WorkloadFailure & { readonly container: string })[] {
  const { uid: id, name } = pod.metadata
  return getContainerStatuses(pod).flatMap(({ name: container, state, lastState, restartCount }) => {
    const hasFailed = pod.spec.restartPolicy === 'Never' && Boolean(state?.terminated?.exitCode)
    const exit = hasFailed ? state?.terminated : lastState?.terminated
    if (exit === undefined) return []
    const { exitCode, reason: exitReason = 'Error', containerID = restartCount } = exit
    const description = `container ${container} of Pod ${name} exited with ${exitCode} (${exitReason})`
    // A container that the kubelet kills, as after a failed liveness probe, may exit with 0 too.
    const wasKilled = events.some(({ involvedObject }) => involvedObject.fieldPath?.endsWith(`{${container}}`))
    const isCleanExit = exitCode === 0 && !wasKilled
    return { id: `${id} ${container} ${containerID}`, container, reason: exitReason, description, isCleanExit }
  })
}
