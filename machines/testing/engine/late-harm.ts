/** Readiness in the look-ahead: workloads that have become ready must not be harmed by a timer that is pending. */

import type { Cluster } from '#cluster/cluster'
import { listWorkloads } from '#cluster/queries/readiness'
import { getObjectCondition } from '#cluster/queries/views'
import { getContainerStatuses, type Workload } from '#cluster/queries/workloads'
import type { Pod } from '#protocol/objects'
import { type Duration, toMilliseconds } from '#runtime/options/duration'
import { DEFAULT_LOOK_AHEAD, type LookAhead, type LookAheadResult } from './look-ahead.ts'

interface Harm {
  /** Tells this harm from earlier ones. */
  readonly id: string
  /** The reason that Kubernetes gives, such as `Evicted`, `OOMKilled` or `BackoffLimitExceeded`. */
  readonly reason: string
  readonly description: string
}

/** The first eviction, crash or failure of a workload. */
export interface LateHarm extends Omit<Harm, 'id'> {
  readonly workload: Workload
  /** A fork of the cluster at the moment of the harm. */
  readonly cluster: Cluster
}

interface LateHarmOptions {
  /** The limit of the look-ahead. Default `'24h'`. */
  readonly limit?: Duration | undefined
  /** Watches only the workloads for which it is true. Default: all. */
  readonly selects?: (workload: Workload) => boolean
  /** Ends the look-ahead at the first harm. Default false. */
  readonly stopsAtHarm?: boolean
}

/** Runs the look-ahead, and lists the workloads whose pods are evicted or crash in it, and the Jobs that fail. */
export function findLateHarm(
  lookAhead: LookAhead,
  { limit = DEFAULT_LOOK_AHEAD, selects = () => true, stopsAtHarm = false }: LateHarmOptions,
): LookAheadResult & { readonly harms: readonly LateHarm[] } {
  const { cluster } = lookAhead
  const earlier = new Set(listWorkloads(cluster).flatMap((workload) => listHarm(workload).map(({ id }) => id)))
  const harms = new Map<string, LateHarm>()
  let observedChanges = cluster.changeCount
  const observe = (): boolean => {
    if (cluster.changeCount === observedChanges) return false
    observedChanges = cluster.changeCount
    for (const workload of listWorkloads(cluster).filter((each) => selects(each) && !harms.has(each.id))) {
      const harm = listHarm(workload).find(({ id }) => !earlier.has(id))
      if (harm !== undefined) harms.set(workload.id, { ...harm, workload, cluster: cluster.fork() })
    }
    return stopsAtHarm && harms.size > 0
  }
  const result = lookAhead.run(toMilliseconds(limit), observe)
  return { ...result, harms: [...harms.values()] }
}

/** A Job retries its pods, so only its own failure counts. */
function listHarm({ id, object, pods }: Workload): Harm[] {
  if (object.kind !== 'Job') return pods.flatMap(listPodHarm)
  const { status, reason = 'Failed' } = getObjectCondition(object, 'Failed') ?? {}
  return status === 'True' ? [{ id, reason, description: `Job ${object.metadata.name} failed (${reason})` }] : []
}

function listPodHarm(pod: Pod): Harm[] {
  const { uid: id = '', name, deletionTimestamp } = pod.metadata
  const { phase, reason, message } = pod.status ?? {}
  const disruption = getObjectCondition(pod, 'DisruptionTarget')
  // The eviction API respects disruption budgets. An autoscaler uses it to remove a spare node.
  const isDisrupted = disruption?.status === 'True' && disruption.reason !== 'EvictionByEvictionAPI'
  if (isDisrupted || reason === 'Evicted')
    return [{ id, reason: 'Evicted', description: `Pod ${name} was evicted (${message ?? disruption?.message})` }]
  if (deletionTimestamp !== undefined) return []
  if (phase === 'Failed' && reason !== undefined) return [{ id, reason, description: `Pod ${name} failed (${reason})` }]
  return getContainerStatuses(pod).flatMap(({ name: container, state, lastState, restartCount }) => {
    const hasFailed = phase === 'Failed' && Boolean(state?.terminated?.exitCode)
    const exit = hasFailed ? state?.terminated : lastState?.terminated
    if (exit === undefined) return []
    const { exitCode, reason: exitReason = 'Error', containerID = restartCount } = exit
    const description = `container ${container} of Pod ${name} exited with ${exitCode} (${exitReason})`
    return { id: `${id} ${container} ${containerID}`, reason: exitReason, description }
  })
}
