/**
 * Finds the workloads that were removed or never ran, which a list of the stored workloads does not reveal. For
 * example, a Job that has failed and was then removed by its `ttlSecondsAfterFinished` must still count when a test
 * waits for the cluster to be ready. A DaemonSet that matches no node looks ready, although none of its containers was
 * checked.
 *
 * Removed workloads are known from notes, which are records that the simulation keeps outside etcd.
 */

import { REMOVAL_TOPICS, recordRemoval } from '#api/meta/removed-workloads'
import { type ApiObject, type Job, objectKey, type Pod } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { isAddon } from './addons.ts'
import type { ObjectReader } from './object-reader.ts'
import { findRemovedObject } from './objects.ts'
import { getId } from './pod-templates.ts'
import { compareByCreationTime, hasTrueCondition } from './views.ts'
import { assessWorkloadReadiness, getController, WORKLOAD_RESOURCES, type Workload } from './workloads.ts'

export interface WorkloadSource {
  readonly system: Pick<ActorSystem, 'notes'>
  get<T extends ApiObject>(resource: string): readonly T[]
}

const readNotes = ({ system }: Pick<WorkloadSource, 'system'>, topic: string) =>
  (system.notes.get(topic)?.values() ?? []) as readonly ApiObject[]

export const listRemovals = (cluster: Pick<WorkloadSource, 'system'>): ApiObject[] =>
  [REMOVAL_TOPICS.failed, REMOVAL_TOPICS.succeeded].flatMap((topic) => readNotes(cluster, topic))

/** Returns the outcome of a Job that its time to live or a history limit has removed. `key` is `namespace/name`. */
export function findExpiredJob(
  cluster: Pick<WorkloadSource, 'system'> & { readonly reader: ObjectReader },
  key: string,
): Job | undefined {
  const { reader } = cluster
  // An API server writes the note only after etcd has removed the Job, and etcd forgets the Job at a compaction.
  const removed = findRemovedObject(reader.store, reader.resolve('jobs.batch'), key)
  if (removed !== undefined) return recordRemoval(removed)?.value as Job | undefined
  const noted = listRemovals(cluster).filter((object) => object.kind === 'Job' && objectKey(object) === key)
  return noted.sort(compareByCreationTime).at(-1) as Job | undefined
}

/** The latest removed workload of each name or existing CronJob, unless one in `stored` has taken its name. */
export function listRemovedWorkloads(cluster: WorkloadSource, stored: readonly ApiObject[]): readonly ApiObject[] {
  const removed = listRemovals(cluster)
  if (removed.length === 0) return []
  const storedIds = new Set(stored.map(getId))
  const cronJobs = new Set(cluster.get('cronjobs.batch').map(({ metadata }) => metadata.uid))
  const latest = new Map<string, ApiObject>()
  for (const object of removed.sort(compareByCreationTime)) {
    const owner = getController(object)?.uid
    if (owner === undefined || cronJobs.has(owner)) latest.set(owner ?? getId(object), object)
  }
  return [...latest.values()].filter((object) => !storedIds.has(getId(object)))
}

/**
 * Assesses the workloads that must be ready for the cluster to be: the user's top-level ones, stored or removed.
 *
 * @param clockMs The cluster's clock in milliseconds since the epoch.
 * @param only Selects this `Kind/namespace/name` instead.
 */
export function assessClusterWorkloads(cluster: WorkloadSource, clockMs: number, only?: string): readonly Workload[] {
  // This runs after each write, and `flatMap` copies long lists far more slowly.
  const stored = ([] as ApiObject[]).concat(...WORKLOAD_RESOURCES.map((resource) => cluster.get(resource)))
  const all = [...stored, ...listRemovedWorkloads(cluster, stored)]
  if (only !== undefined) return assessWorkloadReadiness(all, clockMs).filter(({ id }) => id === only)
  return assessWorkloadReadiness(all, clockMs, { onlyTopLevel: true }).filter(({ object }) => !isAddon(object))
}

/** Why a verdict on `workloads` says nothing about an object's containers, by `Kind/namespace/name`. */
export function findUncheckedWorkloads(
  cluster: WorkloadSource,
  workloads: readonly Workload[],
): ReadonlyMap<string, string> {
  const reasons = new Map<string, string>()
  for (const pod of readNotes(cluster, REMOVAL_TOPICS.disrupted))
    reasons.set(getId(pod), `it was ${(pod as Pod).status?.message}`)
  for (const { id, object, pods, problem } of workloads) {
    if (problem !== undefined || pods.length > 0 || hasTrueCondition(object, 'Complete')) reasons.delete(id)
    else reasons.set(id, object.kind === 'DaemonSet' ? 'it matches no node' : 'it has no pods')
  }
  const owners = new Set(workloads.map(({ object }) => getController(object)?.uid))
  for (const cronJob of cluster.get('cronjobs.batch'))
    if (!owners.has(cronJob.metadata.uid)) reasons.set(getId(cronJob), 'it has not created a Job')
  return reasons
}
