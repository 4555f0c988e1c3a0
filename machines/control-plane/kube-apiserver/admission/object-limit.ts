/** The simulator's own limit on stored objects, which keeps a cluster within memory. Upstream has no such plugin. */

import { LimitExceededError } from '#actor-model/contract'
import type { ApiObject } from '#protocol/objects'
import type { RegistryWriteAttempt, WriteRejection } from '../registry/attempt.ts'
import { getResourceCache } from '../watch-cache/watch-cache.ts'
import { rejectAdmission } from './plugin.ts'

/** How many objects a Node counts as: it has a Lease, heartbeats and an entry in the caches of many components. */
export const NODE_WEIGHT = 5

/** A pod causes about five Events, which must not use up the limit before the pods do. */
const EVENT_WEIGHT = 0.1
const WEIGHTS: ReadonlyMap<string, number> = new Map([
  ['nodes', NODE_WEIGHT],
  ['events', EVENT_WEIGHT],
])

interface PodCounts {
  readonly replicas?: number
  readonly minReplicas?: number
  readonly parallelism?: number
  readonly completions?: number
}
const countReplicas = ({ replicas = 1 }: PodCounts): number => replicas
/** The resources that keep `spec.replicas` pods. */
export const REPLICATED_RESOURCES = [
  'deployments.apps',
  'replicasets.apps',
  'statefulsets.apps',
  'replicationcontrollers',
]
/** The number of pods that certainly exist at once if the controller gets its way. */
const POD_COUNTERS = new Map<string, (spec: PodCounts) => number>([
  ...REPLICATED_RESOURCES.map((resource) => [resource, countReplicas] as const),
  ['jobs.batch', ({ parallelism = 1, completions = parallelism }) => Math.min(parallelism, completions)],
  ['horizontalpodautoscalers.autoscaling', ({ minReplicas = 1 }) => minReplicas],
])

/** @param demand What needs more than the limit allows, such as `asks for 100000 pods`. */
export const formatObjectLimitProblem = (demand: string, maxObjects: number): string =>
  `${demand}, but the simulator holds at most ${maxObjects} objects of a kind in memory; use fewer, or raise maxObjects (--max-objects)`

/**
 * Refuses to create an object beyond the limit, or to let a workload ask for more pods than that. The count is that of
 * the watch cache, so concurrent requests can exceed it slightly.
 *
 * @throws {LimitExceededError} In a strict cluster, where a refusal would pass for the behaviour of Kubernetes.
 */
export function enforceObjectLimit(
  attempt: RegistryWriteAttempt,
  object: ApiObject,
  previous?: ApiObject,
): WriteRejection | undefined {
  const { flags, request } = attempt
  const demand = describeExcessPods(attempt, object, previous) ?? describeExcessObject(attempt)
  if (demand === undefined || request.options?.dryRun === true) return undefined
  const problem = formatObjectLimitProblem(demand, flags.maxObjects)
  if (!flags.throwsAtObjectLimit) return rejectAdmission(attempt, object, problem)
  const { namespace, name } = object.metadata
  throw new LimitExceededError(`${object.kind} ${namespace ? `${namespace}/` : ''}${name}: ${problem}`)
}

function describeExcessPods({ flags, resourceInfo }: RegistryWriteAttempt, object: ApiObject, previous?: ApiObject) {
  const counter = POD_COUNTERS.get(resourceInfo.name)
  if (counter === undefined || !flags.hasControllers) return undefined
  const countPods = (workload: ApiObject): number => counter((workload as { spec?: PodCounts }).spec ?? {})
  const pods = countPods(object)
  // A workload that was restored from a dump must stay writable, so that it can be scaled down or deleted.
  const isGrowing = previous === undefined || pods > countPods(previous)
  return isGrowing && pods > flags.maxObjects ? `it asks for ${pods} pods` : undefined
}

function describeExcessObject({ flags, cache, isNew, resourceInfo: { name } }: RegistryWriteAttempt) {
  if (!isNew) return undefined
  const { size } = getResourceCache(cache, name).objects
  const weight = WEIGHTS.get(name) ?? 1
  if ((size + 1) * weight <= flags.maxObjects) return undefined
  return `there are already ${size} ${name}${weight !== 1 ? `, each of which uses ${weight} of the limit` : ''}`
}
