/** Finds workloads that become ready but fail later, when the look-ahead advances time to the pending timers. */

import type { Cluster } from '#cluster/cluster'
import { listWorkloads } from '#cluster/readiness'
import { getObjectCondition } from '#cluster-core/queries/views'
import { getContainerStatuses, getController, type Workload } from '#cluster-core/queries/workloads'
import type { Event, Pod } from '#protocol/objects'
import { type Duration, toMilliseconds } from '#runtime/options/duration'
import { DEFAULT_LOOK_AHEAD, type LookAhead, type LookAheadResult } from './look-ahead.ts'

interface WorkloadFailure {
  /** Identifies this eviction, crash or failure, so that it is not confused with an earlier one. */
  readonly id: string
  /** The reason that Kubernetes gives, such as `Evicted`, `OOMKilled` or `BackoffLimitExceeded`. */
  readonly reason: string
  readonly description: string
}

/** The first eviction, crash or failure of a workload. */
export interface LateHarm extends Omit<WorkloadFailure, 'id'> {
  readonly workload: Workload
  /** A fork of the cluster at the time of the eviction, crash or failure. */
  readonly cluster: Cluster
}

interface LateHarmOptions {
  /** The maximum virtual time to advance. Default `'24h'`. */
  readonly limit?: Duration | undefined
  /** Selects the workloads to watch. Default: all. */
  readonly selects?: (workload: Workload) => boolean
  /** Whether to stop at the first eviction, crash or failure. Default false. */
  readonly stopsAtHarm?: boolean
}

/** Advances time to the pending timers, and lists the workloads with evicted or crashed pods, and failed Jobs. */
export function findLateHarm(
  lookAhead: LookAhead,
  { limit = DEFAULT_LOOK_AHEAD, selects = () => true, stopsAtHarm = false }: LateHarmOptions,
): LookAheadResult & { readonly harms: readonly LateHarm[] } {
  const { cluster } = lookAhead
  const earlier = new Set(listAllWorkloadFailures(cluster).map(({ id }) => id))
  const harms = new Map<string, LateHarm>()
  let observedChanges = cluster.reader.changeCount
  const observe = (): boolean => {
    if (cluster.reader.changeCount === observedChanges) return false
    observedChanges = cluster.reader.changeCount
    for (const { id, ...harm } of listAllWorkloadFailures(cluster)) {
      const isFirst = !earlier.has(id) && !harms.has(harm.workload.id)
      if (isFirst && selects(harm.workload)) harms.set(harm.workload.id, { ...harm, cluster: cluster.fork() })
    }
    return stopsAtHarm && harms.size > 0
  }
  const result = lookAhead.run(toMilliseconds(limit), observe)
  return { ...result, harms: [...harms.values()] }
}

function listAllWorkloadFailures(cluster: Cluster) {
  const evictions = listEvictionEvents(cluster)
  return listWorkloads(cluster).flatMap((workload) =>
    listWorkloadFailures(workload, evictions).map((harm) => ({ ...harm, workload })),
  )
}

/** Lists the evictions and crashes of a workload. A Job retries its pods, so only the failure of the Job counts. */
function listWorkloadFailures({ id, object, pods }: Workload, evictions: readonly Event[]): WorkloadFailure[] {
  // The pods of a deleted Job remain until the garbage collector removes them.
  if (getController(object)?.kind === 'Job') return []
  if (object.kind !== 'Job') return pods.flatMap((pod) => listPodFailures(pod, evictions))
  const { status, reason = 'Failed' } = getObjectCondition(object, 'Failed') ?? {}
  return status === 'True' ? [{ id, reason, description: `Job ${object.metadata.name} failed (${reason})` }] : []
}

/** Lists the `Evicted` Events. An evicted pod that exits with 0 ends as Succeeded, so its phase hides the eviction. */
const listEvictionEvents = (cluster: Cluster): readonly Event[] =>
  cluster.get('events').filter(({ reason }) => reason === 'Evicted')

function listPodFailures(pod: Pod, evictions: readonly Event[]): WorkloadFailure[] {
  const { uid: id = '', name, deletionTimestamp } = pod.metadata
  const { phase, reason } = pod.status ?? {}
  const eviction = evictions.find(({ involvedObject }) => involvedObject.uid === id) ?? findDisruption(pod)
  if (eviction !== undefined)
    return [{ id, reason: eviction.reason ?? 'Evicted', description: `Pod ${name} was evicted (${eviction.message})` }]
  if (deletionTimestamp !== undefined) return []
  if (phase === 'Failed' && reason !== undefined) return [{ id, reason, description: `Pod ${name} failed (${reason})` }]
  return listCrashes(pod)
}

/** Finds an involuntary disruption. The eviction API respects disruption budgets, so its evictions are ignored. */
function findDisruption(pod: Pod) {
  const condition = getObjectCondition(pod, 'DisruptionTarget')
  return condition?.status === 'True' && condition.reason !== 'EvictionByEvictionAPI' ? condition : undefined
}

function listCrashes(pod: Pod): WorkloadFailure[] {
  const { uid: id, name } = pod.metadata
  return getContainerStatuses(pod).flatMap(({ name: container, state, lastState, restartCount }) => {
    const hasFailed = pod.spec.restartPolicy === 'Never' && Boolean(state?.terminated?.exitCode)
    const exit = hasFailed ? state?.terminated : lastState?.terminated
    if (exit === undefined) return []
    const { exitCode, reason: exitReason = 'Error', containerID = restartCount } = exit
    const description = `container ${container} of Pod ${name} exited with ${exitCode} (${exitReason})`
    return { id: `${id} ${container} ${containerID}`, reason: exitReason, description }
  })
}
