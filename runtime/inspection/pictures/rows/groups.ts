/**
 * Merges similar events into one row of a sequence diagram. For example, three replicas of one version that become
 * ready within a second of each other share a row. Events are similar if they have the same signature, which includes
 * the lane, the owner and what has happened. No row joins events from before and after a command or a fault.
 */
import { findPodVersion } from '../../application/pod-versions.ts'
import { listControllers } from '../../application/workloads.ts'
import { listChanges } from '../../changes/changes.ts'
import { getPartitionKey } from '../../trace/outages.ts'
import type { ClusterTrace } from '../../trace/trace.ts'
import type { LaneResolver } from './lanes.ts'
import { getFamily, getResource, isAboutSlice, isIntervention, readSubject } from './subjects.ts'
import type { EventGroup, SequenceEvent } from './types.ts'

/** Events that are further apart than this do not share a row. */
export const MAX_GAP_MS = 1_000

/** Events with the same signature may share a row. */
export function getSignature(trace: ClusterTrace, event: SequenceEvent, lane: string): string {
  const { key, step, podUid, topic, container, endpointIps, isFailure = false } = event
  if (isIntervention(event)) return getPartitionKey(event.outage, event.atMs) ?? `${event.id}`
  if (event.readyCount !== undefined) return [lane, key, isFailure && !isAboutSlice(event)].join()
  const version = findPodVersion(trace, key, step, podUid)
  const action = event.isBinding ? '' : event.label
  // The dependents of one owner are deleted together, even if they are not replicas. So is the content of a namespace.
  const owner = topic === 'delete' ? readSubject(trace, event)?.metadata.ownerReferences?.[0]?.uid : undefined
  const isSweep = topic === 'delete' && event.component === 'namespace-controller'
  const family = owner ?? (isSweep ? key.split('/')[1] : getFamily(trace, event))
  return [lane, getResource(event), family, version, topic, container, isFailure, action, endpointIps].join()
}

/** Lists the IDs of an event's direct cause, and of the indirect ones back to a step. Some of these may have no row. */
function listCauses(trace: ClusterTrace, { cause }: SequenceEvent, firstStep: number): number[] {
  const changes = listChanges(trace)
  const ids = [cause]
  for (let change = changes[cause]; change && change.step >= firstStep; change = changes[change.cause])
    ids.push(change.cause)
  return ids
}

/** Lists the keys of the pods that an EndpointSlice gains or loses. One write can report several, but has one cause. */
function listEndpointKeys(event: SequenceEvent): string[] {
  const { added = [], removed = [] } = event.endpoints ?? {}
  return [...added, ...removed].map((name) => `pods/${event.key.split('/')[1]}/${name}`)
}

/**
 * Groups events into rows. Each event stays after its causes, after earlier events of the same object, and after the
 * rows of the pods that it lists or counts.
 */
export function groupEvents(
  trace: ClusterTrace,
  events: readonly SequenceEvent[],
  getLane: LaneResolver,
): EventGroup[] {
  const groups: EventGroup[] = []
  const rowsBySignature = new Map<string, number>()
  const rowsByEvent = new Map<number, number>()
  const rowsByObject = new Map<string, number>()
  /** By workload, the last row with a write to an object that it owns. */
  const rowsByOwner = new Map<string, number>()
  for (const event of events) {
    const signature = getSignature(trace, event, getLane(event))
    if (isIntervention(event) && !rowsBySignature.has(signature)) rowsBySignature.clear()
    const candidate = rowsBySignature.get(signature) ?? -1
    const group = groups[candidate]
    const earliestRow = [
      ...listCauses(trace, event, group?.[0].step ?? Infinity).map((id) => rowsByEvent.get(id)),
      ...[event.key, ...listEndpointKeys(event)].map((key) => rowsByObject.get(key)),
      event.readyCount && rowsByOwner.get(event.key),
    ].reduce((latest: number, row = 0) => Math.max(latest, row), 0)
    const canJoin = candidate >= earliestRow && event.atMs - (group?.at(-1)?.atMs ?? -Infinity) <= MAX_GAP_MS
    if (canJoin) group?.push(event)
    else groups.push([event])
    const row = canJoin ? candidate : groups.length - 1
    rowsBySignature.set(signature, row)
    rowsByEvent.set(event.id, row)
    rowsByObject.set(event.key, row)
    if (event.kind !== 'write') continue
    for (const { key } of listControllers(trace, event.key, event.step))
      if (key !== undefined) rowsByOwner.set(key, Math.max(row, rowsByOwner.get(key) ?? 0))
  }
  return groups
}
