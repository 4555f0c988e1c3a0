/**
 * Explains what the health checks of a load balancer have decided. For example:
 *
 * ```text
 * Why did the load balancer of Service default/web take node-3 out?
 *   node-3 lost power
 *   2 health checks of port 31234 failed, 30s apart
 * ```
 */

import { getAddressHost } from '#actor-model/contract'
import type { BackendPool } from '#machines/control-plane/apiserver-load-balancer/backends'
import type { Pod, Service } from '#protocol/objects'
import { findOrigin, formatObjectKey } from '../changes/changes.ts'
import type { Change, Explanation } from '../changes/types.ts'
import { getActorState } from '../trace/actor-state.ts'
import type { ClusterTrace, TracedActivity } from '../trace/trace.ts'
import { render } from './explain.ts'
import { TraceSnapshot } from './trace-snapshot.ts'

/** Explains the latest time that an actor, if it is a cloud load balancer, took a node out of its rotation or into it. */
export function explainHealthCheck(trace: ClusterTrace, actor: number, step: number): Explanation | undefined {
  const results = trace.activities.filter(
    (each) => each.type === 'health-check' && each.step <= step && trace.steps[each.step]?.actor === actor,
  )
  const result = results.at(-1)
  if (result === undefined) return undefined
  const { key, node, label, detail, isFailure } = result
  let action = isFailure ? `take ${node} out` : `leave ${node} out`
  if (label === 'healthy') action = `take ${node} in`
  const snapshot = new TraceSnapshot(trace, result.step)
  const previous = results.findLast((each) => each.node === node && each !== result)
  const changes = listCausesOfHealth(snapshot, result, previous?.step ?? 0)
  // A new load balancer takes its nodes in as a matter of course.
  const isRoutine = !isFailure && !previous?.isFailure && changes.every((change) => change === undefined)
  if (isRoutine) return undefined
  return render(snapshot, key, {
    question: `Why did the load balancer of ${formatObjectKey(trace, key)} ${action}?`,
    changes,
    notes: [detail],
  })
}

/** @param since The step at which the health of the node had last changed. */
function listCausesOfHealth(snapshot: TraceSnapshot, result: TracedActivity, since: number): (Change | undefined)[] {
  const { trace } = snapshot
  const { key, node = '', label, step } = result
  const listOutages = (at: TraceSnapshot) => at.findOutages(['kube-proxy'], node).filter(stopsChecks)
  const current = listOutages(snapshot)
  if (label !== 'healthy' && current.length > 0) return current
  const earlier = label === 'healthy' ? listOutages(new TraceSnapshot(trace, since)) : []
  const endsEarlierOutage = (change: Change) => earlier.some((start) => start === snapshot.findOutageStart(change))
  const recoveries = snapshot.changes.filter(endsEarlierOutage)
  if (recoveries.length > 0) return recoveries

  // With the policy `Local`, a node passes only while its rules lead to a ready pod of its own.
  if ((snapshot.read(key) as Service | undefined)?.spec?.externalTrafficPolicy !== 'Local') return []
  const isOnNode = (id: number) => trace.actors[trace.steps[id]?.actor ?? -1]?.host === node
  const updates = trace.activities.filter(
    (each) => each.type === 'rules' && each.key === key && each.step <= step && isOnNode(each.step),
  )
  return [findLocalEndpointChange(snapshot, updates, node)]
}

/** A partition from the control plane does not come between a node and its load balancer. */
const stopsChecks = ({ outage }: Change): boolean => outage?.kind !== 'partition'

/** Finds the latest update of a node's rules that goes back to one of the pods on that node. */
function findLocalEndpointChange(snapshot: TraceSnapshot, updates: readonly TracedActivity[], node: string) {
  const { trace, changes } = snapshot
  const isAboutLocalPod = (change: Change | undefined): boolean => {
    if (change === undefined) return false
    if (!change.key.startsWith('pods/')) return isAboutLocalPod(changes[change.cause])
    const pod = new TraceSnapshot(trace, change.step).read(change.key) as Pod | undefined
    return pod?.spec.nodeName === node
  }
  return updates.map(({ step }) => findOrigin(trace, step)).findLast(isAboutLocalPod)
}

/** Explains why an actor, if it is the load balancer of the API servers, has marked some of them as down. */
export function explainApiLoadBalancer(trace: ClusterTrace, actor: number, step: number): Explanation | undefined {
  const { machine, address } = trace.actors[actor] ?? {}
  if (machine !== 'load-balancer') return undefined
  const { backends } = (getActorState(trace, actor, step).context ?? {}) as { backends?: Partial<BackendPool> }
  // The trace abbreviates the servers until their first probe, so `up` may be missing.
  const down = (backends?.servers ?? []).filter(({ up }) => up === false).map((server) => server.address)
  if (down.length === 0) return undefined
  const snapshot = new TraceSnapshot(trace, step)
  return render(snapshot, '', {
    question: `Why does ${address} send no new connections to ${down.join(' and ')}?`,
    changes: down.flatMap((server) => snapshot.findOutages(['kube-apiserver', 'etcd'], getAddressHost(server))),
    notes: down.map((server) => `${server} has failed its health checks`),
  })
}
