/** Explains why a command has not finished within its limit. */

import { formatObjectId } from '#api/assumptions/assumption'
import type { KubectlFlow } from '#protocol/kubectl'
import { type ApiObject, isTerminating, type Pod } from '#protocol/objects'
import { formatName } from '#runtime/cluster-state/diagnosis/blocker'
import { diagnose, diagnoseEviction } from '#runtime/cluster-state/diagnosis/diagnose'
import { createLiveReader } from '#runtime/cluster-state/diagnosis/live-reader'
import { describeBlockers, listWorkloads, MAX_DIAGNOSED_OBJECTS, type ObservedCluster } from '../waits/readiness.ts'
import { findStoredObject } from './command-effects.ts'
import type { Blocker, KubectlResult } from './kubectl-result.ts'

const MAX_LISTED_PODS = 10
const MAX_LISTED_WORKLOADS = 10

const listFailedWaits = ({ failures = [] }: KubectlResult) =>
  failures.flatMap(({ wait }) => wait ?? []).slice(0, MAX_DIAGNOSED_OBJECTS)

/** Finds the object that a command has just waited for in vain. A test's report explains its history. */
export function findBlocker({ reader, now }: ObservedCluster, result: KubectlResult): Blocker | undefined {
  const [target] = listFailedWaits(result).flatMap((wait) => findStoredObject(reader, wait) ?? [])
  return target && { object: formatObjectId(target.kind, target.metadata), objectAtMs: now }
}

/** Adds the details to the result of a command whose wait has ended at a time limit or a progress deadline. */
export function explainFailedWaits(cluster: ObservedCluster, result: KubectlResult): KubectlResult {
  const waits = listFailedWaits(result)
  if (waits.length === 0) return result
  const details = new Set([...waits.flatMap((wait) => explainCommandTimeout(cluster, wait)), ...(result.details ?? [])])
  const { reader } = cluster
  const goals = waits.filter(({ until }) => until.for !== 'delete')
  if (goals.length === 0 || !reader.isServing) return { ...result, details: [...details] }
  const targets = goals.flatMap((wait) => findStoredObject(reader, wait) ?? [])
  const others = describeOtherWorkloads(cluster, targets).filter((line) => !details.has(line))
  const heading = others.length > 0 ? ['These problems of other workloads may be unrelated:'] : []
  return { ...result, details: [...details, ...heading, ...others.map((line) => `  ${line}`)] }
}

/**
 * Describes the unready workloads that the diagnosis of the targets does not reach. A target may depend on them
 * without a connection, as a custom resource does on its operator, or a script on what its own kubectl waits for.
 */
function describeOtherWorkloads(cluster: ObservedCluster, targets: readonly ApiObject[]): string[] {
  const live = createLiveReader(cluster)
  const listReachedUids = (target: ApiObject) => diagnose(live, target).map(({ object }) => object.metadata.uid)
  const reached = new Set(targets.flatMap(listReachedUids))
  const others = listWorkloads(cluster)
    .filter(({ problem }) => problem !== undefined)
    .filter(({ members }) => !members.some(({ metadata }) => reached.has(metadata.uid)))
    .slice(0, MAX_LISTED_WORKLOADS)
  return [...new Set(others.flatMap(({ object }) => describeBlockers(cluster, [object])))]
}

/** @param remainingPods The pods that a drain is still waiting for. */
export function explainCommandTimeout(
  cluster: ObservedCluster,
  flow: KubectlFlow | undefined,
  remainingPods: readonly Pod[] = [],
): readonly string[] {
  const { reader } = cluster
  if (!reader.isServing) return ['No API server with a running etcd is serving.']
  const wait = flow?.command === 'wait' ? flow : undefined
  const isDeletion = wait?.until.for === 'delete'
  const awaited = isDeletion ? [wait] : remainingPods.map(({ metadata }) => ({ resource: 'pods', ...metadata }))
  const remaining = awaited.flatMap((each) => findStoredObject(reader, each) ?? []).slice(0, MAX_LISTED_PODS)
  const target = wait && !isDeletion ? findStoredObject(reader, wait) : undefined
  if (target !== undefined) return describeBlockers(cluster, [target])
  const live = createLiveReader(cluster)
  const describeRemaining = (object: ApiObject): string[] => {
    if (isTerminating(object)) return diagnose(live, object).map(({ message }) => message)
    const budgets = isDeletion ? [] : diagnoseEviction(live, object as Pod)
    return [
      `${formatName(object)} still exists: its deletion has not been accepted`,
      ...budgets.map(({ message }) => message),
    ]
  }
  return [...new Set(remaining.flatMap(describeRemaining))]
}
