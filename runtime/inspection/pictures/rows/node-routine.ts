/**
 * Finds the routine writes about nodes, which a sequence diagram leaves out. A node that joins or leaves a cluster gets
 * addresses, routes and taints, which matter only if something goes wrong. For example, the taints of a new node are
 * left out if it accepts pods within 30 seconds, and otherwise they explain the wait.
 */

import type { Node } from '#protocol/objects'
import { isReady } from '#runtime/cluster-state/queries/views'
import { listTaints } from '../../changes/edits.ts'
import type { ClusterTrace } from '../../trace/trace.ts'
import { getName, getResource, readSubject } from './subjects.ts'
import type { SequenceEvent } from './types.ts'

/** If a new node needs longer to accept pods, its taints explain the wait. */
const MAX_ARRIVAL_MS = 30_000
const STARTUP_TAINTS = new Set([
  'node.kubernetes.io/not-ready',
  'node.kubernetes.io/network-unavailable',
  'node.cloudprovider.kubernetes.io/uninitialized',
])
const NODE_CONTROLLERS = new Set(['node-ipam-controller', 'node-lifecycle-controller', 'cloud-controller-manager'])
const CSI_NODES = 'csinodes.storage.k8s.io'

const isAboutNode = (event: SequenceEvent): boolean => getResource(event) === 'nodes'

/** Whether an event is a controller's update of a Node, other than a failure or a change of its readiness. */
function isUpkeep(event: SequenceEvent): boolean {
  if (event.kind !== 'write' || event.isFailure || !NODE_CONTROLLERS.has(event.component)) return false
  return (
    isAboutNode(event) && event.topic !== 'delete' && event.topic !== 'removal' && event.condition?.type !== 'Ready'
  )
}

/** Whether a write only repeats a cordon, or its end, as a taint. */
function mirrorsCordon({ component, taints }: SequenceEvent): boolean {
  const keys = [...(taints?.added ?? []), ...(taints?.removed ?? [])]
  return component === 'node-lifecycle-controller' && keys.join() === 'node.kubernetes.io/unschedulable'
}

function acceptsPods(trace: ClusterTrace, event: SequenceEvent): boolean {
  const node = readSubject(trace, event) as Node | undefined
  return node !== undefined && isReady(node) && !listTaints(node).some(({ key }) => STARTUP_TAINTS.has(key))
}

/** Lists the nodes whose removal from their pool an event orders. */
export function listLeavingNodes({ cloudCall, isScaleDown, outage }: SequenceEvent): readonly string[] {
  return cloudCall?.instances ?? (isScaleDown ? (outage?.hosts ?? []) : [])
}

export function collectNodeRoutine(trace: ClusterTrace, events: readonly SequenceEvent[]): Set<SequenceEvent> {
  const routine = new Set<SequenceEvent>()
  const arrivals = new Map<string, { readonly startMs: number; readonly upkeep: SequenceEvent[] }>()
  const leaving = new Set<string>()
  for (const event of events) {
    for (const node of listLeavingNodes(event)) leaving.add(node)
    if (mirrorsCordon(event) || (getResource(event) === CSI_NODES && isByController(event))) routine.add(event)
    if (!isAboutNode(event)) continue
    const node = getName(event)
    if (event.topic === 'create') {
      leaving.delete(node)
      arrivals.set(node, { startMs: event.atMs, upkeep: [] })
    }
    if (leaving.has(node) && isUpkeep(event)) routine.add(event)
    const arrival = arrivals.get(node)
    if (arrival === undefined) continue
    if (isUpkeep(event)) arrival.upkeep.push(event)
    if (event.isFailure || event.atMs - arrival.startMs > MAX_ARRIVAL_MS) arrivals.delete(node)
    else if (acceptsPods(trace, event)) for (const each of arrival.upkeep) routine.add(each)
  }
  return routine
}

const isByController = ({ component, isFailure }: SequenceEvent): boolean =>
  !isFailure && (component === 'csi-node-registrar-controller' || component === 'garbage-collector-controller')
