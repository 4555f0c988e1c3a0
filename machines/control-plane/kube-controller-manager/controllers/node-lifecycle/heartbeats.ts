/**
 * Tracks when the controller last observed each node's heartbeat, by its own monotonic clock (`nodeHealthData`).
 * Kubelet timestamps are compared only with each other, so a constant skew has no effect. But as upstream, the renewals
 * of a node whose clock was set back do not count until they are newer than its last one.
 */

import { getMonotonicTime, type HostClock } from '#actor-model/contract'
import { parseTime } from '#base/time/time'
import type { Lease, Node } from '#protocol/objects'
import { getNodeReadyCondition } from './conditions.ts'

/** The default of `--node-monitor-grace-period`. */
const NODE_MONITOR_GRACE_PERIOD_MS = 50_000
/** The default of `--node-startup-grace-period`, which applies to a node that has never posted its status. */
const NODE_STARTUP_GRACE_PERIOD_MS = 60_000

export interface NodeHeartbeat {
  readonly observedAt: number
  /** The `lastHeartbeatTime` of the node's Ready condition, or `undefined` without that condition. */
  readonly status: string | undefined
  readonly renewed: string
}

/** Records a new status or Lease heartbeat. Returns `previous` itself if there is none. */
export function observeNodeHeartbeat(
  previous: NodeHeartbeat | undefined,
  node: Node,
  lease: Lease | undefined,
  clock: HostClock,
): NodeHeartbeat {
  const at = getMonotonicTime(clock)
  const ready = getNodeReadyCondition(node)
  const status = ready === undefined ? undefined : (ready.lastHeartbeatTime ?? '')
  const renewed = String(lease?.spec?.renewTime ?? '')
  if (previous === undefined) {
    const created = parseTime(node.metadata.creationTimestamp ?? '')
    const observedAt = ready !== undefined || renewed !== '' || Number.isNaN(created) ? at : created - clock.skewMs
    return { observedAt, status, renewed }
  }
  const isRenewed = renewed > previous.renewed
  if (previous.status === status && !isRenewed) return previous
  return { observedAt: at, status, renewed: isRenewed ? renewed : previous.renewed }
}

/** Returns how long a node may go without a heartbeat. */
export const getHeartbeatGracePeriodMs = (hasPostedStatus: boolean): number =>
  hasPostedStatus ? NODE_MONITOR_GRACE_PERIOD_MS : NODE_STARTUP_GRACE_PERIOD_MS

/** Returns the end of a node's grace period, in monotonic ms. */
export const getHeartbeatDeadline = ({ observedAt, status }: NodeHeartbeat): number =>
  observedAt + getHeartbeatGracePeriodMs(status !== undefined)

/** The exact end of the grace period counts as overdue, because upstream's timer always fires slightly late. */
export const isHeartbeatOverdue = (heartbeat: NodeHeartbeat, at: number): boolean =>
  at >= getHeartbeatDeadline(heartbeat)
