/**
 * Decides whether the clock may jump over a cluster's idle time, instead of simulating each tick, which is one firing
 * of a periodic timer. That needs two things: all recent writes are routine, such as the renewal of a Lease, and
 * nothing would miss them, as a user's controller that watches Leases would.
 */

import { deepEqual } from '#base/collections/equality'
import type { MvccKeyChange, MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import type { ApiRequest } from '#protocol/api'
import type { Lease, Node } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { doesEtcdCountHeartbeats } from '#runtime/cluster-state/queries/etcd-status'
import type { RequestFilter } from '#runtime/faults/definition'
import { getFaultBehaviour, getTrigger } from '#runtime/faults/kinds'
import { type FaultState, listScheduledFaults } from '#runtime/faults/schedule'

export const LEASES = 'leases.coordination.k8s.io'

/** Whether a write after `revision` was more than a heartbeat or the expiry of an Event. */
export function hasChangedSince(store: MvccStore, revision: number): boolean {
  let hasChanged = false
  store.changes.range(revision + 1, ({ changes }) => {
    hasChanged = !changes.every(isRoutineChange)
    return !hasChanged
  })
  return hasChanged
}

export function isRoutineChange({ kv, prev }: MvccKeyChange): boolean {
  const { key } = kv
  if (!key.startsWith('/registry/')) return true
  const before = prev?.value
  const after = isLiveKeyVersion(kv) ? kv.value : undefined
  if (key.startsWith('/registry/events/')) return after === undefined
  if (before === undefined || after === undefined) return false
  if (key.startsWith('/registry/leases/'))
    return (before as Lease).spec?.holderIdentity === (after as Lease).spec?.holderIdentity
  // `minions` is the name of Nodes in etcd's keys.
  if (!key.startsWith('/registry/minions/')) return false
  return deepEqual(withoutHeartbeat(before as Node), withoutHeartbeat(after as Node))
}

/** The kubelet lists new images up to 40 s after a pull. No loop reacts to that, so it counts as a heartbeat too. */
function withoutHeartbeat({ metadata, spec, status }: Node): unknown {
  const conditions = status?.conditions?.map((condition) => ({ ...condition, lastHeartbeatTime: '' }))
  return [{ ...metadata, resourceVersion: '', managedFields: [] }, spec, { ...status, conditions, images: [] }]
}

/** Whether something in the cluster would notice that heartbeats, or the timeouts of watches, are missing. */
export const needsEveryTick = (system: ActorSystem, options: ResolvedClusterOptions): boolean =>
  options.controllers.some(({ descriptor }) => descriptor.caches.some(({ resource }) => resource === LEASES)) ||
  isUserWatchingLeases(system) ||
  doesEtcdCountHeartbeats(system, options) ||
  listScheduledFaults(system).some(awaitsRareTick)

/** The machines through which the built-in components watch. */
const BUILT_IN_WATCHERS: ReadonlySet<string | undefined> = new Set(['reflector', 'load-balancer'])

function isUserWatchingLeases(system: ActorSystem): boolean {
  for (const { client, request } of system.streams.values()) {
    const watchesLeases = (request as Partial<ApiRequest>).resource === LEASES
    if (watchesLeases && !BUILT_IN_WATCHERS.has(system.machineId(client))) return true
  }
  return false
}

/** A fault on Leases shows within one round. Watches and Node status reports recur only every few minutes. */
function awaitsRareTick({ status, fault }: FaultState): boolean {
  if (status === 'ended') return false
  const { interceptor, affectsTraffic } = getFaultBehaviour(fault)
  if (status === 'active' && affectsTraffic) return true
  const intercepts = status === 'active' && interceptor?.types.some((type) => type !== 'cri.request')
  const filter = intercepts ? (fault as RequestFilter) : status === 'pending' ? getTrigger(fault)?.request : undefined
  if (filter === undefined || filter.system !== undefined) return false
  return (filter.verb ?? 'watch') === 'watch' || (filter.resource ?? 'nodes') === 'nodes'
}
