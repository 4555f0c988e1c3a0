/** Explains why a command has not finished within its limit. */
import type { KubectlCommand } from '#protocol/kubectl'
import type { ApiObject, Pod } from '#protocol/objects'
import { findStoredObject } from './command-effects.ts'
import type { ObjectReader } from './queries/object-reader.ts'
import { describeBlockers, type ObservedCluster } from './queries/readiness.ts'
import { isReady } from './queries/views.ts'

const MAX_LISTED_PODS = 10

/** @param remainingPods The pods that a drain is still waiting for. */
export function explainCommandTimeout(
  cluster: ObservedCluster,
  command: KubectlCommand,
  remainingPods: readonly Pod[] = [],
): readonly string[] {
  const { reader } = cluster
  if (!reader.isServing || !reader.isReadable) return ['No API server with a running etcd is serving.']
  const awaited =
    command.command === 'delete' ? [command] : remainingPods.map(({ metadata }) => ({ resource: 'pods', ...metadata }))
  const remaining = awaited.flatMap((each) => findStoredObject(reader, each) ?? []).slice(0, MAX_LISTED_PODS)
  const target = command.command === 'rollout status' ? findStoredObject(reader, command) : undefined
  return target ? describeBlockers(cluster, [target]) : remaining.map((object) => describeRemaining(reader, object))
}

function describeRemaining(reader: ObjectReader, object: ApiObject): string {
  const { namespace, name } = object.metadata
  return `${object.kind} ${[namespace, name].filter(Boolean).join('/')} still exists: ${findObstacle(reader, object)}`
}

function findObstacle(reader: ObjectReader, object: ApiObject): string {
  const { deletionTimestamp, deletionGracePeriodSeconds, finalizers = [] } = object.metadata
  if (deletionTimestamp === undefined) return 'its deletion has not been accepted'
  if (finalizers.length > 0) return `it waits for the finalizers ${finalizers.join(', ')}`
  if (object.kind === 'Namespace') return 'it waits for its objects to be deleted'
  const nodeName = object.kind === 'Pod' ? (object as Pod).spec.nodeName : undefined
  if (nodeName !== undefined && !isReady(reader.find('nodes', nodeName)))
    return `its node ${nodeName} is not Ready, so no kubelet confirms that it has stopped`
  return `it is terminating, with a grace period of ${deletionGracePeriodSeconds ?? 0}s`
}
