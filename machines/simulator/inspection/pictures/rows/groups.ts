/** Like events of replicas share a row. */
import { findPodVersion } from '../../application/pod-versions.ts'
import { getPartitionKey } from '../../trace/outages.ts'
import type { ClusterTrace } from '../../trace/trace.ts'
import type { LaneResolver } from './lanes.ts'
import { getFamily, getResource, isAboutSlice, isIntervention, readSubject } from './subjects.ts'
import type { EventGroup, SequenceEvent } from './types.ts'

/** Events that are further apart than this do not share a row. */
const MAX_GAP_MS = 1_000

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

/** Groups events into rows, keeping each event after its cause and after earlier events of the same object. */
export function groupEvents(
  trace: ClusterTrace,
  events: readonly SequenceEvent[],
  getLane: LaneResolver,
): EventGroup[] {
  const groups: EventGroup[] = []
  const rowsBySignature = new Map<string, number>()
  const rowsByEvent = new Map<number, number>()
  const rowsByObject = new Map<string, number>()
  for (const event of events) {
    const signature = getSignature(trace, event, getLane(event))
    if (isIntervention(event) && !rowsBySignature.has(signature)) rowsBySignature.clear()
    const candidate = rowsBySignature.get(signature) ?? -1
    const group = groups[candidate]
    const earliestRow = Math.max(rowsByEvent.get(event.cause) ?? 0, rowsByObject.get(event.key) ?? 0)
    const canJoin = candidate >= earliestRow && event.atMs - (group?.at(-1)?.atMs ?? -Infinity) <= MAX_GAP_MS
    if (canJoin) group?.push(event)
    else groups.push([event])
    const row = canJoin ? candidate : groups.length - 1
    rowsBySignature.set(signature, row)
    rowsByEvent.set(event.id, row)
    rowsByObject.set(event.key, row)
  }
  return groups
}
